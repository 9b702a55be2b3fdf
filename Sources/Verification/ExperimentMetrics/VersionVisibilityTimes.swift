import Checkers
import History

/// When every replica that served reads in a region had applied a replicated version.
///
/// A replica that is out of service applies versions late, but no reader sees that. It counts as
/// out of service while a fault stops or cuts off its node, and while it owes an entry and applies
/// nothing for longer than a leader waits before it considers a follower lost.
struct VersionVisibilityTimes {
    private struct Replica: Hashable {
        var node: InternedNode
        var region: RegionRank
        var partition: UInt64
    }

    private struct RegionVersion: Hashable {
        var region: RegionRank
        var timestamp: HistoryTimestamp
    }

    /// One replica's wait for a version, from the first apply in its region until its own.
    private struct Wait {
        /// The row of the region's first apply record.
        var first: UInt32
        var span: HistoryInterval
    }

    /// The failure timeout of the nodes of a region.
    private static let silenceMax: HistoryTime = 700_000_000

    /// By the row of a version's first apply record in a region; zero for other rows.
    private var times: [HistoryTime]

    init(_ history: HistoryIndex, outages: [Outage]) {
        self.times = [HistoryTime](repeating: 0, count: history.evidence.applied.count)
        for (replica, unsorted) in Self.findWaits(in: history) {
            let waits = unsorted.sorted {
                ($0.span.until, $0.span.from) < ($1.span.until, $1.span.from)
            }
            let absences = Self.absences(
                of: replica,
                waits: waits,
                outages: outages,
                names: history.names
            )
            for wait in waits where !absences.contains(where: wait.span.intersects) {
                self.times[Int(wait.first)] = max(self.times[Int(wait.first)], wait.span.until)
            }
        }
    }

    /// The time of the last serving replica's apply, given the row of the region's first.
    subscript(row: UInt32) -> HistoryTime { self.times[Int(row)] }

    private static func findWaits(in history: HistoryIndex) -> [Replica: [Wait]] {
        var waits: [Replica: [Wait]] = [:]
        for key in 0..<history.keyCount {
            var seen: [RegionVersion: (row: UInt32, time: HistoryTime, nodes: [InternedNode])] = [:]
            for row in history.applied[key] {
                let record = history.replicaApplyRecord(at: row)
                guard let time = record.time, record.region != record.timestamp.region else {
                    continue
                }
                let version = RegionVersion(region: record.region, timestamp: record.timestamp)
                let first = seen[version] ?? (row: row, time: time, nodes: [])
                // A node that restarts applies some entries again.
                guard !first.nodes.contains(record.node) else { continue }
                seen[version] = (first.row, first.time, first.nodes + [record.node])
                let replica = Replica(
                    node: record.node,
                    region: record.region,
                    partition: record.partition
                )
                waits[replica, default: []].append(
                    Wait(first: first.row, span: HistoryInterval(first.time, max(first.time, time)))
                )
            }
        }
        return waits
    }

    /// Returns the periods in which a replica was out of service; `waits` are in apply order.
    private static func absences(
        of replica: Replica,
        waits: [Wait],
        outages: [Outage],
        names: HistoryStringTable
    ) -> [HistoryInterval] {
        var absences: [HistoryInterval] = []
        var slowLinks: [HistoryInterval] = []
        for outage in outages {
            let until = outage.until ?? .max
            if outage.fault.slowsFollowers { slowLinks.append(HistoryInterval(outage.from, until)) }
            guard outage.fault.absentNodes.contains(names.displayName(replica.node)) else {
                continue
            }
            // A process needs time to start, and is back once it applies an entry.
            let next = waits.partitionPoint { $0.span.until < until }
            let back = next < waits.count ? waits[next].span.until : .max
            absences.append(HistoryInterval(outage.from, back))
        }
        var previous: HistoryTime = 0
        for wait in waits {
            let silence = HistoryInterval(max(previous, wait.span.from), wait.span.until)
            previous = wait.span.until
            // A follower behind a slow link is late, and still serves reads.
            if silence.until - silence.from > Self.silenceMax,
                !slowLinks.contains(where: silence.intersects)
            {
                absences.append(silence)
            }
        }
        return absences
    }
}

extension HistoryInterval {
    fileprivate func intersects(_ other: HistoryInterval) -> Bool {
        self.from < other.until && other.from < self.until
    }
}
