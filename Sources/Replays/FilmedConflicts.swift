import Checkers
import HTTP
import History
import Simulation
import Views

/// Writes that lost to another region's, as events of a film.
enum FilmedConflicts {
    private static let eventsMax = 1_000

    static func events(_ history: History) -> [FilmEvent] {
        guard let evidence = try? Evidence(history) else { return [] }
        let file = CaseFile(evidence, history.names)
        let conflicts = file.conflicts().sorted { ($0.metAt, $0.key) < ($1.metAt, $1.key) }
        var events = conflicts.prefix(self.eventsMax).enumerated().map { place, conflict in
            self.event(conflict, id: "c\(place + 1)", file.names)
        }
        if conflicts.count > self.eventsMax, let last = events.last {
            let rest = conflicts.count - self.eventsMax
            events.append(FilmEvent(at: last.at, .note, "\(rest) more conflicts follow"))
        }
        return events
    }

    private static func event(
        _ conflict: Conflict,
        id: String,
        _ names: HistoryNames
    ) -> FilmEvent {
        let key = String(decoding: names.bytes(of: conflict.key), as: UTF8.self)
        let table = String(decoding: names.tableBytes(of: conflict.key), as: UTF8.self)
        let (won, lost) = (self.text(conflict.won, names), self.text(conflict.lost, names))
        let winner = names.display(region: conflict.winner.region)
        let loser = names.display(region: conflict.loser.region)
        var event = FilmEvent(
            at: FilmTime.microseconds(conflict.metAt),
            .conflict,
            "\(table)/\(key): \(lost) of \(loser) lost to \(won) of \(winner)"
                + (conflict.isSkew ? ", an earlier write (clock skew)" : "")
        )
        event.conflict = [
            "id": .string(id), "table": .string(table), "key": .string(key),
            "winner": .integer(conflict.winner.region), "loser": .integer(conflict.loser.region),
            "won": .string(won), "lost": .string(lost),
            "marginUs": .integer((conflict.winner.time - conflict.loser.time) / 1_000),
            "relation": .string(conflict.isSkew ? "skew" : "concurrent"),
        ]
        return event
    }

    private static func text(_ observed: Observed, _ names: HistoryNames) -> String {
        observed.name.map { names.display($0) } ?? "a deletion"
    }
}
