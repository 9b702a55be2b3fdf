import History
import Primitives

/// Tracks every change of each key's value on each node.
struct ReplicaValueLog {
    private(set) var changes: [RunRecording.ReplicaValue] = []
    /// By node and key.
    private var held: [[WriteName?]]

    init(nodes: Int) { self.held = [[WriteName?]](repeating: [], count: nodes) }

    func holdsAnything(_ node: Int) -> Bool { self.held[node].contains { $0 != nil } }

    /// Records a node's new value for a key, with nil for an absent item.
    mutating func set(_ key: KeyName, to write: WriteName?, of node: Int, at now: Instant) {
        let index = Int(key.number)
        while self.held[node].count <= index { self.held[node].append(nil) }
        let old = self.held[node][index]
        self.held[node][index] = write
        guard old != write, self.changes.count < RunSamplingOptions.holdingsMax else { return }
        self.changes.append(.init(at: now, node: node, key: key, write: write))
    }

    /// Replaces all of a node's values with those read from its disk.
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
        for index in isThere.indices where !isThere[index] {
            self.set(KeyName(UInt32(index)), to: nil, of: node, at: now)
        }
    }
}
