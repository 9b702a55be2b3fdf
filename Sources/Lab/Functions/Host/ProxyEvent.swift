import CommandKit
import HTTP
import JSON
import Primitives
import ServiceRouting
import Services

/// Builds the event that API Gateway sends to a function for an HTTP request.
struct ProxyEvent {
    private typealias Pairs = [(name: String, value: String)]

    private static let droppedHeaders: Set = [
        "connection", "transfer-encoding", "expect", CallRules.claimsHeader,
    ]

    let request: IncomingRequest
    let match: RouteTable.Match
    let requestID: String
    let time: WallTime

    private var route: HTTPRoute { self.match.route }

    var json: JSONValue { self.route.payload == .version1 ? self.version1 : self.version2 }

    private var version1: JSONValue {
        let headers = self.headers(lowercased: self.route.api != .rest)
        var context = self.context
        context["resourcePath"] = .string(self.route.path)
        context["resourceId"] = "local"
        context["httpMethod"] = .string(self.request.method)
        context["extendedRequestId"] = .string(self.requestID)
        context["requestTime"] = .string(self.timeText)
        context["requestTimeEpoch"] = .integer(self.time.nanoseconds / 1_000_000)
        context["path"] = .string(self.request.path)
        context["protocol"] = "HTTP/1.1"
        context["identity"] = self.identity
        let last = { (values: [String]) in JSONValue.string(values[values.count - 1]) }
        let all = { (values: [String]) in JSONValue.array(values.map(JSONValue.string)) }
        var event: JSONValue = [
            "resource": .string(self.route.path), "path": .string(self.request.path),
            "httpMethod": .string(self.request.method), "requestContext": context,
            "stageVariables": self.stageVariables ?? .null, "isBase64Encoded": .bool(self.isBinary),
        ]
        event["headers"] = Self.group(headers, last)
        event["multiValueHeaders"] = Self.group(headers, all)
        event["queryStringParameters"] = Self.group(self.query, last) ?? .null
        event["multiValueQueryStringParameters"] = Self.group(self.query, all) ?? .null
        event["pathParameters"] = Self.group(self.pathParameters, last) ?? .null
        event["body"] = self.body ?? .null
        if self.route.api != .rest { event["version"] = "1.0" }
        return event
    }

    /// Version 2.0 omits the members that would be empty.
    private var version2: JSONValue {
        let headers = self.headers(lowercased: true)
        var context = self.context
        context["routeKey"] = .string(self.route.key)
        context["time"] = .string(self.timeText)
        context["timeEpoch"] = .integer(self.time.nanoseconds / 1_000_000)
        context["http"] = [
            "method": .string(self.request.method), "path": .string(Self.decode(self.request.path)),
            "protocol": "HTTP/1.1", "sourceIp": "127.0.0.1",
            "userAgent": .string(self.request.header("user-agent") ?? ""),
        ]
        let joined = { (values: [String]) in JSONValue.string(values.joined(separator: ",")) }
        let cookies = headers.filter { $0.name == "cookie" }.flatMap {
            $0.value.split(separator: ";")
        }
        .map { JSONValue.string(String($0.drop { $0 == " " })) }
        var event: JSONValue = [
            "version": "2.0", "routeKey": .string(self.route.key),
            "rawPath": .string(self.request.path), "rawQueryString": .string(self.request.query),
            "requestContext": context, "isBase64Encoded": .bool(self.isBinary),
        ]
        event["cookies"] = cookies.isEmpty ? nil : .array(cookies)
        event["headers"] = Self.group(headers.filter { $0.name != "cookie" }, joined)
        event["queryStringParameters"] = Self.group(self.query, joined)
        event["pathParameters"] = Self.group(self.pathParameters, joined)
        event["body"] = self.body
        event["stageVariables"] = self.stageVariables
        return event
    }

    private var stageVariables: JSONValue? {
        Self.group(self.route.stageVariables.sorted(by: <).map { ($0.key, $0.value) }) {
            .string($0[0])
        }
    }

