import EventLoop
import Gateway
import HTTP
import TestSupport

/// A node that answers what it is told to, on a loop shared with the gateway under test.
final class FakeNode {
    enum Behaviour {
        /// Answers every request with its own name and the request's body.
        case echo
        /// Takes requests and never answers them.
        case hang
        /// Closes the connection as soon as a request arrives.
        case die
    }

    /// An answer that a test makes up; `headers` are whole lines.
    struct Response {
        var status: Int
        var body: String
        var headers: [String]

        init(_ status: Int, _ body: String, _ headers: [String] = []) {
            self.status = status
            self.body = body
            self.headers = headers
        }

        var bytes: [UInt8] {
            let lines = ["HTTP/1.1 \(self.status) Made", "Content-Length: \(self.body.utf8.count)"]
            return Array(((lines + self.headers).joined(separator: "\r\n") + "\r\n\r\n").utf8)
                + Array(self.body.utf8)
        }
    }

    let name: String
    var behaviour = Behaviour.echo
    /// What it says of its health.
    var heartbeat = "healthy: "
    /// What to answer to an operation instead of an echo.
    var responder: ((_ operation: String, _ body: [UInt8]) -> Response)?
    /// Takes over a connection that the gateway has turned into a channel.
    var onChannel: ((TCPConnection) -> Void)?
    /// So many bytes at the end of what `responder` makes are not sent.
    var withheld = 0
    /// Of each request, whether it asked for versions.
    private(set) var historyHeaders: [Bool] = []
    /// Of each request, what it accepts, as nodes read it.
    private(set) var acceptedEncodings: [String] = []
    private(set) var port: UInt16 = 0
    private(set) var requests = 0
    private let loop: EventLoop
    private var listener: TCPListener?
    private(set) var connections: [ObjectIdentifier: TCPConnection] = [:]
    private var writer = ResponseWriter(seed: 1)

    init(_ name: String, on loop: EventLoop) throws {
        self.name = name
        self.loop = loop
        try self.start()
    }

    /// Listens, on the former port after a stop.
    func start() throws {
        let listener = try self.loop.listen(port: self.port) { self.accept($0) }
        self.listener = listener
        self.port = listener.port
    }

    /// What is left of a killed process: nothing listens, every connection ends.
    func stop() {
        self.listener?.close()
        self.listener = nil
        for connection in self.connections.values { connection.abort() }
    }

    private func accept(_ tcp: TCPConnection) {
        var parser = RequestParser()
        self.connections[ObjectIdentifier(tcp)] = tcp
        tcp.onRead = { bytes in
            parser.append(bytes)
            while let request = try? parser.next() {
                let path = parser.bytes[request.path]
                if let onChannel = self.onChannel, path.elementsEqual(MultiplexedFrame.path.utf8) {
                    tcp.write(Response(200, "").bytes)
                    return onChannel(tcp)
                }
                let isHealthCheck = request.method == .get && request.path.count == 1
                if !isHealthCheck { self.note(request, parser) }
                switch self.behaviour {
                case .hang: break
                case .die where !isHealthCheck: tcp.abort()
                case .echo where !isHealthCheck && self.responder != nil:
                    tcp.write(Array(self.made(request, parser).dropLast(self.withheld)))
                case .echo, .die:
                    let name = isHealthCheck ? self.heartbeat : "\(self.name):"
                    let body = Array(name.utf8) + parser.bytes[request.body]
                    tcp.appendOutput {
                        self.writer.appendResponse(ResponseHead(status: 200), body: body, to: &$0)
                    }
                }
            }
        }
        tcp.onClose = { _ in self.connections[ObjectIdentifier(tcp)] = nil }
    }

    private func note(_ request: HTTPRequest, _ parser: RequestParser) {
        self.requests += 1
        let head = String(decoding: parser.bytes[request.head], as: UTF8.self)
        self.acceptedEncodings.append(
            String(decoding: parser.bytes[request.acceptEncoding], as: UTF8.self)
        )
        self.historyHeaders.append(head.contains("\r\nx-atoll-history: 1\r\n"))
    }

    private func made(_ request: HTTPRequest, _ parser: RequestParser) -> [UInt8] {
        let target = String(decoding: parser.bytes[request.operation], as: UTF8.self)
        let operation = target.split(separator: ".").last.map(String.init) ?? ""
        return self.responder?(operation, Array(parser.bytes[request.body])).bytes ?? []
    }
}

extension GatewayLimits {
    /// The defaults without channels, whose frames a ``FakeNode`` cannot answer.
    static var forFakeNodes: Self {
        var limits = Self()
        limits.usesChannels = false
        return limits
    }
}

extension FakeClient {
    /// A DynamoDB request, signed for a region when one is given.
    func send(region: String? = nil, body: String = "{}") {
        var builder = HTTPRequestBuilder.dynamoDB("GetItem", host: "localhost")
        if let region {
            builder.setHeader(
                "Authorization",
                "AWS4-HMAC-SHA256 Credential=local/20260102/\(region)/dynamodb/aws4_request, "
                    + "SignedHeaders=host, Signature=0"
            )
        }
        self.send(builder.serialize(body: Array(body.utf8)))
    }
}
