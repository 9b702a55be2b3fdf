import CommandKit
import EventLoop
import HTTP
import Primitives
import Redaction
import ServiceRouting
import Topology

/// The settings of a probe, which calls the user's service on a fixed schedule.
struct ProbeSettings: Sendable {
    enum Target: Sendable {
        case url(ProbeURL)
        /// A line for a shell, which succeeds with exit status 0.
        case command(String)
    }

    /// The settings that are the same in a file and, after `--probe-`, on the command line.
    enum Setting: String, CaseIterable {
        case method, body, header, status, match, rate, timeout, wait

        var option: String { "--probe-\(self.rawValue)" }
    }

    private(set) var target: Target
    /// The other reading of a command such as `/orders`, which applies if there is a router.
    private var routerPath: ProbeURL?
    private var callsRouter = false
    /// Where a command runs; nil for the folder of the experiment's file.
    var directory: String?
    private var method: String?
    private var body: String?
    private(set) var headers: [(name: String, value: String)] = []
    private var statuses: [ClosedRange<Int>] = []
    /// The text that the body of a successful response contains.
    private var match: String?
    /// Removes withheld values from ``match`` before a failure quotes its start.
    var redactor = Redactor()
    private var rate: Int?
    /// A call that takes longer has failed.
    private(set) var timeout: Nanoseconds = .seconds(1)
    /// How long the service may take to succeed for the first time.
    private(set) var wait: Nanoseconds = .seconds(60)

    static let options = ["--probe"] + Setting.allCases.map(\.option)
    /// Stands for the number of the call in a URL, a body, a header or a command.
    private static let placeholder = "{n}"
    private static let rateMax = 500
    /// The limits on the rate times the timeout.
    private static let connectionsMax: UInt64 = 2_000
    private static let processesMax: UInt64 = 100

    init(_ target: Target) { self.target = target }

    /// Reads a URL, a path or a command, and keeps the other settings of `base`.
    init(parsing text: String, base: ProbeSettings? = nil) throws(ExperimentSyntaxError) {
        let target = try Self.parseTarget(text)
        self = base ?? ProbeSettings(target)
        self.target = target
        self.routerPath = text.hasPrefix("/") ? try? ProbeURL(text) : nil
    }

    /// Reads a URL or a command.
    static func parseTarget(_ text: String) throws(ExperimentSyntaxError) -> Target {
        let word = text.prefix { !$0.isWhitespace }
        guard !word.isEmpty else {
            throw ExperimentSyntaxError(message: "the probe needs a URL or a command")
        }
        let lacksScheme = ["localhost:", "localhost/", "127.", "[::1]", ":"].contains {
            word.hasPrefix($0)
        }
        guard word.contains("://") || lacksScheme else { return .command(text) }
        return .url(try ProbeURL(text))
    }

    /// The highest rate, at which the calls in flight stay within their limit.
    var highestRate: Int {
        let limit =
            if case .command = self.target { Self.processesMax } else { Self.connectionsMax }
        return min(Self.rateMax, Int(.seconds(limit) / max(1, self.timeout)))
    }

    /// The calls per second; a command costs a process each.
    var callsPerSecond: Int {
        if case .command = self.target { self.rate ?? 5 } else { self.rate ?? 20 }
    }

    var port: UInt16? { if case .url(let url) = self.target { url.port } else { nil } }

    private var effectiveMethod: String { self.method ?? (self.body == nil ? "GET" : "POST") }

    /// Such as `POST http://localhost:8080/orders`.
    var text: String {
        switch self.target {
        case .url(let url): "\(self.effectiveMethod) \(url.text)"
        case .command(let line): line
        }
    }

    /// Every setting that is the user's own text.
    var texts: [String] {
        [self.text] + self.headers.map { "\($0.name): \($0.value)" }
            + [self.body, self.match].compactMap { $0 }
    }

    // MARK: The router

    private var hasHTTPSettings: Bool {
        self.method != nil || self.body != nil || self.match != nil || !self.headers.isEmpty
            || !self.statuses.isEmpty
    }

