import DataModel

/// Where the last element with a key stands in a list that only grows.
///
/// Most batches hold a change or two, for which making a dictionary costs more than all else that
/// is done with them. So the first keys are looked through, and only a longer list gets one.
struct KeyPlaces: Sendable {
    private static let scannedMax = 8

    /// Of the first elements, in their order.
    private var first: [ItemKey] = []
    /// Of all, once there are more.
    private var places: [ItemKey: Int] = [:]
    private var count = 0

    subscript(key: ItemKey) -> Int? {
        self.count <= Self.scannedMax ? self.first.lastIndex(of: key) : self.places[key]
    }

    /// The key of the next element.
    mutating func append(_ key: ItemKey) {
        if self.count < Self.scannedMax {
            self.first.append(key)
        } else {
            if self.count == Self.scannedMax {
                for (place, key) in self.first.enumerated() { self.places[key] = place }
            }
            self.places[key] = self.count
        }
        self.count += 1
    }
}
