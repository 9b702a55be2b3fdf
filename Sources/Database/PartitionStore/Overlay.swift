import Primitives

/// What a leader has proposed and the store does not show yet.
///
/// A store shows a write only after the host committed the turn in which it was applied, so an
/// entry stays from the proposal until then. Only lookups go through the dictionary; the order of
/// departure is the queue's.
struct Overlay<Key: Hashable & Sendable, Value: Equatable & Sendable>: Equatable, Sendable {
    struct Entry: Equatable, Sendable {
        /// The log index that brings it.
        var index: UInt64
        /// Nil: nothing is left under the key.
        var value: Value?
    }

    private struct Departure: Equatable, Sendable {
        var index: UInt64
        var key: Key
    }

    private var entries: [Key: Entry] = [:]
    private var departures: [Departure] = []

    var isEmpty: Bool { self.entries.isEmpty }
    /// The lowest index that is waited for.
    var first: UInt64? { self.departures.first?.index }

    subscript(key: Key) -> Entry? { self.entries.isEmpty ? nil : self.entries[key] }

    mutating func insert(_ key: Key, _ value: Value?, at index: UInt64) {
        precondition(
            self.departures.last.map { $0.index <= index } ?? true,
            "proposals are in order"
        )
        self.entries[key] = Entry(index: index, value: value)
        self.departures.append(Departure(index: index, key: key))
    }

    /// Drops everything up to the index, which the store now shows.
    mutating func settle(through index: UInt64) {
        guard let last = self.departures.last?.index else { return }
        guard last > index else {
            // Usually everything leaves, and then no key is hashed.
            self.entries.removeAll(keepingCapacity: true)
            return self.departures.clear()
        }
        var count = 0
        while self.departures[count].index <= index {
            if let place = self.entries.index(forKey: self.departures[count].key),
                self.entries.values[place].index == self.departures[count].index
            {
                self.entries.remove(at: place)
            }
            count += 1
        }
        if count > 0 { self.departures.removeFirst(count) }
    }

    /// What does not hold, in words.
    func checkInvariants() -> [String] {
        var broken = BrokenInvariants()
        for (left, right) in zip(self.departures, self.departures.dropFirst()) {
            broken.expect(left.index <= right.index, "departures out of order")
        }
        var last: [Key: UInt64] = [:]
        for departure in self.departures { last[departure.key] = departure.index }
        broken.expect(last.count == self.entries.count, "entries that never leave")
        for departure in self.departures where last[departure.key] == departure.index {
            broken.expect(
                self.entries[departure.key]?.index == departure.index,
                "an entry of another index"
            )
        }
        return broken.list
    }

    mutating func removeAll() {
        self.entries.removeAll()
        self.departures.removeAll()
    }
}
