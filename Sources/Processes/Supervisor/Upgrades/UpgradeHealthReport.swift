public import ClusterFiles
import CommandKit
public import ControlAPI
import Primitives

/// One poll of all nodes, from which an upgrade decides whether a restart is safe.
public struct UpgradeHealthReport: Sendable {
    public struct Node: Sendable {
        public var name: String
        /// The node's status; nil if it did not respond.
        public var report: NodeAPI.Status?
        /// How the node's process exited; nil while it runs.
        public var lastExit: String?
        public var rebuildProgress: RebuildProgress?

        public init(_ name: String, report: NodeAPI.Status?, rebuildProgress: RebuildProgress?) {
            self.name = name
            self.report = report
            self.rebuildProgress = rebuildProgress
        }

        var program: NodeAPI.BinaryVersionInfo? { self.report?.program }
    }

    public var nodes: [Node]
    /// The number of groups without a responding leader, by region.
    public var leaderless: [(region: String, count: Int)]

    public init(_ nodes: [Node], leaderless: [(region: String, count: Int)] = []) {
        self.nodes = nodes
        self.leaderless = leaderless
    }

    /// The cluster's health problems, reporting causes rather than their effects.
    public var problems: [String] {
        let own = self.nodes.compactMap(Self.describeProblem)
        guard own.isEmpty else { return own }
        let unnegotiated = self.nodes.compactMap { node -> String? in
            let agreed = node.program?.agreed.map(\.node) ?? []
            let others = self.nodes.map(\.name).filter { $0 != node.name && !agreed.contains($0) }
            guard !others.isEmpty else { return nil }
            return "\(node.name) has not negotiated a format with \(others.joined(separator: ", "))"
        }
        guard unnegotiated.isEmpty else { return unnegotiated }
        let unled = self.leaderless.filter { $0.count > 0 }.map {
            "\($0.region) has \(DisplayFormat.pluralize($0.count, "partition")) without a leader"
        }
        guard unled.isEmpty else { return unled }
        return self.nodes.filter { $0.rebuildProgress?.isInSync != true }.map {
            "\($0.name) has not caught up: \($0.rebuildProgress?.text ?? "no replica status")"
        }
    }

    private static func describeProblem(of node: Node) -> String? {
        if let end = node.lastExit { return "\(node.name) is not running: \(end)" }
        guard let report = node.report else { return "\(node.name) does not respond" }
        if let stall = report.diskError { return "\(node.name) cannot write: \(stall)" }
        return report.ready ? nil : "\(node.name) has no catalog leader"
    }

    /// Returns why a binary is incompatible with these nodes or their data, if it is.
    public func incompatibility(with program: AtollBinary) -> String? {
        for node in self.nodes {
            guard let formats = AtollBinary(of: node.report)?.formats else { continue }
            if !program.formats.canRead(Int(formats.written)) {
                return "the data of \(node.name) is in format \(formats.written), and it reads "
                    + program.formats.readText
            }
            if !formats.canRead(Int(program.formats.written)) {
                return "it writes format \(program.formats.written), and \(node.name) reads "
                    + formats.readText
            }
        }
        return nil
    }

    /// Describes the peer streams that nodes have rejected since an earlier poll.
    public func rejectedPeerConnections(since earlier: UpgradeHealthReport) -> [String] {
        self.nodes.compactMap { node in
            let before = earlier.nodes.first {
                $0.name == node.name && $0.report?.pid == node.report?.pid
            }
            let count = node.program?.refusals ?? 0
            guard count > before?.program?.refusals ?? 0 else { return nil }
            return "\(node.name) \(node.program?.lastRefusal ?? "closed a stream")"
        }
    }

    /// The number of in-sync replicas, which grows while nodes catch up.
    var inSyncReplicas: Int { self.nodes.reduce(0) { $0 + ($1.rebuildProgress?.whole ?? 0) } }
}
