import History

/// Finds the version that each write of a ``TrafficWindow`` created.
///
/// A gateway does not see versions, and a leader does not know a request's client. Both know the
/// key, and a version arises while its request is in flight. Concurrent writes to one item in one
/// region can be confused with each other, but they have the same place in its lineage.
struct WriteMatcher {
    /// The position of an item in a list of requests.
    struct Position: Hashable {
        var request: Int
        var item: Int
    }

    private struct Write {
        var position: Position
        var region: RegionRank
        var span: HistoryInterval
        var isAcknowledged: Bool
    }

    private struct Item {
        let key: InternedKey
        let isStrong: Bool
        /// The writes that may have taken effect, by their starts.
        var writes: [Write] = []
        var nextWrite = 0
        /// The writes that had started by the latest version, and have none yet.
        var open: [Write] = []
    }

    /// A leader reads its clock before the requests of a turn, so this much earlier is possible.
    private static let turnMax: HistoryTime = 1_000_000_000

    private var items: [Item] = []
    /// The indexes in ``items``, by the hash of the key.
    private var indexes: [UInt64: Int] = [:]
    /// The timestamp of each write that created a version.
    private(set) var timestamps: [Position: HistoryTimestamp] = [:]
    /// The versions of the written items that arose in the period, each with its write if any.
    private(set) var creators: [VersionID: Position?] = [:]

    /// Adds a write; the requests must come in the order of their starts.
    mutating func add(
        _ item: ObservedRequest.Item,
        of request: ObservedRequest,
        at position: Position,
        isStrong: Bool
    ) {
        guard let hash = item.hash else { return }
        if case .rejected = request.result { return }
        let index = self.indexes[hash] ?? self.items.count
        if index == self.items.count {
            self.indexes[hash] = index
            self.items.append(Item(key: item.key, isStrong: isStrong))
        }
        self.items[index].writes.append(
            Write(
                position: position,
                region: request.region,
                span: HistoryInterval(request.start, request.end),
                isAcknowledged: request.result == .succeeded
            )
        )
    }

    func key(withHash hash: UInt64) -> InternedKey? {
        self.indexes[hash].map { self.items[$0].key }
    }

    /// Matches the versions that arose from `start` on, and for which `isCurrent` holds.
    ///
    /// An older version that arrives in the period would seem to have no ancestors.
    mutating func match(
        in window: TrafficWindow,
        since start: HistoryTime,
        isCurrent: (InternedKey, HistoryTime) -> Bool
    ) {
        let created = window.versions.filter { node, version in
            guard let index = self.indexes[version.key], let proposedAt = version.proposedAt
            else { return false }
            // Only its own region's record shows what a version replaced. That record is missing if
            // the node was killed first, or if its trace was read before the receiver's.
            let isOwn = self.items[index].isStrong || node.region == version.timestamp.region
            // A leader that has restarted applies old entries again.
            let isNew = version.time >= start && proposedAt >= start - min(start, Self.turnMax)
            return isOwn && isNew && proposedAt <= window.end
                && isCurrent(self.items[index].key, version.time)
        }
        for (_, version) in created.sorted(by: { $0.version.time < $1.version.time }) {
            let id = VersionID(version)
            guard self.creators[id] == nil, let index = self.indexes[version.key] else { continue }
            let position = Self.takeWrite(that: version, from: &self.items[index])
            self.creators[id] = .some(position)
            if let position { self.timestamps[position] = version.timestamp }
        }
    }

    /// Takes the write in flight that ends first, which leaves the most versions for the others.
    private static func takeWrite(that version: ReplicaTraceRecord.Version, from item: inout Item)
        -> Position?
    {
        while item.nextWrite < item.writes.count,
            item.writes[item.nextWrite].span.from <= version.time
        {
            item.open.append(item.writes[item.nextWrite])
            item.nextWrite += 1
        }
        // A node records a version before it responds, but a client can give up earlier.
        item.open.removeAll {
            $0.span.until < ($0.isAcknowledged ? version.time : version.proposedAt ?? 0)
        }
        let rank = { (write: Write) in (write.isAcknowledged ? 0 : 1, write.span.until) }
        let (open, isStrong) = (item.open, item.isStrong)
        let best = open.indices.filter { isStrong || open[$0].region == version.timestamp.region }
            .min { rank(open[$0]) < rank(open[$1]) }
        return best.map { item.open.remove(at: $0).position }
    }
}

struct VersionID: Hashable {
    var key: UInt64
    var timestamp: HistoryTimestamp

    init(_ version: ReplicaTraceRecord.Version) {
        self.key = version.key
        self.timestamp = version.timestamp
    }
}
