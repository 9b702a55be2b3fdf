import Compression
public import DynamoAPI
public import EventLoop
import Glibc
public import HTTP
public import NodeCore
public import Primitives
import RequestFaults

/// The node's own DynamoDB port: HTTP requests in, answers out.
public final class ClientFront {
    /// A request on a path below `/_atoll/`.
    public struct ControlRequest {
        public var isPost: Bool
        public var hasControlHeader: Bool
        public var path: String
        public var query: String
        public var body: [UInt8]
        public var id: RequestID
    }

    private let loop: EventLoop
    private let limits: FrontLimits
    private let lanes: ClientLanes
    private var listener: TCPListener?
    @exclusivity(unchecked) private var writer: ResponseWriter
    /// The client of each request in flight, by the request's number.
    @exclusivity(unchecked) private var pending = SlotTable<ClientConnection>()
    /// The pending requests that ask for a stale read.
    @exclusivity(unchecked) private var staleReads: [RequestID: (RequestEffect, RequestFilter)] =
        [:]
    /// Open connections of clients, the oldest first; there is room for so many.
    @exclusivity(unchecked) private var connections: [ClientConnection] = []
    @exclusivity(unchecked) private var requests = RequestLedger()
    private let onOperation: (Operation, RequestID) -> Void
    private let onControl: (ControlRequest) -> Void
    private let endpoint: ServiceEndpoint
    private let hearing: () -> Hearing
    /// A browser runs as the cluster's user, and would let a page go round the gateway's door.
    @exclusivity(unchecked) var refusesPages = false
    /// Where requests are traced.
    @exclusivity(unchecked) var spans: RequestSpans?

    public init(
        loop: EventLoop,
        seed: UInt64,
        endpoint: ServiceEndpoint,
        limits: FrontLimits = FrontLimits(),
        bytesRead: @escaping () -> UInt64,
        hearing: @escaping () -> Hearing,
        onOperation: @escaping (Operation, RequestID) -> Void,
        onControl: @escaping (ControlRequest) -> Void
    ) {
        self.loop = loop
        self.limits = limits
        self.lanes = ClientLanes(loop, limits, bytesRead: bytesRead)
        self.writer = ResponseWriter(seed: seed)
        self.endpoint = endpoint
        self.hearing = hearing
        self.onOperation = onOperation
        self.onControl = onControl
    }

    /// The port that is listened on, once it is.
    public var port: UInt16? { self.listener?.port }

    public func listen(port: UInt16) throws(LoopError) {
        self.listener = try self.loop.listen(port: port) { [unowned self] in self.accept($0) }
        let interval = self.limits.patience.sweepInterval
        self.loop.timer(afterNanoseconds: interval, everyNanoseconds: interval) {
            [unowned self] in self.sweep()
        }
    }

    private func accept(_ connection: TCPConnection) {
        guard self.connections.count < self.limits.connectionsMax || self.makeRoom() else {
            return connection.abort()
        }
        let client = ClientConnection(connection, now: self.loop.now)
        self.connections.append(client)
        connection.onRead = { [unowned self, unowned client] bytes in
            guard !client.isLast else { return }
            client.pace.seen(now: self.loop.now)
            client.parser.append(bytes)
            self.readRequests(of: client)
        }
        connection.onDrain = { [unowned self, unowned client] in
            client.pace.seen(now: self.loop.now)
            self.readRequests(of: client)
        }
        connection.onEnd = { [unowned self, unowned client] in
            if !client.isBusy { self.readRequests(of: client) }
            if client.isBusy { client.connection.keepHalfOpen() }
        }
        // Keeps the client until then.
        connection.onClose = { [unowned self] _ in
            self.connections.removeAll { $0 === client }
        }
    }

    /// Closes what was quiet for longest, if it was so for long enough.
    private func makeRoom() -> Bool {
        let now = self.loop.now
        let spare = self.connections.indices.filter {
            self.connections[$0].isSpare(now: now, self.limits.patience)
        }
        let quietest = spare.min {
            self.connections[$0].pace.seenAt < self.connections[$1].pace.seenAt
        }
        guard let quietest else { return false }
        self.connections.remove(at: quietest).connection.abort()
        return true
    }

    /// Closes the connections of requests that do not become whole, and of answers nobody reads.
    private func sweep() {
        let now = self.loop.now
        for client in self.connections where client.isOverdue(now: now, self.limits.patience) {
            client.connection.abort()
        }
        TCPConnection.shed(
            self.connections.map(\.connection),
            beyond: self.limits.unreadBytesMax,
            patience: self.limits.unreadPatience
        )
    }

