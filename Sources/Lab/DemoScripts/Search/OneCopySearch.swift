import CommandKit

/// Decides whether one copy gives an outcome in some order of the requests.
///
/// Each client's requests stay in their order, so such an outcome is sequentially consistent.
/// The search abandons an order at its first wrong result.
@MainLoop struct OneCopySearch {
    private struct State: Hashable {
        var results: [Int?]
        var items: Items
    }

    private static let statesPerOutcomeMax = 50_000

    private let model: OrderModel
    /// The number of states that the remaining outcomes may visit together.
    private var budget = 300_000

    init(_ model: OrderModel) { self.model = model }

    /// Returns nil if a limit ends the search first.
    mutating func canGive(_ outcome: OrderModel.Outcome) async throws(ClusterError) -> Bool? {
        let evaluator = self.model.evaluator
        let start = State(results: self.model.start.replicas.results, items: evaluator.initialItems)
        var (stack, seen) = ([start], Set([start]))
        while let state = stack.popLast() {
            if state.results == outcome.results, state.items == outcome.items { return true }
            guard self.budget > 0, seen.count < Self.statesPerOutcomeMax, !evaluator.isExhausted
            else { return nil }
            self.budget -= 1
            for index in self.model.nextRequests(after: state.results) {
                let effect = try await evaluator.evaluate(
                    index,
                    on: state.items,
                    results: state.results
                )
                guard effect.result == outcome.results[index] else { continue }
                var next = State(results: state.results, items: effect.apply(to: state.items))
                next.results[index] = effect.result
                if seen.insert(next).inserted { stack.append(next) }
            }
        }
        return false
    }
}
