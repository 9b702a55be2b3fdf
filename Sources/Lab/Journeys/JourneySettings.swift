import JSON
import Overload
import Primitives
public import Redaction
import ServiceRouting
public import Topology
public import YAML

/// The keys `journey`, `others` and `rate` of an experiment's customers.
public struct JourneySettings: Sendable {
    var steps: [JourneyStep] = []
    var others: [OtherCaller] = []
    /// The new journeys per second, from all locations together.
    public fileprivate(set) var rate = 10
    /// The retries that each successful call earns; nil for no limit.
    public fileprivate(set) var retryBudget: Double?

    static let stepsMax = 20
    fileprivate static let rateMax = 500
    fileprivate static let inFlightMax: UInt64 = 2_000

    fileprivate static let claimsBytesMax = 4_096
    fileprivate static let stalenessMax: Nanoseconds = .seconds(600)

    /// The highest rate, at which the journeys in flight stay within their limit.
    public var highestRate: Int {
        let duration = self.steps.reduce(0) { time, step in
            (0..<step.retries).reduce(time + step.pause + step.timeout) {
                $0 + step.timeout + CustomerBackoff.pause(afterAttempts: $1 + 1)
            }
        }
        return min(Self.rateMax, Int(.seconds(Self.inFlightMax) / max(1, duration)))
    }

    public var hasRecheck: Bool { self.steps.contains(where: \.isRechecked) }
    public var hasOthers: Bool { !self.others.isEmpty }
    /// The steps of the journey, and then those of the others.
    var allSteps: [JourneyStep] { self.steps + self.others.flatMap(\.steps) }
    /// The names of the steps, numbered where they repeat.
    public var stepNames: [String] {
        self.steps.enumerated().map { index, step in
            let isRepeated = self.steps[..<index].contains { $0.name == step.name }
            return step.name + (isRepeated ? " (step \(index + 1))" : "")
        }
    }

    /// Whether the locations compete for the same value.
    public var isContested: Bool { self.steps.contains { $0.placeholders.contains("shared") } }

    /// The headers of all steps, with their placeholders.
    public var headers: [(name: String, value: String)] {
        self.allSteps.flatMap(\.headers).map { ($0.name, $0.value.source) }
    }

    /// Keeps the run's withheld values, and the saved values that headers send, out of the calls.
    public mutating func withhold(_ redactor: Redactor) {
        let sent = Set(self.allSteps.flatMap(\.headers).flatMap { $0.value.names })
        let withholding = { (step: JourneyStep) in
            var step = step
            step.redactor = redactor
            step.withheldNames = sent.subtracting(JourneySession.builtInNames)
            return step
        }
        self.steps = self.steps.map(withholding)
        for index in self.others.indices {
            self.others[index].steps = self.others[index].steps.map(withholding)
        }
    }
}

extension YAMLConfigReader {
    /// Reads the journey of the mapping `customers`, if it has one.
    ///
    /// `reachesFunctions` returns whether the calls to a path can go to a service of functions.
    public mutating func readJourney(
        of customers: YAMLNode?,
        locations: Int,
        reachesFunctions: (String) -> Bool
    ) -> JourneySettings? {
        guard let list = customers?["journey"] else {
            if let rate = customers?["rate"] {
                self.reportError(line: rate.line, "rate counts journeys; add a journey")
            }
            if let others = customers?["others"] {
                self.reportError(line: others.line, "others call beside a journey; add one")
            }
            if let budget = customers?["retry-budget"] {
                self.reportError(line: budget.line, "retry-budget needs a journey with retries")
            }
            return nil
        }
        guard (1...JourneySettings.stepsMax).contains(list.elements.count) else {
            self.reportError(
                line: list.line,
                "journey must list 1 to \(JourneySettings.stepsMax) steps, "
                    + "such as - {call: POST /orders}"
            )
            return nil
        }
        var journey = JourneySettings()
        let rates = 1...JourneySettings.rateMax
        journey.rate =
            self.parseScalar(
                customers?["rate"],
                of: "rate",
                allowed: "1/s to \(rates.upperBound)/s"
            ) {
                CallRules.parseRate($0).flatMap { rates.contains($0) ? $0 : nil }
            } ?? journey.rate
        guard let steps = self.readSteps(list, after: [], reachesFunctions: reachesFunctions) else {
            return nil
        }
        journey.steps = steps
        journey.others =
            self.readOthers(customers?["others"], beside: steps, reachesFunctions: reachesFunctions)
        if journey.isContested, locations < 2 {
            self.reportError(line: list.line, "{shared} needs two locations; add regions: all")
        }
        journey.retryBudget = self.readRetryBudget(customers?["retry-budget"])
        if journey.rate > journey.highestRate {
            self.reportError(
                line: list.line,
                "over \(JourneySettings.inFlightMax) journeys could be in flight; "
                    + "lower the rate, the pauses, the retries or the timeouts"
            )
        }
        return journey
    }

