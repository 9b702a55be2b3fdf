/// Why one act comes before another, the plainest reason first.
enum Tie: UInt8, Comparable {
    /// The later one wrote the newer version of an item.
    case newer
    /// The later one saw what the earlier one had written.
    case saw
    /// The earlier one saw what the later one replaced.
    case replaced
    /// The earlier one was over when the later one began.
    case over

    static func < (lhs: Self, rhs: Self) -> Bool { lhs.rawValue < rhs.rawValue }
}

/// Ties as they are found.
struct TieList {
    struct Edge {
        var target: UInt32
        private var label: UInt32

        init(to target: Int, _ tie: Tie, _ key: Int) {
            self.target = UInt32(target)
            self.label = UInt32(key) << 2 | UInt32(tie.rawValue)
        }

        var tie: Tie { Tie(rawValue: UInt8(self.label & 3)) ?? .over }
        /// The item that ties them; zero for ``Tie/over``.
        var key: Int { Int(self.label >> 2) }

        func leading(to target: Int) -> Self { Self(to: target, self.tie, self.key) }
    }

    fileprivate(set) var sources: [UInt32] = []
    fileprivate(set) var edges: [Edge] = []

    /// Nothing comes before itself.
    mutating func add(_ source: Int, _ target: Int, _ tie: Tie, _ key: Int) {
        guard source != target else { return }
        self.sources.append(UInt32(source))
        self.edges.append(Edge(to: target, tie, key))
    }
}

/// Acts and what must come before what.
///
/// Real time would tie each act to all that began after its end. Instead there are *moments*: each
/// follows the acts that were over by then and the moment before it, and comes before what began
/// later. So it takes three edges an act.
struct ActGraph {
    let actCount: Int
    /// Acts first, then moments.
    let nodeCount: Int
    /// By node: where its edges begin.
    private let starts: [UInt32]
    let edges: [TieList.Edge]

    init(_ acts: [Act], _ ties: consuming TieList) {
        let nodeCount = Self.addMoments(acts, to: &ties)
        var starts = [UInt32](repeating: 0, count: nodeCount + 1)
        for source in ties.sources { starts[Int(source) + 1] += 1 }
        for node in 0..<nodeCount { starts[node + 1] += starts[node] }
        var next = starts
        var edges = ties.edges
        for (source, edge) in zip(ties.sources, ties.edges) {
            edges[Int(next[Int(source)])] = edge
            next[Int(source)] += 1
        }
        self.actCount = acts.count
        self.nodeCount = nodeCount
        self.starts = starts
        self.edges = edges
    }

    func edges(from node: Int) -> Range<Int> {
        Int(self.starts[node])..<Int(self.starts[node + 1])
    }

    /// - Returns: how many nodes there are then.
    private static func addMoments(_ acts: [Act], to ties: inout TieList) -> Int {
        // A position, an act, and whether it ended there.
        var events: [UInt64] = []
        events.reserveCapacity(acts.count * 2)
        for (number, act) in acts.enumerated() {
            let number = UInt64(number) << 1
            if act.begins > 0 { events.append(UInt64(act.begins) << 32 | number) }
            if act.ends != .max { events.append(UInt64(act.ends) << 32 | number | 1) }
        }
        events.sort()
        var nodeCount = acts.count
        var moment: Int?
        var over: [Int] = []
        for event in events {
            let act = Int((event & 0xFFFF_FFFF) >> 1)
            if event & 1 == 1 {
                over.append(act)
                continue
            }
            if !over.isEmpty {
                if let moment { ties.add(moment, nodeCount, .over, 0) }
                for act in over { ties.add(act, nodeCount, .over, 0) }
                over.removeAll(keepingCapacity: true)
                moment = nodeCount
                nodeCount += 1
            }
            if let moment { ties.add(moment, act, .over, 0) }
        }
        return nodeCount
    }
}
