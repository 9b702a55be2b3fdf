import Checkers
import History
import Primitives

/// A tiny honest table with an index that is read page by page, from a seed.
///
/// One client does one thing at a time; writes may come between two pages. The key is `p|kNN`, and
/// the index `by` orders items by a number that each write draws.
struct PageWorld {
    struct Settings {
        /// Writes between the pages of a walk.
        var isBusy = true
        var hasDeletes = true
    }

    private struct Version {
        var write: InternedWriteID
        var timestamp: HistoryTimestamp
        var number: Int
    }

    private(set) var history = History(
        header: HistoryHeader(host: .simulation, regions: ["us-east-1"])
    )
    private let settings: Settings
    private var chance: SplitMix64
    private var items: [Version?]
    private var time: UInt64 = 0
    private var lastID: UInt64 = 0

    static let keys = 12

    init(seed: UInt64, _ settings: Settings = Settings()) {
        self.chance = SplitMix64(seed: seed)
        self.settings = settings
        self.items = [Version?](repeating: nil, count: Self.keys)
        for key in 0..<Self.keys where self.chance.below(5) > 0 { self.put(key) }
        for _ in 0..<6 { self.walk(isIndex: self.chance.oneIn(3)) }
        self.history.append(.settled(self.now()))
        for _ in 0..<6 { self.walk(isIndex: self.chance.oneIn(2), isAtRest: true) }
    }

    private mutating func now() -> UInt64 {
        self.time += 1_000
        return self.time
    }

    private static func text(_ key: Int) -> String { "p|k" + (key < 10 ? "0" : "") + "\(key)" }

    // MARK: Writes

    private mutating func write() {
        let key = self.chance.below(Self.keys)
        if self.settings.hasDeletes, self.items[key] != nil, self.chance.oneIn(3) {
            self.change(key, .delete, to: nil)
        } else {
            self.put(key)
        }
    }

    private mutating func put(_ key: Int) {
        let name = self.history.names.internWrite("w\(self.lastID + 1)")
        let timestamp = HistoryTimestamp(self.lastID + 1, 0)
        let version = Version(write: name, timestamp: timestamp, number: self.chance.below(30) - 10)
        self.change(key, .put, to: version)
    }

    private mutating func change(_ key: Int, _ kind: OperationKind, to version: Version?) {
        self.lastID += 1
        let previous = self.items[key].map { ObservedValue.write($0.write) } ?? .nothing
        let invocation = OperationInvocation(
            id: self.lastID,
            client: 1,
            region: 0,
            operation: kind,
            key: self.history.names.internKey(Self.text(key), table: "t"),
            write: self.history.names.internWrite("w\(self.lastID)"),
            time: self.now()
        )
        self.history.append(.invoke(invocation))
        self.items[key] = version
        let timestamp = HistoryTimestamp(self.lastID, 0)
        self.history.append(
            .ok(
                SuccessfulOperation(
                    id: self.lastID,
                    previous: previous,
                    timestamp: timestamp,
                    time: self.now()
                )
            )
        )
    }

    // MARK: Walks

    /// Reads everything page by page, forwards or backwards.
    private mutating func walk(isIndex: Bool, isAtRest: Bool = false) {
        let isBackward = self.chance.oneIn(2)
        let limit = 1 + self.chance.below(6)
        let filter = self.chance.oneIn(3) ? "\(self.chance.below(3))" : nil
        var after: (place: (Int, Int), text: InternedString)?
        while true {
            self.lastID += 1
            var request = PageRequest(
                id: self.lastID,
                client: 1,
                region: 0,
                table: self.history.names.internTable("t"),
                keyTypes: self.history.names.internString(isIndex ? "SN" : "SS"),
                time: self.now()
            )
            request.index = isIndex ? self.history.names.internString("by") : nil
            request.prefix = self.history.names.internString("p")
            request.isBackward = isBackward
            request.isConsistent = !isIndex
            request.limit = UInt64(limit)
            request.filter = filter.map { self.history.names.internString($0) }
            request.after = after?.text
            self.history.append(.pageRequest(request))
            after = self.page(request, after?.place, limit, isIndex, filter)
            guard after != nil else { return }
            if !isAtRest, self.settings.isBusy { self.write() }
        }
    }

    /// Shows what follows, and returns where the page ended; nil at the end.
    private mutating func page(
        _ request: PageRequest,
        _ after: (Int, Int)?,
        _ limit: Int,
        _ isIndex: Bool,
        _ filter: String?
    ) -> (place: (Int, Int), text: InternedString)? {
        var places = self.items.indices.compactMap { key in
            self.items[key].map { (isIndex ? $0.number : 0, key) }
        }
        places.sort { $0 < $1 }
        if request.isBackward { places.reverse() }
        if let after {
            places = places.filter { request.isBackward ? $0 < after : after < $0 }
        }
        let seen = places.prefix(limit)
        for place in seen {
            guard let version = self.items[place.1] else { continue }
            let name = self.history.names.displayName(version.write)
            if let filter, !name.contains(filter) { continue }
            let row = PageRow(
                id: request.id,
                key: self.history.names.internKey(Self.text(place.1), table: "t"),
                write: .write(version.write),
                indexKey: isIndex ? self.history.names.internString("p|\(place.0)") : nil
            )
            self.history.append(.row(row))
        }
        let last = seen.count == limit ? seen.last : nil
        let text = last.map { self.history.names.internString("\($0.0)/\($0.1)") }
        self.history.append(.page(PageCompletion(id: request.id, last: text, time: self.now())))
        guard let last, let text else { return nil }
        return (last, text)
    }
}
