import DataModel

/// Finds the position of the last element with a given key in an append-only list.
///
/// Most batches hold one or two changes, for which a dictionary would cost more than the rest of
/// their processing. One key needs no allocation, a few are scanned, and only more are hashed.
struct KeyToPositionMap: Sendable {
    private static let scannedMax = 8

    private var first: ItemKey?
    /// The keys after the first, in order, up to `scannedMax` keys in all.
    private var following: [ItemKey] = []
    /// The positions of all keys, once there are more than `scannedMax`.
    private var positions: [ItemKey: Int] = [:]
    private var count = 0

    subscript(key: ItemKey) -> Int? {
        guard let first else { return nil }
        guard self.count <= Self.scannedMax else { return self.positions[key] }
        return self.following.lastIndex(of: key).map { $0 + 1 } ?? (first == key ? 0 : nil)
    }

    /// Adds the key of the next element.
    mutating func append(_ key: ItemKey) {
        defer { self.count += 1 }
        guard let first else { return self.first = key }
        guard self.count >= Self.scannedMax else {
            if self.count == 1 { self.following.reserveCapacity(Self.scannedMax - 1) }
            return self.following.append(key)
        }
        if self.count == Self.scannedMax {
            precondition(self.following.count + 1 == self.count, "every earlier key is in the list")
            self.positions.reserveCapacity(4 * Self.scannedMax)
            self.positions[first] = 0
            for (position, key) in self.following.enumerated() {
                self.positions[key] = position + 1
            }
        }
        self.positions[key] = self.count
    }
}
