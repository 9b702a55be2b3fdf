import History

/// The latest writes without a name of their own, by what they wrote and their stamps.
///
/// A stamp alone is unique for its item only: leaders of different partitions may give the same.
struct UnnamedWrites {
    private struct Version: Hashable {
        var stamp: HistoryStamp
        var table: String
        var key: String
    }

    /// What is forgotten reads as unknown.
    private static let generationMax = 1 << 17

    private var young: [Version: UInt64] = [:]
    private var old: [Version: UInt64] = [:]

    static func name(_ id: UInt64) -> String { "operation-\(id)" }

    func id(_ stamp: HistoryStamp, table: String, key: String) -> UInt64? {
        let version = Version(stamp: stamp, table: table, key: key)
        return self.young[version] ?? self.old[version]
    }

    mutating func insert(_ stamp: HistoryStamp, table: String, key: String, _ id: UInt64) {
        if self.young.count == Self.generationMax {
            self.old = self.young
            self.young = [:]
        }
        self.young[Version(stamp: stamp, table: table, key: key)] = id
    }
}
