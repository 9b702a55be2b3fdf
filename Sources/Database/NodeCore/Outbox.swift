import Placement
import Primitives

/// What the host is to do once the turn is durable, in order.
struct Outbox {
    private var effects: [Effect] = []
    /// By node: it is in the layout, and not gone.
    private var isListed: [Bool] = []

    mutating func follow(_ layout: ClusterLayout) {
        self.isListed = layout.members.map { $0.standing != .gone }
    }

    /// Whether this node speaks with another at all.
    func lists(_ node: NodeID) -> Bool {
        Int(node.index) < self.isListed.count && self.isListed[Int(node.index)]
    }

    /// Goes on behind what the host has collected since its last commit.
    mutating func begin(_ effects: inout [Effect]) {
        precondition(self.effects.isEmpty, "one event at a time")
        swap(&self.effects, &effects)
    }

    mutating func end(_ effects: inout [Effect]) { swap(&self.effects, &effects) }

    mutating func add(_ effect: Effect) { self.effects.append(effect) }

    mutating func send(_ message: Message, to node: NodeID) {
        guard self.lists(node) else { return }
        self.effects.append(.send(message, to: node))
    }

    mutating func answer(_ origin: Origin, _ answer: Answer) {
        self.effects.append(.answer(origin, answer))
    }
}
