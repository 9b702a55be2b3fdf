import JSON

/// Removes from responses what names a play, a place or a time.
///
/// These rules need no learning. They look at the form of a value, and never at its name.
struct ResponseNormalizer {
    let profile: JourneyProfile
    /// The seconds since 1970 at the start of the check.
    let now: Double
    /// The placeholders' values in all plays so far.
    private var knownTokens: Set<String> = []
    private var tokenLengths: Set<Int> = []

    /// A number within this many seconds of now, in any usual unit, is a time.
    private static let timeRange = 4e7

    init(_ profile: JourneyProfile, now: Double) {
        self.profile = profile
        self.now = now
    }

    mutating func remember(tokensOf play: Play) {
        self.knownTokens.formUnion(play.tokens.map(\.text))
        self.tokenLengths.formUnion(play.tokens.map(\.text.utf8.count))
    }

    /// Returns a response as an object with the members `status`, `location` and `body`.
    func normalize(_ call: Play.Call, of play: Play) -> JSONValue {
        let step = self.profile.steps[call.plan.step]
        return [
            "status": call.status.map { .integer($0) } ?? .null,
            "location": call.location.map { self.normalize(.string($0), at: "", step, play) }
                ?? .null,
            "body": self.normalize(call.body, at: "$", step, play),
        ]
    }

    /// Returns the text of a stored attribute; nil if it is a time.
    func normalize(storedText text: String, of play: Play) -> String? {
        let replaced = self.replacingNames(in: text, play)
        return replaced == text && self.isTime(text) ? nil : replaced
    }

    private func normalize(
        _ value: JSONValue,
        at path: String,
        _ step: JourneyProfile.Step,
        _ play: Play
    ) -> JSONValue {
        guard !step.ignored.contains(path) else { return .null }
        if let elements = value.array {
            return .array(
                elements.filter { !self.isForeign($0.text, to: play) }.map {
                    self.normalize($0, at: path + "[*]", step, play)
                }
            )
        }
        if let members = value.members {
            let own = members.filter { !self.isForeign($0.name, to: play) }.map { member in
                let name = self.replacingNames(in: member.name, play)
                return JSONValue.Member(
                    name,
                    self.normalize(member.value, at: path + "." + name, step, play)
                )
            }
            return .object(
                own.filter { !step.ignored.contains(path + "." + $0.name) }.sorted {
                    $0.name < $1.name
                }
            )
        }
        guard let text = value.string ?? value.numberText else { return value }
        let replaced = self.replacingNames(in: text, play)
        guard replaced == text else { return .string(replaced) }
        return self.isTime(text) ? "<time>" : value
    }

    private func replacingNames(in text: String, _ play: Play) -> String {
        let names = play.tokens + self.profile.placeNames.map { ($0, "place") }
        let bytes = Array(text.utf8)
        return names.reduce(text) { result, token in
            bytes.firstRange(of: token.0.utf8) == nil
                ? result : result.replacing(token.0, with: "<\(token.1)>")
        }
    }

    /// Whether a text has the values of earlier plays only, as in a list of everyone's orders.
    private func isForeign(_ text: String, to play: Play) -> Bool {
        let bytes = Array(text.utf8)
        guard !play.tokens.contains(where: { bytes.firstRange(of: $0.text.utf8) != nil }) else {
            return false
        }
        return self.tokenLengths.contains { length in
            (0..<max(0, bytes.count - length + 1)).contains { start in
                let (first, last) = (bytes[start], bytes[start + length - 1])
                return Self.isHexDigit(first) && Self.isHexDigit(last)
                    && self.knownTokens.contains(
                        String(decoding: bytes[start..<start + length], as: UTF8.self)
                    )
            }
        }
    }

    private static func isHexDigit(_ byte: UInt8) -> Bool {
        (0x30...0x39).contains(byte) || (0x61...0x66).contains(byte)
    }

    /// Whether a text is a number near the present time, or has a time of day such as `12:30:05`.
    ///
    /// Repetitions cannot reveal a time in whole seconds, because they often share the second.
    private func isTime(_ text: String) -> Bool {
        if let number = Double(text) {
            return [1, 1e3, 1e6, 1e9].contains { abs(number / $0 - self.now) < Self.timeRange }
        }
        let shape = text.utf8.map { (0x30...0x39).contains($0) ? UInt8(ascii: "0") : $0 }
        return shape.count <= 40 && shape.firstRange(of: "00:00:00".utf8) != nil
    }
}