    /// Reads a list of steps, which may use the values that the steps `earlier` save.
    mutating func readSteps(
        _ list: YAMLNode,
        after earlier: [JourneyStep],
        reachesFunctions: (String) -> Bool
    ) -> [JourneyStep]? {
        var steps: [JourneyStep] = []
        for node in list.elements {
            guard let step = self.readStep(node) else { return nil }
            self.check(step, after: earlier + steps, line: node.line)
            if let claims = node["claims"], !reachesFunctions(step.path.source) {
                self.reportError(
                    line: claims.line,
                    "claims reach only a service with a template or a handler; "
                        + "send this service its token under headers"
                )
            }
            steps.append(step)
        }
        return steps
    }

    private mutating func check(_ step: JourneyStep, after earlier: [JourneyStep], line: Int) {
        let builtIn = JourneySession.builtInNames
        let known = builtIn + earlier.flatMap { $0.saves.map(\.name) }
        if let name = step.texts.compactMap({ $0.findFormatted(among: builtIn) }).first {
            self.reportError(
                line: line,
                "{\(name)} takes no format; use {uuid} for a value of fixed length, "
                    + "or put a space after a literal {"
            )
        }
        if let name = step.placeholders.first(where: { !known.contains($0) }) {
            self.reportError(
                line: line,
                "no earlier step saves \(Self.quoted(name)); "
                    + "use {\(known.joined(separator: "}, {"))}, "
                    + "or put a space after a literal {"
            )
        }
        // A journey can save its own uuid, which then replaces the generated one.
        let taken = known.filter { $0 != "uuid" }
        for (name, _) in step.saves
        where taken.contains(name) || name.isEmpty || !name.utf8.allSatisfy(JourneyText.isNameByte)
        {
            self.reportError(
                line: line,
                "cannot save \(Self.quoted(name)); choose a new name of letters, digits, - and _"
            )
        }
        if step.readsConfirmedData, earlier.isEmpty {
            let key = step.isRechecked ? "recheck" : "fresh"
            self.reportError(line: line, "\(key) needs an earlier step that confirms something")
        }
        let saved = earlier.flatMap { $0.saves.map(\.name) }
        if !step.path.source.hasPrefix("/"),
            !saved.contains(where: { step.path.source.hasPrefix("{\($0)}") })
        {
            self.reportError(
                line: line,
                "a path starts with / or with a saved URL, as in \"GET {url}\""
            )
        }
    }

    private mutating func readStep(_ node: YAMLNode) -> JourneyStep? {
        guard case .mapping = node.content else { return self.readCall(node) }
        let keys = [
            "call", "url", "method", "body", "headers", "status", "match", "timeout", "after",
            "save", "recheck", "fresh", "retries", "ignore", "unordered", "claims",
        ]
        guard let fields = self.readFields(node, of: "a step", known: keys),
            var step = self.readTarget(fields, line: node.line)
        else { return nil }
        self.readHeaders(fields["headers"], into: &step)
        if let body = fields["body"] { self.readBody(body, into: &step) }
        step.claims = fields["claims"].flatMap { self.readClaims($0) }
        if let status = fields["status"] {
            step.statuses = (status.elements.isEmpty ? [status] : status.elements).flatMap {
                self.parseScalar($0, of: "status", allowed: "200, 2xx or 200,404") {
                    CallRules.parseStatusRanges($0)
                } ?? []
            }
        }
        step.match = self.readString(fields["match"], of: "match", allowed: "text in quotes").map(
            JourneyText.init
        )
        step.timeout =
            self.readDuration(fields["timeout"], of: "timeout", max: .seconds(60)) ?? step.timeout
        if step.timeout == 0 { self.reportError(line: node.line, "timeout must be above 0s") }
        step.pause = self.readDuration(fields["after"], of: "after", max: .seconds(60)) ?? 0
        step.retries =
            self.readInteger(fields["retries"], of: "retries", in: 0...CustomerBackoff.retriesMax)
            ?? 0
        self.readStaleness(fields, into: &step)
        step.ignored = self.readPatterns(fields["ignore"], of: "ignore")
        step.unordered = self.readPatterns(fields["unordered"], of: "unordered")
        let saves = fields["save"].flatMap {
            self.readEntries($0, of: "save", under: " under save")
        }
        step.saves = (saves ?? []).compactMap { entry in
            let allowed = "a path such as $.order.id, or a header as in \"header Location\""
            return self.parseScalar(entry.value, of: "save", allowed: allowed) {
                text -> JourneyStep.Source? in
                let words = text.split(separator: " ").map(String.init)
                let isHeader =
                    words.count == 2 && words[0] == "header"
                    && CallRules.isValidHeader(name: words[1], value: "")
                return isHeader ? .header(words[1]) : JSONPath(text).map { .body($0) }
            }
            .map { (entry.key, $0) }
        }
        return step
    }

