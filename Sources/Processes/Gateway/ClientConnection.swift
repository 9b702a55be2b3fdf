import ControlAPI
import EventLoop
import HTTP
import RequestFaults
import SigV4
import TLS
import Tracing

/// A client's connection: takes its requests one at a time and in order, and writes the answers.
///
/// The request that is under way stays in the parser's buffer until it is answered, so that it can
/// be sent to another node when the first could not be reached, without a copy of its own.
final class ClientConnection: NodeCaller {
    private enum State {
        case idle
        /// A request is with a node, in a queue or delayed.
        case busy
        /// A fault swallowed the request: it is never answered.
        case swallowed
        case closed
    }

    unowned let gateway: Gateway
    let tcp: TCPConnection
    @exclusivity(unchecked) private(set) var stream: SecureStream
    /// Until its first byte has chosen for TLS or against it; nil where there is none.
    @exclusivity(unchecked) private var offered: TLSContext?
    /// The region whose port was called; nil on the shared port.
    let portRegion: Region?
    /// It came to the proxy of the global endpoint.
    let isProxied: Bool
    /// Where the proxy sent its latest request.
    private var routedTo: Region?
    /// Whether the current request is signed for another name of the default region.
    @exclusivity(unchecked) private(set) var isSignedForAlias = false
    @exclusivity(unchecked) private(set) var parser = RequestParser()
    @exclusivity(unchecked) private(set) var pace: ClientPace
    @exclusivity(unchecked) private var state = State.idle
    @exclusivity(unchecked) private(set) var request: HTTPRequest?
    /// The request under way as it has come, if that was in signed chunks.
    @exclusivity(unchecked) private(set) var chunked: (request: HTTPRequest, bytes: [UInt8])?
    @exclusivity(unchecked) private var isAdvancing = false
    /// The region that the request under way is for.
    @exclusivity(unchecked) private(set) var region: Region?
    /// When the current request was complete.
    @exclusivity(unchecked) private(set) var askedAt: UInt64 = 0
    /// This connection in the history: the number of its first operation there.
    var number: UInt32?
    /// What the history holds of the request under way.
    @exclusivity(unchecked) var record: (any RequestRecord)?
    /// The record of a request that may execute although a fault withholds its response.
    private var unanswered: (any RequestRecord)?
    /// Of the client; the kernel is asked once.
    private(set) lazy var address = self.tcp.peer?.text
    private(set) lazy var owner = self.tcp.caller
    /// Tells the door how the request under way has ended.
    @exclusivity(unchecked) var onEnd: ((VisitAnswer?) -> Void)?
    /// The span of the request under way.
    @exclusivity(unchecked) private(set) var trace: TracedRequest?
    /// Whether bytes of the request under way may have reached a node.
    @exclusivity(unchecked) private var isSent = false
    /// The request has not been sent yet, and executes even if its client gets no response.
    @exclusivity(unchecked) private var outlivesClient = false
    /// Ends the delay of a slow endpoint.
    private var delay: LoopTimer?
    /// The request effect that the response confirms in a header.
    @exclusivity(unchecked) var appliedEffect: RequestEffect?
    /// The last fault that hit the current request.
    @exclusivity(unchecked) var fault: FaultLabel?
    /// Whether the current request bypasses faults and counters; its ``region`` is then nil.
    @exclusivity(unchecked) private(set) var isOfDashboard = false
    /// The rejections of the current request that `--like` has repaired.
    var repairs: [ToleratedRequests.Entry] = []
    /// The rule that withholds the response, and resets the connection when it is removed.
    var silencedBy: ActiveRule?
    /// The client counts as disconnected, although it may only have half-closed its socket.
    @exclusivity(unchecked) private var hasLeft = false
    /// Its share is given back with its buffer: a request outlives a client that has left, for as
    /// long as it waits or a node has it.
    @exclusivity(unchecked) private var held: RequestBytes.Share

    init(_ gateway: Gateway, _ tcp: TCPConnection, portRegion: Region?, isProxied: Bool) {
        self.gateway = gateway
        self.tcp = tcp
        self.stream = SecureStream(tcp)
        self.offered = gateway.tls
        self.portRegion = portRegion
        self.isProxied = isProxied
        self.held = RequestBytes.Share(of: gateway.requestBytes)
        self.pace = ClientPace(now: gateway.loop.now)
        tcp.onRead = { self.received($0) }
        tcp.onDrain = { self.drained() }
        tcp.onEnd = { self.inputEnded() }
        tcp.onClose = { _ in self.closed() }
    }

