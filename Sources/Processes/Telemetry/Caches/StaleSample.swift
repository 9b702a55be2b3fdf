import CommandKit
public import JSON

/// Which of the items that a cache has used last are not what their tables hold now.
///
/// It takes three looks: at the entries, at the tables, and at the entries again. A write through
/// the cache is in its table before it is in its entry, so only an entry that has outlasted the
/// look at the table, and is not being written, is stale.
public struct StaleSample: Equatable, Sendable {
    public struct Entry: Equatable, Sendable {
        public var table: String
        public var key: String
        /// The first attribute that differs, or the item as a whole: `price=10`, `no item`.
        public var cached: String
        public var stored: String
        /// Where the table's version was written.
        public var writtenIn: String?
        public var age: UInt64
        /// Nil: it is served until it is evicted.
        public var left: UInt64?
    }

    public let sampled: Int
    /// Those of which it could be told.
    public private(set) var compared = 0
    /// The most recently used first.
    public private(set) var stale: [Entry] = []

    /// - Parameters:
    ///   - entries: as a node of the cache lists them.
    ///   - stored: for each what the leader of its partition has said afterwards, if any has.
    ///   - again: the entries after that; needed only if some differ.
    public init(_ entries: [JSONValue], stored: [JSONValue?], again: [JSONValue]) {
        self.sampled = entries.count
        for (entry, stored) in zip(entries, stored) {
            guard let stored, let differs = Self.differs(entry, stored) else { continue }
            if differs {
                let later = again.first { $0["key"] == entry["key"] && Self.isSame($0, entry) }
                guard let later, later["isWritten"] != true else { continue }
                self.stale.append(Entry(later, stored))
            }
            self.compared += 1
        }
    }

    /// Whether a reader would get something else from the table; nil when that cannot be told.
    ///
    /// Large items are not told, and what came by a batch has no stamp.
    static func differs(_ entry: JSONValue, _ stored: JSONValue) -> Bool? {
        let stamp = entry["stamp"]?.string
        if stamp != nil, stamp == stored["stamp"]?.string { return false }
        if let item = entry["item"] { return item != stored["item"] }
        return stamp != nil || stored["item"] == .null ? true : nil
    }

    private static func isSame(_ later: JSONValue, _ entry: JSONValue) -> Bool {
        later.count("ageNs") >= entry.count("ageNs")
            && ["table", "stamp", "item"].allSatisfy { later[$0] == entry[$0] }
    }

    /// There are entries, and nothing is known of any.
    public var isBlind: Bool { self.compared == 0 && self.sampled > 0 }

    /// For how long the last stale entry is served; nil for none, and for no end.
    public var longestLeft: UInt64? {
        self.stale.contains { $0.left == nil } ? nil : self.stale.compactMap(\.left).max()
    }

    public var json: JSONValue {
        [
            "sampled": .integer(self.sampled), "compared": .integer(self.compared),
            "count": self.isBlind ? .null : .integer(self.stale.count),
            "longestLeftNs": self.longestLeft.map { .integer($0) } ?? .null,
            "entries": .array(self.stale.map { $0.json(per: 1, "Ns") }),
        ]
    }
}

extension StaleSample.Entry {
    private static let charactersMax = 40

    fileprivate init(_ entry: JSONValue, _ stored: JSONValue) {
        let items = [entry["item"], stored["item"]]
        let names = items.flatMap { $0?.members ?? [] }.map(\.name)
        let name = names.first { items[0]?[$0] != items[1]?[$0] && entry["key"]?[$0] == nil }
        self.init(
            table: entry["table"]?.string ?? "",
            key: KeyText.key(entry["key"]),
            cached: Self.text(of: name, in: items[0]),
            stored: Self.text(of: name, in: items[1]),
            writtenIn: stored["region"]?.string,
            age: entry.count("ageNs"),
            left: entry["leftNs"]?.uint64
        )
    }

    private static func text(of name: String?, in item: JSONValue?) -> String {
        guard let item else { return "a large item" }
        guard item != .null else { return "no item" }
        guard let name else { return "an item" }
        let value = item[name]?.members?.first?.value
        let text = value.map { $0.string ?? String(decoding: $0.serialized(), as: UTF8.self) }
        return KeyText.line(text.map { "\(name)=\($0)" } ?? "no \(name)", max: Self.charactersMax)
    }

    /// With times in units of so many nanoseconds, and names that end accordingly.
    public func json(per unit: UInt64, _ ending: String = "") -> JSONValue {
        [
            "table": .string(self.table), "key": .string(self.key),
            "cached": .string(self.cached), "stored": .string(self.stored),
            "writtenIn": self.writtenIn.map { .string($0) } ?? .null,
            "age" + ending: .integer(self.age / unit),
            "left" + ending: self.left.map { .integer($0 / unit) } ?? .null,
        ]
    }
}
