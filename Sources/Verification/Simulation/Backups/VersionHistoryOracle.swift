import GlobalReplication
import History
import PartitionStore
import Primitives

/// The versions of each key in each region, with bounds on each commit time.
///
/// It checks restored data without relying on archives. A version commits after its client's
/// request, or after its home region had it, and before the first replica applies it, which
/// precedes any response. Times come from the true wall clock.
///
/// A version of an MRSC table has the same bounds in every region: its client's request, and its
/// first application anywhere.
struct VersionHistoryOracle {
    /// One incarnation of a table in one region.
    struct RegionalTableID: Hashable {
        var region: Int
        var table: TableID
    }

    /// A table's contents at a restore time, according to its backup.
    struct TableContents: Equatable {
        var source: RegionalTableID
        var restoreTime: UInt64
        /// Packed items by their stored keys.
        var items: [[UInt8]: [UInt8]]
    }

    private struct Version {
        var record: AppliedWriteRecord
        var earliest: UInt64
        var latest: UInt64
        /// The transaction that wrote the version, set only in that transaction's region.
        var transaction: UInt64?

        func matchesImage(_ image: [UInt8]?) -> Bool {
            guard let image, !self.record.isDelete else {
                return image == nil && self.record.isDelete
            }
            return ItemRecord.digestHash(
                key: self.record.key,
                timestamp: self.record.timestamp,
                image: image
            ) == self.record.hash
        }

        var name: String {
            if self.record.isDelete { return "a deletion" }
            return self.record.write.map { String(decoding: $0, as: UTF8.self) } ?? "a version"
        }
    }

    private struct VersionID: Hashable {
        var key: [UInt8]
        var timestamp: HybridTimestamp
    }

    /// Whether the clients' table is an MRSC table.
    var isStrong = false
    /// When the client of each MRSC write sent its request.
    private var requested: [VersionID: UInt64] = [:]
    /// By key, in the order of the log.
    private var versions: [RegionalTableID: [[UInt8]: [Version]]] = [:]
    /// When the first replica of any region applied a version.
    private var firstAppliedAt: [VersionID: UInt64] = [:]
    /// Client writes that may still take effect, by key, with true wall-clock times.
    private var open: [InternedKey: [OperationInvocation]] = [:]
    private var keysOfOpen: [UInt64: InternedKey] = [:]
    private var eventsRead = 0
    /// The simulation's offline time when the history was last read, which is a lower bound for
    /// later events.
    private var offlineTime: Nanoseconds = 0

    /// The tolerance for a hybrid clock, which advances even while physical time stands still.
    private static let slack: Nanoseconds = 1_000

    // MARK: Taking notes

    /// Consumes the client requests and responses since the last call.
    mutating func ingestNewEvents(_ history: History, world: SimulatedCluster) {
        for event in history.events[self.eventsRead...] {
            switch event {
            case .invoke(var invocation) where invocation.operation.isWrite:
                invocation.time += WallClock.epoch + self.offlineTime
                self.open[invocation.key, default: []].append(invocation)
                self.keysOfOpen[invocation.id] = invocation.key
            case .ok(let completion): self.completeWrite(completion.id)
            case .fail(let rejection): self.completeWrite(rejection.id)
            default: break
            }
        }
        self.eventsRead = history.events.count
        self.offlineTime = world.offlineTime
    }

    private mutating func completeWrite(_ id: UInt64) {
        guard let key = self.keysOfOpen.removeValue(forKey: id) else { return }
        self.open[key]?.removeAll { $0.id == id }
    }