    var isSwallowed: Bool { self.state == .swallowed }
    /// A request is under way, and its answer is awaited.
    var isWaiting: Bool { self.state == .busy }
    var isClosed: Bool { self.state == .closed }
    /// Whether the gateway still has to send the current request to a node.
    var shouldExecute: Bool { self.state == .busy || self.outlivesClient }

    func markSent() {
        self.isSent = true
        self.releaseRequest()
    }

    private var keepsAlive: Bool { self.request?.keepsAlive ?? false }
    var method: HTTPMethod { self.request?.method ?? .other }

    // MARK: Answers

    /// The CORS headers of the response to the current request.
    var corsHeaders: [UInt8] {
        guard let cors = self.gateway.cors, let request = self.request else { return [] }
        return cors.headers(for: request, self.parser.bytes)
    }

    /// The headers that the gateway adds to the response, each preceded by CR LF.
    private var addedHeaders: [UInt8] {
        guard let effect = self.appliedEffect else { return self.corsHeaders }
        return self.corsHeaders + "\r\n\(RequestEffect.header): \(effect.rawValue)".utf8
    }

    /// Passes a node's response on, and goes on with the next request.
    func answer(_ response: HTTPResponse, from parser: ResponseParser) {
        self.record.take()?.answered(response, parser.bytes)
        self.onEnd.take()?(
            VisitAnswer(
                status: response.status,
                body: parser.bytes[response.body],
                requestID: parser.bytes[response.requestID]
            )
        )
        guard self.state == .busy else { return }
        let body = parser.bytes[response.body]
        if let emulation = self.gateway.emulation,
            self.emulate(emulation, status: response.status, body: body)
        {
            return
        }
        self.count(response.status, body, isError: Traffic.blamesService(response.status, body))
        self.trace.take()?.answered(status: response.status, body: body, at: self.gateway.loop.now)
        let added = self.addedHeaders
        self.stream.write { out in
            parser.appendRelayed(response, keepsAlive: self.keepsAlive, to: &out)
            // Before the two line breaks that end the head.
            if !added.isEmpty {
                out.insert(contentsOf: added, at: out.count - response.body.count - 4)
            }
        }
        self.finish()
    }

    /// Passes a successful response on as it is; returns false if the gateway must read or edit it.
    func relayUnparsed(_ response: UnsafeRawBufferPointer) -> Bool {
        guard self.state == .busy, self.keepsAlive, self.record == nil, self.onEnd == nil,
            self.appliedEffect == nil, self.fault == nil, self.gateway.cors == nil,
            self.gateway.emulation == nil
        else { return false }
        self.count(200, [], isError: false)
        self.stream.write { $0.append(contentsOf: response) }
        self.finish()
        return true
    }

    /// Answers instead of a node, which was not asked.
    func answer(_ error: ErrorAnswer) {
        self.record.take()?.refused(error.name)
        if self.state == .busy, let region = self.region, let request = self.operation {
            let now = self.gateway.loop.now
            self.gateway.ownErrors.count(error, to: request, in: region.name, now: now)
        }
        self.answer(status: error.status, .amazonJSON, error.body)
    }

    /// Answers instead of a node that was asked and is gone.
    func lost(_ node: String) {
        self.record.take()?.lost("\(node) was lost")
        self.answer(.internalError("Internal server error: \(node) was lost"))
    }

    /// The door lets it go no further: below 500 that is no failure of the region.
    func refuse(status: Int, name: String, body: [UInt8]) {
        self.record.take()?.refused(name)
        self.answer(status: status, .amazonJSON, body, isError: status >= 500)
    }

    func answer(status: Int, _ type: ContentType, _ body: [UInt8]) {
        // Whatever its status: the gateway answers for a region only where that fails.
        self.answer(status: status, type, body, isError: status >= 400)
    }

    func answer(
        status: Int,
        _ type: ContentType,
        _ body: [UInt8],
        fields: [UInt8] = [],
        isError: Bool
    ) {
        self.releaseRequest()
        let onEnd = self.onEnd.take()
        guard self.state == .busy else {
            onEnd?(VisitAnswer(status: status, body: body[...], requestID: []))
            return
        }
        self.count(status, body[...], isError: isError)
        self.trace.take()?.answered(status: status, body: body[...], at: self.gateway.loop.now)
        var head = ResponseHead(status: status, contentType: type, keepsAlive: self.keepsAlive)
        head.isHead = self.method == .head
        var id: ArraySlice<UInt8> = []
        let fields = fields + self.addedHeaders
        self.stream.write { out in
            let start = out.count
            self.gateway.writer.append(head, body: body, fields: fields, to: &out)
            if onEnd != nil { id = Self.requestID(of: Array(out[start...])) }
        }
        onEnd?(VisitAnswer(status: status, body: body[...], requestID: id))
        self.finish()
    }

