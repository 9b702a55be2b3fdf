public import EventLoop
import HTTP
public import JSON

/// What a server answered.
public struct HTTPAnswer: Equatable, Sendable {
    public var status: Int
    public var body: [UInt8]
    /// From the begin of the connection to the whole answer, in nanoseconds.
    public var elapsed: UInt64
    /// When it was whole, on the loop's clock, and how long after the question had left.
    public var arrivedAt: UInt64 = 0
    public var roundTrip: UInt64 = 0
    /// `x-atoll-stamp`, where it was asked for: `time.rank`.
    public var stamp = ""

    public init(status: Int, body: [UInt8], elapsed: UInt64) {
        self.status = status
        self.body = body
        self.elapsed = elapsed
    }

    public var json: JSONValue? { try? JSONValue(parsing: self.body) }
    public var text: String { String(decoding: self.body, as: UTF8.self) }
}

/// Why there is no answer.
public enum HTTPFailure: Error, Equatable, Sendable {
    /// Nobody listens.
    case refused
    case timedOut
    /// The connection ended before the answer did.
    case closed
    case malformed
    /// Of another host.
    case otherKey
    case failed(String)

    public init(_ failure: QuestionFailure) {
        switch failure {
        case .timedOut: self = .timedOut
        case .closed, .broken: self = .closed
        case .unreachable(let error):
            self = error.isRefused ? .refused : .failed(error.description)
            if error.isOfOtherKey { self = .otherKey }
        }
    }

    public var description: String {
        switch self {
        case .refused: "connection refused"
        case .timedOut: "no answer"
        case .closed: "connection closed"
        case .malformed: "response is not HTTP"
        case .otherKey: "it uses a different key"
        case .failed(let reason): reason
        }
    }
}

public typealias HTTPResult = Result<HTTPAnswer, HTTPFailure>

extension HTTPResult {
    /// The body of an answer that says 200.
    public var okJSON: JSONValue? {
        guard case .success(let answer) = self, answer.status == 200 else { return nil }
        return answer.json
    }
}

/// Asks processes of a cluster, one connection a question, so that a process that hangs with an
/// earlier question cannot hold up a later one.
public final class HTTPClient {
    /// One question.
    public struct Request: Sendable {
        public var port: UInt16
        public var method: String
        public var target: String
        public var body: JSONValue?
        public var timeoutMilliseconds: UInt64

        public init(
            _ method: String,
            _ target: String,
            port: UInt16,
            body: JSONValue? = nil,
            timeoutMilliseconds: UInt64 = 2_000
        ) {
            self.port = port
            self.method = method
            self.target = target
            self.body = body
            self.timeoutMilliseconds = timeoutMilliseconds
        }

        /// Asks a node or the gateway what it says of itself.
        public static func status(of port: UInt16, timeoutMilliseconds: UInt64 = 1_000) -> Request {
            Request("GET", "/_atoll/status", port: port, timeoutMilliseconds: timeoutMilliseconds)
        }
    }

    private let loop: EventLoop
    /// Round trips to ports of other hosts, in nanoseconds: patience is for what comes on top.
    public var detours: [UInt16: UInt64] = [:]
    /// Connection, handshake and question take one each; and one is to spare.
    private static let tripsPerQuestion: UInt64 = 4

    public init(_ loop: EventLoop) { self.loop = loop }

    public func send(_ request: Request) async -> HTTPResult { await self.gather([request])[0] }

    /// Sends all requests at once, and returns the results in their order.
    ///
    /// Once `isAbandoned` returns true, it stops waiting for the missing responses.
    public func gather(
        _ requests: [Request],
        until isAbandoned: (() -> Bool)? = nil
    ) async -> [HTTPResult] {
        await self.exchange(
            requests.map { request in
                (
                    request,
                    .control(request.method, request.target, host: "127.0.0.1:\(request.port)")
                )
            },
            until: isAbandoned
        )
    }

