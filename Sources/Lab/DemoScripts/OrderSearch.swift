import CommandKit
import DemoCatalog

/// Visits each state that some order of a demo's requests and deliveries reaches, breadth first.
@MainLoop struct OrderSearch {
    enum Move: Hashable {
        case request(Int)
        case deliver(ReplicaState.Change)
        /// After the last request, the order of the deliveries no longer matters.
        case deliverRest
    }

    struct Node {
        var state: ReplicaState
        var orders = 0.0
        /// The last move of a shortest order that leads here.
        var arrival: (node: Int, move: Move)?
        /// The node after each of the state's moves.
        var successors: [Int] = []
    }

    struct Outcome: Hashable {
        var results: [Int?]
        var items: Items
    }

    static let statesMax = 50_000

    private(set) var nodes: [Node]
    private let script: DemoScript
    private let evaluator: StatementEvaluator
    /// The lead of each region's clock over the slowest one; empty if the clocks agree.
    private let leads: [UInt64]

    init(_ script: DemoScript, copies: Int, leads: [UInt64], _ evaluator: StatementEvaluator)
        async throws(ClusterError)
    {
        self.script = script
        self.evaluator = evaluator
        self.leads = copies > 1 && leads.contains { $0 > 0 } ? leads : []
        let start = ReplicaState(
            items: evaluator.initialItems,
            copies: copies,
            requests: script.requests.count
        )
        self.nodes = [Node(state: start, orders: 1)]
        var level = 0..<1
        while !level.isEmpty {
            try await self.expand(level)
            level = level.upperBound..<self.nodes.count
        }
    }

    func outcome(at node: Int) -> Outcome? {
        let state = self.nodes[node].state
        return self.nodes[node].successors.isEmpty
            ? Outcome(results: state.results, items: state.items(in: 0)) : nil
    }

    func shortestOrder(to node: Int) -> [Move] {
        sequence(first: node) { self.nodes[$0].arrival?.node }.compactMap {
            self.nodes[$0].arrival?.move
        }.reversed()
    }

    func moves(from state: ReplicaState) -> [Move] {
        var clients: Set<String> = []
        let next = state.results.indices.filter {
            state.results[$0] == nil && clients.insert(self.script.requests[$0].client).inserted
        }
        guard !next.isEmpty else { return state.pending.isEmpty ? [] : [.deliverRest] }
        return next.map(Move.request) + state.pending.map(Move.deliver)
    }

    /// Makes a move, and returns its events.
    func apply(_ move: Move, to state: inout ReplicaState) async throws(ClusterError)
        -> [DiagramEvent]
    {
        switch move {
        case .deliver(let change): return [state.deliver(change)]
        case .deliverRest: return state.pending.map { state.deliver($0) }
        case .request(let index):
            let request = self.script.requests[index]
            let region = state.stores.count > 1 ? request.region : 0
            let effect = try await self.evaluator.evaluate(
                index,
                on: state.items(in: region),
                results: state.results
            )
            state.results[index] = effect.result
            // The core also takes a timestamp for a transaction's ID.
            if request.isTransaction, !request.isRead { _ = self.tick(in: region, &state) }
            let versions = effect.writes.map { key, item in
                // With exact clocks only the order of one item's writes matters.
                let latest = state.stores.compactMap { $0[key]?.time }.max() ?? 0
                let time = self.tick(in: region, &state) ?? latest + 1
                return state.write(
                    .init(request: index, key: key, item: item, region: region, time: time)
                )
            }
            var events = self.evaluator.values.makeEvents(
                for: request,
                result: effect.result,
                versions: versions
            )
            for (place, version) in versions.enumerated() where state.stores.count > 1 {
                events[place].timestamp =
                    self.leads.isEmpty
                    ? "t\(version.time)" : DiagramEvent.formatTimestamp(version.time)
            }
            return events
        }
    }

    /// Advances a region's hybrid logical clock; returns nil unless the clocks are skewed.
    private func tick(in region: Int, _ state: inout ReplicaState) -> UInt64? {
        guard !self.leads.isEmpty else { return nil }
        let wall = self.leads[region] + 1_000_000 * UInt64(state.results.count { $0 != nil })
        let received = state.stores[region].values.map(\.time).max() ?? 0
        state.clocks[region] = max(wall, received + 1, state.clocks[region, default: 0] + 1)
        return state.clocks[region]
    }

    private mutating func expand(_ level: Range<Int>) async throws(ClusterError) {
        var seen: [ReplicaState: Int] = [:]
        for index in level {
            let node = self.nodes[index]
            for move in self.moves(from: node.state) {
                var state = node.state
                _ = try await self.apply(move, to: &state)
                let next = seen[state] ?? self.nodes.count
                if next == self.nodes.count {
                    seen[state] = next
                    self.nodes.append(Node(state: state, arrival: (index, move)))
                }
                let ways =
                    move == .deliverRest
                    ? (1...node.state.pending.count).reduce(1.0) { $0 * Double($1) } : 1
                self.nodes[next].orders += node.orders * ways
                self.nodes[index].successors.append(next)
            }
            guard self.nodes.count <= Self.statesMax, !self.evaluator.isFull else {
                throw Self.makeLimitError("its limit, after \(self.nodes.count) states")
            }
        }
    }

    static func makeLimitError(_ limit: String) -> ClusterError {
        ClusterError(
            "the search stopped at \(limit), so it cannot rule out an anomaly",
            hint: "Use fewer writes, clients or regions."
        )
    }
}
