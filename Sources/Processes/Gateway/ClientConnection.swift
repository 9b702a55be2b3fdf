import ControlAPI
import EventLoop
import HTTP
import Primitives
import RequestFaults
import SigV4
import Tracing

/// A client's connection, which processes requests one at a time and in order.
///
/// The request in flight stays in the parser's buffer until it has a response. If one node is
/// unreachable, the gateway can therefore send it to another without keeping a copy.
final class ClientConnection: NodeRequestSender {
    private enum State {
        case idle
        /// A request is with a node, in a queue or delayed.
        case busy
        /// A fault has blackholed the request, so the client never gets a response.
        case blackholed
        case closed
    }

    /// A strong reference, because each use of an unowned one costs two atomic operations.
    ///
    /// The cycle ends when the gateway removes the closed connection.
    let gateway: Gateway
    let tcp: TCPConnection
    @exclusivity(unchecked) private(set) var stream: SecureStream
    /// The TLS context on offer until the first byte shows whether the client uses TLS.
    ///
    /// Nil if the gateway has no TLS.
    @exclusivity(unchecked) private var offeredTLS: TLSContext?
    /// The region whose port was called; nil on the shared port.
    let portRegion: Region?
    /// Whether the client connected to the global endpoint's proxy.
    let isProxied: Bool
    /// Nil unless the client connected to the endpoint of a service copy.
    let caller: CallerConnection?
    /// The region to which the proxy routed the latest request.
    var routedTo: Region?
    var routedAt = Instant(nanoseconds: 0)
    /// Whether the current request is signed for another name of the default region.
    @exclusivity(unchecked) var isSignedForAlias = false
    @exclusivity(unchecked) private(set) var parser = RequestParser()
    @exclusivity(unchecked) private(set) var activity: ConnectionTimeoutTracker
    @exclusivity(unchecked) private var state = State.idle
    @exclusivity(unchecked) private(set) var request: HTTPRequest?
    /// The current request in its original form, if it arrived in signed chunks.
    @exclusivity(unchecked) private(set) var chunked: (request: HTTPRequest, bytes: [UInt8])?
    @exclusivity(unchecked) private var isAdvancing = false
    /// The target region of the current request.
    @exclusivity(unchecked) var region: Region?
    /// When the current request was complete.
    @exclusivity(unchecked) private(set) var receivedAt: UInt64 = 0
    /// The connection's ID in the history, which is the number of its first recorded operation.
    var historyClientID: UInt32?
    /// The history record of the current request.
    @exclusivity(unchecked) var record: RecordedRequest?
    /// The record of a request that may execute although a fault withholds its response.
    private var withheldRecord: RecordedRequest?
    /// The client's address, read from the kernel once.
    private(set) lazy var address = self.tcp.peer?.text
    private(set) lazy var owner = self.tcp.caller
    /// Reports the outcome of the current request to the authenticator.
    @exclusivity(unchecked) var onEnd: ((AuthenticatedRequestResponse?) -> Void)?
    /// The trace span of the current request.
    @exclusivity(unchecked) private(set) var trace: TracedRequest?
    /// Whether any bytes of the current request may have reached a node.
    @exclusivity(unchecked) private var isSent = false
    /// Whether the current request is a read that a failover has sent to a second node.
    @exclusivity(unchecked) var wasResent = false
    /// The request has not been sent yet, and executes even if its client gets no response.
    @exclusivity(unchecked) private var outlivesClient = false
    /// Ends the delay of a slow endpoint.
    private var delay: LoopTimer?
    /// The request effect that the response confirms in a header.
    @exclusivity(unchecked) var appliedEffect: RequestFaultEffect?
    /// The last fault that hit the current request.
    @exclusivity(unchecked) var fault: RequestLogFaultTag?
    /// Whether the current request bypasses faults and counters; its ``region`` is then nil.
    @exclusivity(unchecked) private(set) var isFromDashboard = false
    /// The rejections of the current request that `--like` has repaired.
    var repairs: [ToleratedInvalidRequests.Entry] = []
    /// The rule that withholds the response, and resets the connection when it is removed.
    var silencedBy: ActiveFaultRule?
    /// The client counts as disconnected, although it may only have half-closed its socket.
    @exclusivity(unchecked) private var hasDisconnected = false
    /// This connection's share of the request memory limit, released together with its buffer.
    ///
    /// A request outlives a disconnected client while it is queued or at a node.
    @exclusivity(unchecked) private var memoryShare: RequestMemoryTracker.ClientUsage

