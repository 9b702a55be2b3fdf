import ClusterReports
import CommandKit
import ControlAPI
import Dashboard
import EventLoop
import JSON
import Telemetry

/// Turns new write conflicts between regions into timeline events.
@MainLoop final class ConflictEventMonitor {
    private let collector: ConflictCollector
    /// The timeline's region names.
    var regions: [String]
    private let loop: EventLoop
    /// The total number of ledger entries at the last read.
    private var counted: UInt64?
    /// The number of the newest reported conflict.
    private var lastReported = 0
    /// The total after the last read, which includes conflicts whose details were dropped.
    private var total = 0
    /// New conflicts that no sample has counted yet, each with the number that it stands for.
    private var pending: [(conflict: SupervisorAPI.WriteConflictInfo, count: UInt64)] = []
    private var isReading = false
    private var nextReadAt: UInt64 = 0

    /// The most events per read; further conflicts are only counted.
    private static let eventsPerReadMax = 5
    /// Limits reading to about a twentieth of the time, because it loads the nodes too.
    private static let share: UInt64 = 20
    /// The number of unread entries that ends the pause, because the next query must read them all.
    private static let backlogMax: UInt64 = 4_096

    init(_ telemetry: Telemetry, _ timeline: ClusterTimeline, on loop: EventLoop) {
        self.collector = telemetry.conflicts
        self.regions = timeline.regions.map(\.name)
        self.loop = loop
    }

    /// Returns the new events together with the total that includes them.
    ///
    /// Each event comes with its age in microseconds. The total is nil before the first reading.
    func takeEvents() -> (events: [(event: TimelineEvent, ago: UInt64)], total: UInt64?) {
        let now = LocalTimeFormat.now
        let events = self.pending.map { conflict, count in
            var event = self.makeEvent(for: conflict)
            event.count = count
            return (event, (now - min(now, conflict.decidedAtNs)) / 1_000)
        }
        self.pending = []
        return (events, self.counted.map { _ in UInt64(self.total) })
    }

    /// Starts reading the ledgers if the nodes' count of their entries has changed.
    func fetchConflictsIfChanged(_ summary: ClusterReplicationSummary) {
        self.collector.recordLogLengths(summary)
        let (begun, counted) = (self.loop.now, summary.conflictsCounted)
        let backlog = counted - min(counted, self.counted ?? 0)
        let isDue = begun >= self.nextReadAt || backlog >= Self.backlogMax
        guard counted != self.counted, !self.isReading, isDue else { return }
        self.isReading = true
        MainLoop.startTask {
            let list = await self.collector.latestConflicts(max: Self.eventsPerReadMax)
            let total = self.collector.cumulativeTotal
            // If the ledgers became unreadable meanwhile, the next poll tries again.
            if !list.conflicts.isEmpty || total <= self.total || counted == 0 {
                self.queueEvents(list.conflicts, count: total - self.total)
                (self.counted, self.total) = (counted, max(self.total, total))
            }
            self.nextReadAt = self.loop.now + Self.share * (self.loop.now - begun)
            self.isReading = false
        }
    }

    /// Queues events whose counts add up to the `count` of conflicts since the last reading.
    private func queueEvents(_ conflicts: [SupervisorAPI.WriteConflictInfo], count: Int) {
        guard count > 0, let newest = conflicts.first else { return }
        let number = { (conflict: SupervisorAPI.WriteConflictInfo) in
            Int(conflict.id.dropFirst()) ?? 0
        }
        var new = conflicts.filter { number($0) > self.lastReported }.sorted {
            number($0) < number($1)
        }
        // Conflicts from a ledger that was read late can all be older than the latest ones.
        if new.isEmpty { new = [newest] }
        new = new.suffix(count)
        for (index, conflict) in new.enumerated() {
            self.pending.append((conflict, index == 0 ? UInt64(1 + count - new.count) : 1))
        }
        self.lastReported = max(self.lastReported, self.collector.highestNumber)
    }

    private func makeEvent(for conflict: SupervisorAPI.WriteConflictInfo) -> TimelineEvent {
        let (winner, loser) = (conflict.winner.region, conflict.loser.region)
        let (table, key) = (conflict.table, AttributeFormatter.formatKey(conflict.key))
        var event = TimelineEvent(
            at: 0,
            .conflict,
            conflict.uncertainty.map { "uncertain conflict on \(table) \(key): \($0)" }
                ?? "conflict on \(table) \(key): the write in \(loser) lost to \(winner)"
        )
        let difference = conflict.differences.first
        event.conflict = [
            "id": .string(conflict.id), "table": .string(table), "key": .string(key),
            "winner": self.regions.firstIndex(of: winner).map { .integer($0) } ?? .null,
            "loser": self.regions.firstIndex(of: loser).map { .integer($0) } ?? .null,
            "won": Self.describeWrite(conflict.winner, value: difference?.won),
            "lost": Self.describeWrite(conflict.loser, value: difference?.lost),
            "marginUs": .integer(conflict.marginNs / 1_000),
            "relation": .string(conflict.relation),
        ]
        return event
    }

    /// Briefly describes one side's write.
    private static func describeWrite(_ side: NodeAPI.WriteConflictInfo.Write, value: JSONValue?)
        -> JSONValue
    {
        switch side.kind {
        case "put":
            value.map { $0 == .null ? "nothing" : .string(AttributeFormatter.formatValue($0)) }
                ?? .null
        case "delete": "a deletion"
        default: "a large item"
        }
    }
}
