/// The reason why one transaction precedes another, ordered from simplest to most complex.
enum DependencyKind: UInt8, Comparable {
    /// The later one wrote the newer version of an item.
    case writeWrite
    /// The later one saw what the earlier one had written.
    case writeRead
    /// The earlier one saw what the later one replaced.
    case readWrite
    /// The earlier one was over when the later one began.
    case realTime

    static func < (_ lhs: Self, _ rhs: Self) -> Bool { lhs.rawValue < rhs.rawValue }
}

/// The dependency edges, in the order found.
struct DependencyList {
    struct Edge {
        var target: UInt32
        private var label: UInt32

        init(to target: Int, _ kind: DependencyKind, _ key: Int) {
            self.target = UInt32(target)
            self.label = UInt32(key) << 2 | UInt32(kind.rawValue)
        }

        var kind: DependencyKind { DependencyKind(rawValue: UInt8(self.label & 3)) ?? .realTime }
        /// The item that causes the dependency, or zero for ``DependencyKind/realTime``.
        var key: Int { Int(self.label >> 2) }

        func withTarget(_ target: Int) -> Self { Self(to: target, self.kind, self.key) }
    }

    fileprivate(set) var sources: [UInt32] = []
    fileprivate(set) var edges: [Edge] = []

    /// Adds an edge, unless it is a self-loop.
    mutating func addEdge(from source: Int, to target: Int, _ kind: DependencyKind, key: Int) {
        guard source != target else { return }
        self.sources.append(UInt32(source))
        self.edges.append(Edge(to: target, kind, key))
    }
}

/// The graph of transactions and their dependencies.
///
/// Real-time order would need an edge from each transaction to all that began after it ended.
/// Instead, each *time node* follows the previous time node and the transactions finished since,
/// and precedes those that begin later. This takes three edges per transaction.
struct SerializationGraph {
    let transactionCount: Int
    /// The number of nodes: transactions first, then time nodes.
    let nodeCount: Int
    /// By node: where its edges begin.
    private let starts: [UInt32]
    let edges: [DependencyList.Edge]

    init(_ transactions: [TransactionNode], _ dependencies: consuming DependencyList) {
        let nodeCount = Self.addRealTimeEdges(transactions, to: &dependencies)
        var starts = [UInt32](repeating: 0, count: nodeCount + 1)
        for source in dependencies.sources { starts[Int(source) + 1] += 1 }
        for node in 0..<nodeCount { starts[node + 1] += starts[node] }
        var next = starts
        var edges = dependencies.edges
        for (source, edge) in zip(dependencies.sources, dependencies.edges) {
            edges[Int(next[Int(source)])] = edge
            next[Int(source)] += 1
        }
        self.transactionCount = transactions.count
        self.nodeCount = nodeCount
        self.starts = starts
        self.edges = edges
    }

    func edges(from node: Int) -> Range<Int> {
        Int(self.starts[node])..<Int(self.starts[node + 1])
    }

    /// Adds the time nodes and their edges, and returns the total number of nodes.
    private static func addRealTimeEdges(
        _ transactions: [TransactionNode],
        to dependencies: inout DependencyList
    ) -> Int {
        // Each event packs a position, a transaction, and whether it ended there.
        var events: [UInt64] = []
        events.reserveCapacity(transactions.count * 2)
        for (number, transaction) in transactions.enumerated() {
            let number = UInt64(number) << 1
            if transaction.begins > 0 { events.append(UInt64(transaction.begins) << 32 | number) }
            if transaction.ends != .max {
                events.append(UInt64(transaction.ends) << 32 | number | 1)
            }
        }
        events.sort()
        var nodeCount = transactions.count
        var timeNode: Int?
        var finished: [Int] = []
        for event in events {
            let transaction = Int((event & 0xFFFF_FFFF) >> 1)
            if event & 1 == 1 {
                finished.append(transaction)
                continue
            }
            if !finished.isEmpty {
                if let timeNode {
                    dependencies.addEdge(from: timeNode, to: nodeCount, .realTime, key: 0)
                }
                for transaction in finished {
                    dependencies.addEdge(from: transaction, to: nodeCount, .realTime, key: 0)
                }
                finished.removeAll(keepingCapacity: true)
                timeNode = nodeCount
                nodeCount += 1
            }
            if let timeNode {
                dependencies.addEdge(from: timeNode, to: transaction, .realTime, key: 0)
            }
        }
        return nodeCount
    }
}
