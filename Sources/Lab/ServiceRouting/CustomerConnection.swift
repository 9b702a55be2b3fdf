import ControlAPI
import EventLoop
import ExperimentMetrics
import HTTP
import Primitives
import Synchronization

/// Relays the calls of one customer's connection, one at a time.
///
/// Socket events only fill buffers. ``advance()`` then moves what the region's link and the
/// receivers allow, and stops reading from a sender whose buffer is full.
final class CustomerConnection {
    private final class Call {
        let request: MessageHead
        /// The index in the log.
        let index: Int
        let link: Int
        /// The timer that holds the request for the round trip and the link's delay, or in a queue.
        var delay: LoopTimer?
        /// The time at which the call leaves its copy's queue; nil before it has joined that.
        var turn: Nanoseconds?
        /// The call's only connection to a copy.
        var copy: CopyConnection?
        var hasSentHead = false
        /// The final head, once the customer has been sent it.
        var response: MessageHead?
        var isResponseChunked = false
        var keepsAlive = false

        init(_ request: MessageHead, index: Int, link: Int) {
            (self.request, self.index, self.link) = (request, index, link)
        }
    }

    private static let idleMax: Nanoseconds = .seconds(300)
    /// The time for the rest of a response after its customer has left.
    ///
    /// Some clients read only the status. Their calls must not fail when the body trails the head.
    private static let bodyGrace: Nanoseconds = 100_000_000

    private let tcp: TCPConnection
    private let shared: SharedRoutingState
    private let abandoned: AbandonedCalls
    private let loop: EventLoop
    /// The index of the location whose port accepted the connection; nil for the common port.
    private let location: Int?
    private var route: RoutingState.Route?
    /// The index of the connection's first call, until a second one follows.
    private var onlyCall: Int?
    private var requests = MessageStream()
    private var call: Call?
    /// The previous call's connection, if the copy keeps it open.
    private var idleCopy: CopyConnection?
    private var isClosing = false
    private var lastActivity: Nanoseconds

    init(
        _ tcp: TCPConnection,
        location: Int?,
        shared: SharedRoutingState,
        abandoned: AbandonedCalls,
        on loop: EventLoop
    ) {
        (self.location, self.abandoned) = (location, abandoned)
        (self.tcp, self.shared, self.loop, self.lastActivity) = (tcp, shared, loop, loop.now)
    }

    func start(onClose: @escaping () -> Void) {
        self.tcp.onRead = {
            self.requests.append($0)
            self.handleActivity()
        }
        self.tcp.onDrain = { self.handleActivity() }
        self.tcp.onEnd = {
            if self.call != nil { self.tcp.keepHalfOpen() }
            self.advance()
        }
        self.tcp.onClose = { _ in
            onClose()
            guard self.call?.response != nil else { return self.reset(outcome: .abandoned) }
            self.loop.startTimer(afterNanoseconds: Self.bodyGrace) {
                self.reset(outcome: .abandoned)
            }
            self.advance()
        }
    }

    private func handleActivity() {
        self.lastActivity = self.loop.now
        self.advance()
    }

    // MARK: Relaying

    func advance() {
        while !self.isClosing, let call = self.call ?? self.startCall() {
            self.relay(call)
            self.tcp.flush()
            if self.call != nil { break }
        }
        guard !self.isClosing else { return }
        self.tcp.limitInput(buffered: self.requests.unreadBytes)
        if let copy = self.call?.copy ?? self.idleCopy {
            copy.tcp?.limitInput(buffered: copy.responses.unreadBytes)
        }
    }

    private func startCall() -> Call? {
        guard self.tcp.isOpen, self.tcp.pendingBytes == 0, let request = self.readRequest() else {
            return nil
        }
        let now = self.loop.now
        let (route, index, delay) = self.shared.state.withLock {
            let route = $0.route(
                after: self.route,
                location: self.location,
                request: request,
                now: now
            )
            if let first = self.onlyCall { $0.markSessionStart(first) }
            let delay = route.roundTrip + $0.links[route.link].delay
            return (route, $0.startCall(request, route: route, now: now), delay)
        }
        self.onlyCall = self.route == nil ? index : nil
        self.route = route
        let call = Call(request, index: index, link: route.link)
        self.call = call
        self.hold(call, for: delay)
        return call
    }

    private func hold(_ call: Call, for delay: Nanoseconds) {
        guard delay > 0 else { return }
        call.delay = self.loop.startTimer(afterNanoseconds: delay) {
            call.delay = nil
            self.advance()
        }
    }

