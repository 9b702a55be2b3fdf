import Compression
public import DynamoAPI
public import EventLoop
public import HTTP
public import NodeCore
import OperatingSystem
public import Primitives
import RequestFaults

/// Serves the DynamoDB API on a node's own port.
///
/// It reads each request from an HTTP connection or a gateway channel, decodes it, waits for room
/// in its lane, and submits it to the core. The host later passes the core's result to `respond`.
public final class NodeHTTPServer {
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
    private let limits: NodeServerLimits
    private let lanes: ClientAdmissionControl
    private let writes: WriteAdmissionControl
    private var listener: TCPListener?
    /// The loop turn in which the `Date` header was last updated.
    private var dateTurn: UInt64?
    @exclusivity(unchecked) private var writer: ResponseWriter
    /// The client of each request in flight, by the request's number.
    @exclusivity(unchecked) private var pending = SlotMap<ClientConnection>()
    /// The pending requests that ask for a stale read.
    @exclusivity(unchecked) private var staleReads: [RequestID: RequestedStaleRead] = [:]
    /// The open client connections, oldest first.
    @exclusivity(unchecked) private var connections: [ClientConnection] = []
    @exclusivity(unchecked) private var requests = RequestMetricsRecorder()
    private let onOperation: (Operation, RequestID) -> Void
    private let onControl: (ControlRequest) -> Void
    private let endpoint: ServiceEndpoint
    private let reachability: () -> NodeReachability
    /// The requests' trace spans, or nil if tracing is off.
    @exclusivity(unchecked) var spans: RequestSpans?

    public init(
        loop: EventLoop,
        seed: UInt64,
        endpoint: ServiceEndpoint,
        limits: NodeServerLimits = NodeServerLimits(),
        bytesRead: @escaping () -> UInt64,
        reachability: @escaping () -> NodeReachability,
        pressure: @escaping () -> WritePressure = WritePressure.init,
        itemBytes: @escaping (ItemWrite) -> Int? = { _ in nil },
        onOperation: @escaping (Operation, RequestID) -> Void,
        onControl: @escaping (ControlRequest) -> Void
    ) {
        self.loop = loop
        self.limits = limits
        self.lanes = ClientAdmissionControl(loop, limits, bytesRead: bytesRead)
        self.writes = WriteAdmissionControl(
            loop,
            limits: limits.lanes,
            bytesRead: bytesRead,
            measure: pressure,
            itemBytes: itemBytes
        )
        self.writer = ResponseWriter(seed: seed)
        self.endpoint = endpoint
        self.reachability = reachability
        self.onOperation = onOperation
        self.onControl = onControl
    }

    /// The bound port, or nil before the server listens.
    public var port: UInt16? { self.listener?.port }

    public func listen(port: UInt16) throws(LoopError) {
        self.listener = try self.loop.listen(port: port) { [unowned self] in self.accept($0) }
        let interval = self.limits.timeouts.sweepInterval
        self.loop.startAlignedTimer(everyNanoseconds: interval) {
            [unowned self] in self.closeStalledClients()
        }
    }

    private func accept(_ connection: TCPConnection) {
        guard self.connections.count < self.limits.connectionsMax || self.evictIdleClient() else {
            return connection.abort()
        }
        let client = ClientConnection(connection, now: self.loop.now)
        self.connections.append(client)
        connection.onRead = { [unowned self, unowned client] bytes in
            guard !client.isLast else { return }
            client.activity.recordActivity(now: self.loop.now)
            client.parser.append(bytes)
            self.readRequests(of: client)
        }
        connection.onDrain = { [unowned self, unowned client] in
            client.activity.recordActivity(now: self.loop.now)
            self.readRequests(of: client)
        }
        connection.onEnd = { [unowned self, unowned client] in
            if !client.isBusy { self.readRequests(of: client) }
            if client.isBusy { client.connection.keepHalfOpen() }
        }
        // This closure keeps `client` alive until the connection closes.
        connection.onClose = { [unowned self] _ in
            self.connections.removeAll { $0 === client }
        }
    }