    /// Reads one path or a list of them, in which `[*]` stands for every element of a list.
    private mutating func readPatterns(_ node: YAMLNode?, of key: String) -> [String] {
        guard let node else { return [] }
        var nodes = [node]
        if case .sequence(let elements) = node.content { nodes = elements }
        return nodes.compactMap {
            self.parseScalar($0, of: key, allowed: "a path such as $.total or \"$.items[*].at\"") {
                let parts = $0.split(separator: "[*]", omittingEmptySubsequences: false)
                let hasIndex = parts.contains { $0.contains("[") }
                return hasIndex || JSONPath(parts.joined(separator: "[0]")) == nil ? nil : $0
            }
        }
    }

    /// Reads `recheck`, which is a Boolean or a duration, and `fresh`.
    private mutating func readStaleness(_ fields: YAMLFields, into step: inout JourneyStep) {
        let allowed = "true, false, or a duration of up to 10m, such as 60s"
        let recheck = self.parseScalar(fields["recheck"], of: "recheck", allowed: allowed) {
            text -> (Bool, Nanoseconds?)? in
            if let isOn = Bool(text.lowercased()) { return (isOn, nil) }
            let limit = try? UnitValueParser.parseDuration(text)
            return limit.flatMap { $0 <= JourneySettings.stalenessMax ? (true, $0) : nil }
        }
        (step.isRechecked, step.stalenessMax) = recheck ?? (false, nil)
        guard self.readBoolean(fields, key: "fresh") else { return }
        if step.stalenessMax != nil {
            self.reportError(
                line: fields["fresh"]?.line,
                "fresh allows no stale answer, so recheck takes no duration; write recheck: true"
            )
        }
        step.stalenessMax = 0
    }

    /// Reads `call`, or `url` and `method` as a probe has them.
    private mutating func readTarget(_ fields: YAMLFields, line: Int) -> JourneyStep? {
        if let call = fields["call"], fields["url"] == nil, fields["method"] == nil {
            return self.readCall(call)
        }
        guard fields["call"] == nil, var url = fields["url"], let path = url.text else {
            self.reportError(
                line: line,
                "a step needs either call: POST /orders, or url and method"
            )
            return nil
        }
        let method = self.readString(fields["method"], of: "method", allowed: "an HTTP method")
        url.content = .scalar("\(method ?? (fields["body"] == nil ? "GET" : "POST")) \(path)")
        return self.readCall(url)
    }

