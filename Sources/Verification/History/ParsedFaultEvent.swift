/// The parsed text of a `fault` or `heal` event.
///
/// The history format uses the `fault` event both for an injection and for each request that a
/// fault hits. Only the text before the colon distinguishes them:
///
///     f1: partition us-east-1 ⇄ eu-west-1
///     f2 throttle us-east-1 PutItem orders: rejected
public struct ParsedFaultEvent: Equatable, Sendable {
    /// The text before the first colon, or all of it; for an injection, the fault's ID.
    public let name: String
    /// The text after the first colon, or all of it.
    public let detail: String

    public init(parsing text: String) {
        guard let colon = text.firstIndex(of: ":") else {
            (self.name, self.detail) = (text, text)
            return
        }
        self.name = String(text[..<colon])
        self.detail = String(text[text.index(after: colon)...].drop { $0 == " " })
    }

    /// Whether a note in a cluster's history records a hit; a simulation's notes are free text.
    public var isHit: Bool { self.name != self.detail && self.name.contains(" ") }

    /// Returns the text that records a hit; `request` has the fields that identify the request.
    public static func formatAffectedRequest(
        faultID: String,
        effect: String,
        request: [String],
        outcome: String
    ) -> String {
        ([faultID, effect] + request).joined(separator: " ") + ": " + outcome
    }
}