    /// Closes the connection that has been idle longest; returns false if none has been idle long
    /// enough.
    private func evictIdleClient() -> Bool {
        let now = self.loop.now
        let evictable = self.connections.indices.filter {
            self.connections[$0].isEvictable(now: now, timeouts: self.limits.timeouts)
        }
        let quietest = evictable.min {
            self.connections[$0].activity.seenAt < self.connections[$1].activity.seenAt
        }
        guard let quietest else { return false }
        self.connections.remove(at: quietest).connection.abort()
        return true
    }

    /// Closes connections whose requests stay incomplete or whose responses stay unread.
    private func closeStalledClients() {
        let now = self.loop.now
        for client in self.connections
        where client.hasReadTimedOut(now: now, timeouts: self.limits.timeouts) {
            client.connection.abort()
        }
        TCPConnection.abortSlowReaders(
            self.connections.map(\.connection),
            beyond: self.limits.unreadBytesMax,
            timeout: self.limits.unreadTimeout
        )
    }

    /// Starts buffered requests until one has to wait for its response or none is complete.
    private func readRequests(of client: ClientConnection) {
        client.isAdvancing = true
        defer { client.isAdvancing = false }
        do throws(HTTPError) {
            while client.canStartRequest(self.limits) {
                guard let request = try client.parser.next() else {
                    client.activity.recordPartialRequest(
                        bytes: client.parser.pendingBytes,
                        now: self.loop.now
                    )
                    if client.parser.takePending100Continue() {
                        client.connection.appendOutput { ResponseWriter.append100Continue(to: &$0) }
                    }
                    return client.connection.resumeReadingOrClose()
                }
                client.activity.requestCompleted()
                client.isBusy = true
                // RFC 9112 §9.6: requests pipelined after `Connection: close` must not be executed.
                client.isLast = !request.keepsAlive
                self.routeRequest(request, of: client)
            }
            if !client.isLast, client.parser.pendingBytes > self.limits.pipelinedBytesMax {
                client.connection.pauseReading()
            }
        } catch {
            client.isLast = true
            self.updateDateHeader()
            client.writeResponse(status: error.status) {
                self.writer.appendErrorResponse(error, to: &$0)
            }
        }
    }

    private func routeRequest(_ request: HTTPRequest, of client: ClientConnection) {
        let id = RequestID(self.pending.insert(client))
        let bytes = client.parser.bytes
        self.spans?.beginClientRequest(request, bytes: bytes, as: id)
        client.request = PendingRequest(
            keepsAlive: request.keepsAlive,
            isHead: request.method == .head,
            encoding: request.acceptEncoding.isEmpty
                ? nil : ContentEncoding.negotiate(bytes, acceptEncoding: request.acceptEncoding),
            arrivedAt: client.activity.seenAt
        )
        let sender = request.sender(bytes)
        if sender != .program, let rejection = sender.rejection {
            let text = rejection + "\n"
            return self.respond(to: id, status: 403, contentType: .text, body: Array(text.utf8))
        }
        let isLambda =
            request.path.count > 1
            && LambdaRESTRouter.isLambdaPath(String(decoding: bytes[request.path], as: UTF8.self))
        let isOperation = request.method == .post && request.path.count == 1
        guard isOperation || isLambda else {
            return self.serveHealthOrControl(request, bytes: bytes, id: id)
        }
        if !request.query.isEmpty, !isLambda,
            !self.parseRequestedFault(bytes[request.query], id: id)
        {
            return
        }
        guard request.body.count <= self.limits.smallBodyBytesMax, request.contentEncoding.isEmpty
        else {
            return self.scheduleLargeRequest(request, isLambda: isLambda, id: id, client: client)
        }
        self.decodeAndSchedule(request, isLambda: isLambda, id: id, client: client)
    }