    /// Takes requests until one has to wait for its answer or none is whole.
    private func readRequests(of client: ClientConnection) {
        client.isAdvancing = true
        defer { client.isAdvancing = false }
        do throws(HTTPError) {
            while client.takesMore(self.limits) {
                guard let request = try client.parser.next() else {
                    client.pace.left(client.parser.pendingBytes, now: self.loop.now)
                    if client.parser.takeContinue() {
                        client.connection.append { ResponseWriter.appendContinue(to: &$0) }
                    }
                    return client.connection.awaitRequest()
                }
                client.pace.taken()
                client.isBusy = true
                // RFC 9112 §9.6: what comes behind the last request is not carried out.
                client.isLast = !request.keepsAlive
                self.route(request, of: client)
            }
            if !client.isLast, client.parser.pendingBytes > self.limits.pipelinedBytesMax {
                client.connection.pauseReading()
            }
        } catch {
            client.isLast = true
            self.tellTime()
            client.answer(status: error.status) { self.writer.append(error, to: &$0) }
        }
    }

    private func route(_ request: HTTPRequest, of client: ClientConnection) {
        let id = RequestID(self.pending.insert(client))
        let bytes = client.parser.bytes
        self.spans?.arrived(request, bytes, as: id)
        client.request = PendingRequest(
            keepsAlive: request.keepsAlive,
            isHead: request.method == .head,
            encoding: request.acceptEncoding.isEmpty
                ? nil : ContentEncoding.preferred(bytes, request.acceptEncoding),
            arrivedAt: client.pace.seenAt
        )
        if self.refusesPages, request.mayBeOfPage(bytes) {
            let text = "requests from web pages are not allowed\n"
            return self.answer(id, status: 403, .text, Array(text.utf8))
        }
        let isLambda =
            request.path.count > 1
            && TriggerPath.isLambda(String(decoding: bytes[request.path], as: UTF8.self))
        let isOperation = request.method == .post && request.path.count == 1
        guard isOperation || isLambda else { return self.takeOther(request, bytes, id) }
        if !request.query.isEmpty, !isLambda, !self.takeFault(bytes[request.query], id) { return }
        guard request.body.count <= self.limits.smallBodyBytesMax, request.contentEncoding.isEmpty
        else { return self.takeLarge(request, isLambda: isLambda, id, client) }
        self.takeSmall(request, isLambda: isLambda, id, client)
    }

    private func takeSmall(
        _ request: HTTPRequest,
        isLambda: Bool,
        _ id: RequestID,
        _ client: ClientConnection
    ) {
        guard let (operation, _) = self.decode(request, isLambda: isLambda, id, client) else {
            return
        }
        let lane = self.lanes.lane(of: operation)
        if lane.begin() {
            self.pass(operation, id, lane)
            return lane.end()
        }
        lane.add { [unowned self, unowned lane] isLate in
            if self.isAwaited(id, isLate: isLate) { self.pass(operation, id, lane) }
        }
    }

    /// Notes a request's `atoll-fault` parameter; returns false if it has rejected the request.
    private func takeFault(_ query: ArraySlice<UInt8>, _ id: RequestID) -> Bool {
        let parameters = PercentCoding.parameters(in: query)
        func value(_ name: String) -> String? { parameters.first { $0.name == name }?.value }
        guard let name = value(RequestEffect.parameter) else { return true }
        var problem =
            "a node applies only stale-read and stale-index; send other effects to the gateway"
        if let effect = RequestEffect(rawValue: name), effect == .staleRead || effect == .staleIndex
        {
            do throws(KeyPattern.SyntaxError) {
                var filter = RequestFilter(table: value("table"))
                if let key = value("key") { filter.key = try KeyPattern(key) }
                self.staleReads[id] = (effect, filter)
                return true
            } catch {
                problem = error.message
            }
        }
        self.answer(id, .failure(.validation("\(RequestEffect.parameter): \(problem)")))
        return false
    }

    /// Returns the stale read that a pending request asks for.
    func staleRead(_ id: RequestID) -> (RequestEffect, RequestFilter)? {
        self.staleReads.isEmpty ? nil : self.staleReads[id]
    }

    func confirmStaleRead(_ id: RequestID) {
        self.pending[id.number]?.request.confirmed = self.staleReads[id]?.0
    }

    private func pass(_ operation: Operation, _ id: RequestID, _ lane: Lane) {
        self.lanes.passed(id, of: lane)
        self.onOperation(operation, id)
    }

    /// To read it is work already: until its turn it stays where it arrived.
    private func takeLarge(
        _ request: HTTPRequest,
        isLambda: Bool,
        _ id: RequestID,
        _ client: ClientConnection
    ) {
        let job: Lane.Job = { [unowned self] isLate in
            guard self.isAwaited(id, isLate: isLate),
                let (operation, bytes) = self.decode(request, isLambda: isLambda, id, client)
            else { return }
            self.lanes.largeUnderWay.add(id, weight: bytes)
            self.pass(operation, id, self.lanes.lane(of: operation))
        }
        guard self.lanes.large.begin() else { return self.lanes.large.add(job) }
        job(false)
        self.lanes.large.end()
    }

