public import CommandKit
public import ControlAPI

/// Tracks which binary each node starts with, for the lifetime of the supervisor.
///
/// Nodes use the supervisor's binary until `atoll cluster upgrade` selects another.
public struct NodeBinarySelection {
    private struct BinaryChange {
        var program: AtollBinary
        var former: AtollBinary
        /// Whether the cluster has been seen healthy with this binary.
        var isVerified = false
    }

    public let store: BinaryStore
    /// The file that the supervisor was started from.
    private let origin: String
    private var changes: [String: BinaryChange] = [:]
    /// The last binary that all nodes ran, which added nodes use.
    private var common = AtollBinary.own

    public init(_ directory: ClusterDirectory, origin: String) {
        self.store = BinaryStore(directory)
        self.origin = origin
    }

    public func binary(forNode node: String) -> AtollBinary {
        self.changes[node]?.program ?? self.common
    }

    /// Returns the binary that a node ran before its last upgrade, if any.
    public func previousBinary(of node: String) -> AtollBinary? { self.changes[node]?.former }

    /// Whether the node's binary changed and the cluster has not been seen healthy since.
    public func hasUnverifiedBinaryChange(_ node: String) -> Bool {
        self.changes[node]?.isVerified == false
    }

    /// Returns the file from which to start a binary.
    ///
    /// If the supervisor's file has been rebuilt, its running binary is copied first.
    public func prepareExecutable(for program: AtollBinary) throws(ClusterError) -> String {
        if AtollBinary.ownPath != self.origin { try self.store.addRunningBinary() }
        return self.path(of: program)
    }

    public func path(of program: AtollBinary) -> String {
        let isOrigin =
            program.build == AtollBinary.own.build && !self.store.contains(build: program.build)
        return isOrigin ? self.origin : self.store.binaryPath(forBuild: program.build)
    }

    public mutating func selectBinary(_ program: AtollBinary, for node: String) {
        let present = self.binary(forNode: node)
        // Roll back only to a binary that has worked.
        let former =
            self.hasUnverifiedBinaryChange(node)
            ? self.previousBinary(of: node) ?? present : present
        self.changes[node] = BinaryChange(program: program, former: former)
    }

    /// Drops a removed node, so that a later node with its name starts without history.
    public mutating func removeNode(_ node: String) { self.changes[node] = nil }

    /// Records that the cluster is healthy with its current binaries, given all of its nodes.
    public mutating func markVerified(_ nodes: [String]) {
        for node in nodes { self.changes[node]?.isVerified = true }
        self.changes = self.changes.filter { nodes.contains($0.key) }
        guard let first = nodes.first.map(self.binary),
            nodes.allSatisfy({ self.binary(forNode: $0) == first })
        else { return }
        self.common = first
    }

    /// Deletes the copies that no node runs or could roll back to, except the given one.
    public func removeUnusedBinaries(keeping program: AtollBinary) {
        let programs = self.changes.values.flatMap { [$0.program, $0.former] }
        self.store.removeAll(except: Set((programs + [program, self.common, .own]).map(\.build)))
    }

    /// Groups nodes by their reported binary, or by the selected one if they do not respond.
    public func groupNodesByBinary(_ nodes: [(name: String, report: NodeAPI.Status?)])
        -> [BinaryVersionStatus]
    {
        var lines: [(program: AtollBinary, nodes: [String])] = [(.own, [])]
        for (name, report) in nodes {
            let chosen = self.binary(forNode: name)
            let reported = AtollBinary(of: report) ?? chosen
            // A node reports the format of its data instead of the one that its binary writes.
            let program = reported.build == chosen.build ? chosen : reported
            if let index = lines.firstIndex(where: { $0.program.build == program.build }) {
                lines[index].nodes.append(name)
            } else {
                lines.append((program, [name]))
            }
        }
        return lines.map { program, nodes in
            BinaryVersionStatus {
                ($0.build, $0.formats, $0.nodes) = (program.build, program.reportedFormats, nodes)
                $0.supervisor = program.build == AtollBinary.own.build
                $0.file =
                    self.store.contains(build: program.build)
                    ? self.store.binaryPath(forBuild: program.build) : nil
            }
        }
    }
}