    private func decodeAndSchedule(
        _ request: HTTPRequest,
        isLambda: Bool,
        id: RequestID,
        client: ClientConnection
    ) {
        guard
            let (operation, bytes) = self.decodeRequest(
                request,
                isLambda: isLambda,
                id: id,
                client: client
            )
        else {
            return
        }
        if self.scheduleIfLimitedWrite(operation, bytes: bytes, id: id, client: client) { return }
        let lane = self.lanes.queue(for: operation)
        if lane.tryAdmit() {
            self.submitOperation(operation, id: id, lane: lane)
            return lane.chargeElapsedTimeToBudget()
        }
        lane.enqueue { [unowned self, unowned lane] isLate in
            if self.admitOrThrottleRequest(id, isLate: isLate) {
                self.submitOperation(operation, id: id, lane: lane)
            }
        }
    }

    /// Records a request's `atoll-fault` parameter; returns false if it has rejected the request.
    private func parseRequestedFault(_ query: ArraySlice<UInt8>, id: RequestID) -> Bool {
        do throws(ServiceError) {
            self.staleReads[id] = try RequestedStaleRead(query: query)
            return true
        } catch {
            self.respond(to: id, with: .failure(error))
            return false
        }
    }

    /// Returns the stale read that a pending request asks for.
    func requestedStaleRead(for id: RequestID) -> RequestedStaleRead? {
        self.staleReads.isEmpty ? nil : self.staleReads[id]
    }

    func markStaleReadServed(_ id: RequestID) {
        self.pending[id.number]?.request.confirmedEffect = self.staleReads[id]?.effect
    }

    private func submitOperation(_ operation: Operation, id: RequestID, lane: AdmissionQueue) {
        self.lanes.markInFlight(id, in: lane)
        self.onOperation(operation, id)
    }

    /// Decodes and submits a large or compressed request once its lane has room.
    ///
    /// Decoding is expensive in itself, so the request stays in the parser's buffer until then.
    private func scheduleLargeRequest(
        _ request: HTTPRequest,
        isLambda: Bool,
        id: RequestID,
        client: ClientConnection
    ) {
        let lane = self.lanes.largeBodyLane(forTarget: client.bytes[request.operation])
        let job: AdmissionQueue.Job = { [unowned self] isLate in
            guard self.admitOrThrottleRequest(id, isLate: isLate),
                let (operation, bytes) = self.decodeRequest(
                    request,
                    isLambda: isLambda,
                    id: id,
                    client: client
                )
            else { return }
            lane.inFlight.add(id, weight: bytes)
            if self.scheduleIfLimitedWrite(operation, bytes: bytes, id: id, client: client) {
                return
            }
            self.submitOperation(operation, id: id, lane: self.lanes.queue(for: operation))
        }
        guard lane.queue.tryAdmit() else { return lane.queue.enqueue(job) }
        job(false)
        lane.queue.chargeElapsedTimeToBudget()
    }

    /// Schedules a write that is subject to backpressure; returns false for any other request.
    private func scheduleIfLimitedWrite(
        _ operation: Operation,
        bytes: Int,
        id: RequestID,
        client: ClientConnection
    ) -> Bool {
        let arrivedAt = client.request.arrivedAt
        guard let cost = self.writes.cost(of: operation, bodyBytes: bytes, arrivedAt: arrivedAt)
        else { return false }
        self.writes.schedule(id, bytes: cost, arrivedAt: arrivedAt) { [unowned self] isLate in
            guard self.admitOrThrottleRequest(id, isLate: isLate) else { return false }
            self.onOperation(operation, id)
            return true
        }
        return true
    }

    /// Returns whether a queued request should still execute.
    ///
    /// A request that timed out or lost its client fails with a throttling error instead.
    private func admitOrThrottleRequest(_ id: RequestID, isLate: Bool) -> Bool {
        guard let client = self.pending[id.number] else { return false }
        guard isLate || !client.connection.isOpen else { return true }
        let text = "Too many requests are queued on this node; this one was not executed"
        self.respond(to: id, with: .failure(ServiceError(.throttling, text)))
        return false
    }