    init(
        _ gateway: Gateway,
        _ tcp: TCPConnection,
        portRegion: Region?,
        isProxied: Bool,
        caller: CallerConnection?
    ) {
        self.gateway = gateway
        self.tcp = tcp
        self.stream = SecureStream(tcp)
        self.offeredTLS = gateway.tls
        self.portRegion = portRegion
        self.isProxied = isProxied
        self.caller = caller
        self.memoryShare = RequestMemoryTracker.ClientUsage(of: gateway.requestBytes)
        self.activity = ConnectionTimeoutTracker(now: gateway.loop.now)
        tcp.onRead = { self.handleRead($0) }
        tcp.onDrain = { self.handleDrain() }
        tcp.onEnd = { self.handleEndOfInput() }
        tcp.onClose = { _ in self.handleClose() }
    }

    var isBlackholed: Bool { self.state == .blackholed }
    /// Whether the client is waiting for the response to a request in flight.
    var isWaiting: Bool { self.state == .busy }
    var isClosed: Bool { self.state == .closed }
    /// Whether the gateway still has to send the current request to a node.
    var shouldExecute: Bool { self.state == .busy || self.outlivesClient }

    func markRequestSent() {
        self.isSent = true
        self.removeFromDelayedRequests()
    }

    private var keepsAlive: Bool { self.request?.keepsAlive ?? false }
    var method: HTTPMethod { self.request?.method ?? .other }

    // MARK: Responses

    /// The headers that the gateway adds to the response, each preceded by CR LF.
    private var addedHeaders: [UInt8] {
        guard let effect = self.appliedEffect else { return self.corsHeaders }
        return self.corsHeaders + "\r\n\(RequestFaultEffect.header): \(effect.rawValue)".utf8
    }

    /// Relays a node's response and continues with the next request.
    func relayResponse(_ response: HTTPResponse, from parser: ResponseParser) {
        if let caller = self.caller {
            let deliver = { self.relayResponse(response, from: parser) }
            if caller.delayResponse(to: self, bytes: parser.bytes.count, deliver: deliver) {
                if self.record?.recordExecution(response, bytes: parser.bytes) == true {
                    self.record = nil
                }
                return
            }
        }
        self.record.take()?.recordResponse(response, bytes: parser.bytes)
        self.onEnd.take()?(
            AuthenticatedRequestResponse(
                status: response.status,
                body: parser.bytes[response.body],
                requestID: parser.bytes[response.requestID]
            )
        )
        guard self.state == .busy else { return }
        let body = parser.bytes[response.body]
        if let emulation = self.gateway.emulation,
            self.interceptResponse(for: emulation, status: response.status, body: body)
        {
            return
        }
        self.countAndLogRequest(
            status: response.status,
            body: body,
            isError: RegionTrafficCounts.isServiceError(status: response.status, body: body)
        )
        self.trace.take()?.endSpan(status: response.status, body: body, at: self.gateway.loop.now)
        let added = self.addedHeaders
        self.stream.write { out in
            parser.appendProxiedResponse(response, keepsAlive: self.keepsAlive, to: &out)
            // Insert before the two line breaks that end the head.
            if !added.isEmpty {
                out.insert(contentsOf: added, at: out.count - response.body.count - 4)
            }
        }
        self.finishRequest(now: self.gateway.loop.now)
    }

