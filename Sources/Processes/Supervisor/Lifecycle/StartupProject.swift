public import CommandKit
public import EventLoop
public import Topology

/// A file that has tables and a setup command beside its topology, such as `atoll.yaml`.
///
/// The reader of these files is in a layer above the supervisor; see `ProjectFile`.
public protocol StartupProject: Sendable {
    static var fileName: String { get }
    /// Returns nil for a plain topology.
    static func load(_ path: String, defaultName: String?) throws(TopologyError) -> Self?
    /// Returns a name even if the file is invalid or missing.
    static func clusterName(in path: String) -> String

    var source: TopologySource { get }
    var setup: String? { get }

    func readTableNames(for topology: Topology) throws(ClusterError) -> [String]

    /// Creates the tables and runs the setup, whose output goes to the file `log` in `folder`.
    @MainLoop func setUp(
        _ cluster: ClusterState,
        topology: Topology,
        in folder: String,
        keepsCredentials: Bool,
        until stopping: Latch,
        on loop: EventLoop
    ) async throws(ClusterError)

    /// Creates the tables that a cluster with data lacks.
    @MainLoop func updateTables(of cluster: ClusterState, addsReplicas: Bool, on loop: EventLoop)
        async -> (changes: [String], problems: [String])
}
