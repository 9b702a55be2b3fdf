/// The order in which the service lists names that it keeps in a set: that of a Java `HashSet`.
enum JavaHashSetOrder {
    /// Returns the distinct names in `HashSet` iteration order.
    static func sorted(_ names: [String]) -> [String] {
        var seen: Set<[UInt8]> = []
        let unique = names.filter { seen.insert(Array($0.utf8)).inserted }
        // A `HashSet` doubles when it is more than three quarters full.
        var buckets: UInt32 = 16
        while unique.count * 4 > Int(buckets) * 3 { buckets *= 2 }
        let placed = unique.enumerated().map { position, name in
            (bucket: self.hash(name) & (buckets - 1), position: position, name: name)
        }
        return placed.sorted { ($0.bucket, $0.position) < ($1.bucket, $1.position) }.map(\.name)
    }

    /// `String.hashCode()`, its upper half mixed into the lower one.
    private static func hash(_ name: String) -> UInt32 {
        let code = name.utf16.reduce(UInt32(0)) { $0 &* 31 &+ UInt32($1) }
        return code ^ code >> 16
    }
}
