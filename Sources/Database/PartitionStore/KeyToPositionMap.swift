import DataModel

/// Finds the position of the last element with a given key in an append-only list.
///
/// Most batches hold one change, so the first key needs no allocation.
struct KeyToPositionMap: Sendable {
    private var first: ItemKey?
    private var following = KeyedQueue<Void>()

    subscript(key: ItemKey) -> Int? {
        guard let first else { return nil }
        return self.following.lastPosition(of: key.bytes).map { $0 + 1 } ?? (first == key ? 0 : nil)
    }

    /// Adds the key of the next element.
    mutating func append(_ key: ItemKey) {
        guard self.first != nil else { return self.first = key }
        self.following.append(key.bytes, ())
    }
}