    /// Passes a successful response on as it is; returns false if the gateway must read or edit it.
    func relayRawResponse(_ response: UnsafeRawBufferPointer) -> Bool {
        guard self.state == .busy, self.keepsAlive, self.record == nil, self.onEnd == nil,
            self.appliedEffect == nil, self.fault == nil, self.gateway.cors == nil,
            self.gateway.emulation == nil, self.caller == nil
        else { return false }
        let now = self.gateway.loop.now
        self.countAndLogRequest(status: 200, body: [], isError: false, now: now)
        self.stream.write { $0.append(contentsOf: response) }
        self.finishRequest(now: now)
        return true
    }

    /// Responds with an error to a request that no node received.
    func fail(with error: InjectedErrorResponse) {
        self.record.take()?.recordRejection(error.name)
        if self.state == .busy, let region = self.region, let request = self.operation {
            let now = self.gateway.loop.now
            self.gateway.errorCounts.recordError(error, for: request, in: region.name, now: now)
        }
        self.respond(status: error.status, contentType: .amazonJSON, body: error.body)
    }

    /// Responds with 500 because the connection to the node failed after the request was sent.
    func handleLostNode(_ node: String) {
        self.record.take()?.recordLostResponse("\(node) was lost")
        self.fail(with: .internalError("Internal server error: \(node) was lost"))
    }

    /// Rejects the request at the gateway.
    ///
    /// A status below 500 does not count as an error of the region.
    func reject(status: Int, name: String, body: [UInt8]) {
        self.record.take()?.recordRejection(name)
        self.respond(status: status, contentType: .amazonJSON, body: body, isError: status >= 500)
    }

    func respond(status: Int, contentType type: ContentType, body: [UInt8]) {
        // 4xx counts too: the gateway returns an error on a region's behalf only when that region
        // fails.
        self.respond(status: status, contentType: type, body: body, isError: status >= 400)
    }

    func respond(
        status: Int,
        contentType type: ContentType,
        body: [UInt8],
        fields: [UInt8] = [],
        isError: Bool
    ) {
        self.removeFromDelayedRequests()
        let isDelayed = self.caller?.delayResponse(to: self, bytes: body.count) {
            self.respond(
                status: status,
                contentType: type,
                body: body,
                fields: fields,
                isError: isError
            )
        }
        if isDelayed == true { return }
        let onEnd = self.onEnd.take()
        guard self.state == .busy else {
            onEnd?(AuthenticatedRequestResponse(status: status, body: body[...], requestID: []))
            return
        }
        self.countAndLogRequest(status: status, body: body[...], isError: isError)
        self.trace.take()?.endSpan(status: status, body: body[...], at: self.gateway.loop.now)
        var head = ResponseHead(status: status, contentType: type, keepsAlive: self.keepsAlive)
        head.isHead = self.method == .head
        var id: ArraySlice<UInt8> = []
        let fields = fields + self.addedHeaders
        self.stream.write { out in
            let start = out.count
            self.gateway.writer.appendResponse(head, body: body, fields: fields, to: &out)
            if onEnd != nil { id = Self.parseRequestID(of: Array(out[start...])) }
        }
        onEnd?(AuthenticatedRequestResponse(status: status, body: body[...], requestID: id))
        self.finishRequest(now: self.gateway.loop.now)
    }

    private static func parseRequestID(of response: [UInt8]) -> ArraySlice<UInt8> {
        var parser = ResponseParser()
        parser.append(response)
        return (try? parser.next()).map { parser.bytes[$0.requestID] } ?? []
    }

