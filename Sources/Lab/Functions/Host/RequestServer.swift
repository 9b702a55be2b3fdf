import Compression
public import EventLoop
import HTTP
public import JSON

/// An HTTP request with its own copy of all parts.
public struct IncomingRequest {
    var method: String
    /// The path and the query, as sent.
    var path, query: String
    var headers: [(name: String, value: String)]
    public var body: [UInt8]

    init(_ request: HTTPRequest, bytes: [UInt8]) {
        func text(_ part: ArraySlice<UInt8>) -> String { String(decoding: part, as: UTF8.self) }
        self.method = text(bytes[request.head].prefix { $0 != UInt8(ascii: " ") })
        self.path = text(bytes[request.path])
        self.query = text(bytes[request.query])
        self.body = Array(bytes[request.body])
        self.headers = bytes[request.headers].split(separator: UInt8(ascii: "\n")).compactMap {
            guard let line = try? HTTPSyntax.parseHeaderLine(bytes, in: $0.dropLast().indices)
            else { return nil }
            return (text(bytes[line.name]), text(bytes[line.value]))
        }
    }

    /// Returns the first value of a header; `name` must be in lower case.
    public func header(_ name: String) -> String? {
        self.headers.first { $0.name.lowercased() == name }?.value
    }

    /// The request with a gzip or deflate body decoded; nil if that is damaged or too large.
    var decompressed: IncomingRequest? {
        guard let coding = self.header("content-encoding"), !self.body.isEmpty else { return self }
        var request = self
        do {
            request.body =
                try Inflater.decodeRequestBody(self.body[...], coding: Array(coding.utf8)[...])
        } catch {
            guard case .unknownCoding = error else { return nil }
        }
        return request
    }
}

public struct OutgoingResponse {
    var status: Int
    /// The names must be tokens, and the values must have no control characters.
    var headers: [(name: String, value: String)] = []
    var body: [UInt8] = []
}

extension OutgoingResponse {
    public init(_ status: Int, json: JSONValue) {
        self.init(
            status: status,
            headers: [("Content-Type", "application/json")],
            body: json.serialized()
        )
    }
}

/// A request that awaits its response.
public final class PendingResponse {
    private let connection: TCPConnection
    private var send: ((OutgoingResponse) -> Void)?

    /// The time at which the connection closed.
    fileprivate(set) var closedAt: UInt64?

    fileprivate init(on connection: TCPConnection, send: @escaping (OutgoingResponse) -> Void) {
        self.connection = connection
        self.send = send
    }

    /// Whether the client is still connected and has had no response.
    var isAwaited: Bool { self.send != nil && self.connection.isOpen }

    /// Sends the response; later calls have no effect.
    public func respond(_ response: OutgoingResponse) { self.send.take()?(response) }
}

/// A loopback HTTP server that passes on any method and all headers.
///
/// It handles the requests of one connection in order, one at a time.
public final class RequestServer {
    public typealias Handler = (IncomingRequest, PendingResponse) -> Void

    private static let connectionsMax = 4_096

    /// Called for each request that is malformed or too large, and that the handler never sees.
    public var onInvalidRequest: (() -> Void)?
    private let bodyBytesMax: Int
    /// Whether the port serves the application's customers, who may use pages on loopback.
    private let isApplicationPort: Bool
    private let handler: Handler
    private let loop: EventLoop
    private var listener: TCPListener?
    private var writer: ResponseWriter
    private var connections: [ObjectIdentifier: TCPConnection] = [:]

    public var port: UInt16 { self.listener?.port ?? 0 }

    /// Starts to listen; the default limit on a body is API Gateway's.
    public init(
        on loop: EventLoop,
        port: UInt16 = 0,
        bodyBytesMax: Int = 10 << 20,
        isApplicationPort: Bool = false,
        _ handler: @escaping Handler
    ) throws(LoopError) {
        self.bodyBytesMax = bodyBytesMax
        self.isApplicationPort = isApplicationPort
        self.handler = handler
        self.loop = loop
        self.writer = ResponseWriter(seed: loop.now)
        self.listener = try loop.listen(port: port) { self.accept($0) }
    }

    public func close() {
        self.listener?.close()
        for connection in self.connections.values { connection.abort() }
    }

    private func accept(_ tcp: TCPConnection) {
        guard self.connections.count < Self.connectionsMax else { return tcp.abort() }
        self.connections[ObjectIdentifier(tcp)] = tcp
        var limits = HTTPLimits()
        limits.bodyBytesMax = self.bodyBytesMax
        var parser = RequestParser(limits: limits)
        var (isBusy, isParsing) = (false, false)
        weak var latest: PendingResponse?
        func processRequests() {
            guard !isParsing else { return }
            isParsing = true
            defer { isParsing = false }
            do throws(HTTPError) {
                while !isBusy, tcp.isOpen {
                    guard let request = try parser.next() else {
                        if parser.takePending100Continue() {
                            tcp.appendOutput { ResponseWriter.append100Continue(to: &$0) }
                        }
                        return tcp.resumeReadingOrClose()
                    }
                    if let rejection = self.rejection(of: request, bytes: parser.bytes) {
                        let response = OutgoingResponse(403, json: ["message": .string(rejection)])
                        self.write(response, to: request, on: tcp)
                        continue
                    }
                    isBusy = true
                    let pending = PendingResponse(on: tcp) { response in
                        self.write(response, to: request, on: tcp)
                        isBusy = false
                        processRequests()
                    }
                    latest = pending
                    self.handler(IncomingRequest(request, bytes: parser.bytes), pending)
                }
                if parser.pendingBytes > limits.headBytesMax { tcp.pauseReading() }
            } catch {
                self.onInvalidRequest?()
                tcp.appendOutput { self.writer.appendErrorResponse(error, to: &$0) }
                tcp.closeGracefully()
            }
        }
        tcp.onRead = { bytes in
            parser.append(bytes)
            processRequests()
        }
        tcp.onEnd = { if isBusy { tcp.keepHalfOpen() } else { tcp.close() } }
        tcp.onClose = { _ in
            latest?.closedAt = self.loop.now
            self.connections[ObjectIdentifier(tcp)] = nil
        }
    }

    private func rejection(of request: HTTPRequest, bytes: [UInt8]) -> String? {
        self.isApplicationPort
            ? request.senderEvidence(bytes).rejectionByApplicationPort
            : request.sender(bytes).rejection
    }

    private func write(_ response: OutgoingResponse, to request: HTTPRequest, on tcp: TCPConnection)
    {
        guard tcp.isOpen else { return }
        var head =
            ResponseHead(
                status: response.status,
                contentType: .none,
                keepsAlive: request.keepsAlive
            )
        head.isHead = request.method == .head
        let fields = Array(response.headers.map { "\r\n\($0.name): \($0.value)" }.joined().utf8)
        let body = [204, 304].contains(response.status) ? [] : response.body
        tcp.appendOutput { self.writer.appendResponse(head, body: body, fields: fields, to: &$0) }
        if !request.keepsAlive { tcp.close() }
    }
}
