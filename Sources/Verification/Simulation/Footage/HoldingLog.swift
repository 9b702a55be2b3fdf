import History
import Primitives

/// What each node's replicas hold of each key, and every change of it.
struct HoldingLog {
    private(set) var changes: [Footage.Holding] = []
    /// By node and key.
    private var held: [[WriteName?]]

    init(nodes: Int) { self.held = [[WriteName?]](repeating: [], count: nodes) }

    func holdsAnything(_ node: Int) -> Bool { self.held[node].contains { $0 != nil } }

    /// Takes down what a node holds of a key from now on; nil when an item is gone.
    mutating func set(_ key: KeyName, to write: WriteName?, of node: Int, at now: Instant) {
        let place = Int(key.number)
        while self.held[node].count <= place { self.held[node].append(nil) }
        let old = self.held[node][place]
        self.held[node][place] = write
        guard old != write, self.changes.count < Filming.holdingsMax else { return }
        self.changes.append(.init(at: now, node: node, key: key, write: write))
    }

    /// Everything that a node holds of the table, as its disk has it.
    mutating func replace(
        of node: Int,
        with found: [(key: KeyName, write: WriteName?)],
        at now: Instant
    ) {
        var isThere = [Bool](repeating: false, count: self.held[node].count)
        for item in found {
            if Int(item.key.number) < isThere.count { isThere[Int(item.key.number)] = true }
            self.set(item.key, to: item.write, of: node, at: now)
        }
        for place in isThere.indices where !isThere[place] {
            self.set(KeyName(UInt32(place)), to: nil, of: node, at: now)
        }
    }
}
