import CommandKit
import ControlAPI
import Dashboard
import EventLoop
import JSON
import Telemetry

/// Tells of writes that lost to another region's, when there are new ones.
@MainLoop final class ConflictWatch {
    private let archive: ConflictArchive
    /// Of the film.
    var regions: [String]
    private let loop: EventLoop
    /// What all ledgers counted together when they were read last.
    private var counted: UInt64?
    /// The number of the newest that was told.
    private var told = 0
    /// New events that no sample has counted yet, each with its wall-clock time in nanoseconds.
    private var pending: [(event: FilmEvent, decidedAt: UInt64)] = []
    private var isReading = false
    private var restsUntil: UInt64 = 0

    /// Of a storm only so many are told each time; all are counted.
    private static let toldMax = 5
    /// Reading takes a twentieth of the time: it is work for the nodes, too.
    private static let share: UInt64 = 20

    init(_ archive: ConflictArchive, _ film: Film, on loop: EventLoop) {
        self.archive = archive
        self.regions = film.regions.map(\.name)
        self.loop = loop
    }

    /// Returns the new events together with the total that includes them.
    ///
    /// Each event comes with its age in microseconds. The total is nil before the first reading.
    func take() -> (events: [(event: FilmEvent, ago: UInt64)], total: UInt64?) {
        let now = TimeText.now
        let events = self.pending.map { ($0.event, (now - min(now, $0.decidedAt)) / 1_000) }
        self.pending = []
        return (events, self.counted.map { _ in UInt64(self.told) })
    }

    /// Starts reading the ledgers if the nodes' count of their entries has changed.
    func look(_ counted: UInt64) {
        let begun = self.loop.now
        guard counted != self.counted, !self.isReading, begun >= self.restsUntil else { return }
        self.isReading = true
        MainLoop.start {
            let stories = await self.archive.latest(max: Self.toldMax).conflicts
            let highest = self.archive.highestNumber
            self.note(stories, upTo: highest)
            // If the ledgers became unreadable meanwhile, the next look tries again.
            if self.told >= highest || counted == 0 { self.counted = counted }
            self.restsUntil = self.loop.now + Self.share * (self.loop.now - begun)
            self.isReading = false
        }
    }

    /// Queues events whose counts add up to the conflicts numbered since the last reading.
    private func note(_ stories: [SupervisorAPI.Conflict], upTo highest: Int) {
        guard highest > self.told, let newest = stories.first else { return }
        let number = { (story: SupervisorAPI.Conflict) in Int(story.id.dropFirst()) ?? 0 }
        var new = stories.filter { number($0) > self.told }.sorted { number($0) < number($1) }
        // Conflicts from a ledger that was read late can all be older than the latest ones.
        if new.isEmpty { new = [newest] }
        for (place, story) in new.enumerated() {
            var event = self.event(story)
            if place == 0 { event.count += UInt64(max(0, highest - self.told - new.count)) }
            self.pending.append((event, story.decidedAtNs))
        }
        self.told = highest
    }

    private func event(_ story: SupervisorAPI.Conflict) -> FilmEvent {
        let (winner, loser) = (story.winner.region, story.loser.region)
        let (table, key) = (story.table, KeyText.key(story.key))
        var event = FilmEvent(
            at: 0,
            .conflict,
            "conflict on \(table) \(key): the write in \(loser) lost to \(winner)"
        )
        let difference = story.differences.first
        event.conflict = [
            "id": .string(story.id), "table": .string(table), "key": .string(key),
            "winner": self.regions.firstIndex(of: winner).map { .integer($0) } ?? .null,
            "loser": self.regions.firstIndex(of: loser).map { .integer($0) } ?? .null,
            "won": Self.text(story.winner, difference?.won),
            "lost": Self.text(story.loser, difference?.lost),
            "marginUs": .integer(story.marginNs / 1_000),
            "relation": .string(story.relation),
        ]
        return event
    }

    /// What one side had written, in a word.
    private static func text(_ side: NodeAPI.Conflict.Write, _ value: JSONValue?) -> JSONValue {
        switch side.kind {
        case "put": value.map { $0 == .null ? "nothing" : .string(KeyText.value($0)) } ?? .null
        case "delete": "a deletion"
        default: "a large item"
        }
    }
}
