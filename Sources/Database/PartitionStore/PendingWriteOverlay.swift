import DataModel
import Primitives

/// The writes that a leader has proposed but that are not yet visible in the store.
///
/// An entry lives from its proposal until the host commits the turn that applied it.
struct PendingWriteOverlay<Value: Sendable>: Sendable {
    struct Entry: Sendable {
        /// The log index of the write.
        var index: UInt64
        /// The new value, or nil for a delete.
        var value: Value?
    }

    /// The writes in log order.
    private var writes = KeyedQueue<Entry>()

    var isEmpty: Bool { self.writes.count == 0 }
    /// The lowest log index that has not been evicted.
    var first: UInt64? { self.isEmpty ? nil : self.writes.value(at: 0).index }

    /// The latest write to a key.
    subscript(key: [UInt8]) -> Entry? {
        self.writes.lastPosition(of: key).map { self.writes.value(at: $0) }
    }

    subscript(key: ItemKey) -> Entry? { self[key.bytes] }

    mutating func insert(_ key: [UInt8], _ value: Value?, at index: UInt64) {
        precondition(
            self.isEmpty || self.writes.value(at: self.writes.count - 1).index <= index,
            "proposals are in order"
        )
        self.writes.append(key, Entry(index: index, value: value))
    }

    mutating func insert(_ key: ItemKey, _ value: Value?, at index: UInt64) {
        self.insert(key.bytes, value, at: index)
    }

    /// Evicts the writes up to and including `index`, which are now visible in the store.
    mutating func evict(through index: UInt64) {
        var count = 0
        while count < self.writes.count, self.writes.value(at: count).index <= index { count += 1 }
        if count > 0 { self.writes.removeFirst(count) }
    }

    /// Returns a description of each violated invariant.
    func checkInvariants() -> [String] {
        var broken = InvariantViolations()
        for position in 0..<self.writes.count {
            let latest = self.writes.lastPosition(of: self.writes.key(at: position)) ?? -1
            broken.recordUnless(latest >= position, "a lookup misses the latest write")
        }
        return broken.list
    }

    mutating func removeAll() { self.writes = KeyedQueue() }
}
