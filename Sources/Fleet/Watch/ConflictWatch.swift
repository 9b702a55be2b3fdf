import CommandKit
import EventLoop
import HTTP
import Views

/// Tells of writes that lost to another region's, when there are new ones.
@FleetLoop final class ConflictWatch {
    private let archive: ConflictArchive
    /// Of the film.
    var regions: [String]
    private let loop: EventLoop
    /// What all ledgers counted together when they were read last.
    private var counted: UInt64?
    /// The number of the newest that was told.
    private var told = 0
    private var isReading = false
    private var restsUntil: UInt64 = 0
    /// Writes that ever lost, by the numbers that they were given; nil before the first reading.
    var total: UInt64? { self.counted.map { _ in UInt64(self.told) } }

    /// Of a storm only so many are told each time; all are counted.
    private static let toldMax = 5
    /// Reading takes a twentieth of the time: it is work for the nodes, too.
    private static let share: UInt64 = 20

    init(_ archive: ConflictArchive, _ film: Film, on loop: EventLoop) {
        self.archive = archive
        self.regions = film.regions.map(\.name)
        self.loop = loop
    }

    /// Reads on where nodes have counted more; `tell` gets each new one and how long ago it was, in
    /// microseconds.
    func look(_ counted: UInt64, tell: @escaping (_ event: FilmEvent, _ ago: UInt64) -> Void) {
        let begun = self.loop.now
        guard counted != self.counted, !self.isReading, begun >= self.restsUntil else { return }
        self.isReading = true
        FleetLoop.start {
            let latest = await self.archive.latest(max: Self.toldMax)
            self.counted = counted
            let now = TimeText.now
            let (news, untold) = self.news(latest)
            for (place, story) in news.enumerated() {
                let decidedAt = story["decidedAtNs"]?.uint64 ?? 0
                var event = self.event(story)
                // The oldest that is told stands for those before it.
                if place == 0 { event.count += untold }
                tell(event, (now - min(now, decidedAt)) / 1_000)
            }
            self.restsUntil = self.loop.now + Self.share * (self.loop.now - begun)
            self.isReading = false
        }
    }

    /// The new ones that are told, and how many are not.
    private func news(_ latest: JSONValue) -> (told: [JSONValue], untold: UInt64) {
        let new = latest.list("conflicts").compactMap { story -> (number: Int, JSONValue)? in
            guard let id = story["id"]?.string, let number = Int(id.dropFirst()),
                number > self.told
            else { return nil }
            return (number, story)
        }.sorted { $0.number < $1.number }
        let last = new.last?.number ?? self.told
        let untold = last - self.told - new.count
        self.told = last
        return (new.map(\.1), UInt64(max(0, untold)))
    }

    private func event(_ story: JSONValue) -> FilmEvent {
        let winner = story["winner"]?["region"]?.string ?? "?"
        let loser = story["loser"]?["region"]?.string ?? "?"
        let table = story["table"]?.string ?? "?"
        let key = KeyText.key(story["key"])
        var event = FilmEvent(
            at: 0,
            .conflict,
            "conflict on \(table) \(key): the write in \(loser) lost to \(winner)"
        )
        let difference = story.list("differences").first
        event.conflict = [
            "id": story["id"] ?? .null, "table": .string(table), "key": .string(key),
            "winner": self.regions.firstIndex(of: winner).map { .integer($0) } ?? .null,
            "loser": self.regions.firstIndex(of: loser).map { .integer($0) } ?? .null,
            "won": Self.text(story["winner"], difference?["won"]),
            "lost": Self.text(story["loser"], difference?["lost"]),
            "marginUs": .integer((story["marginNs"]?.uint64 ?? 0) / 1_000),
            "relation": story["relation"] ?? .null,
        ]
        return event
    }

    /// What one side had written, in a word.
    private static func text(_ side: JSONValue?, _ value: JSONValue?) -> JSONValue {
        switch side?["kind"]?.string {
        case "put": value.map { $0 == .null ? "nothing" : .string(KeyText.value($0)) } ?? .null
        case "delete": "a deletion"
        default: "a large item"
        }
    }
}