    private var context: JSONValue {
        let host = self.request.header("host") ?? "localhost"
        var context: JSONValue = [
            "accountId": .string(EmulatedAccount.id), "apiId": "local", "domainName": .string(host),
            "domainPrefix": .string(String(host.prefix { $0 != "." })),
            "requestId": .string(self.requestID), "stage": .string(self.route.stage),
        ]
        context["authorizer"] = self.request.claims.flatMap {
            self.route.authorizer?.makeContext($0, of: self.route)
        }
        return context
    }

    /// The caller in version 1.0, who has not signed the request.
    private var identity: JSONValue {
        [
            "accessKey": .null, "accountId": .null, "caller": .null,
            "cognitoAuthenticationProvider": .null, "cognitoAuthenticationType": .null,
            "cognitoIdentityId": .null, "cognitoIdentityPoolId": .null, "principalOrgId": .null,
            "sourceIp": "127.0.0.1", "user": .null, "userArn": .null,
            "userAgent": self.request.header("user-agent").map { .string($0) } ?? .null,
        ]
    }

    /// The time in the Common Log Format: `12/Mar/2020:19:03:58 +0000`.
    private var timeText: String {
        let months = [
            "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
        ]
        let parts = TimestampFormat.formatStreamLabel(self.time).split { "-T.".contains($0) }
        return "\(parts[2])/\(months[(Int(parts[1]) ?? 1) - 1])/\(parts[0]):\(parts[3]) +0000"
    }

    private func headers(lowercased: Bool) -> Pairs {
        let added: Pairs = [
            ("X-Forwarded-For", "127.0.0.1"), ("X-Forwarded-Port", "443"),
            ("X-Forwarded-Proto", "https"),
        ]
        let all =
            self.request.headers.filter {
                !Self.droppedHeaders.contains($0.name.lowercased())
            } + added.filter { self.request.header($0.name.lowercased()) == nil }
        return lowercased ? all.map { ($0.name.lowercased(), $0.value) } : all
    }

    private var query: Pairs {
        PercentCoding.parseQueryParameters(in: Array(self.request.query.utf8)[...])
    }

    /// A REST API passes a path's parameters as they were sent.
    private var pathParameters: Pairs {
        self.match.parameters.map {
            ($0.name, self.route.api == .rest ? $0.value : Self.decode($0.value))
        }
    }

    /// Decodes a path, in which `+` is no space.
    private static func decode(_ path: String) -> String {
        let bytes = path.utf8.flatMap { $0 == UInt8(ascii: "+") ? Array("%2B".utf8) : [$0] }
        return PercentCoding.decoded(bytes[...])
    }

    /// A REST API encodes its binary media types; the other front ends encode all but plain text.
    private var isBinary: Bool {
        guard !self.request.body.isEmpty else { return false }
        let type = HTTPRoute.mediaType(in: self.request.header("content-type"))
        guard self.route.api != .rest else { return self.route.isBinaryMediaType(type) }
        guard self.request.header("content-encoding") ?? "identity" == "identity" else {
            return true
        }
        return !type.hasPrefix("text/")
            && !["json", "xml", "javascript"].contains { type.hasSuffix($0) }
    }

    private var body: JSONValue? {
        guard !self.request.body.isEmpty else { return nil }
        let bytes = self.isBinary ? Base64.encoded(self.request.body) : self.request.body
        return .string(String(decoding: bytes, as: UTF8.self))
    }

    /// Returns an object with one member for each name, or nil if there are no pairs.
    private static func group(_ pairs: Pairs, _ combine: ([String]) -> JSONValue) -> JSONValue? {
        var names: [String] = []
        var values: [String: [String]] = [:]
        for (name, value) in pairs {
            if values[name] == nil { names.append(name) }
            values[name, default: []].append(value)
        }
        return names.isEmpty ? nil : .object(names.map { .init($0, combine(values[$0] ?? [])) })
    }
}

extension HTTPRoute {
    /// Returns the first media type of a header, without its parameters.
    static func mediaType(in header: String?) -> String {
        (header ?? "").prefix { $0 != ";" && $0 != "," && $0 != " " }.lowercased()
    }

    func isBinaryMediaType(_ type: String) -> Bool {
        self.binaryMediaTypes.contains {
            $0 == "*/*" || $0 == type || $0.hasSuffix("/*") && type.hasPrefix($0.dropLast())
        }
    }
}