    private static func requestID(of answer: [UInt8]) -> ArraySlice<UInt8> {
        var parser = ResponseParser()
        parser.append(answer)
        return (try? parser.next()).map { parser.bytes[$0.requestID] } ?? []
    }

    /// Counts and logs the current request; `status` is nil if the client gets no response.
    private func count(_ status: Int?, _ body: ArraySlice<UInt8>, isError: Bool) {
        guard let region = self.region, let request = self.request else { return }
        let bytes = self.parser.bytes
        if status != nil {
            region.traffic.answered(
                bytes[request.operation],
                body: bytes[request.body],
                isError: isError || self.hasLeft
            )
        }
        // The health checks of load balancers would crowd out the operations.
        guard !request.operation.isEmpty else { return }
        let gateway = self.gateway
        let outcome = RequestLog.Outcome(
            status: status,
            startedAt: self.askedAt,
            endedAt: gateway.loop.now
        )
        region.series.add(outcome, isError: isError)
        gateway.requestLog.add(
            target: request.operation,
            body: request.body,
            in: bytes,
            region,
            outcome
        )
        guard status != 200 || self.fault != nil else { return }
        gateway.requestLog.annotate(errorBody: body, fault: self.fault)
    }

    /// Whether the request under way has waited for so long, also where nobody will answer it.
    func hasWaited(_ span: UInt64, now: UInt64) -> Bool {
        (self.state == .busy || self.state == .swallowed) && self.askedAt + span < now
    }

    private func finish() {
        self.chunked = nil
        if self.gateway.emulation != nil { self.repairs = [] }
        self.region = nil
        self.appliedEffect = nil
        self.fault = nil
        self.pace.seen(now: self.gateway.loop.now)
        guard self.keepsAlive else {
            self.state = .closed
            // The client may still be sending, and shall see the answer all the same.
            self.stream.closeGently()
            return
        }
        self.state = .idle
        if !self.isAdvancing { self.advance() }
    }

    // MARK: Requests

    private func received(_ bytes: UnsafeRawBufferPointer) {
        self.pace.seen(now: self.gateway.loop.now)
        guard self.state != .swallowed else { return }
        if let tls = self.offered.take(), TLSContext.isHandshake(bytes[0]) {
            self.stream.beginTLS(tls)
        }
        let goesOn = self.stream.read(bytes) { self.parser.append($0) }
        self.advance()
        guard !goesOn else { return }
        // TLS has ended the client's stream, by close_notify or by an error.
        if self.state == .busy { self.tcp.endInput() } else { self.tcp.closeGently() }
    }

    /// Responds to the requests that have arrived, and then closes.
    private func inputEnded() {
        self.advance()
        guard self.state == .busy || self.state == .swallowed, self.tcp.keepHalfOpen() == .unknown
        else { return }
        // SDKs never half-close, so a remote client has most likely timed out.
        if self.state == .swallowed { self.tcp.abort() } else { self.recordDeparture() }
    }

    private func drained() {
        self.pace.seen(now: self.gateway.loop.now)
        self.advance()
    }

    /// Whether the client takes its answers fast enough to be given another.
    private var hasRoom: Bool {
        let max = self.gateway.limits.clientBacklogBytesMax
        guard self.tcp.pendingBytes > max else { return true }
        // What the kernel takes at once need not wait; of the rest `onDrain` will tell.
        self.tcp.flush()
        return self.tcp.pendingBytes <= max
    }