    /// Whether a request that had to wait is still to be carried out; if not, it ends here.
    private func isAwaited(_ id: RequestID, isLate: Bool) -> Bool {
        guard let client = self.pending[id.number] else { return false }
        guard isLate || !client.connection.isOpen else { return true }
        let text = "Too many requests are queued on this node; this one was not executed"
        self.answer(id, .failure(ServiceError(.throttling, text)))
        return false
    }

    /// What a request asks for, and how long its body is; nil when it was refused for that.
    private func decode(
        _ request: HTTPRequest,
        isLambda: Bool,
        _ id: RequestID,
        _ client: ClientConnection
    ) -> (operation: Operation, bytes: Int)? {
        let bytes = client.bytes
        do throws(ServiceError) {
            // Almost every request is taken where it lies.
            let (source, target, body) =
                isLambda
                ? try TriggerPath.request(request, bytes)
                : request.contentEncoding.isEmpty
                    ? (bytes, request.operation, request.body)
                    : try Self.decompressed(request, bytes)
            let operation = try OperationDecoder.decode(
                OperationDecoder.operation(target: source[target], isControl: request.isControl),
                body: body,
                in: source,
                at: self.endpoint,
                arns: &client.arns
            )
            if operation.goesAsSent {
                client.asSent = HandedOver(
                    target: target,
                    body: body,
                    tellsVersions: request.tellsVersions,
                    in: source
                )
            }
            if !isLambda { client.subject = RequestLedger.Subject(operation) }
            return (request.tellsVersions ? operation.tellingVersions() : operation, body.count)
        } catch {
            if !isLambda { self.requests.count(nil, .failure(error), took: 0) }
            self.answer(id, .failure(error))
            return nil
        }
    }

    /// A request's target and body behind each other, with the body decompressed.
    ///
    /// An unknown coding, a damaged body and an oversized one are internal errors, as in DynamoDB
    /// (see ScyllaDB's test_compressed_request.py). The message adds the cause.
    private static func decompressed(
        _ request: HTTPRequest,
        _ bytes: [UInt8]
    ) throws(ServiceError) -> (bytes: [UInt8], target: Range<Int>, body: Range<Int>) {
        var joined = Array(bytes[request.operation])
        let (start, limit) = (joined.count, HTTPLimits().bodyBytesMax)
        do throws(CompressionError) {
            joined += try Inflater.request(
                bytes[request.body],
                coding: bytes[request.contentEncoding]
            )
            guard joined.count - start <= limit else { throw .tooLarge }
        } catch {
            let cause =
                switch error {
                case .malformed: "is damaged, or does not match its Content-Encoding"
                case .unknownCoding: "has a Content-Encoding other than gzip, deflate or identity"
                case .tooLarge:
                    "exceeds \(limit) bytes after decompression, or \(Inflater.membersMax) gzip "
                        + "members; send smaller requests"
                }
            throw ServiceError(.internalServer, "The request body \(cause)")
        }
        return (joined, 0..<start, start..<joined.count)
    }

    private func takeOther(_ request: HTTPRequest, _ bytes: [UInt8], _ id: RequestID) {
        let path = String(decoding: bytes[request.path], as: UTF8.self)
        switch (request.method, path) {
        case (.get, "/"), (.head, "/"):
            let hearing = self.hearing()
            let text =
                switch hearing {
                case .byAll: "healthy:"
                case .byMost: "not heard by all of"
                case .byFew: "isolated from"
                }
            self.answer(
                id,
                status: hearing == .byFew ? 503 : 200,
                .text,
                Array("\(text) dynamodb.\(self.endpoint.region).amazonaws.com ".utf8)
            )
        case (.get, ChannelFrame.path) where request.isControl: self.openChannel(id)
        case (.get, _) where path.hasPrefix("/_atoll/"),
            (.post, _) where path.hasPrefix("/_atoll/"):
            self.onControl(
                ControlRequest(
                    isPost: request.method == .post,
                    hasControlHeader: request.isControl,
                    path: path,
                    query: String(decoding: bytes[request.query], as: UTF8.self),
                    body: Array(bytes[request.body]),
                    id: id
                )
            )
        default:
            self.answer(
                id,
                status: 404,
                .text,
                Array("not found; DynamoDB requests are POST /\n".utf8)
            )
        }
    }

    // MARK: Channels