    /// Counts and logs the current request; `status` is nil if the client gets no response.
    private func countAndLogRequest(
        status: Int?,
        body: ArraySlice<UInt8>,
        isError: Bool,
        now: UInt64? = nil
    ) {
        guard let region = self.region, let request = self.request else { return }
        // The health checks of load balancers would crowd out the operations.
        guard !request.operation.isEmpty else { return }
        let (gateway, bytes) = (self.gateway, self.parser.bytes)
        let result = ClientOutcome(status: status, isError: isError || self.hasDisconnected)
        if self.hasDisconnected, !isError { region.assumedTimeouts += 1 }
        region.traffic.countRequest(
            for: bytes[request.operation],
            body: self.operation.map { $0.bytes[$0.body] } ?? [],
            as: result
        )
        let outcome = RequestLog.Outcome(
            status: status,
            startedAt: self.receivedAt,
            endedAt: now ?? gateway.loop.now
        )
        region.series.recordRequest(outcome, as: result)
        gateway.requestLog.appendRequest(
            target: request.operation,
            body: request.body,
            in: bytes,
            region: region,
            outcome: outcome
        )
        // A client whose response is withheld waits until it closes the connection.
        if let status, !self.hasDisconnected {
            self.addToWindow(status: status, errorBody: body, end: outcome.endedAt)
        }
        guard status != 200 || self.fault != nil else { return }
        gateway.requestLog.annotateLatestRequest(errorBody: body, fault: self.fault)
    }

    /// Whether the client is still connected, and has no response to its current request.
    var awaitsResponse: Bool {
        (self.state == .busy || self.state == .blackholed) && !self.hasDisconnected
    }

    /// Whether the current request, even a blackholed one, has waited longer than `span`.
    func hasRequestWaited(longerThan span: UInt64, now: UInt64) -> Bool {
        (self.state == .busy || self.state == .blackholed) && self.receivedAt + span < now
    }

    private func finishRequest(now: UInt64) {
        if self.chunked != nil { self.chunked = nil }
        if self.gateway.emulation != nil { self.repairs = [] }
        self.region = nil
        self.appliedEffect = nil
        self.fault = nil
        self.activity.recordActivity(now: now)
        guard self.keepsAlive else {
            self.state = .closed
            // The client may still be sending, and must receive the response anyway.
            self.stream.closeGracefully()
            return
        }
        self.state = .idle
        if !self.isAdvancing { self.processRequests() }
    }

    // MARK: Requests

    private func handleRead(_ bytes: UnsafeRawBufferPointer) {
        self.activity.recordActivity(now: self.gateway.loop.now)
        guard self.state != .blackholed else { return }
        if let tls = self.offeredTLS.take(), TLSContext.isHandshake(bytes[0]) {
            self.stream.beginTLS(tls)
        }
        let isStreamOpen = self.stream.read(bytes) { self.parser.append($0) }
        self.processRequests()
        guard !isStreamOpen else { return }
        // TLS has ended the client's stream, by close_notify or by an error.
        if self.state == .busy { self.tcp.handleEndOfInput() } else { self.tcp.closeGracefully() }
    }

    /// Responds to the requests that have arrived, and then closes.
    private func handleEndOfInput() {
        self.activity.recordActivity(now: self.gateway.loop.now)
        self.processRequests()
        guard self.state == .busy || self.state == .blackholed, self.tcp.keepHalfOpen() == .unknown
        else { return }
        // SDKs never half-close, so a remote client has most likely timed out.
        if self.state == .blackholed { self.tcp.abort() } else { self.recordDisconnect() }
    }

    private func handleDrain() {
        self.activity.recordActivity(now: self.gateway.loop.now)
        self.processRequests()
    }

    /// Whether the client reads its responses fast enough to be sent another.
    private var hasOutputCapacity: Bool {
        let max = self.gateway.limits.clientBacklogBytesMax
        guard self.tcp.pendingBytes > max else { return true }
        // Flush as much as the kernel accepts now; `onDrain` fires when the rest has been sent.
        self.tcp.flush()
        return self.tcp.pendingBytes <= max
    }

