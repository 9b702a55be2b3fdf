import History
import JSON
import Primitives
import Simulation

/// What only a simulation's film has: messages and holdings, as many as a page can show.
struct FilmedDetails {
    private let messagesMax: Int
    private static let holdingsMax = 300_000

    private let footage: Footage
    private let history: History
    /// The part of the film in which every message is shown.
    let shown: ClosedRange<UInt64>
    /// What a film does not show, in a sentence.
    let note: String

    /// `focus` is the time of the run that has to be shown if not everything can be.
    init(_ footage: Footage, _ history: History, focus: UInt64, messagesMax: Int) {
        self.messagesMax = messagesMax
        self.footage = footage
        self.history = history
        let messages = footage.messages
        let begin = footage.forgotten > 0 ? messages.first?.sentAt : nil
        var range = (begin ?? Footage.start).nanoseconds...footage.end.nanoseconds
        var note = "Heartbeats, empty appends and redundant responses are omitted."
        if messages.count > messagesMax {
            // A third of the room for what came before, the rest for what followed.
            let place = messages.firstIndex { $0.sentAt.nanoseconds >= focus } ?? messages.count
            let first = min(max(0, place - messagesMax / 3), messages.count - messagesMax)
            let last = first + messagesMax - 1
            range = messages[first].sentAt.nanoseconds...messages[last].sentAt.nanoseconds
        }
        if range.lowerBound > Footage.start.nanoseconds
            || range.upperBound < footage.end.nanoseconds
        {
            let times = [range.lowerBound, range.upperBound].map(FilmTime.seconds)
            note += " There are too many messages; showing those from \(times[0]) to \(times[1])."
        }
        self.shown = range
        self.note = note
    }

    var members: [JSONValue.Member] {
        [
            .init("messages", self.messages),
            .init("messageKinds", .array(SentMessage.Kind.allCases.map { .string($0.name) })),
            .init("messageNote", .string(self.note)), .init("holdings", self.holdings),
            .init("keys", .array(self.keys)),
        ]
    }

    private var messages: JSONValue {
        let shown = self.footage.messages.filter {
            self.shown.contains($0.sentAt.nanoseconds)
        }
        return .array(
            shown.prefix(self.messagesMax).map { message in
                let arrived = message.arrivedAt.map { FilmTime.json($0.nanoseconds) }
                return [
                    FilmTime.json(message.sentAt.nanoseconds), arrived ?? .null,
                    .integer(message.from), .integer(message.to), .integer(message.kind.rawValue),
                ]
            }
        )
    }

    // MARK: Holdings

    private var keys: [JSONValue] {
        (0..<UInt32(self.history.names.keyCount)).map { number in
            .string(String(decoding: self.history.names.bytes(of: KeyName(number)), as: UTF8.self))
        }
    }

    /// Every change, or, where there are too many, what stood at the beginning of the later ones.
    private var holdings: JSONValue {
        let all = self.footage.holdings
        var kept = all[...]
        var former: [Footage.Holding] = []
        if all.count > Self.holdingsMax {
            kept = all.suffix(Self.holdingsMax)
            let keys = self.history.names.keyCount
            var last: [Int: Footage.Holding] = [:]
            for holding in all[..<kept.startIndex] {
                last[holding.node * keys + Int(holding.key.number)] = holding
            }
            former = last.keys.sorted().compactMap { place in
                guard var holding = last[place], holding.write != nil else { return nil }
                holding.at = kept.first?.at ?? holding.at
                return holding
            }
        }
        return .array((former + kept).map(self.holding))
    }

    private func holding(_ holding: Footage.Holding) -> JSONValue {
        let write = holding.write.map { JSONValue.string(self.history.names.display($0)) }
        return [
            FilmTime.json(holding.at.nanoseconds), .integer(holding.node),
            .integer(holding.key.number), write ?? .null,
        ]
    }
}

/// Times of a run as its film has them: whole microseconds since the first start.
enum FilmTime {
    static func microseconds(_ time: UInt64) -> UInt64 {
        (time - min(time, Footage.start.nanoseconds)) / 1_000
    }

    static func json(_ time: UInt64) -> JSONValue { .integer(self.microseconds(time)) }

    /// `12.3 s`, as a run's trace counts.
    static func seconds(_ time: UInt64) -> String {
        let tenths = (self.microseconds(time) + 50_000) / 100_000
        return "\(tenths / 10).\(tenths % 10) s"
    }
}