    /// Gives a call its turn, and returns whether that is now.
    private func joinQueue(_ call: Call, port: UInt16) -> Bool {
        let now = self.loop.now
        let wait = self.shared.state.withLock {
            $0.admit(call.request, index: call.index, port: port, now: now)
        }
        guard let wait else {
            self.fail(status: 503, because: "the call was shed, because its queue is too long")
            return false
        }
        call.turn = now + wait
        self.hold(call, for: wait)
        return wait == 0
    }

    private func readRequest() -> MessageHead? {
        do throws(HTTPError) {
            guard let request = try self.requests.readRequestHead() else {
                if self.tcp.hasInputEnded { self.close() }
                return nil
            }
            if let rejection = request.senderEvidence.rejectionByApplicationPort {
                self.reject(request, status: 403, because: rejection)
                return nil
            }
            guard request.method == "CONNECT" || request.wantsWebSocket else { return request }
            let cause = "CONNECT and WebSockets are not supported; connect to a copy's own URL"
            self.reject(request, status: 501, because: cause)
        } catch {
            self.reject(nil, status: error.status, because: "the request has \(error.cause)")
        }
        return nil
    }

    private func relay(_ call: Call) {
        let link = self.shared.link(call.link)
        guard link.reachability != .refused else { return self.reset() }
        guard link.reachability == .reachable, call.delay == nil else { return }
        let port = link.port(for: call.request.target)
        guard call.turn != nil || self.joinQueue(call, port: port) else { return }
        let copy = call.copy ?? self.connectToCopy(port: port)
        call.copy = copy
        do throws(HTTPError) { try self.relayRequest(of: call, to: copy) } catch {
            return self.fail(status: error.status, because: "the request has \(error.cause)")
        }
        guard self.call != nil, self.tcp.pendingBytes == 0 else { return }
        do throws(HTTPError) {
            try self.relayResponse(of: call, from: copy, region: link.region)
        } catch {
            let cause = "the response from \(link.region) has \(error.cause)"
            return self.fail(status: 502, because: cause)
        }
        guard self.call != nil, copy.isClosed else { return }
        if copy.wasRefused {
            let now = self.loop.now
            self.shared.state.withLock { $0.clearQueue(port: port, now: now) }
        }
        self.reset()
    }

    private func connectToCopy(port: UInt16) -> CopyConnection {
        if let copy = self.idleCopy.take() {
            if copy.isReusable(for: port, now: self.loop.now) { return copy }
            copy.close()
        }
        return CopyConnection(port: port, on: self.loop) { self.handleActivity() }
    }

    private func relayRequest(of call: Call, to copy: CopyConnection) throws(HTTPError) {
        guard let output = copy.tcp, output.pendingBytes == 0 else { return }
        if !call.hasSentHead { output.appendOutput(call.request.appendRequest) }
        call.hasSentHead = true
        while let part = try self.requests.readBody() {
            output.appendOutput { part.append(to: &$0, isChunked: call.request.isChunked) }
        }
        output.flush()
        if self.requests.isInBody, self.tcp.hasInputEnded, call.response == nil {
            self.reset(outcome: .abandoned)
        }
    }

    private func relayResponse(of call: Call, from copy: CopyConnection, region: String)
        throws(HTTPError)
    {
        let (isHTTP10, isHEAD) = (call.request.isHTTP10, call.request.method == "HEAD")
        while call.response == nil {
            guard self.tcp.isOpen else { return self.reset(outcome: .abandoned) }
            guard let head = try copy.responses.readResponseHead(isForHEAD: isHEAD) else { return }
            if head.status >= 200 {
                call.response = head
                if !copy.responses.hasKnownLength, head.isEventStream {
                    self.recordStream(of: call)
                }
                call.isResponseChunked = !copy.responses.hasKnownLength && !isHTTP10
                // After an early response, the customer may or may not send the rest of its body.
                call.keepsAlive =
                    call.request.keepsAlive && !self.requests.isInBody
                    && (copy.responses.hasKnownLength || !isHTTP10)
                if let closesAt = self.route?.closesAt,
                    head.requestsClose || self.loop.now >= closesAt
                {
                    call.keepsAlive = false
                }
            } else if isHTTP10 {
                continue
            }
            self.tcp.appendOutput {
                head.appendResponse(
                    to: &$0,
                    region: region,
                    isChunked: call.isResponseChunked,
                    keepsAlive: call.keepsAlive || head.status < 200
                )
            }
        }
        while let part = try copy.responses.readBody() {
            self.tcp.appendOutput { part.append(to: &$0, isChunked: call.isResponseChunked) }
        }
        guard !copy.responses.isInBody else { return }
        if call.response?.keepsAlive == true { self.idleCopy = call.copy.take() }
        self.finishCall(.responded)
        if !call.keepsAlive { self.close() }
    }

