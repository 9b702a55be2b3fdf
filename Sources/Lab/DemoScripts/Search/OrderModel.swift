import CommandKit

/// The moves of a demo's requests and deliveries, and the states to which they lead.
@MainLoop struct OrderModel {
    enum Move: Hashable {
        case request(Int)
        case deliver(ReplicaState.Change)
        /// After the last request, the order of the deliveries no longer matters.
        case deliverRest
    }

    struct State: Hashable {
        var replicas: ReplicaState
        /// The items of one copy after the same requests; nil once it has given another result.
        var oneCopy: Items?

        /// Nil until all requests have run and all changes have arrived.
        var outcome: Outcome? {
            guard self.replicas.pending.isEmpty, !self.replicas.results.contains(nil) else {
                return nil
            }
            return Outcome(results: self.replicas.results, items: self.replicas.items(in: 0))
        }

        /// Whether one copy gives the outcome of this final state in the same order of requests.
        var isLinearizable: Bool { self.oneCopy == self.replicas.items(in: 0) }
    }

    struct Outcome: Hashable {
        var results: [Int?]
        var items: Items
    }

    let script: DemoScript
    let evaluator: StatementEvaluator
    let start: State
    /// The lead of each region's clock over the slowest one; empty if the clocks agree.
    private let leads: [UInt64]

    init(_ script: DemoScript, leads: [UInt64], _ evaluator: StatementEvaluator) {
        self.script = script
        self.evaluator = evaluator
        self.leads = script.hasDeliveries && leads.contains { $0 > 0 } ? leads : []
        let replicas = ReplicaState(
            items: evaluator.initialItems,
            copies: script.hasDeliveries ? script.regions.count : 1,
            requests: script.requests.count
        )
        self.start = State(replicas: replicas, oneCopy: evaluator.initialItems)
    }

    /// Returns the index of the copy that serves a request.
    func copy(of request: Int) -> Int {
        self.script.hasDeliveries ? self.script.requests[request].region : 0
    }

    /// Returns each client's first request that has no result.
    func nextRequests(after results: [Int?]) -> [Int] {
        var clients: Set<String> = []
        return results.indices.filter {
            results[$0] == nil && clients.insert(self.script.requests[$0].client).inserted
        }
    }

    func moves(from state: State) -> [Move] {
        let (next, pending) = (
            self.nextRequests(after: state.replicas.results), state.replicas.pending
        )
        guard !next.isEmpty else { return pending.isEmpty ? [] : [.deliverRest] }
        return next.map(Move.request) + pending.map(Move.deliver)
    }

    /// Returns a value that is equal for states from which the same outcomes follow.
    func reduce(_ state: State) -> State {
        let results = state.replicas.results
        let readers = Set(results.indices.filter { results[$0] == nil }.map(self.copy))
        return State(
            replicas: state.replicas.reduced(to: readers, hasEqualTimes: !self.leads.isEmpty),
            oneCopy: state.oneCopy
        )
    }

    /// Makes a move, and returns the versions that it wrote.
    @discardableResult func apply(_ move: Move, to state: inout State) async throws(ClusterError)
        -> [ReplicaState.Version]
    {
        switch move {
        case .deliver(let change): state.replicas.apply(change)
        case .deliverRest: for change in state.replicas.pending { state.replicas.apply(change) }
        case .request(let index):
            let versions = try await self.run(index, on: &state.replicas)
            guard let items = state.oneCopy else { return versions }
            let results = state.replicas.results
            let effect = try await self.evaluator.evaluate(index, on: items, results: results)
            state.oneCopy = effect.result == results[index] ? effect.apply(to: items) : nil
            return versions
        }
        return []
    }

    /// Returns the diagram's events for a move.
    func makeEvents(for move: Move, from state: State) async throws(ClusterError) -> [DiagramEvent]
    {
        var replicas = state.replicas
        switch move {
        case .deliver(let change): return [replicas.deliver(change)]
        case .deliverRest: return replicas.pending.map { replicas.deliver($0) }
        case .request(let index):
            let versions = try await self.run(index, on: &replicas)
            guard let result = replicas.results[index] else { preconditionFailure("it has run") }
            var events = self.evaluator.values.makeEvents(
                for: self.script.requests[index],
                result: result,
                versions: versions
            )
            for (place, version) in versions.enumerated() where self.script.hasDeliveries {
                events[place].timestamp =
                    self.leads.isEmpty
                    ? "t\(version.time)" : DiagramEvent.formatTimestamp(version.time)
            }
            return events
        }
    }

    private func run(_ index: Int, on state: inout ReplicaState) async throws(ClusterError)
        -> [ReplicaState.Version]
    {
        let (request, region) = (self.script.requests[index], self.copy(of: index))
        let effect = try await self.evaluator.evaluate(
            index,
            on: state.items(in: region),
            results: state.results
        )
        state.results[index] = effect.result
        // The core also takes a timestamp for a transaction's ID.
        if request.isTransaction, !request.isRead { _ = self.tick(in: region, &state) }
        return effect.writes.map { key, item in
            // With exact clocks only the order of one item's writes matters.
            let time = self.tick(in: region, &state) ?? state.latestVersion(of: key).time + 1
            return state.write(
                .init(request: index, key: key, item: item, region: region, time: time)
            )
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
}
