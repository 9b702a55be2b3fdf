public import JSON

/// What an audience sees after one step of a demo; no text is escaped.
public struct Slide: Sendable {
    /// The narration.
    public var text: String
    public var log: [String] = []
    public var result = ""
    /// The items of each region; empty if the slide has a ``table`` instead.
    public var rows: [[String]] = []
    /// What a step `show` displays, starting with the headings.
    public var table: [[String]] = []
    /// The control API's responses `ring` and `location`, if the slide shows the hash ring.
    public var ring = JSONValue.null
    /// The events that the step adds to the diagram.
    public var events: [DiagramEvent] = []

    public init(text: String) { self.text = text }

    public var json: JSONValue {
        [
            "text": .string(self.text), "log": .strings(self.log), "result": .string(self.result),
            "rows": .array(self.rows.map(JSONValue.strings)),
            "table": .array(self.table.map(JSONValue.strings)), "ring": self.ring,
            "events": .array(self.events.map(\.json)),
        ]
    }
}

extension JSONValue {
    static func strings(_ texts: [String]) -> JSONValue { .array(texts.map(JSONValue.string)) }
}
