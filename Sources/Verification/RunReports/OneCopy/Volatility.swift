import JSON

/// Learns which values differ between repetitions on one copy, and takes them out of outcomes.
///
/// A volatile text is renamed by its first occurrence, so that one ID twice differs from two IDs.
/// A volatile number is first taken relative to its value before the play. If it still differs, a
/// large one is renamed like an ID, and a small one is not compared.
struct Volatility {
    private(set) var normalizer: ResponseNormalizer
    private var texts: Set<Field> = []
    private(set) var counters: Set<Field> = []
    private(set) var numbers: Set<Field> = []
    /// The number of references that had each text.
    ///
    /// A text that several had is no ID.
    private var occurrences: [String: Int] = [:]

    private static let smallNumberMax = 1e6
    private static let idPrefix = "<value "

    init(_ profile: JourneyProfile, now: Double) {
        self.normalizer = ResponseNormalizer(profile, now: now)
    }

    mutating func remember(tokensOf play: Play) { self.normalizer.remember(tokensOf: play) }

    /// Returns the normalized responses, ordered by their slots; a retry replaces its first try.
    func normalizeResponses(of play: Play) -> Outcome {
        let seen = play.calls.filter { !$0.plan.isHidden }
            .sorted { ($0.plan.customer, $0.plan.step) < ($1.plan.customer, $1.plan.step) }
        let calls = seen.map { ($0.slot, $0) }
        let finals = play.finals.enumerated().flatMap { region, reads in
            reads.map {
                (
                    Outcome.Slot.final(
                        region: region,
                        customer: $0.plan.customer,
                        step: $0.plan.step
                    ), $0
                )
            }
        }
        return Outcome(
            entries: (calls + finals).map { ($0, self.normalizer.normalize($1, of: play)) }
        )
    }

    private func leaves(of response: JSONValue, step: Int) -> [Field: [JSONValue]] {
        var leaves: [Field: [JSONValue]] = [:]
        for (name, root) in [("body", "$"), ("location", "Location")] {
            response[name]?.forEachLeaf(at: root) {
                leaves[Field(step: step, path: $0), default: []].append($1)
            }
        }
        return leaves
    }

    /// Returns the last value of each counter in a play.
    func counterValues(in play: Play) -> [Field: Double] {
        var values: [Field: Double] = [:]
        for (slot, response) in play.responses.entries {
            for (field, leaves) in self.leaves(of: response, step: slot.step ?? 0)
            where self.counters.contains(field) {
                values[field] =
                    leaves.compactMap { $0.numberText.flatMap { Double($0) } }.last ?? values[field]
            }
        }
        return values
    }

    mutating func count(textsOf reference: Play) {
        var texts: Set<String> = []
        for (_, response) in reference.responses.entries {
            response.forEachLeaf { if let text = $1.string { texts.insert(text) } }
        }
        for text in texts { self.occurrences[text, default: 0] += 1 }
    }

    /// Compares two plays of one script.
    ///
    /// With `findsCounters`, a differing number may be a counter.
    mutating func learn(from first: Play, _ second: Play, findsCounters: Bool = false) {
        let others = second.responses
        for (slot, response) in first.responses.entries {
            guard let other = others[slot], other["status"] == response["status"],
                let step = slot.step
            else { continue }
            let theirs = self.leaves(of: other, step: step)
            for (field, values) in self.leaves(of: response, step: step) {
                guard let others = theirs[field] else { continue }
                let own = values.map { self.relative($0, field, first).text }.sorted()
                guard own != others.map({ self.relative($0, field, second).text }).sorted() else {
                    continue
                }
                if values.contains(where: { $0.string != nil }) { self.texts.insert(field) }
                // A list of another length says nothing about its numbers.
                guard values.contains(where: { $0.numberText != nil }), values.count == others.count
                else { continue }
                if findsCounters { self.counters.insert(field) } else { self.numbers.insert(field) }
            }
        }
        self.counters.subtract(self.numbers)
    }

    private func relative(_ value: JSONValue, _ field: Field, _ play: Play) -> JSONValue {
        guard let number = value.numberText.flatMap({ Double($0) }) else { return value }
        // Rounding hides the error of sums in floating point, and makes 1.0 equal to 1.
        let base = self.counters.contains(field) ? play.baseline[field] ?? 0 : 0
        return base == 0 && abs(number) > 1e15
            ? value : .number("\(((number - base) * 1e6).rounded() / 1e6)")
    }

    func outcome(of play: Play, scope: OutcomeScope) -> Outcome {
        var names: [String: String] = [:]
        var outcome = Outcome()
        for (slot, response) in play.responses.entries where !scope.omitted.contains(slot) {
            guard let step = slot.step else { continue }
            if case .call = slot, !scope.steps.contains(step) { continue }
            var value = response
            for (name, root) in [("location", "Location"), ("body", "$")] {
                value[name] = self.rename(
                    response[name] ?? .null,
                    Field(step: step, path: root),
                    play,
                    names: &names
                )
            }
            outcome.entries.append((slot, value))
        }
        outcome.entries += play.outside.map { (.outside($0.service), .integer($0.count)) }
        return outcome
    }

    func differences(between play: Play, and other: Play, scope: OutcomeScope) -> [Outcome.Slot] {
        self.outcome(of: play, scope: scope).differences(
            from: self.outcome(of: other, scope: scope)
        )
    }

    /// Returns the number of a renamed value, given as JSON text; nil for any other value.
    static func number(ofID text: String) -> Int? {
        let prefix = "\"" + self.idPrefix
        return text.hasPrefix(prefix) ? Int(text.dropFirst(prefix.count).dropLast(2)) : nil
    }

    private func rename(
        _ value: JSONValue,
        _ field: Field,
        _ play: Play,
        names: inout [String: String]
    ) -> JSONValue {
        let child = { (suffix: String) in Field(step: field.step, path: field.path + suffix) }
        if var elements = value.array {
            if self.normalizer.profile.steps[field.step].unordered.contains(field.path) {
                // An element's key has the names given so far, but none from its own list.
                let keys = elements.map { element in
                    var known = names
                    return self.rename(element, child("[*]"), play, names: &known).text
                }
                elements = elements.indices.sorted { keys[$0] < keys[$1] }.map { elements[$0] }
            }
            return .array(elements.map { self.rename($0, child("[*]"), play, names: &names) })
        }
        if let members = value.members {
            return .object(
                members.map {
                    .init($0.name, self.rename($0.value, child("." + $0.name), play, names: &names))
                }
            )
        }
        var volatile = value.string.flatMap {
            self.texts.contains(field) && self.occurrences[$0] ?? 0 < 2 ? $0 : nil
        }
        if let text = value.numberText, self.numbers.contains(field) {
            guard abs(Double(text) ?? 0) > Self.smallNumberMax else { return "<number>" }
            volatile = text
        }
        guard let volatile else { return self.relative(value, field, play) }
        let name = names[volatile] ?? "\(Self.idPrefix)\(names.count + 1)>"
        names[volatile] = name
        return .string(name)
    }
}
