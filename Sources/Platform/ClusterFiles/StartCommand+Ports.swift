public import CommandKit
public import Topology

extension StartCommand {
    /// Returns this command line with a free port offset.
    public func onFreePorts(_ topology: Topology, beyond offset: Int) -> String {
        self.line(adding: [Self.freePorts(topology, beyond: offset)])
    }

    /// Returns this command line with a new name and free ports, to run beside an existing cluster.
    public func asSecondCluster(_ cluster: String, _ topology: Topology, offset: Int) -> String {
        let start = cluster.prefix(TopologyLimits.clusterNameBytesMax - 3)
        let name = (2...99).lazy.map { "\(start)-\($0)" }.first {
            !Files.exists(ClusterDirectory(cluster: $0).path)
        }
        return self.line(
            without: Self.dataResetOptions,
            adding: [("--cluster", name ?? "NAME"), Self.freePorts(topology, beyond: offset)]
        )
    }

    private static func freePorts(
        _ topology: Topology,
        beyond offset: Int
    ) -> (name: String, value: String) {
        let free = ClusterPorts.freeOffset(topology, from: offset + 1_000)
        return ("--port-offset", free.map { "\($0)" } ?? "N")
    }
}