    // MARK: Ending

    /// An event stream has no end to wait for, so its head completes the call in the log.
    private func recordStream(of call: Call) {
        let (index, status, now) = (call.index, call.response?.status, self.loop.now)
        self.shared.state.withLock {
            $0.finishCall(index, outcome: .responded, status: status, now: now)
            $0.updates.append(.openedEventStream)
        }
    }

    /// Records a call that goes to no region, and responds with an error.
    func reject(_ request: MessageHead?, status: Int, because cause: String) {
        let now = self.loop.now
        self.shared.state.withLock {
            let index = $0.startCall(request, route: nil, now: now)
            $0.finishCall(index, outcome: .failed, status: status, now: now)
        }
        self.fail(status: status, because: cause)
    }

    /// Ends the current call, if any, and breaks both connections.
    func reset(outcome: RoutedCall.Outcome = .failed) {
        self.finishCall(outcome)
        self.tcp.closeWithReset()
        self.close()
    }

    func closeIfIdle() {
        if self.loop.now - self.lastActivity > Self.idleMax { self.reset() }
    }

    private func fail(status: Int, because cause: String) {
        guard self.call?.response == nil else { return self.reset() }
        self.finishCall(.failed, status: status)
        let body = "atoll router: \(cause)\n"
        let head =
            "HTTP/1.1 \(status) Router Error\r\nContent-Type: text/plain\r\n"
            + "Content-Length: \(body.utf8.count)\r\nConnection: close\r\n\r\n"
        self.tcp.write(Array((head + body).utf8))
        self.close()
    }

    private func finishCall(_ outcome: RoutedCall.Outcome, status: Int? = nil) {
        guard let call = self.call.take() else { return }
        if outcome == .abandoned { self.leaveWorkBehind(of: call) }
        call.delay?.cancel()
        call.copy?.close()
        let (index, status, now) = (call.index, status ?? call.response?.status, self.loop.now)
        self.shared.state.withLock {
            $0.finishCall(index, outcome: outcome, status: status, now: now)
        }
    }

    /// Hands over a call that waits in a queue, or that its copy has received in full.
    private func leaveWorkBehind(of call: Call) {
        guard let turn = call.turn, call.response == nil else { return }
        if let copy = call.copy {
            guard call.hasSentHead, !self.requests.isInBody, copy.tcp?.pendingBytes == 0 else {
                return
            }
            call.copy = nil
            return self.abandoned.watch(copy, index: call.index)
        }
        var request: [UInt8] = []
        call.request.appendRequest(to: &request)
        while let part = try? self.requests.readBody() {
            part.append(to: &request, isChunked: call.request.isChunked)
        }
        guard !self.requests.isInBody else { return }
        let port = self.shared.link(call.link).port(for: call.request.target)
        self.abandoned.send(request, index: call.index, link: call.link, port: port, at: turn)
    }

    private func close() {
        self.isClosing = true
        self.idleCopy.take()?.close()
        self.tcp.closeGracefully()
    }
}

extension TCPConnection {
    fileprivate func limitInput(buffered: Int) {
        if buffered < MessageStream.headBytesMax {
            self.resumeReading()
        } else {
            self.pauseReading()
        }
    }
}

extension HTTPError {
    /// Completes the sentence "the request has".
    fileprivate var cause: String {
        switch self {
        case .badRequestLine, .badStatusLine, .badLineEnding: "an invalid first line"
        case .unsupportedVersion: "an unsupported protocol; use HTTP/1.1 without TLS"
        case .badHeader, .badHost, .unknownExpectation: "an invalid header"
        case .badContentLength, .bodyTooLarge: "an invalid Content-Length"
        case .badTransferEncoding: "a Transfer-Encoding other than chunked"
        case .ambiguousLength: "both Content-Length and Transfer-Encoding"
        case .badChunk: "an invalid chunk"
        case .headTooLarge: "too many headers, or over \(MessageStream.headBytesMax) bytes of them"
        }
    }
}
