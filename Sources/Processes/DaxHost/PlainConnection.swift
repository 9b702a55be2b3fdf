import Compression
import DaxCore
import DynamoAPI
import EventLoop
import HTTP
import HTTPClient
import JSON

/// A client that speaks DynamoDB over HTTP: operations on items go through the cache, all else
/// goes past it.
final class PlainConnection: Conversation {
    private static let cached = Set(
        [
            "GetItem", "BatchGetItem", "Query", "Scan", "TransactGetItems", "PutItem", "UpdateItem",
            "DeleteItem", "BatchWriteItem", "TransactWriteItems",
        ]
    )

    private unowned let server: CacheServer
    private let tcp: TCPConnection
    @exclusivity(unchecked) private var parser = RequestParser()
    /// The one that is under way.
    @exclusivity(unchecked) private var request: HTTPRequest?
    /// The table ARNs of the last request that was decoded.
    private var arns = TableARNs()
    private var isAdvancing = false
    private var isClosing = false

    init(_ server: CacheServer, _ tcp: TCPConnection) { (self.server, self.tcp) = (server, tcp) }

    var heldBytes: Int { self.parser.pendingBytes + (self.request?.body.count ?? 0) }

    func received(_ bytes: UnsafeRawBufferPointer) {
        self.parser.append(bytes)
        self.advance()
    }

    func drained() { self.advance() }

    func inputEnded() -> Bool {
        self.advance()
        return self.request != nil || self.parser.pendingBytes > 0
    }

    /// Begins requests until one has to wait for its answer or none is complete.
    private func advance() {
        guard !self.isAdvancing, !self.isClosing, self.tcp.isOpen else { return }
        self.isAdvancing = true
        defer { self.isAdvancing = false }
        while self.request == nil, !self.isClosing, self.hasRoom {
            do throws(HTTPError) {
                guard let request = try self.parser.next() else {
                    if self.parser.takeContinue() { self.tcp.append(ResponseWriter.appendContinue) }
                    return self.tcp.awaitRequest()
                }
                self.request = request
                self.route(request)
            } catch {
                self.tcp.append { self.server.writer.append(error, to: &$0) }
                self.isClosing = true
                self.tcp.closeGently()
            }
        }
        if !self.isClosing, self.parser.pendingBytes > HostLimits.backlogBytesMax {
            self.tcp.pauseReading()
        }
    }

    private var hasRoom: Bool {
        if self.tcp.pendingBytes > HostLimits.backlogBytesMax { self.tcp.flush() }
        return self.tcp.pendingBytes <= HostLimits.backlogBytesMax
    }

    private func route(_ request: HTTPRequest) {
        if self.server.configuration.isClosedInside, request.mayBeOfPage(self.parser.bytes) {
            let refusal: JSONValue = ["error": "browser requests are not allowed"]
            return self.answer(403, .json, refusal.serialized())
        }
        if self.parser.bytes[request.path].starts(with: "/_atoll/".utf8) {
            return ControlPages(self.server).serve(request, self.parser.bytes) {
                self.answer($0, .json, $1)
            }
        }
        let kind = Registry.operation(target: self.parser.bytes[request.operation])
        guard request.method == .post, let kind, Self.cached.contains(kind.name) else {
            return self.pass(request, isDeletion: kind?.name == "DeleteTable")
        }
        let operation: Operation
        do throws(ServiceError) {
            guard let (bytes, body) = self.body(of: request) else { return self.pass(request) }
            let endpoint = ServiceEndpoint(region: self.server.configuration.region)
            operation = try OperationDecoder.decode(
                kind,
                body: body,
                in: bytes,
                at: endpoint,
                arns: &self.arns
            )
        } catch {
            return self.answer(CacheReply(.failure(error)))
        }
        self.server.schemas.find(CacheRequest.tablesWithPuts(of: operation) ?? []) { schemas in
            switch schemas {
            // The database may find something else wrong first.
            case .failure(let error) where error.kind == .resourceNotFound: self.pass(request)
            case .failure(let error): self.answer(CacheReply(.failure(error)))
            case .success(let schemas):
                self.server.serve(
                    operation,
                    schemas,
                    isForwarded: request.isControl,
                    done: self.answer
                )
            }
        }
    }

    /// Nil for a body that cannot be decompressed.
    private func body(of request: HTTPRequest) -> ([UInt8], Range<Int>)? {
        let bytes = self.parser.bytes
        guard !request.contentEncoding.isEmpty else { return (bytes, request.body) }
        let body = try? Inflater.request(
            bytes[request.body],
            coding: bytes[request.contentEncoding]
        )
        return body.map { ($0, $0.indices) }
    }

    /// Has the database answer the request as it is.
    private func pass(_ request: HTTPRequest, isDeletion: Bool = false) {
        // Its answer has a length and no body, which the pool would wait for.
        guard request.method != .head else { return self.answer(405, .none, []) }
        var relayed: [UInt8] = []
        self.parser.appendRelayed(request, to: &relayed)
        self.server.database.ask(relayed) { outcome in
            switch outcome {
            case .unreached: self.answer(CacheReply(.failure(.cacheUnreachable)))
            case .lost: self.answer(CacheReply(.failure(.internalServer)))
            case .answered(let response):
                if isDeletion, response.status == 200 { self.forgetTable(of: request) }
                self.tcp.append {
                    response.parser
                        .appendRelayed(response.message, keepsAlive: request.keepsAlive, to: &$0)
                }
                self.finish()
            }
        }
    }

    /// Tests make a table again under its name, and would be served the former one's items.
    private func forgetTable(of request: HTTPRequest) {
        guard let (bytes, body) = self.body(of: request),
            let name = (try? JSONValue(parsing: bytes, in: body))?["TableName"]?.string,
            let table = name.split(separator: "/").last.map(String.init)
        else { return }
        self.server.schemas.forget(table)
        self.server.step(.flush(table))
    }

    private func answer(_ reply: CacheReply) {
        var lines = CacheHeaders.lines(of: reply.source)
        if self.request?.tellsVersions == true {
            lines += reply.verbatim?.versionLines ?? VersionFields.lines(of: reply.note)
        }
        // The database saw only names, so its response is encoded again if the client used ARNs.
        if let verbatim = reply.verbatim, self.arns.isEmpty || verbatim.status != 200 {
            return self.answer(verbatim.status, .amazonJSON, verbatim.body, lines)
        }
        switch reply.outcome {
        case .success(let response):
            let body = ResponseEncoder.encode(self.arns.restored(in: response))
            self.answer(200, .amazonJSON, body, lines)
        case .failure(let error):
            self.answer(error.kind.status, .amazonJSON, ResponseEncoder.encode(error), lines)
        }
    }

    private func answer(_ status: Int, _ type: ContentType, _ body: [UInt8], _ lines: [UInt8] = [])
    {
        var head = ResponseHead(
            status: status,
            contentType: type,
            keepsAlive: self.request!.keepsAlive
        )
        head.isHead = self.request!.method == .head
        self.tcp.append { self.server.writer.append(head, body: body, fields: lines, to: &$0) }
        self.finish()
    }

    private func finish() {
        guard self.request.take()!.keepsAlive else {
            self.isClosing = true
            return self.tcp.closeGently()
        }
        self.advance()
    }
}
