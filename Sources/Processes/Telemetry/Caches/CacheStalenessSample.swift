import CommandKit
public import ControlAPI
import JSON
import UserText

/// Finds the stale items among a cache's most recently used entries.
///
/// It reads the entries, the tables, and the entries again. A write-through reaches the table
/// before the cache, so an entry is stale only if it is unchanged in the second read and no write
/// to it is in flight.
public struct CacheStalenessSample: Sendable {
    public typealias Entry = SupervisorAPI.DaxUsage.StaleItem

    let sampled: Int
    /// The number of entries whose staleness could be determined.
    public private(set) var compared = 0
    /// The stale entries, the most recently used first.
    public private(set) var stale: [Entry] = []

    /// - Parameters:
    ///   - entries: the entries that a DAX node listed.
    ///   - stored: each entry's item as its partition's leader then reported it, if it did.
    ///   - again: a later listing of the entries, which is needed only if some differ.
    public init(
        _ entries: [DaxNodeAPI.CacheEntrySummary],
        stored: [NodeAPI.ItemLookupResponse.Item?],
        again: [DaxNodeAPI.CacheEntrySummary]
    ) {
        self.sampled = entries.count
        for (entry, stored) in zip(entries, stored) {
            guard let stored, let differs = Self.entryDiffers(entry, from: stored) else { continue }
            if differs {
                let later = again.first { $0.key == entry.key && Self.isSameEntry($0, as: entry) }
                guard let later, !later.isWritten else { continue }
                self.stale.append(Entry(later, stored))
            }
            self.compared += 1
        }
    }

    /// Whether the table has a different value; nil if that cannot be determined.
    ///
    /// Large items are not reported, and entries from a batch have no timestamp.
    static func entryDiffers(
        _ entry: DaxNodeAPI.CacheEntrySummary,
        from stored: NodeAPI.ItemLookupResponse.Item
    ) -> Bool? {
        let timestamp = entry.stamp
        if timestamp != nil, timestamp == stored.stamp { return false }
        if let item = entry.item { return item != stored.item }
        return timestamp != nil || stored.item == .null ? true : nil
    }

    private static func isSameEntry(
        _ later: DaxNodeAPI.CacheEntrySummary,
        as entry: DaxNodeAPI.CacheEntrySummary
    ) -> Bool {
        later.ageNs >= entry.ageNs
            && (later.table, later.stamp, later.item) == (entry.table, entry.stamp, entry.item)
    }

    /// Whether entries were sampled but none could be compared.
    var isInconclusive: Bool { self.compared == 0 && self.sampled > 0 }

    /// The time until the last stale entry expires; nil if there is none or one never expires.
    public var longestLeft: UInt64? {
        self.stale.contains { $0.leftNs == nil } ? nil : self.stale.compactMap(\.leftNs).max()
    }

    public var message: SupervisorAPI.DaxUsage.Staleness {
        .init {
            ($0.sampled, $0.compared, $0.entries) = (self.sampled, self.compared, self.stale)
            ($0.count, $0.longestLeftNs) = (
                self.isInconclusive ? nil : self.stale.count, self.longestLeft
            )
        }
    }
}

extension CacheStalenessSample.Entry {
    private static let charactersMax = 40

    fileprivate init(
        _ entry: DaxNodeAPI.CacheEntrySummary,
        _ stored: NodeAPI.ItemLookupResponse.Item
    ) {
        let items = [entry.item, stored.item]
        let names = items.flatMap { $0?.members ?? [] }.map(\.name)
        let name = names.first { items[0]?[$0] != items[1]?[$0] && entry.key[$0] == nil }
        self.init()
        (self.table, self.key, self.writtenIn) = (
            entry.table, AttributeFormatter.formatKey(entry.key), stored.region
        )
        self.cached = Self.formatAttribute(name, in: items[0])
        self.stored = Self.formatAttribute(name, in: items[1])
        (self.ageNs, self.leftNs) = (entry.ageNs, entry.leftNs)
    }

    private static func formatAttribute(_ name: String?, in item: JSONValue?) -> String {
        guard let item else { return "a large item" }
        guard item != .null else { return "no item" }
        guard let name else { return "an item" }
        let value = item[name]?.members?.first?.value
        let text = value.map { $0.string ?? String(decoding: $0.serialized(), as: UTF8.self) }
        return TextEscaper.escapeForTerminal(
            text.map { "\(name)=\($0)" } ?? "no \(name)",
            max: Self.charactersMax
        )
    }

    /// The entry as the timeline stores it, with times in microseconds.
    var timelineJSON: JSONValue {
        [
            "table": .string(self.table), "key": .string(self.key),
            "cached": .string(self.cached), "stored": .string(self.stored),
            "writtenIn": self.writtenIn.map { .string($0) } ?? .null,
            "age": .integer(self.ageNs / 1_000),
            "left": self.leftNs.map { .integer($0 / 1_000) } ?? .null,
        ]
    }
}