    /// Decodes a request into its operation and body length, or rejects it and returns nil.
    private func decodeRequest(
        _ request: HTTPRequest,
        isLambda: Bool,
        id: RequestID,
        client: ClientConnection
    ) -> (operation: Operation, bytes: Int)? {
        let bytes = client.bytes
        do throws(ServiceError) {
            // Almost every request is decoded in place, without a copy.
            let (source, target, body) =
                isLambda
                ? try LambdaRESTRouter.translateRequest(request, bytes)
                : request.contentEncoding.isEmpty
                    ? (bytes, request.operation, request.body)
                    : try Self.decompressRequest(request, bytes: bytes)
            let operation = try OperationDecoder.decode(
                OperationDecoder.resolveOperation(
                    target: source[target],
                    isControl: request.isControl
                ),
                body: body,
                in: source,
                at: self.endpoint.addressed(by: request, bytes: bytes),
                arns: &client.arns
            )
            if operation.isForwardedVerbatim {
                client.rawRequest = ForwardableRequest(
                    target: target,
                    body: body,
                    reportsVersions: request.requestsVersions,
                    in: source
                )
            }
            if !isLambda { client.subject = RequestMetricsRecorder.TrackedRequest(operation) }
            return (
                request.requestsVersions ? operation.withItemVersionReporting() : operation,
                body.count
            )
        } catch {
            if !isLambda {
                self.requests.recordOperation(nil, outcome: .failure(error), latency: 0)
            }
            self.respond(to: id, with: .failure(error))
            return nil
        }
    }

    private func serveHealthOrControl(_ request: HTTPRequest, bytes: [UInt8], id: RequestID) {
        let path = String(decoding: bytes[request.path], as: UTF8.self)
        switch (request.method, path) {
        case (.get, "/"), (.head, "/"):
            let reachability = self.reachability()
            let text =
                switch reachability {
                case .byAll: "healthy:"
                case .byMost: "not heard by all of"
                case .byFew: "isolated from"
                }
            self.respond(
                to: id,
                status: reachability == .byFew ? 503 : 200,
                contentType: .text,
                body: Array("\(text) dynamodb.\(self.endpoint.region).amazonaws.com ".utf8)
            )
        case (.get, MultiplexedFrame.path) where request.isControl: self.upgradeToChannel(id)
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
            self.respond(
                to: id,
                status: 404,
                contentType: .text,
                body: Array("not found; DynamoDB requests are POST /\n".utf8)
            )
        }
    }

    // MARK: Channels

    /// Turns a request's connection into a channel; see `MultiplexedFrame`.
    private func upgradeToChannel(_ id: RequestID) {
        guard let connection = self.pending[id.number]?.connection else { return }
        self.pending[id.number]?.isChannel = true
        self.respond(to: id, status: 200, contentType: .none, body: [])
        let channel = GatewayChannel(connection)
        connection.onEnd = nil
        connection.onDrain = nil
        connection.onRead = { [unowned self, unowned connection] bytes in
            if !self.readRequests(from: bytes, on: channel) { connection.abort() }
        }
    }

    /// Starts the requests that `bytes` complete; returns false if the channel must close.
    private func readRequests(from bytes: UnsafeRawBufferPointer, on channel: GatewayChannel)
        -> Bool
    {
        let now = self.loop.now
        return channel.readRequests(from: bytes) { request, client in
            client.request = PendingRequest(arrivedAt: now)
            let id = RequestID(self.pending.insert(client))
            self.decodeAndSchedule(request, isLambda: false, id: id, client: client)
        }
    }

    /// Adds a hint to the response of a request that came over a channel and is being forwarded.
    public func setLeaderHint(for id: RequestID, to hint: @autoclosure () -> LeaderHint?) {
        guard let client = self.pending[id.number], client.slot != nil else { return }
        client.leaderHint = hint()?.encoded ?? []
    }

    // MARK: Responses

    /// Sets the time for the next response's `Date` header, once per turn.
    private func updateDateHeader() {
        guard self.dateTurn != self.loop.turn else { return }
        self.dateTurn = self.loop.turn
        self.writer.updateDateHeader(WallTime(nanoseconds: readClock(CLOCK_REALTIME)))
    }

    /// Returns a pending request's bytes for forwarding to another node, or nil if it is no longer
    /// pending.
    func rawRequestBytes(of id: RequestID) -> [UInt8]? {
        self.pending[id.number]?.rawRequest?.packed
    }

