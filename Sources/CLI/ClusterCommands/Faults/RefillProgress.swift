import CommandKit
public import ControlAPI
public import Primitives

/// How the refilling of nodes that came back empty goes, by what `GET /v1/copies` says of them time
/// and again.
public struct RefillProgress {
    public enum Stage: Equatable {
        case underWay
        case whole
        /// With what stands in the way, a line each, as far as anybody knows.
        case stuck([String])
    }

    private let names: [String]
    private var last = Sum()
    /// Since a node answered anew.
    private var best = (whole: 0, missing: UInt64.max)
    private var answering: Set<String> = []
    /// When there was progress last.
    private var movedAt: Nanoseconds
    /// What was said last of each node.
    public private(set) var nodes: [CopyStatus.Node] = []

    /// So long without progress it is given up when something stands in the way, and else.
    private static let patience: (hindered: Nanoseconds, else: Nanoseconds) = (
        .seconds(5), .seconds(300)
    )

    /// `now` is of a clock that nobody sets, as all times here.
    public init(of names: [String], now: Nanoseconds) {
        self.names = names
        self.movedAt = now
    }

    public mutating func take(_ status: CopyStatus, now: Nanoseconds) -> Stage {
        self.nodes = status.nodes.filter { self.names.contains($0.name) }
        let sum = Sum(self.nodes)
        if self.isProgress(sum) { self.movedAt = now }
        self.last = sum
        guard !sum.isWhole else { return .whole }
        let regions = self.nodes.map(\.region)
        let leaderless = status.leaderless.filter { regions.contains($0.region) }
        let obstacles = self.nodes.compactMap(Self.obstacle) + leaderless.map(\.text)
        // Neither passes by itself.
        let isHopeless =
            leaderless.contains(where: \.lost) || self.nodes.contains { !$0.heldBy.isEmpty }
        let patience = obstacles.isEmpty ? Self.patience.else : Self.patience.hindered
        return isHopeless || now - self.movedAt > patience ? .stuck(obstacles) : .underWay
    }

    /// What clients write meanwhile makes copies larger, and no copy whole.
    private mutating func isProgress(_ sum: Sum) -> Bool {
        let answering = Set(self.nodes.filter { $0.copies != nil }.map(\.name))
        defer { self.answering = answering }
        let isAnew = !answering.isSubset(of: self.answering)
        let former = isAnew ? (whole: 0, missing: .max) : self.best
        self.best.whole = max(former.whole, sum.whole)
        // What a silent node lacks is not known.
        self.best.missing = sum.isHeard ? min(former.missing, sum.bytesMissing) : former.missing
        return isAnew || self.best != former
    }

    /// Why a node that does not answer cannot be refilled.
    private static func obstacle(_ node: CopyStatus.Node) -> String? {
        let (name, holders) = (node.name, node.heldBy)
        if let first = holders.first {
            return "\(name) is not running because of \(holders.joined(separator: ", ")); heal "
                + "that too: atoll heal \(first)"
        }
        return node.copies == nil ? "\(name) does not respond" : nil
    }

    /// `5 of 17 copies are whole, 3.1 MB of 9.8 MB`.
    public var text: String {
        guard self.last.isHeard else { return "some nodes have not reported their replicas" }
        return "\(self.last.whole) of \(self.last.placed) replicas in sync, "
            + "\(Figures.bytes(self.last.bytesWhole)) of \(Figures.bytes(self.last.bytes))"
    }

    /// `17 copies, 9.8 MB`, when all are whole.
    public var total: String { "\(self.last.whole) replicas, \(Figures.bytes(self.last.bytes))" }

    /// What all nodes together hold.
    private struct Sum {
        var placed = 0
        var whole = 0
        var bytes: UInt64 = 0
        var bytesWhole: UInt64 = 0
        /// Every node says how it stands.
        var isHeard = false

        init() {}

        init(_ nodes: [CopyStatus.Node]) {
            let copies = nodes.compactMap(\.copies)
            self.isHeard = copies.count == nodes.count && !copies.isEmpty
            for filling in copies {
                self.placed += filling.placed
                self.whole += filling.whole
                self.bytes += filling.bytes
                self.bytesWhole += filling.bytesWhole
            }
        }

        var bytesMissing: UInt64 { self.bytes - min(self.bytes, self.bytesWhole) }

        var isWhole: Bool { self.isHeard && self.placed > 0 && self.whole >= self.placed }
    }
}