    /// Turns a request's connection into a channel; see `ChannelFrame`.
    private func openChannel(_ id: RequestID) {
        guard let connection = self.pending[id.number]?.connection else { return }
        self.pending[id.number]?.isChannel = true
        self.answer(id, status: 200, .none, [])
        let channel = GatewayChannel(connection)
        connection.onEnd = nil
        connection.onDrain = nil
        connection.onRead = { [unowned self, unowned connection] bytes in
            let now = self.loop.now
            let isValid = channel.read(bytes) { request, client in
                client.request = PendingRequest(arrivedAt: now)
                let id = RequestID(self.pending.insert(client))
                self.takeSmall(request, isLambda: false, id, client)
            }
            if !isValid { connection.abort() }
        }
    }

    /// Adds a hint to the response of a request that came over a channel and is being forwarded.
    public func setLeaderHint(_ id: RequestID, _ hint: @autoclosure () -> LeaderHint?) {
        guard let client = self.pending[id.number], client.slot != nil else { return }
        client.hint = hint()?.encoded ?? []
    }

    // MARK: Answers

    /// Before each answer: its date is not that of the one before.
    private func tellTime() {
        self.writer.setTime(WallTime(nanoseconds: readClock(CLOCK_REALTIME)))
    }

    /// The bytes that hand a waiting request to another node; nil when its client is gone.
    func handOver(_ id: RequestID) -> [UInt8]? { self.pending[id.number]?.asSent?.packed }

    /// Nothing that waits will be answered soon: what becomes of it is unknown.
    func refuseAll() {
        for number in self.pending.ids(where: { _ in true }) {
            self.answer(RequestID(number), .failure(.internalServer))
        }
    }

    public func answer(_ id: RequestID, _ answer: Answer) {
        let client = self.pending.remove(id.number)
        let shown = client.map { answer.restoring($0.arns) } ?? answer
        let encoded = AnswerEncoder.encode(shown, bytesMax: self.limits.answerBytesMax)
        let status = Int(encoded.status)
        self.end(id, status, encoded.body)
        guard let client else { return }
        let now = self.loop.now
        if let subject = client.subject.take() {
            let took = now - min(now, client.request.arrivedAt)
            self.requests.count(subject, answer, status: status, took: took)
        }
        self.send(to: client, status, .amazonJSON, encoded.body, encoded.fields, now: now)
    }

    public func answer(
        _ id: RequestID,
        status: Int,
        _ type: ContentType,
        _ body: [UInt8],
        _ fields: [UInt8] = []
    ) {
        self.end(id, status, body)
        guard let client = self.pending.remove(id.number) else { return }
        client.subject = nil
        self.send(to: client, status, type, body, fields, now: self.loop.now)
    }

    /// How requests have ended since the last call.
    func takeRequests() -> RequestLedger {
        defer { self.requests = RequestLedger() }
        return self.requests
    }

    private func end(_ id: RequestID, _ status: Int, _ body: [UInt8]) {
        self.lanes.answered(id)
        if !self.staleReads.isEmpty { self.staleReads[id] = nil }
        self.spans?.answered(id, status: status, body: body)
    }

    private func send(
        to client: ClientConnection,
        _ status: Int,
        _ type: ContentType,
        _ body: [UInt8],
        _ fields: [UInt8],
        now: UInt64
    ) {
        client.asSent = nil
        guard client.connection.isOpen else { return }
        let waiting = client.request
        var head = ResponseHead(status: status, contentType: type, keepsAlive: waiting.keepsAlive)
        head.isHead = waiting.isHead
        var body = body
        var fields = fields
        if let effect = waiting.confirmed, status == 200 {
            fields += "\r\n\(RequestEffect.header): \(effect.rawValue)".utf8
        }
        if let encoding = waiting.encoding, type == .amazonJSON,
            body.count >= ContentEncoding.bytesMin,
            let compressed = Deflater.compress(body, as: encoding)
        {
            body = compressed
            fields += "\r\nContent-Encoding: \(encoding.name)".utf8
        }
        self.tellTime()
        client.answer(status: status) {
            self.writer.append(head, body: body, fields: fields, to: &$0)
        }
        guard client.slot == nil else { return }
        client.pace.seen(now: now)
        guard !client.isAdvancing else { return }
        // With nothing to read, the parser only gives back the room of what was answered.
        guard client.parser.pendingBytes > 0 else { return self.readRequests(of: client) }
        // Answers are given when a turn is over: what was sent ahead begins another.
        self.loop.timer(afterNanoseconds: 0) { [unowned self] in self.readRequests(of: client) }
    }
}

extension Answer {
    /// Returns the answer with tables named as the client's request named them.
    fileprivate func restoring(_ arns: TableARNs) -> Answer {
        guard !arns.isEmpty else { return self }
        switch self {
        case .success(let response, let note): return .success(arns.restored(in: response), note)
        case .relayed(let status, let fields, let body):
            return .relayed(status: status, fields: fields, body: arns.restored(inBody: body))
        case .failure, .notLeader: return self
        }
    }
}
