import GlobalReplication
import History
import PartitionStore
import Primitives

/// The versions that each key has had in each region, and between which times each came.
///
/// It judges what is restored, and knows nothing of archives or their moments: a version came after
/// its client asked for it, or after its own region had it, and before the first replica applied
/// it, which is before anybody was told. Times are those of a wall clock that is right.
///
/// A version of an MRSC table has the same bounds in every region: its client's request, and its
/// first application anywhere.
struct Chronicle {
    /// One life of a table in one region.
    struct Source: Hashable {
        var region: Int
        var table: TableID
    }

    /// What a table is said to have held at a moment.
    struct Reading: Equatable {
        var source: Source
        var moment: UInt64
        /// Packed items by their stored keys.
        var items: [[UInt8]: [UInt8]]
    }

    private struct Version {
        var record: ApplyRecord
        var earliest: UInt64
        var latest: UInt64
        /// The number of the transaction that made it, in the region of that.
        var transaction: UInt64?

        func isShown(by image: [UInt8]?) -> Bool {
            guard let image, !self.record.isDelete else {
                return image == nil && self.record.isDelete
            }
            return ItemRecord.hash(self.record.key, self.record.stamp, image) == self.record.hash
        }

        var name: String {
            if self.record.isDelete { return "a deletion" }
            return self.record.write.map { String(decoding: $0, as: UTF8.self) } ?? "a version"
        }
    }

    private struct Write: Hashable {
        var key: [UInt8]
        var stamp: Stamp
    }

    /// Whether the clients' table is an MRSC table.
    var isStrong = false
    /// When the client of each MRSC write sent its request.
    private var requested: [Write: UInt64] = [:]
    /// By key, in the order of the log.
    private var versions: [Source: [[UInt8]: [Version]]] = [:]
    /// When the first replica of any region applied a version.
    private var firsts: [Write: UInt64] = [:]
    /// Writes of clients that may still happen, by key, and with their times on the right clock.
    private var open: [KeyName: [Invocation]] = [:]
    private var keysOfOpen: [UInt64: KeyName] = [:]
    private var eventsRead = 0
    /// ``World/timeAway`` when the history was last read: no later event has less.
    private var timeAway: Nanoseconds = 0

    /// A hybrid clock counts on where its physical part stands still.
    private static let slack: Nanoseconds = 1_000

    // MARK: Taking notes

    /// Takes in what clients have asked and were told since the last call.
    mutating func read(_ history: History, _ world: World) {
        for event in history.events[self.eventsRead...] {
            switch event {
            case .invoke(var invocation) where invocation.operation.isWrite:
                invocation.time += WallClock.epoch + self.timeAway
                self.open[invocation.key, default: []].append(invocation)
                self.keysOfOpen[invocation.id] = invocation.key
            case .ok(let completion): self.close(completion.id)
            case .fail(let refusal): self.close(refusal.id)
            default: break
            }
        }
        self.eventsRead = history.events.count
        self.timeAway = world.timeAway
    }

    private mutating func close(_ id: UInt64) {
        guard let key = self.keysOfOpen.removeValue(forKey: id) else { return }
        self.open[key]?.removeAll { $0.id == id }
    }

    /// A replica has applied a version; `names` are those of the history, if that knows the table.
    mutating func applied(
        _ record: ApplyRecord,
        in region: RegionID,
        names: (key: KeyName, write: WriteName?)?,
        at time: UInt64
    ) {
        let source = Source(region: Int(region.rank), table: record.tableID)
        let isKnown = self.versions[source]?[record.key]?.reversed().contains {
            $0.record.index == record.index && $0.record.stamp == record.stamp
        }
        guard record.decision == .applied, isKnown != true else { return }
        let write = Write(key: record.key, stamp: record.stamp)
        var version = Version(record: record, earliest: 0, latest: time + Self.slack)
        // A deletion carries no write ID, so it matches any deletion in flight.
        let asked = (names.flatMap { self.open[$0.key] } ?? []).filter {
            $0.region == record.stamp.region.rank
                && (record.isDelete ? $0.operation == .delete : $0.write == names?.write)
        }
        if self.isStrong, names != nil {
            version.earliest = self.requested[write] ?? asked.first?.time ?? 0
            version.latest = (self.firsts[write] ?? time) + Self.slack
            self.requested[write] = version.earliest
        } else if record.stamp.region != region {
            version.earliest = self.firsts[write] ?? 0
        } else {
            // One that comes back from another region, into a new replica, was answered long ago.
            if self.firsts[write] == nil { version.earliest = asked.first?.time ?? 0 }
            if asked.count == 1 { version.transaction = asked[0].transaction }
        }
        self.firsts[write] = self.firsts[write] ?? time
        self.versions[source, default: [:]][record.key, default: []].append(version)
    }

    /// A time at which something happened to a table, where a moment is most likely to be wrong.
    func change(of source: Source, _ random: inout SplitMix64) -> UInt64? {
        guard let keys = self.versions[source] else { return nil }
        let key = Self.sorted(keys.keys)[random.number(below: keys.count)]
        let recent = keys[key]!.suffix(8)
        return recent[recent.startIndex + random.number(below: recent.count)].latest
    }

    // MARK: Judging

    /// What is wrong with a reading, as far as is known by now; `name` puts a key into words.
    func fault(of reading: Reading, name: ([UInt8]) -> String) -> String? {
        let known = self.versions[reading.source] ?? [:]
        var present: [UInt64: String] = [:]
        var absent: [UInt64: String] = [:]
        for key in Self.sorted(Set(known.keys).union(reading.items.keys)) {
            let versions = known[key] ?? []
            let image = reading.items[key]
            // The place -1 is before the first version.
            let shown =
                (image == nil ? [-1] : [])
                + versions.indices.filter { versions[$0].isShown(by: image) }
            guard !shown.isEmpty else { return "has an item that was never written: \(name(key))" }
            let due = versions.lastIndex { $0.latest <= reading.moment } ?? -1
            let recent = shown.filter { $0 >= due }
            guard let next = recent.first else {
                return "lacks a write committed before the restore time: \(versions[due].name) "
                    + "of \(name(key)), by \((reading.moment - versions[due].latest) / 1_000) "
                    + "us"
            }
            let possible = recent.filter { $0 < 0 || versions[$0].earliest <= reading.moment }
            guard let first = possible.first, let last = possible.last else {
                return "has a write issued after the restore time: \(versions[next].name) of "
                    + "\(name(key)), by \((versions[next].earliest - reading.moment) / 1_000) "
                    + "us"
            }
            for (place, version) in versions.enumerated() {
                guard let transaction = version.transaction else { continue }
                if place <= first { present[transaction] = name(key) }
                if place > last { absent[transaction] = name(key) }
            }
        }
        return present.keys.filter { absent[$0] != nil }.min().map {
            "has a partial transaction: w\($0) changed \(present[$0]!) but not "
                + absent[$0]!
        }
    }

    private static func sorted(_ keys: some Sequence<[UInt8]>) -> [[UInt8]] {
        keys.sorted { $0.lexicographicallyPrecedes($1) }
    }
}