    /// Begins requests until one has to wait for its answer or none is complete.
    private func advance() {
        guard !self.isAdvancing else { return }
        self.isAdvancing = true
        defer { self.isAdvancing = false }
        var isIncomplete = false
        while self.state == .idle, self.hasRoom {
            let mayBeOfDashboard: Bool
            do throws(HTTPError) {
                guard let request = try self.parser.next() else {
                    isIncomplete = true
                    self.pace.left(self.unfinishedBytes, now: self.gateway.loop.now)
                    if self.parser.takeContinue() {
                        self.stream.write { ResponseWriter.appendContinue(to: &$0) }
                    }
                    break
                }
                self.request = request
                mayBeOfDashboard = request.isControl
                if !request.contentEncoding.isEmpty { try self.joinChunks(of: request) }
                self.pace.taken()
            } catch {
                self.state = .closed
                self.stream.write { self.gateway.writer.append(error, to: &$0) }
                self.stream.closeGently()
                return
            }
            self.state = .busy
            self.isSent = false
            self.askedAt = self.gateway.loop.now
            let dashboardRegion = mayBeOfDashboard ? self.dashboardRegion() : nil
            self.isOfDashboard = dashboardRegion != nil
            if let dashboardRegion { self.admit(for: dashboardRegion) } else { self.route() }
        }
        self.held.bytes = self.heldBytes
        if isIncomplete, self.tcp.hasInputEnded {
            self.state = .closed
            return self.stream.closeGently()
        }
        if isIncomplete, self.isTooMuch { return self.refuseUnfinished() }
        let isAhead = self.parser.pendingBytes > self.gateway.limits.pipelinedBytesMax
        if isIncomplete || !isAhead {
            if self.state == .idle || self.state == .busy { self.tcp.resumeReading() }
        } else {
            self.tcp.pauseReading()
        }
    }

    /// Puts the request in one piece in its place: only the door cares how it has come.
    private func joinChunks(of request: HTTPRequest) throws(HTTPError) {
        let bytes = self.parser.bytes
        guard let body = ChunkedBody(request, bytes) else { return }
        if try self.replaceRequest(with: body.joined(request, bytes)) {
            self.chunked = (request, bytes)
        }
    }

    /// Replaces the current request with an unsent one; returns false if that is incomplete.
    func replaceRequest(with replacement: [UInt8]) throws(HTTPError) -> Bool {
        // What follows is copied for each such request. A client that has sent much ahead hears
        // that this one is the last, and sends the others again.
        let isLast = self.parser.pendingBytes > self.gateway.limits.shortRequestBytes
        let following = self.bytes.suffix(isLast ? 0 : self.parser.pendingBytes)
        var parser = RequestParser()
        parser.append(replacement + following)
        guard var request = try parser.next() else { return false }
        if isLast || !self.keepsAlive { request.keepsAlive = false }
        (self.parser, self.request, self.isSent) = (parser, request, false)
        return true
    }

    private var isTooMuch: Bool {
        self.gateway.requestBytes.count > self.gateway.limits.requestBytesMax
            && self.parser.pendingBytes > self.gateway.limits.shortRequestBytes
    }

    /// Ends the connection of a request for whose rest there is no room.
    private func refuseUnfinished() {
        self.parser = RequestParser()
        self.request = nil
        self.held.bytes = 0
        self.portRegion?.traffic.errors += 1
        self.state = .busy
        self.answer(
            .unavailable("Too many request bytes are in flight; send fewer requests at once.")
        )
    }

    func route() {
        if self.isControlPath {
            guard self.portRegion == nil, !self.isProxied, self.mayControl else {
                let place =
                    "control requests must use the shared port, from the gateway's machine and "
                    + "user\n"
                self.answer(status: 404, .text, Array(place.utf8))
                return
            }
            return self.gateway.control(self)
        }
        if self.gateway.cors != nil || self.gateway.emulation != nil, let request = self.request {
            if self.respondsAsLocal(to: request) { return }
            if let emulation = self.gateway.emulation, self.emulate(emulation) { return }
        }
        guard let region = self.targetRegion() else { return }
        if self.passesToService(in: region) { return }
        // It meets what clients meet, and is in no figure or history of theirs.
        if self.isRouteCheck { return self.proceed(for: region) }
        let barriers = self.gateway.barriers
        if barriers.isCounting,
            barriers.hold(self, for: region, resume: { self.admit(for: region) })
        {
            return
        }
        self.admit(for: region)
    }

    /// Traces and records the request, and passes it to the endpoint's faults.
    private func admit(for region: Region) {
        if !self.isOfDashboard { self.region = region }
        if let tracer = self.gateway.tracer, let request = self.request {
            self.trace = TracedRequest(
                request,
                self.parser.bytes,
                region: region.name,
                tracer,
                at: self.askedAt
            )
        }
        if let recorder = self.gateway.recorder {
            recorder.admit(ArrivedRequest(client: self, region: region))
        } else {
            self.proceed(for: region)
        }
    }

