public import DemoCatalog
public import JSON

/// What an audience sees after one step of a demo; no text is escaped.
public struct Slide: Sendable {
    /// The narration.
    public var text: String
    public var log: [String] = []
    public var result = ""
    /// The items or readings of each region.
    public var rows: [[String]] = []
    /// Lines of fixed width, for a demo without ``rows``; only `--json` shows them.
    public var picture: [String] = []
    /// The control API's responses `ring` and `location`, for a demo that draws the hash ring.
    public var ring = JSONValue.null
    /// The events that the step adds to the diagram.
    public var events: [DiagramEvent] = []

    public init(text: String) { self.text = text }

    public var json: JSONValue {
        [
            "text": .string(self.text), "log": .strings(self.log), "result": .string(self.result),
            "rows": .array(self.rows.map(JSONValue.strings)), "picture": .strings(self.picture),
            "ring": self.ring,
            "events": .array(self.events.map(\.json)),
        ]
    }
}

extension JSONValue {
    static func strings(_ texts: [String]) -> JSONValue { .array(texts.map(JSONValue.string)) }
}