    /// Whether the target can only be a path on the router.
    var needsRouter: Bool {
        if case .url(let url) = self.target { return url.port == nil }
        return self.routerPath != nil && self.hasHTTPSettings
    }

    /// Returns the probe of an experiment with a router, where a bare path is not a command.
    func preferringRouter() -> ProbeSettings {
        var probe = self
        if let path = probe.routerPath.take() { probe.target = .url(path) }
        return probe
    }

    /// Returns the probe with the address of the running router.
    func resolved(routerPort: UInt16) -> ProbeSettings {
        var probe = self.preferringRouter()
        guard case .url(var url) = probe.target else { return probe }
        if url.port == nil { (url.host, url.port) = ("127.0.0.1:\(routerPort)", routerPort) }
        (probe.target, probe.callsRouter) = (.url(url), url.port == routerPort)
        return probe
    }

    // MARK: Settings

    mutating func set(_ setting: Setting, to text: String) throws(ExperimentSyntaxError) {
        func invalidSettingError(_ expected: String) -> ExperimentSyntaxError {
            ExperimentSyntaxError(
                message:
                    "the probe's \(setting.rawValue) is \(ExperimentReader.quoted(text)); expected "
                    + expected
            )
        }
        switch setting {
        case .method:
            guard let method = CallRules.parseMethod(text) else {
                throw invalidSettingError("an HTTP method other than HEAD, such as POST")
            }
            self.method = method
        case .body: self.body = text
        case .match:
            guard !text.isEmpty else { throw invalidSettingError("text that the body contains") }
            self.match = text
        case .header: try self.addHeader(text)
        case .status:
            guard let ranges = CallRules.parseStatusRanges(text) else {
                throw invalidSettingError("200, 2xx or 200,404")
            }
            self.statuses = ranges
        case .rate:
            guard let rate = CallRules.parseRate(text), (1...Self.rateMax).contains(rate)
            else { throw invalidSettingError("a rate from 1/s to \(Self.rateMax)/s") }
            self.rate = rate
        case .timeout, .wait:
            let max: Nanoseconds = setting == .timeout ? .seconds(60) : .seconds(3_600)
            guard let span = try? UnitValueParser.parseDuration(text),
                (1_000_000...max).contains(span)
            else {
                throw invalidSettingError(
                    "a duration from 1ms to \(UnitValueParser.format(nanoseconds: max))"
                )
            }
            if setting == .timeout { self.timeout = span } else { self.wait = span }
        }
    }

    /// Reads `Name: value`, which replaces an earlier header of that name.
    private mutating func addHeader(_ text: String) throws(ExperimentSyntaxError) {
        let name = String(text.prefix { $0 != ":" })
        let value = String(text.dropFirst(name.count + 1).drop { $0 == " " })
        guard name != text, CallRules.isValidHeader(name: name, value: value)
        else {
            throw ExperimentSyntaxError(
                message: "the probe's header \(ExperimentReader.quoted(text)) is invalid; write "
                    + "Name: value, on one line"
            )
        }
        guard !CallRules.reservedHeaders.contains(name.lowercased())
        else {
            throw ExperimentSyntaxError(
                message: "the probe sets \(name) itself; remove that header"
            )
        }
        self.headers.removeAll { $0.name.lowercased() == name.lowercased() }
        guard self.headers.count < CallRules.headersMax else {
            throw ExperimentSyntaxError(
                message: "the probe has more than \(CallRules.headersMax) headers"
            )
        }
        self.headers.append((name, value))
    }

    /// Rejects settings that are valid alone, but not together.
    func validate() throws(ExperimentSyntaxError) {
        var limit = Self.connectionsMax
        if case .command = self.target, !self.needsRouter {
            guard self.match == nil else {
                throw ExperimentSyntaxError(
                    message: "match needs a URL, but the probe is a command"
                )
            }
            guard !self.hasHTTPSettings else {
                throw ExperimentSyntaxError(
                    message: "method, body, headers and status need a URL, but the probe is a "
                        + "command"
                )
            }
            limit = Self.processesMax
        }
        let inFlight = UInt64(self.callsPerSecond) * self.timeout / .seconds(1)
        guard inFlight > limit else { return }
        throw ExperimentSyntaxError(
            message: "the probe could have \(inFlight) calls in flight, but the limit is \(limit); "
                + "lower its rate or its timeout"
        )
    }

