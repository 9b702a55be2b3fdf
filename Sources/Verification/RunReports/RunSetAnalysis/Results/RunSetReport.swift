public import JSON

/// The results of a set of runs, from which every view is rendered.
public struct RunSetReport: Equatable, Sendable {
    public enum Kind: String, Sendable {
        case scenarios, vary, random, headroom, test

        /// Whether the results chose the rows, so that they cannot be ranked or compared.
        public var isSearch: Bool { self == .random || self == .headroom }
        /// Whether the rows differ in a setting, and not in their faults.
        public var variesSettings: Bool { self == .vary || self == .headroom }
    }

    public var title: String
    public var kind: Kind
    public var variedNames: [String]
    /// The command line that repeats the set.
    public var command: String
    public var rows: [RunSetRow]
    public var notes: [String]
    /// The reason why the set cannot pass even if its rows do.
    public var inconclusiveReason: String?
    /// The details of a random search.
    public var search: JSONValue?
    /// The result of `--headroom`, which in that search decides the verdict in place of the rows.
    public var headroom: Headroom?
    /// What `atoll test` has tested, and what the file gave it no way to test.
    public var scope: SignOff.Scope?
    /// The comparison of `--baseline`, which decides the exit status of the set.
    public var baseline: BaselineResult?

    private static let format = 1

    public init(
        title: String,
        kind: Kind,
        variedNames: [String] = [],
        command: String = "",
        rows: [RunSetRow] = [],
        notes: [String] = []
    ) {
        (self.title, self.kind, self.variedNames) = (title, kind, variedNames)
        (self.command, self.rows, self.notes) = (command, rows, notes)
    }

    public var verdict: RunVerdict {
        let verdicts = [
            self.headroom?.verdict, self.kind == .headroom ? nil : TestedFaults(self.rows).verdict,
            self.inconclusiveReason == nil ? nil : .notRun,
        ]
        return RunVerdict(worstOf: verdicts.compactMap { $0 })
    }

    /// The number of rows with each verdict, such as `2 failed, 15 passed`.
    public var reason: String {
        if let headroom = self.headroom, self.kind == .headroom {
            return self.inconclusiveReason.map { "\($0). So far: \(headroom.sentence)" }
                ?? headroom.sentence
        }
        let words: [(RunVerdict, String)] = [
            (.failed, "failed"), (.inconclusive, "inconclusive"), (.notRun, "not run"),
            (.passed, "passed"), (.notTested, "not tested"), (.notApplicable, "not applicable"),
        ]
        let counts = words.compactMap { verdict, word in
            let count = self.rows.count { $0.verdict == verdict }
            return count == 0 ? nil : "\(count) \(word)"
        }
        let gaps = TestedFaults(self.rows).gaps.sortedNames.joined(separator: ", ")
        let findingCount = self.signOff?.findings.count ?? 0
        let findings = "\(findingCount) \(findingCount == 1 ? "finding" : "findings"); "
        return (findingCount == 0 ? "" : findings)
            + (self.kind == .test ? "of \(self.rows.count) runs, " : "")
            + (counts.isEmpty ? "nothing ran" : counts.joined(separator: ", "))
            + (gaps.isEmpty ? "" : "; no other row tested these kinds of fault: \(gaps)")
            + (self.inconclusiveReason.map { "; " + $0 } ?? "")
    }

    // MARK: Stored form

    public var json: JSONValue {
        var json: JSONValue = [
            "format": .integer(Self.format), "kind": .string(self.kind.rawValue),
            "title": .string(self.title), "verdict": .string(self.verdict.rawValue),
            "reason": .string(self.reason), "command": .string(self.command),
            "varied": .array(self.variedNames.map { .string($0) }),
            "rows": .array(self.rows.map(\.json)), "notes": .array(self.notes.map { .string($0) }),
            "inconclusiveReason": .stringOrNull(self.inconclusiveReason),
            "search": self.search ?? .null, "ranking": SettingRanking(self)?.json ?? .null,
            "warnings": JSONValue(encoding: self.warnings),
            "assumptions": JSONValue(encoding: self.assumptions),
        ]
        json["headroom"] = self.headroom.map(JSONValue.init(encoding:))
        if let signOff = self.signOff { json = json.addingMembers(JSONValue(encoding: signOff)) }
        json["scope"] = self.scope.map(JSONValue.init(encoding:))
        json["baseline"] = self.baseline.map(JSONValue.init(encoding:))
        return json
    }

    /// The JSON to commit as a baseline: only what a comparison needs, and one row on each line.
    public var baselineText: String {
        let text = { (json: JSONValue) in String(decoding: json.serialized(), as: UTF8.self) }
        let head: JSONValue = [
            "format": .integer(Self.format), "kind": .string(self.kind.rawValue),
            "title": .string(self.title), "varied": .array(self.variedNames.map { .string($0) }),
            "inconclusiveReason": .stringOrNull(self.inconclusiveReason),
        ]
        let rows = self.rows.map { text($0.baselineJSON) }.joined(separator: ",\n")
        return "\(text(head).dropLast()),\"rows\":[\n\(rows)\n]}\n"
    }

    /// Reads ``json`` or a baseline, and computes the verdicts of the rows and the set again.
    public init(json: JSONValue) throws(ReportError) {
        let fields = ReportFields(json: json)
        try ReportError.checkFormat(of: json)
        self.init(
            title: json["title"]?.string ?? "",
            kind: try fields.read("kind", as: "scenarios, vary, random, headroom or test") {
                $0.string.flatMap(Kind.init)
            },
            variedNames: json.stringArrayMember("varied"),
            command: json["command"]?.string ?? "",
            rows: try fields.objects("rows", RunSetRow.init(_:)),
            notes: json.stringArrayMember("notes")
        )
        self.inconclusiveReason = json["inconclusiveReason"]?.string
        self.search = json["search"].flatMap { $0 == .null ? nil : $0 }
        self.headroom = try fields.optional("headroom")
        self.scope = try fields.optional("scope")
        // Earlier releases printed a comparison without its source, and never read it again.
        if json["baseline"]?["source"] != nil { self.baseline = try fields.optional("baseline") }
    }
}
