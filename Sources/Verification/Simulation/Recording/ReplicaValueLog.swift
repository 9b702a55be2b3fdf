import History
import Primitives

/// Tracks every change of each key's value on each node.
struct ReplicaValueLog {
    private(set) var changes: [RunRecording.ReplicaValue] = []
    /// By node and key.
    private var held: [[InternedWriteID?]]

    init(nodes: Int) { self.held = [[InternedWriteID?]](repeating: [], count: nodes) }

    func hasItems(onNode node: Int) -> Bool { self.held[node].contains { $0 != nil } }

    /// Records a node's new value for a key, with nil for an absent item.
    mutating func recordValue(
        of key: InternedKey,
        as write: InternedWriteID?,
        onNode node: Int,
        at now: Instant
    ) {
        let index = Int(key.number)
        while self.held[node].count <= index { self.held[node].append(nil) }
        let old = self.held[node][index]
        self.held[node][index] = write
        guard old != write, self.changes.count < RunSamplingOptions.replicaValuesMax else { return }
        self.changes.append(.init(at: now, node: node, key: key, write: write))
    }

    /// Replaces all of a node's values with those read from its disk.
    mutating func replaceValues(
        onNode node: Int,
        with found: [(key: InternedKey, write: InternedWriteID?)],
        at now: Instant
    ) {
        var isThere = [Bool](repeating: false, count: self.held[node].count)
        for item in found {
            if Int(item.key.number) < isThere.count { isThere[Int(item.key.number)] = true }
            self.recordValue(of: item.key, as: item.write, onNode: node, at: now)
        }
        for index in isThere.indices where !isThere[index] {
            self.recordValue(of: InternedKey(UInt32(index)), as: nil, onNode: node, at: now)
        }
    }
}
