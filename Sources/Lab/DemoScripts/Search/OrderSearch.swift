import CommandKit

/// Visits the states that the orders of a demo's requests and deliveries reach, breadth first.
///
/// An unpruned search makes every move, so it counts all orders, and a handout can offer them all.
/// A pruned search finds the same outcomes in far fewer states. Deliveries to different regions
/// commute, so it delivers a change only directly before a request in the change's destination.
/// It also merges the states from which the same outcomes follow.
@MainLoop struct OrderSearch {
    typealias Move = OrderModel.Move

    struct Node {
        var state: OrderModel.State
        var orders = 0.0
        /// The previous node of a shortest order that leads here, and the moves since that node.
        var arrival: (node: Int, moves: [Move])?
        var orderLength = 0
        /// The node after each of the state's moves; empty in a pruned search.
        var successors: [Int] = []
    }

    private static let statesMax = 60_000
    private static let deliverySetsMax = 256

    let isPruned: Bool
    private(set) var nodes: [Node]
    /// False if the search met a limit.
    ///
    /// A pruned search then follows a sample of its states to their outcomes.
    private(set) var isComplete = true
    private let model: OrderModel

    init(_ model: OrderModel, isPruned: Bool) async throws(ClusterError) {
        (self.model, self.isPruned) = (model, isPruned)
        self.nodes = [Node(state: model.start, orders: 1)]
        var level = 0..<1
        while !level.isEmpty, isPruned || self.isComplete {
            try await self.expand(level)
            level = level.upperBound..<self.nodes.count
        }
    }

    func shortestOrder(to node: Int) -> [Move] {
        let arrivals = sequence(first: node) { self.nodes[$0].arrival?.node }
        return arrivals.reversed().flatMap { self.nodes[$0].arrival?.moves ?? [] }
    }

    private var isFull: Bool { self.nodes.count > Self.statesMax || self.model.evaluator.isFull }

    private mutating func expand(_ level: Range<Int>) async throws(ClusterError) {
        var seen: [OrderModel.State: Int] = [:]
        let wasFull = self.isFull
        let sampleSize = !wasFull ? level.count : self.model.evaluator.isFull ? 4 : 100
        let step = (level.count + sampleSize - 1) / sampleSize
        if step > 1 { self.isComplete = false }
        for index in stride(from: level.lowerBound, to: level.upperBound, by: step) {
            let node = self.nodes[index]
            for moves in self.listTransitions(from: node.state) {
                var next = Node(state: node.state, arrival: (index, moves))
                next.orderLength = node.orderLength + moves.count
                for move in moves { try await self.model.apply(move, to: &next.state) }
                let key = self.isPruned ? self.model.reduce(next.state) : next.state
                let place = seen[key] ?? self.nodes.count
                if place == self.nodes.count {
                    seen[key] = place
                    self.nodes.append(next)
                } else if next.orderLength < self.nodes[place].orderLength {
                    next.orders = self.nodes[place].orders
                    self.nodes[place] = next
                }
                let ways =
                    moves == [.deliverRest] && !self.isPruned
                    ? (1...node.state.replicas.pending.count).reduce(1.0) { $0 * Double($1) } : 1
                self.nodes[place].orders += node.orders * ways
                if !self.isPruned { self.nodes[index].successors.append(place) }
            }
            guard self.isFull, !wasFull || !self.isPruned else { continue }
            self.isComplete = false
            return
        }
    }

    private mutating func listTransitions(from state: OrderModel.State) -> [[Move]] {
        let requests = self.model.nextRequests(after: state.replicas.results)
        guard self.isPruned, !requests.isEmpty else {
            return self.model.moves(from: state).map { [$0] }
        }
        return requests.flatMap { request in
            self.listDeliverySets(to: self.model.copy(of: request), in: state.replicas).map {
                $0 + [.request(request)]
            }
        }
    }

    /// Returns the ways to deliver at most one newer version of each item to a region.
    private mutating func listDeliverySets(to region: Int, in state: ReplicaState) -> [[Move]] {
        let changes = state.pending.filter { $0.destination == region && state.wins($0) }
        let limit = self.model.evaluator.isFull ? 4 : Self.deliverySetsMax
        var sets: [[Move]] = [[]]
        for key in Set(changes.map(\.version.key)).sorted() {
            sets += changes.filter { $0.version.key == key }.flatMap { change in
                sets.map { $0 + [.deliver(change)] }
            }
            guard sets.count > limit else { continue }
            self.isComplete = false
            return Array(sets.prefix(limit))
        }
        return sets
    }
}
