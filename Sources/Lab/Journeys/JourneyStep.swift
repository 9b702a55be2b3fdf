import CommandKit
import EventLoop
import ExperimentMetrics
import HTTP
import JSON
import Primitives
import Redaction
import RunReports
import ServiceRouting
import Topology

/// The values and cookies that a journey's earlier steps left for the next one.
struct JourneySession {
    let number: Int
    var values: [String: String]
    var cookies = CookieJar()
    private var stoppedAt: Double?

    /// The placeholders that every journey has.
    static let builtInNames = ["n", "uuid", "shared"]

    init(number: Int, shared: Int) {
        // The fixed bits of a version 4 UUID, which strict parsers check.
        var id = ResourceID(of: "journey \(number)")
        id.high = id.high & ~0xF000 | 0x4000
        id.low = id.low >> 2 | 1 << 63
        self.number = number
        self.values = ["n": "\(number)", "uuid": id.text, "shared": "\(shared)"]
    }

    /// The time by which cookies expire, in seconds since 1970.
    var now: Double { self.stoppedAt ?? Double(LocalTimeFormat.now) / 1e9 }

    /// Keeps the cookies from expiring, so that a recheck sends those of the original call.
    mutating func stopClock() { self.stoppedAt = self.now }

    var byteCount: Int {
        self.values.values.reduce(self.cookies.byteCount) { $0 + $1.utf8.count + 64 }
    }
}

/// One call of a journey, and the response that it expects.
struct JourneyStep: Sendable {
    /// The place of a saved value in a response.
    enum Source: Sendable {
        case body(JSONPath)
        case header(String)
    }

    var method: String
    var path: JourneyText
    var headers: [(name: String, value: JourneyText)] = []
    /// The claims that an authorizer would pass to a function, as a JSON object.
    var claims: JourneyText?
    var body = JourneyText("")
    var bodyEncoding = JourneyText.Encoding.plain
    var statuses: [ClosedRange<Int>] = [200...299]
    var match: JourneyText?
    var saves: [(name: String, source: Source)] = []
    var timeout: Nanoseconds = .seconds(1)
    /// The pause before the call.
    var pause: Nanoseconds = 0
    var isRechecked = false
    /// The age from which stale data is a wrong answer: zero for `fresh`, or that of `recheck`.
    var stalenessMax: Nanoseconds?
    var retries = 0
    /// The paths of the response that trials do not compare, and the lists whose order they do not.
    var ignored: [String] = [], unordered: [String] = []
    var redactor = Redactor()
    /// The saved values that any step sends in a header, such as the token of a login.
    var withheldNames: Set<String> = []

    private static let savedBytesMax = 8_192
    private static let shownLengthMax = 200
    /// A withheld value that begins within the shown part of a body ends before this.
    private static let redactedBytesMax = shownLengthMax + 2 * savedBytesMax

    var name: String { "\(self.method) \(self.path.source)" }

    var readsConfirmedData: Bool { self.isRechecked || self.stalenessMax != nil }

    func makeRule(named name: String) -> JourneyRule {
        var rule = JourneyRule(name: name)
        rule.timeout = self.timeout
        rule.readsConfirmedData = self.readsConfirmedData
        rule.stalenessMax = self.stalenessMax
        rule.checksSuccess =
            self.match != nil || !self.saves.isEmpty || !self.statuses.contains(200...299)
        return rule
    }

    /// Returns the path and the query of the call.
    ///
    /// A path that starts with a saved value takes that value as a URL, without its host.
    func target(in session: JourneySession) -> String {
        guard self.path.source.hasPrefix("{"), let name = self.path.names.first else {
            return self.path.expand(session.values, as: .url)
        }
        var url = session.values[name, default: ""].prefix { $0 != "#" }
        if let scheme = ["http://", "https://", "//"].first(where: url.lowercased().hasPrefix) {
            url = url.dropFirst(scheme.count).drop { $0 != "/" && $0 != "?" }
        }
        let rest = JourneyText(String(self.path.source.dropFirst(name.count + 2)))
        let escaped = url.utf8.map {
            $0 > 0x20 && $0 < 0x7F
                ? String(UnicodeScalar($0)) : "%" + Hex.encode([$0])
        }
        return (url.hasPrefix("/") ? "" : "/") + escaped.joined()
            + rest.expand(session.values, as: .url)
    }

    var texts: [JourneyText] {
        ([self.path, self.body, self.match, self.claims] + self.headers.map(\.value)).compactMap {
            $0
        }
    }

    var placeholders: [String] { self.texts.flatMap(\.names) }

    func header(_ name: String) -> JourneyText? {
        self.headers.first { $0.name.lowercased() == name }?.value
    }

    /// Makes the call, and adds its cookies and saved values to the session.
    @MainLoop func call(
        port: UInt16,
        session: inout JourneySession,
        tag: JourneyTag? = nil,
        on loop: EventLoop
    ) async -> RunReport.Journeys.Call {
        await self.exchange(port: port, session: &session, tag: tag, on: loop).call
    }