    /// Where the request goes: the region of the port, of the signature, or the default one.
    private func targetRegion() -> Region? {
        if let region = self.portRegion { return region }
        self.isSignedForAlias = false
        let scope = self.request?.credentialRegion ?? 0..<0
        if self.isProxied, let request = self.request,
            ServiceRelay.service(of: request, self.parser.bytes) == nil
        {
            return self.routedRegion(from: self.parser.bytes[scope])
        }
        if scope.isEmpty { return self.gateway.regions[0] }
        let name = self.parser.bytes[scope]
        if let region = self.gateway.regions.first(where: { $0.nameBytes.elementsEqual(name) }) {
            return region
        }
        let text = String(decoding: name, as: UTF8.self)
        self.isSignedForAlias = self.gateway.isAliasOfDefaultRegion(text)
        if self.isSignedForAlias { return self.gateway.regions[0] }
        self.answer(.unknownRegion(text, known: self.gateway.regions.map(\.name)))
        return nil
    }

    /// Where the global endpoint sends a client that is in the region of its signature.
    private func routedRegion(from scope: ArraySlice<UInt8>) -> Region? {
        let regions = self.gateway.regions
        let origin = regions.first { $0.nameBytes.elementsEqual(scope) }
        let name = self.gateway.global?.route(from: origin, connectedTo: self.routedTo)
        self.routedTo = regions.first { $0.name == name }
        // A name without an address fails as a connection does, and not with an answer.
        if self.routedTo == nil { self.tcp.abort() }
        return self.routedTo
    }

    var bytes: [UInt8] { self.parser.bytes }
    var heldBytes: Int { self.parser.bytes.count + (self.chunked?.bytes.count ?? 0) }

    // MARK: Endpoint faults

    /// Delays the request; a write then executes even if its client disconnects first.
    func delay(by latency: UInt64, then resume: @escaping () -> Void) {
        if self.mayWrite { self.outliveClient() }
        self.delay = self.gateway.loop.timer(afterNanoseconds: latency) {
            self.delay = nil
            resume()
        }
    }

    /// Withholds the response.
    ///
    /// A request that a node has received executes anyway. Another write executes only with
    /// `keepsRequest`.
    func swallow(keepsRequest: Bool) {
        if keepsRequest, !self.isSent, self.mayWrite, self.gateway.lateRequests.add(self) {
            self.outliveClient()
        } else {
            self.dropRequest()
        }
        guard self.state != .closed else { return }
        if self.state == .busy { self.count(nil, [], isError: true) }
        self.state = .swallowed
        self.trace?.swallowed(at: self.gateway.loop.now)
        if self.isSent || self.outlivesClient, self.unanswered == nil {
            self.record?.silenced()
            self.unanswered = self.record
        }
        // Reading detects the client's disconnect, whose time the history records.
        if self.hasLeft { self.tcp.abort() } else { self.tcp.resumeReading() }
    }

    /// Stops keeping a request that no node has received.
    func dropRequest() {
        self.delay.take()?.cancel()
        self.releaseRequest()
        guard self.state == .closed, !self.isSent else { return }
        self.record.take()?.refused("the client has gone")
        self.onEnd.take()?(nil)
    }

    private func outliveClient() {
        self.outlivesClient = true
        // Authorization needs these, and the kernel reports them only while the socket is open.
        if self.gateway.door != nil { _ = (self.address, self.owner) }
    }

    private func releaseRequest() {
        guard self.outlivesClient else { return }
        self.outlivesClient = false
        self.gateway.lateRequests.remove(self)
    }

    // MARK: Patience

    /// A handshake or a record that has begun counts as a request that has.
    private var unfinishedBytes: Int { max(self.parser.pendingBytes, self.stream.isMidway ? 1 : 0) }

    /// The request that is being read does not become whole.
    func isOverdue(now: UInt64) -> Bool {
        self.pace.isOverdue(self.unfinishedBytes, now: now, self.gateway.limits.patience)
    }

    /// No request is under way, and nothing was heard for a while.
    func isSpare(now: UInt64) -> Bool {
        // One that is closed still has its place while its last answer is not read.
        (self.state == .idle || self.state == .closed)
            && self.pace.isQuiet(now: now, self.gateway.limits.patience)
    }

    private func closed() {
        if self.state == .busy { self.count(nil, [], isError: true) }
        if self.state == .busy || self.state == .swallowed { self.region?.traffic.errors += 1 }
        self.state = .closed
        self.trace.take()?.closed(at: self.gateway.loop.now)
        let mayExecute = self.isSent || self.outlivesClient && self.gateway.lateRequests.add(self)
        if mayExecute || self.unanswered != nil { self.recordDeparture() }
        if !mayExecute { self.dropRequest() }
        self.gateway.clientClosed(self)
    }

    private func recordDeparture() {
        guard !self.hasLeft else { return }
        self.hasLeft = true
        (self.unanswered ?? self.record)?.left()
    }
}