    /// Records that a replica applied a version, with `names` set if the history covers its table.
    mutating func recordApplied(
        _ record: AppliedWriteRecord,
        in region: RegionID,
        names: (key: InternedKey, write: InternedWriteID?)?,
        at time: UInt64
    ) {
        let source = RegionalTableID(region: Int(region.rank), table: record.tableID)
        let isKnown = self.versions[source]?[record.key]?.reversed().contains {
            $0.record.index == record.index && $0.record.timestamp == record.timestamp
        }
        guard record.decision == .applied, isKnown != true else { return }
        let write = VersionID(key: record.key, timestamp: record.timestamp)
        var version = Version(record: record, earliest: 0, latest: time + Self.slack)
        // A deletion carries no write ID, so it matches any deletion in flight.
        let candidates = (names.flatMap { self.open[$0.key] } ?? []).filter {
            $0.region == record.timestamp.region.rank
                && (record.isDelete ? $0.operation == .delete : $0.write == names?.write)
        }
        if self.isStrong, names != nil {
            version.earliest = self.requested[write] ?? candidates.first?.time ?? 0
            version.latest = (self.firstAppliedAt[write] ?? time) + Self.slack
            self.requested[write] = version.earliest
        } else if record.timestamp.region != region {
            version.earliest = self.firstAppliedAt[write] ?? 0
        } else {
            // A version backfilled from another region into a new replica was acknowledged long
            // ago.
            if self.firstAppliedAt[write] == nil { version.earliest = candidates.first?.time ?? 0 }
            if candidates.count == 1 { version.transaction = candidates[0].transaction }
        }
        self.firstAppliedAt[write] = self.firstAppliedAt[write] ?? time
        self.versions[source, default: [:]][record.key, default: []].append(version)
    }

    /// Returns the time of a random recent change, around which a restore is most likely to be
    /// wrong.
    func randomChangeTime(of source: RegionalTableID, using random: inout SplitMix64) -> UInt64? {
        guard let keys = self.versions[source] else { return nil }
        let key = Self.sortedKeys(keys.keys)[random.nextInt(below: keys.count)]
        let recent = keys[key]!.suffix(8)
        return recent[recent.startIndex + random.nextInt(below: recent.count)].latest
    }

    // MARK: Judging

    /// Describes the first violation known so far, using `name` to format keys.
    func findViolation(in reading: TableContents, name: ([UInt8]) -> String) -> String? {
        let known = self.versions[reading.source] ?? [:]
        var present: [UInt64: String] = [:]
        var absent: [UInt64: String] = [:]
        for key in Self.sortedKeys(Set(known.keys).union(reading.items.keys)) {
            let versions = known[key] ?? []
            let image = reading.items[key]
            // Position -1 is before the first version.
            let shown =
                (image == nil ? [-1] : [])
                + versions.indices.filter { versions[$0].matchesImage(image) }
            guard !shown.isEmpty else { return "has an item that was never written: \(name(key))" }
            let due = versions.lastIndex { $0.latest <= reading.restoreTime } ?? -1
            let recent = shown.filter { $0 >= due }
            guard let next = recent.first else {
                return "lacks a write committed before the restore time: \(versions[due].name) "
                    + "of \(name(key)), by \((reading.restoreTime - versions[due].latest) / 1_000) "
                    + "us"
            }
            let possible = recent.filter { $0 < 0 || versions[$0].earliest <= reading.restoreTime }
            guard let first = possible.first, let last = possible.last else {
                return "has a write issued after the restore time: \(versions[next].name) of "
                    + "\(name(key)), by \((versions[next].earliest - reading.restoreTime) / 1_000) "
                    + "us"
            }
            for (position, version) in versions.enumerated() {
                guard let transaction = version.transaction else { continue }
                if position <= first { present[transaction] = name(key) }
                if position > last { absent[transaction] = name(key) }
            }
        }
        return present.keys.filter { absent[$0] != nil }.min().map {
            "has a partial transaction: w\($0) changed \(present[$0]!) but not "
                + absent[$0]!
        }
    }

    private static func sortedKeys(_ keys: some Sequence<[UInt8]>) -> [[UInt8]] {
        keys.sorted { $0.lexicographicallyPrecedes($1) }
    }
}