    /// Fails all pending requests with 500, which means that their outcome is unknown.
    func failAllPending() {
        for number in self.pending.ids(where: { _ in true }) {
            self.respond(to: RequestID(number), with: .failure(.internalServer))
        }
    }

    public func respond(to id: RequestID, with response: OperationOutcome) {
        let client = self.pending.remove(id.number)
        let bytesMax = self.limits.responseBytesMax
        let encoded =
            if let client, !client.arns.isEmpty {
                NodeResponseEncoder.encode(
                    response.restoringTableARNs(client.arns),
                    bytesMax: bytesMax
                )
            } else {
                NodeResponseEncoder.encode(response, bytesMax: bytesMax)
            }
        let status = Int(encoded.status)
        self.finishRequest(id, status: status, body: encoded.body)
        guard let client else { return }
        let now = self.loop.now
        if let subject = client.subject.take() {
            let took = now - min(now, client.request.arrivedAt)
            self.requests.recordRequest(subject, outcome: response, status: status, latency: took)
        }
        self.writeResponse(
            to: client,
            status: status,
            contentType: .amazonJSON,
            body: encoded.body,
            fields: encoded.fields,
            now: now
        )
    }

    public func respond(
        to id: RequestID,
        status: Int,
        contentType type: ContentType,
        body: [UInt8],
        fields: [UInt8] = []
    ) {
        self.finishRequest(id, status: status, body: body)
        guard let client = self.pending.remove(id.number) else { return }
        client.subject = nil
        self.writeResponse(
            to: client,
            status: status,
            contentType: type,
            body: body,
            fields: fields,
            now: self.loop.now
        )
    }

    /// Returns and resets the counts of request outcomes.
    func takeRequestCounts() -> RequestMetricsRecorder {
        defer { self.requests = RequestMetricsRecorder() }
        return self.requests
    }

    private func finishRequest(_ id: RequestID, status: Int, body: [UInt8]) {
        self.lanes.markCompleted(id)
        self.writes.markCompleted(id)
        if !self.staleReads.isEmpty { self.staleReads[id] = nil }
        self.spans?.endClientRequest(id, status: status, body: body)
    }

    private func writeResponse(
        to client: ClientConnection,
        status: Int,
        contentType type: ContentType,
        body: [UInt8],
        fields: [UInt8],
        now: UInt64
    ) {
        client.rawRequest = nil
        guard client.connection.isOpen else { return }
        let waiting = client.request
        var head = ResponseHead(status: status, contentType: type, keepsAlive: waiting.keepsAlive)
        head.isHead = waiting.isHead
        var body = body
        var fields = fields
        if let effect = waiting.confirmedEffect, status == 200 {
            fields += "\r\n\(RequestFaultEffect.header): \(effect.rawValue)".utf8
        }
        if let encoding = waiting.encoding, type == .amazonJSON,
            body.count >= ContentEncoding.bytesMin,
            let compressed = Deflater.compress(body, as: encoding)
        {
            body = compressed
            fields += "\r\nContent-Encoding: \(encoding.name)".utf8
        }
        self.updateDateHeader()
        client.writeResponse(status: status) {
            self.writer.appendResponse(head, body: body, fields: fields, to: &$0)
        }
        guard client.slot == nil else { return }
        client.activity.recordActivity(now: now)
        guard !client.isAdvancing else { return }
        // With nothing pipelined, this only lets the parser release the completed request's bytes.
        guard client.parser.pendingBytes > 0 else { return self.readRequests(of: client) }
        // Responses are written at the end of a turn, so a pipelined request must start in the next
        // one.
        self.loop.startTimer(afterNanoseconds: 0) { [unowned self] in self.readRequests(of: client)
        }
    }
}

extension OperationOutcome {
    /// Returns the response with tables named as the client's request named them.
    fileprivate func restoringTableARNs(_ arns: RequestTableARNs) -> OperationOutcome {
        switch self {
        case .success(let response, let note):
            return .success(arns.restoringARNs(in: response), note)
        case .relayed(let status, let fields, let body):
            return .relayed(status: status, fields: fields, body: arns.restoringARNs(inBody: body))
        case .failure, .notLeader: return self
        }
    }
}