    private mutating func readCall(_ node: YAMLNode) -> JourneyStep? {
        let allowed = "a method and a percent-encoded path, such as \"GET /orders/{id}\""
        return self.parseScalar(node, of: "call", allowed: allowed) { text in
            let words = text.split(separator: " ").map(String.init)
            guard words.count == 2, let method = CallRules.parseMethod(words[0]),
                words[1].hasPrefix("/") || words[1].hasPrefix("{"),
                words[1].utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F && $0 != UInt8(ascii: "#") })
            else { return nil }
            return JourneyStep(method: method, path: JourneyText(words[1]))
        }
    }

    private mutating func readHeaders(_ node: YAMLNode?, into step: inout JourneyStep) {
        let entries =
            node.flatMap { self.readEntries($0, of: "headers", under: " under headers") } ?? []
        guard entries.count <= CallRules.headersMax else {
            return self.reportError(
                line: node?.line,
                "a step has at most \(CallRules.headersMax) headers"
            )
        }
        for entry in entries {
            let name = "the header \(Self.quoted(entry.key))"
            let value = self.readString(entry.value, of: name, allowed: "text in quotes") ?? ""
            if CallRules.reservedHeaders.contains(entry.key.lowercased()) {
                self.reportError(line: entry.line, "Atoll sets \(name) itself; remove it")
            } else if !CallRules.isValidHeader(name: entry.key, value: value) {
                self.reportError(
                    line: entry.line,
                    "\(name) is invalid; write Name: value, on one line"
                )
            }
            step.headers.append((entry.key, JourneyText(value)))
        }
    }

    private mutating func readClaims(_ node: YAMLNode) -> JourneyText? {
        guard case .mapping(let entries) = node.content, !entries.contains(where: \.value.isNull)
        else {
            self.reportError(
                line: node.line,
                "claims must give each claim a value, as in {sub: \"user-{n}\"}"
            )
            return nil
        }
        let bytes = self.readJSON(node, of: "claims").serialized()
        if bytes.count > JourneySettings.claimsBytesMax {
            self.reportError(
                line: node.line,
                "claims exceed \(JourneySettings.claimsBytesMax) bytes; "
                    + "keep those that the function reads"
            )
        }
        return JourneyText(String(decoding: bytes, as: UTF8.self))
    }

    private mutating func readBody(_ node: YAMLNode, into step: inout JourneyStep) {
        let text = node.text ?? String(decoding: self.readJSON(node).serialized(), as: UTF8.self)
        let type = step.header("content-type")?.source.lowercased()
        step.body = JourneyText(text)
        if type?.contains("x-www-form-urlencoded") == true {
            step.bodyEncoding = .url
            guard node.text == nil else { return }
            self.reportError(
                line: node.line,
                "write the body of a form as text, such as \"a=1&b={n}\""
            )
        } else if node.text == nil
            || type?.contains("json") ?? (text.hasPrefix("{") || text.hasPrefix("["))
        {
            step.bodyEncoding = .json
        }
    }

    /// Reads a Boolean or a number of YAML 1.2's core schema.
    ///
    /// Digits with a leading zero stay text, because a postal code would lose the zero.
    private static func parseLiteral(_ text: String) -> JSONValue? {
        if ["true", "True", "TRUE"].contains(text) { return .bool(true) }
        if ["false", "False", "FALSE"].contains(text) { return .bool(false) }
        for (prefix, radix) in [("0x", 16), ("0o", 8)] where text.hasPrefix(prefix) {
            let digits = text.dropFirst(2)
            return digits.allSatisfy(\.isHexDigit)
                ? UInt64(digits, radix: radix).map { .number("\($0)") } : nil
        }
        let unsigned = text.dropFirst(text.hasPrefix("+") || text.hasPrefix("-") ? 1 : 0)
        var digits = String(unsigned.prefix { $0 != "e" && $0 != "E" })
        let exponent = unsigned.dropFirst(digits.count)
        guard digits.contains(where: \.isNumber), !digits.hasPrefix("-") else { return nil }
        if digits.hasPrefix(".") { digits = "0" + digits }
        if digits.hasSuffix(".") { digits += "0" }
        let number = (text.hasPrefix("-") ? "-" : "") + digits + exponent
        return (try? JSONValue(parsing: Array(number.utf8))).flatMap {
            $0.numberText != nil ? $0 : nil
        }
    }

    private mutating func readJSON(_ node: YAMLNode, of key: String = "body") -> JSONValue {
        switch node.content {
        case .scalar(let text):
            if node.isNull { return .null }
            return (node.isQuoted ? nil : Self.parseLiteral(text)) ?? .string(text)
        case .sequence(let elements): return .array(elements.map { self.readJSON($0, of: key) })
        case .mapping:
            let entries = self.readEntries(node, of: key, under: " under \(key)") ?? []
            if entries.count == 1, entries[0].value.isNull, entries[0].value.text == "" {
                // Only Atoll's own values are certain to be numbers.
                let name = entries[0].key
                if ["n", "shared"].contains(name) { return .number("{\(name)}") }
                self.reportError(
                    line: node.line,
                    "put a placeholder in quotes, as in \"{id}\""
                        + (key == "body"
                            ? "; to send its value as a number, "
                                + "write the whole body as JSON text in single quotes" : "")
                )
            }
            return .object(
                entries.map { JSONValue.Member($0.key, self.readJSON($0.value, of: key)) }
            )
        }
    }
}
