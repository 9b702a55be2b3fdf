import CommandKit
public import ControlAPI
import JSON

/// Which of the items that a cache has used last are not what their tables hold now.
///
/// It takes three looks: at the entries, at the tables, and at the entries again. A write through
/// the cache is in its table before it is in its entry, so only an entry that has outlasted the
/// look at the table, and is not being written, is stale.
public struct StaleSample: Sendable {
    public typealias Entry = SupervisorAPI.DaxUse.StaleItem

    let sampled: Int
    /// Those of which it could be told.
    public private(set) var compared = 0
    /// The most recently used first.
    public private(set) var stale: [Entry] = []

    /// - Parameters:
    ///   - entries: as a node of the cache lists them.
    ///   - stored: for each what the leader of its partition has said afterwards, if any has.
    ///   - again: the entries after that; needed only if some differ.
    public init(
        _ entries: [DaxNodeAPI.Entry],
        stored: [NodeAPI.Peek.Item?],
        again: [DaxNodeAPI.Entry]
    ) {
        self.sampled = entries.count
        for (entry, stored) in zip(entries, stored) {
            guard let stored, let differs = Self.differs(entry, stored) else { continue }
            if differs {
                let later = again.first { $0.key == entry.key && Self.isSame($0, entry) }
                guard let later, !later.isWritten else { continue }
                self.stale.append(Entry(later, stored))
            }
            self.compared += 1
        }
    }

    /// Whether a reader would get something else from the table; nil when that cannot be told.
    ///
    /// Large items are not told, and what came by a batch has no stamp.
    static func differs(_ entry: DaxNodeAPI.Entry, _ stored: NodeAPI.Peek.Item) -> Bool? {
        let stamp = entry.stamp
        if stamp != nil, stamp == stored.stamp { return false }
        if let item = entry.item { return item != stored.item }
        return stamp != nil || stored.item == .null ? true : nil
    }

    private static func isSame(_ later: DaxNodeAPI.Entry, _ entry: DaxNodeAPI.Entry) -> Bool {
        later.ageNs >= entry.ageNs
            && (later.table, later.stamp, later.item) == (entry.table, entry.stamp, entry.item)
    }

    /// There are entries, and nothing is known of any.
    var isBlind: Bool { self.compared == 0 && self.sampled > 0 }

    /// For how long the last stale entry is served; nil for none, and for no end.
    public var longestLeft: UInt64? {
        self.stale.contains { $0.leftNs == nil } ? nil : self.stale.compactMap(\.leftNs).max()
    }

    public var message: SupervisorAPI.DaxUse.Staleness {
        .init {
            ($0.sampled, $0.compared, $0.entries) = (self.sampled, self.compared, self.stale)
            ($0.count, $0.longestLeftNs) = (self.isBlind ? nil : self.stale.count, self.longestLeft)
        }
    }
}

extension StaleSample.Entry {
    private static let charactersMax = 40

    fileprivate init(_ entry: DaxNodeAPI.Entry, _ stored: NodeAPI.Peek.Item) {
        let items = [entry.item, stored.item]
        let names = items.flatMap { $0?.members ?? [] }.map(\.name)
        let name = names.first { items[0]?[$0] != items[1]?[$0] && entry.key[$0] == nil }
        self.init()
        (self.table, self.key, self.writtenIn) = (
            entry.table, KeyText.key(entry.key), stored.region
        )
        self.cached = Self.text(of: name, in: items[0])
        self.stored = Self.text(of: name, in: items[1])
        (self.ageNs, self.leftNs) = (entry.ageNs, entry.leftNs)
    }

    private static func text(of name: String?, in item: JSONValue?) -> String {
        guard let item else { return "a large item" }
        guard item != .null else { return "no item" }
        guard let name else { return "an item" }
        let value = item[name]?.members?.first?.value
        let text = value.map { $0.string ?? String(decoding: $0.serialized(), as: UTF8.self) }
        return KeyText.line(text.map { "\(name)=\($0)" } ?? "no \(name)", max: Self.charactersMax)
    }

    /// The entry as a film stores it, with times in microseconds.
    var filmed: JSONValue {
        [
            "table": .string(self.table), "key": .string(self.key),
            "cached": .string(self.cached), "stored": .string(self.stored),
            "writtenIn": self.writtenIn.map { .string($0) } ?? .null,
            "age": .integer(self.ageNs / 1_000),
            "left": self.leftNs.map { .integer($0 / 1_000) } ?? .null,
        ]
    }
}