    // MARK: Calls

    static func expandPlaceholder(in text: String, callNumber number: Int) -> String {
        text.replacing(self.placeholder, with: "\(number)")
    }

    func makeRequest(to url: ProbeURL, number: Int) -> [UInt8] {
        let header = { (name: String) in self.headers.first { $0.name.lowercased() == name } }
        var builder = HTTPRequestBuilder(
            method: self.effectiveMethod,
            target: Self.expandPlaceholder(in: url.path, callNumber: number),
            host: header("host")?.value ?? url.host
        )
        for (name, value) in self.headers where name.lowercased() != "host" {
            builder.setHeader(name, Self.expandPlaceholder(in: value, callNumber: number))
        }
        let body = Self.expandPlaceholder(in: self.body ?? "", callNumber: number)
        if header("content-type") == nil, body.hasPrefix("{") || body.hasPrefix("[") {
            builder.setHeader("Content-Type", "application/json")
        }
        if self.callsRouter { builder.setHeader(ServiceRouter.probeHeader, "1") }
        builder.setHeader("Connection", "close")
        return builder.serialize(body: Array(body.utf8))
    }

    /// Returns why a response counts as a failure, or nil if it is a success.
    func failure(of response: ServiceResponse, number: Int) -> String? {
        guard self.accepts(status: response.status) else { return "HTTP \(response.status)" }
        guard let match = self.match else { return nil }
        let text = Self.expandPlaceholder(in: match, callNumber: number)
        guard response.body.firstRange(of: Array(text.utf8)) == nil else { return nil }
        return "the body lacks \(ExperimentReader.quoted(self.redactor.redact(match)))"
    }

    func accepts(status: Int) -> Bool {
        (self.statuses.isEmpty ? [200...299] : self.statuses).contains { $0.contains(status) }
    }
}

/// An HTTP URL on this machine's loopback interface, or a path on the router.
struct ProbeURL: Sendable {
    let text: String
    /// The host and port as written.
    fileprivate(set) var host = ""
    private(set) var address = LoopbackHost.localhost
    /// The port; nil for a path until the router listens.
    fileprivate(set) var port: UInt16?
    /// The path with its query.
    let path: String

    init(_ text: String) throws(ExperimentSyntaxError) {
        func invalidSettingError(_ problem: String) -> ExperimentSyntaxError {
            ExperimentSyntaxError(
                message: "the probe's URL \(ExperimentReader.quoted(text)) \(problem)"
            )
        }
        let alternative = "for anything else, give a command such as \"curl -fs URL\""
        guard text.lowercased().hasPrefix("http://") || text.hasPrefix("/") else {
            throw invalidSettingError("must start with http://; \(alternative)")
        }
        guard text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else {
            throw invalidSettingError(
                "contains a space or a character outside ASCII; percent-encode it"
            )
        }
        self.text = text
        if text.hasPrefix("/") {
            self.path = String(text.prefix { $0 != "#" })
            return
        }
        let rest = text.dropFirst("http://".count).prefix { $0 != "#" }
        let host = rest.prefix { $0 != "/" && $0 != "?" }
        let name = host.hasPrefix("[::1]") ? "[::1]" : host.prefix { $0 != ":" }.lowercased()
        if name == "[::1]" {
            self.address = .ipv6
        } else if let address = ListenAddress(name), address.isLoopback {
            self.address = .ipv4(address)
        } else if name != "localhost", name != "0.0.0.0" {
            throw invalidSettingError("must name localhost, 127.0.0.1 or [::1]; \(alternative)")
        }
        let suffix = host.count == name.count ? ":80" : host.dropFirst(name.count)
        guard suffix.first == ":", let port = UInt16(suffix.dropFirst()), port > 0 else {
            throw invalidSettingError("has an invalid port")
        }
        let path = rest[host.endIndex...]
        (self.host, self.port) = (String(host), port)
        self.path = (path.hasPrefix("/") ? "" : "/") + path
    }
}
