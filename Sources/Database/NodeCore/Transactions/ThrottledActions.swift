import DynamoAPI

/// The actions of a transaction for which there was no capacity.
struct ThrottledActions {
    private var actions: [(position: Int, throttle: Throttle)] = []

    var isEmpty: Bool { self.actions.isEmpty }

    mutating func add(_ throttle: Throttle, of positions: [Int]) {
        self.actions += positions.map { ($0, throttle) }
    }

    /// What the client is told: where every action was throttled, what a single request would be.
    func cancellation(beside others: [CancellationReason]) -> ServiceError {
        if let first = self.actions.first, self.actions.count == others.count {
            return ServiceError(first.throttle)
        }
        var reasons = others
        for (position, throttle) in self.actions {
            reasons[position] = CancellationReason(throttle)
        }
        return .transactionCancelled(reasons)
    }
}