    private func exchange(
        _ requests: [(Request, HTTPRequestBuilder)],
        until isAbandoned: (() -> Bool)?
    ) async -> [HTTPResult] {
        if requests.isEmpty { return [] }
        return await withCheckedContinuation { continuation in
            var results = [HTTPResult?](repeating: nil, count: requests.count)
            var missing = requests.count
            var open: [OpenQuestion] = []
            for (index, (request, question)) in requests.enumerated() {
                let asked = self.ask(request, question) { result in
                    results[index] = result
                    missing -= 1
                    if missing == 0 { continuation.resume(returning: results.compactMap { $0 }) }
                }
                open.append(asked)
            }
            if let isAbandoned { self.abandon(open, when: isAbandoned) }
        }
    }

    private func abandon(_ open: [OpenQuestion], when isAbandoned: @escaping () -> Bool) {
        _ = self.loop.timer(afterNanoseconds: 20_000_000) {
            if isAbandoned() {
                for question in open { question.abandon() }
            } else if open.contains(where: \.isOpen) {
                self.abandon(open, when: isAbandoned)
            }
        }
    }

    /// What is asked of a region's endpoint.
    public struct Question: Sendable {
        public var operation: String
        public var body: JSONValue
        public var port: UInt16
        /// The answer is to tell the stamp of the item that is read.
        public var tellsStamp: Bool
        /// A node is asked by its supervisor, who has operations that clients have not.
        public var isControl = false

        public init(
            _ operation: String,
            _ body: JSONValue,
            port: UInt16,
            tellsStamp: Bool = false
        ) {
            self.operation = operation
            self.body = body
            self.port = port
            self.tellsStamp = tellsStamp
        }
    }

    /// Asks endpoints at once, as clients without a signature.
    public func dynamoDB(
        _ questions: [Question],
        timeoutMilliseconds: UInt64 = 10_000,
        until isAbandoned: (() -> Bool)? = nil
    ) async -> [HTTPResult] {
        await self.exchange(
            questions.map { question in
                let host = "127.0.0.1:\(question.port)"
                var builder = HTTPRequestBuilder.dynamoDB(question.operation, host: host)
                if question.tellsStamp { builder.setHeader("x-atoll-history", "1") }
                if question.isControl { builder.setHeader("x-atoll-control", "1") }
                let request = Request(
                    "POST",
                    "/",
                    port: question.port,
                    body: question.body,
                    timeoutMilliseconds: timeoutMilliseconds
                )
                return (request, builder)
            },
            until: isAbandoned
        )
    }

    /// Asks a region's endpoint, as a client without a signature.
    public func dynamoDB(
        _ operation: String,
        _ body: JSONValue,
        port: UInt16,
        timeoutMilliseconds: UInt64 = 10_000
    ) async -> HTTPResult {
        let question = Question(operation, body, port: port)
        return await self.dynamoDB([question], timeoutMilliseconds: timeoutMilliseconds)[0]
    }

    private func ask(
        _ request: Request,
        _ question: HTTPRequestBuilder,
        _ done: @escaping (HTTPResult) -> Void
    ) -> OpenQuestion {
        let (loop, startedAt) = (self.loop, self.loop.now)
        var parser = ResponseParser()
        var answer = HTTPResult.failure(.malformed)
        weak var asked: OpenQuestion?
        let open = loop.ask(
            port: request.port,
            question.bytes(body: request.body?.serialized() ?? []),
            patience: request.timeoutMilliseconds * 1_000_000
                + Self.tripsPerQuestion * (self.detours[request.port] ?? 0),
            read: { bytes in
                parser.append(bytes)
                do throws(HTTPError) {
                    guard let response = try parser.next() else { return false }
                    let body = Array(parser.bytes[response.body])
                    let elapsed = loop.now - startedAt
                    var found = HTTPAnswer(status: response.status, body: body, elapsed: elapsed)
                    found.stamp = String(decoding: parser.bytes[response.stamp], as: UTF8.self)
                    found.arrivedAt = startedAt + elapsed
                    found.roundTrip = found.arrivedAt - (asked?.sentAt ?? startedAt)
                    answer = .success(found)
                } catch {
                    answer = .failure(.malformed)
                }
                return true
            },
            done: { done($0.map { .failure(HTTPFailure($0)) } ?? answer) }
        )
        asked = open
        return open
    }
}
