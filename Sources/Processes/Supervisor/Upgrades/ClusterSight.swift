public import ClusterFiles
import CommandKit
public import ControlAPI
import Primitives

/// One look at all nodes, and what in it speaks against restarting one of them.
public struct ClusterSight: Sendable {
    public struct Node: Sendable {
        public var name: String
        /// Its status; nil when it gave none.
        public var report: NodeAPI.Status?
        /// How its process ended, if it has none.
        public var end: String?
        public var filling: RebuildProgress?

        public init(_ name: String, report: NodeAPI.Status?, filling: RebuildProgress?) {
            self.name = name
            self.report = report
            self.filling = filling
        }

        var program: NodeAPI.Program? { self.report?.program }
    }

    public var nodes: [Node]
    /// By region, how many groups have no leader that answers.
    public var unled: [(region: String, count: Int)]

    public init(_ nodes: [Node], unled: [(region: String, count: Int)] = []) {
        self.nodes = nodes
        self.unled = unled
    }

    /// What is not whole, causes before their effects; nothing when all is.
    public var doubts: [String] {
        let own = self.nodes.compactMap(Self.ailment)
        guard own.isEmpty else { return own }
        let strangers = self.nodes.compactMap { node -> String? in
            let agreed = node.program?.agreed.map(\.node) ?? []
            let others = self.nodes.map(\.name).filter { $0 != node.name && !agreed.contains($0) }
            guard !others.isEmpty else { return nil }
            return "\(node.name) has not negotiated a format with \(others.joined(separator: ", "))"
        }
        guard strangers.isEmpty else { return strangers }
        let unled = self.unled.filter { $0.count > 0 }.map {
            "\($0.region) has \(Figures.count($0.count, "partition")) without a leader"
        }
        guard unled.isEmpty else { return unled }
        return self.nodes.filter { $0.filling?.isWhole != true }.map {
            "\($0.name) has not caught up: \($0.filling?.text ?? "no replica status")"
        }
    }

    private static func ailment(of node: Node) -> String? {
        if let end = node.end { return "\(node.name) is not running: \(end)" }
        guard let report = node.report else { return "\(node.name) does not respond" }
        if let stall = report.diskError { return "\(node.name) cannot write: \(stall)" }
        return report.ready ? nil : "\(node.name) has no catalog leader"
    }

    /// Why a binary cannot run beside these nodes, or on their data; nil when it can.
    public func objection(to program: Program) -> String? {
        for node in self.nodes {
            guard let formats = Program(of: node.report)?.formats else { continue }
            if !program.formats.reads(Int(formats.written)) {
                return "the data of \(node.name) is in format \(formats.written), and it reads "
                    + program.formats.readText
            }
            if !formats.reads(Int(program.formats.written)) {
                return "it writes format \(program.formats.written), and \(node.name) reads "
                    + formats.readText
            }
        }
        return nil
    }

    /// What nodes have refused of each other since an earlier look.
    public func refusals(since earlier: ClusterSight) -> [String] {
        self.nodes.compactMap { node in
            let before = earlier.nodes.first {
                $0.name == node.name && $0.report?.pid == node.report?.pid
            }
            let count = node.program?.refusals ?? 0
            guard count > before?.program?.refusals ?? 0 else { return nil }
            return "\(node.name) \(node.program?.lastRefusal ?? "closed a stream")"
        }
    }

    /// Grows while nodes catch up.
    var wholeCopies: Int { self.nodes.reduce(0) { $0 + ($1.filling?.whole ?? 0) } }
}