    /// Starts buffered requests until one has to wait for its response or none is complete.
    ///
    /// The caller has just recorded activity, so `activity.seenAt` is the current time.
    private func processRequests() {
        guard !self.isAdvancing else { return }
        self.isAdvancing = true
        defer { self.isAdvancing = false }
        var isIncomplete = false
        while self.state == .idle, self.hasOutputCapacity {
            let mayBeFromDashboard: Bool
            let sender: RequestSender
            do throws(HTTPError) {
                guard let request = try self.parser.next() else {
                    isIncomplete = true
                    self.activity.recordPartialRequest(
                        bytes: self.unfinishedBytes,
                        now: self.activity.seenAt
                    )
                    if self.parser.takePending100Continue() {
                        self.stream.write { ResponseWriter.append100Continue(to: &$0) }
                    }
                    break
                }
                self.request = request
                mayBeFromDashboard = request.isControl
                sender = request.sender(self.parser.bytes)
                if !request.contentEncoding.isEmpty { try self.decodeAWSChunkedBody(of: request) }
                self.activity.requestCompleted()
            } catch {
                self.state = .closed
                self.stream.write { self.gateway.writer.appendErrorResponse(error, to: &$0) }
                self.stream.closeGracefully()
                return
            }
            self.state = .busy
            (self.isSent, self.wasResent) = (false, false)
            self.receivedAt = self.activity.seenAt
            let dashboardRegion = mayBeFromDashboard ? self.dashboardRequestRegion() : nil
            self.isFromDashboard = dashboardRegion != nil
            if sender != .program, self.rejectIfFromWebPage(sender) { continue }
            if let dashboardRegion {
                self.startTraceAndHistory(in: dashboardRegion)
            } else {
                self.routeRequest()
            }
        }
        self.memoryShare.bytes = self.bufferedBytes
        if isIncomplete, self.tcp.hasInputEnded {
            self.state = .closed
            return self.stream.closeGracefully()
        }
        if isIncomplete, self.exceedsMemoryLimit { return self.rejectIncompleteRequest() }
        let isAhead = self.parser.pendingBytes > self.gateway.limits.pipelinedBytesMax
        if isIncomplete || !isAhead {
            if self.state == .idle || self.state == .busy { self.tcp.resumeReading() }
        } else {
            self.tcp.pauseReading()
        }
    }

    /// Replaces a request in signed chunks with its joined form.
    ///
    /// Only the authenticator needs the original.
    private func decodeAWSChunkedBody(of request: HTTPRequest) throws(HTTPError) {
        let bytes = self.parser.bytes
        guard let body = ChunkedBody(request, bytes) else { return }
        if try self.replaceRequest(with: body.dechunkedRequest(request, bytes)) {
            self.chunked = (request, bytes)
        }
    }

    /// Replaces the current request with an unsent one; returns false if that is incomplete.
    func replaceRequest(with replacement: [UInt8]) throws(HTTPError) -> Bool {
        // Each replacement copies the pipelined bytes behind the request. If there are many, close
        // the connection after this response, so that the client resends the others.
        let isLast = self.parser.pendingBytes > self.gateway.limits.shortRequestBytes
        let following = self.bytes.suffix(isLast ? 0 : self.parser.pendingBytes)
        var parser = RequestParser()
        parser.append(replacement + following)
        guard var request = try parser.next() else { return false }
        if isLast || !self.keepsAlive { request.keepsAlive = false }
        (self.parser, self.request, self.isSent) = (parser, request, false)
        return true
    }

    private var exceedsMemoryLimit: Bool {
        self.gateway.requestBytes.count > self.gateway.limits.requestBytesMax
            && self.parser.pendingBytes > self.gateway.limits.shortRequestBytes
    }

    /// Rejects a partly read request that exceeds the memory limit, and closes the connection.
    private func rejectIncompleteRequest() {
        self.parser = RequestParser()
        self.request = nil
        self.memoryShare.bytes = 0
        self.portRegion?.countUnreadRequests(1)
        self.state = .busy
        self.fail(
            with: .unavailable("Too many request bytes are in flight; send fewer requests at once.")
        )
    }

    /// Starts the request's trace span and history record, then continues with
    /// `passToRegionEndpoint`.
    func startTraceAndHistory(in region: Region) {
        if !self.isFromDashboard { self.region = region }
        if let tracer = self.gateway.tracer, let request = self.request {
            self.trace = TracedRequest(
                request,
                self.parser.bytes,
                region: region.name,
                tracer,
                at: self.receivedAt
            )
        }
        if let recorder = self.gateway.recorder {
            recorder.recordRequest(RequestAwaitingRecording(client: self, region: region))
        } else {
            self.passToRegionEndpoint(of: region)
        }
    }