    /// Makes the call, and also returns the whole response; nil if nothing was sent.
    @MainLoop func exchange(
        port: UInt16,
        session: inout JourneySession,
        tag: JourneyTag? = nil,
        on loop: EventLoop
    ) async -> (call: RunReport.Journeys.Call, result: Result<ServiceResponse, HTTPFailure>?) {
        let target = self.target(in: session)
        var call = RunReport.Journeys.Call()
        call.request = "\(self.method) \(self.excerpt(of: Array(target.utf8), in: session))"
        guard let request = self.makeRequest(target, port: port, session: session, tag: tag) else {
            call.problem = "a saved value has a character that a header cannot carry"
            return (call, nil)
        }
        let result = await withCheckedContinuation { continuation in
            loop.callService(request, port: port, timeout: self.timeout) {
                continuation.resume(returning: $0)
            }
        }
        switch result {
        case .success(let response):
            call.status = response.status
            call.region = response.values(ofHeader: "x-atoll-region").first
            for line in response.values(ofHeader: "set-cookie") {
                session.cookies.store(line, from: target, now: session.now)
            }
            call.problem = self.judge(response, session: &session)
            call.body = self.excerpt(of: response.body, in: session)
        case .failure(.timedOut):
            call.problem = "no response within \(UnitValueParser.format(nanoseconds: self.timeout))"
        case .failure(let failure): call.problem = failure.description
        }
        return (call, result)
    }

    /// Returns the start of a request or a response, redacted before a cut can split a value.
    func excerpt(of bytes: [UInt8], in session: JourneySession) -> String {
        let sent = self.withheldNames.compactMap { session.values[$0] } + session.cookies.values
        let redactor = self.redactor.adding(Redactor(texts: sent))
        let redacted = redactor.redact(Array(bytes.prefix(Self.redactedBytesMax)))
        return String(decoding: redacted.prefix(Self.shownLengthMax), as: UTF8.self)
    }

    private func makeRequest(
        _ target: String,
        port: UInt16,
        session: JourneySession,
        tag: JourneyTag?
    ) -> [UInt8]? {
        let headers = self.headers.map { ($0.name, $0.value.expand(session.values, as: .plain)) }
        guard headers.allSatisfy(CallRules.isValidHeader) else { return nil }
        let own = { (name: String) in self.header(name)?.expand(session.values, as: .plain) }
        let host = own("host") ?? "127.0.0.1:\(port)"
        var builder = HTTPRequestBuilder(method: self.method, target: target, host: host)
        for (name, value) in headers where !["host", "cookie"].contains(name.lowercased()) {
            builder.setHeader(name, value)
        }
        let cookies = [own("cookie"), session.cookies.header(for: target, now: session.now)]
            .compactMap { $0 }
        if !cookies.isEmpty { builder.setHeader("Cookie", cookies.joined(separator: "; ")) }
        if self.bodyEncoding == .json, own("content-type") == nil {
            builder.setHeader("Content-Type", "application/json")
        }
        if own("user-agent") == nil { builder.setHeader("User-Agent", "atoll-journey") }
        if let claims = self.claims?.expand(session.values, as: .json) {
            let text = String(decoding: Base64.encoded(Array(claims.utf8)), as: UTF8.self)
            builder.setHeader(CallRules.claimsHeader, text)
        }
        if let tag { builder.setHeader(JourneyTag.header, tag.value) }
        builder.setHeader("Connection", "close")
        let body = self.body.expand(session.values, as: self.bodyEncoding)
        return builder.serialize(body: Array(body.utf8))
    }

    /// Returns why a response fails the step, or nil after saving its values.
    private func judge(_ response: ServiceResponse, session: inout JourneySession) -> String? {
        guard self.statuses.contains(where: { $0.contains(response.status) }) else {
            // An error speaks for itself, but a success does not look like a problem.
            guard response.status < 400 else { return "HTTP \(response.status)" }
            let expected = self.statuses.map {
                $0.count == 1 ? "\($0.lowerBound)" : "\($0.lowerBound) to \($0.upperBound)"
            }
            return "HTTP \(response.status) instead of \(expected.joined(separator: " or "))"
        }
        if let match = self.match, !match.occurs(in: response.body, with: session.values) {
            let text = self.excerpt(
                of: Array(match.expand(session.values, as: .plain).utf8),
                in: session
            )
            return "the body lacks \"\(text)\""
        }
        guard !self.saves.isEmpty else { return nil }
        let json = try? JSONValue(parsing: response.body)
        for (name, source) in self.saves {
            let (value, place) =
                switch source {
                case .body(let path): (json.flatMap(path.text), "value at \(path.source)")
                case .header(let name):
                    (response.values(ofHeader: name.lowercased()).first, "header \(name)")
                }
            guard let value, !value.isEmpty else {
                if case .body = source, json == nil { return "the body is no JSON" }
                return "the response has no \(place)"
            }
            guard value.utf8.count <= Self.savedBytesMax else {
                return "the \(place) exceeds \(Self.savedBytesMax) bytes"
            }
            session.values[name] = value
        }
        return nil
    }
}

extension RunReport.Journeys.Call {
    var result: JourneyReply.Result { .init(status: self.status, isExpected: self.problem == nil) }
}
