/// What was read of late, so that an item that is asked for again and again costs RocksDB nothing.
///
/// Each key has one place, which the next with the same takes over. Only what RocksDB has belongs
/// here: a key that changes is forgotten at once.
struct RecentReads {
    private static let placesMax = 1_024
    /// Larger values cost RocksDB little by comparison.
    private static let valueBytesMax = 4_096

    /// Empty until something is kept, and after each trim.
    private var places: [(key: StoredKey, value: [UInt8])?] = []

    private static func place(of key: StoredKey) -> Int {
        // Keys of one partition differ in their last bytes.
        let last = key.bytes.withUnsafeBytes { bytes in
            let count = min(8, bytes.count)
            var word: UInt64 = 0
            withUnsafeMutableBytes(of: &word) {
                $0.copyBytes(from: bytes[(bytes.count - count)...])
            }
            return word
        }
        let mixed = (last ^ UInt64(key.bytes.count)) &* 0x9E37_79B9_7F4A_7C15
        return Int(mixed >> 54)
    }

    func value(_ key: StoredKey) -> [UInt8]? {
        guard !self.places.isEmpty, let found = self.places[Self.place(of: key)], found.key == key
        else { return nil }
        return found.value
    }

    mutating func keep(_ key: StoredKey, _ value: [UInt8]?) {
        guard let value, value.count <= Self.valueBytesMax else { return }
        if self.places.isEmpty { self.places = Array(repeating: nil, count: Self.placesMax) }
        self.places[Self.place(of: key)] = (key, value)
    }

    /// These keys have other values from now on.
    mutating func forget(_ pending: PendingChanges) {
        guard !self.places.isEmpty else { return }
        for change in pending.changes {
            switch change {
            case .put(let key, _), .delete(let key):
                let place = Self.place(of: key)
                if self.places[place]?.key == key { self.places[place] = nil }
            case .deleteRange: return self.clear()
            }
        }
    }

    mutating func clear() { self.places = [] }
}