    var bytes: [UInt8] { self.parser.bytes }
    var bufferedBytes: Int { self.parser.bytes.count + (self.chunked?.bytes.count ?? 0) }

    // MARK: Endpoint faults

    /// Delays the request; a write then executes even if its client disconnects first.
    func delayRequest(by latency: UInt64, then resume: @escaping () -> Void) {
        if self.mayWrite { self.keepRequestAfterDisconnect() }
        self.delay = self.gateway.loop.startTimer(afterNanoseconds: latency) {
            self.delay = nil
            resume()
        }
    }

    /// Withholds the response.
    ///
    /// A request that a node has received executes anyway. Another write executes only with
    /// `keepsRequest`.
    func withholdResponse(keepsRequest: Bool) {
        if keepsRequest, !self.isSent, self.mayWrite, self.gateway.lateRequests.add(self) {
            self.keepRequestAfterDisconnect()
        } else {
            self.dropRequest()
        }
        guard self.state != .closed else { return }
        if self.state == .busy { self.countAndLogRequest(status: nil, body: [], isError: true) }
        self.state = .blackholed
        self.trace?.recordDrop(at: self.gateway.loop.now)
        if self.isSent || self.outlivesClient, self.withheldRecord == nil {
            self.record?.recordWithheldResponse()
            self.withheldRecord = self.record
        }
        // Reading detects the client's disconnect, whose time the history records.
        if self.hasDisconnected { self.tcp.abort() } else { self.tcp.resumeReading() }
    }

    /// Stops keeping a request that no node has received.
    func dropRequest() {
        self.delay.take()?.cancel()
        self.removeFromDelayedRequests()
        guard self.state == .closed, !self.isSent else { return }
        self.record.take()?.recordRejection("the client has gone")
        self.onEnd.take()?(nil)
    }

    private func keepRequestAfterDisconnect() {
        self.outlivesClient = true
        // Authorization needs these, and the kernel reports them only while the socket is open.
        if self.gateway.authenticator != nil { _ = (self.address, self.owner) }
    }

    private func removeFromDelayedRequests() {
        guard self.outlivesClient else { return }
        self.outlivesClient = false
        self.gateway.lateRequests.remove(self)
    }

    // MARK: Timeouts

    /// The bytes of an incomplete request.
    ///
    /// A partial TLS handshake or record counts as an incomplete request too.
    private var unfinishedBytes: Int {
        max(self.parser.pendingBytes, self.stream.hasPartialInput ? 1 : 0)
    }

    /// Whether the client is taking too long to send the rest of a request.
    func hasReadTimedOut(now: UInt64) -> Bool {
        self.activity.hasRequestTimedOut(
            bytes: self.unfinishedBytes,
            now: now,
            timeouts: self.gateway.limits.timeouts
        )
    }

    /// Whether the connection has no request in flight and has been idle long enough to evict.
    func isEvictable(now: UInt64) -> Bool {
        // A closed connection still occupies a slot until the client has read its last response.
        (self.state == .idle || self.state == .closed)
            && self.activity.isIdle(now: now, self.gateway.limits.timeouts)
    }

    private func handleClose() {
        self.addUnansweredRequestToWindow()
        if self.state == .busy { self.countAndLogRequest(status: nil, body: [], isError: true) }
        self.state = .closed
        self.trace.take()?.endWithoutResponse(at: self.gateway.loop.now)
        let mayExecute = self.isSent || self.outlivesClient && self.gateway.lateRequests.add(self)
        if mayExecute || self.withheldRecord != nil { self.recordDisconnect() }
        if !mayExecute { self.dropRequest() }
        self.caller?.releaseResponse()
        self.gateway.removeClient(self)
    }

    private func recordDisconnect() {
        guard !self.hasDisconnected else { return }
        self.addUnansweredRequestToWindow()
        self.hasDisconnected = true
        (self.withheldRecord ?? self.record)?.recordDisconnect()
    }
}
