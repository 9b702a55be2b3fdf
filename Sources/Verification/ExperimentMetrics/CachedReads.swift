import Checkers
import History

/// The reads that went to caches, each held against what its region's table had by then.
///
/// A hit is stale when a newer write had been acknowledged, and had reached that table, before the
/// read began. So the lag of replication is not laid at the cache's door. Versions are known by
/// the names in the items that clients got, and by the record: not by what a cache says of them.
struct CachedReads: Sendable {
    struct Read: Sendable {
        var visit: CacheLog.Visit
        /// Since when the table could have told better; nil when it could not.
        var staleSince: HistoryTime?

        var staleness: HistoryTime { self.staleSince.map { self.visit.span.from - $0 } ?? 0 }
    }

    /// In the order of their starts.
    private(set) var reads: [Read] = []
    private let log: CacheLog
    /// Hits and writes whose versions the record does not tell.
    private var untold = 0

    private struct Place: Hashable {
        var item: String
        var region: RegionRank
    }

    private typealias Version = (key: KeyName, stamp: HistoryStamp)

    init(_ log: CacheLog, _ file: CaseFile) {
        self.log = log
        guard !log.visits.isEmpty else { return }
        let versions = Self.versions(file)
        var writes: [String: [(version: Version, acknowledged: HistoryTime)]] = [:]
        for visit in log.visits where visit.kind == .write {
            guard let version = visit.write.flatMap({ versions[$0] }) else {
                self.untold += 1
                continue
            }
            writes[visit.item, default: []].append((version, visit.span.until))
        }
        var news: [Place: Earliest] = [:]
        for visit in log.visits.sorted(by: { $0.span.from < $1.span.from })
        where visit.kind != .write {
            self.reads.append(Read(visit: visit))
            guard visit.kind == .hit, let made = writes[visit.item] else { continue }
            let seen = visit.write.flatMap { versions[$0]?.stamp }
            guard seen != nil || visit.write == nil else {
                self.untold += 1
                continue
            }
            let place = Place(item: visit.item, region: visit.region)
            let known = news[place] ?? Self.news(of: made, in: visit.region, file)
            news[place] = known
            let since = known.time { stamp in seen.map { stamp <= $0 } ?? false }
            if since < visit.span.from { self.reads[self.reads.count - 1].staleSince = since }
        }
    }

    /// By the names of writes; not of those that made several, as in two tables.
    private static func versions(_ file: CaseFile) -> [String: Version] {
        var versions: [String: Version] = [:]
        var shared: [String] = []
        for operation in file.evidence.operations {
            guard let write = operation.write, let stamp = file.stamp(of: operation) else {
                continue
            }
            let name = file.names.display(write)
            let former = versions.updateValue((operation.key, stamp), forKey: name)
            if let former, former != (operation.key, stamp) { shared.append(name) }
        }
        for name in shared { versions[name] = nil }
        return versions
    }

    /// When each write of an item was both acknowledged and in a region's table.
    private static func news(
        of writes: [(version: Version, acknowledged: HistoryTime)],
        in region: RegionRank,
        _ file: CaseFile
    ) -> Earliest {
        let applied = file.applied[Int(writes[0].version.key.number)].map(file.decision)
        let held = Earliest(
            applied.filter { $0.region == region }.map { ($0.stamp, $0.time ?? .max) }
        )
        return Earliest(
            writes.map { version, acknowledged in
                (version.stamp, max(acknowledged, held.time { $0 < version.stamp }))
            }
        )
    }

    // MARK: Figures

    func reading(of figure: Figure, in regions: [RegionRank]) -> Reading {
        let reads = self.reads.filter { regions.contains($0.visit.region) }
        guard !reads.isEmpty else {
            return .unknown("the built-in load made no read through a cache")
        }
        switch figure {
        case .hits:
            let hits = reads.count { $0.visit.kind == .hit }
            return .known(UInt64(hits) * 1_000_000 / UInt64(reads.count))
        case .staleReads: return self.asFarAsTold(UInt64(reads.count { $0.staleSince != nil }))
        case .staleness: return self.asFarAsTold(reads.map(\.staleness).max() ?? 0)
        default: return self.afterFailovers()
        }
    }

    private func asFarAsTold(_ value: UInt64) -> Reading {
        guard self.untold > 0 else { return .known(value) }
        return .atLeast(value, "the recording has no versions for \(self.untold) requests")
    }

    /// It is over when each item that was served old has been read anew, or written, since.
    private func afterFailovers() -> Reading {
        var longest: HistoryTime?
        var open = 0
        for (time, region) in self.log.failovers {
            var lastOld: [String: HistoryTime] = [:]
            for read in self.reads where read.visit.region == region {
                let start = read.visit.span.from
                guard start >= time else { continue }
                let isOld = read.staleSince ?? .max <= time
                lastOld[read.visit.item] = isOld ? start : nil
                longest = max(longest ?? 0, isOld ? start - time : 0)
            }
            for visit in self.log.visits where visit.kind == .write && visit.region == region {
                if visit.span.until > lastOld[visit.item] ?? .max { lastOld[visit.item] = nil }
            }
            open += lastOld.count
        }
        guard let longest else { return .unknown("no client failed over to a cache") }
        guard open == 0 else {
            return .atLeast(longest, "\(open) stale items were still being served at the end")
        }
        return self.asFarAsTold(longest)
    }
}

/// Versions with a time each: the earliest time of all from some version on.
private struct Earliest {
    private var entries: [(stamp: HistoryStamp, time: HistoryTime)]

    init(_ entries: [(stamp: HistoryStamp, time: HistoryTime)]) {
        self.entries = entries.sorted { $0.stamp < $1.stamp }
        for index in self.entries.indices.dropLast().reversed() {
            self.entries[index].time = min(self.entries[index].time, self.entries[index + 1].time)
        }
    }

    /// The end of time when all are too old.
    func time(without isTooOld: (HistoryStamp) -> Bool) -> HistoryTime {
        let place = self.entries.end { isTooOld($0.stamp) }
        return place < self.entries.count ? self.entries[place].time : .max
    }
}
