public import EventLoop
public import HTTP

extension TCPConnection {
    /// Passes each response to `handler`, and aborts on one that is malformed or over the limits.
    ///
    /// The caller writes the requests, one at a time, and owns timeouts and reconnects.
    public func readResponses(
        limits: HTTPLimits = .forResponses,
        _ handler: @escaping (ReceivedResponse) -> Void
    ) {
        var reader = ResponseReader(limits: limits)
        self.onRead = { bytes in
            do throws(HTTPError) {
                guard let response = try reader.read(bytes) else { return }
                handler(response)
            } catch {
                return self.abort()
            }
            // The response is out of scope here, so the buffer is reused and not copied.
            reader.discardLastResponse()
        }
    }
}

/// Sends requests one at a time on a connection that it opens whenever it has none.
public final class KeepAliveConnection {
    private let loop: EventLoop
    private let port: UInt16
    private var tcp: TCPConnection?
    private var done: ((ReceivedResponse?) -> Void)?
    private var timer: LoopTimer?
    /// Whether connecting failed, so that the server never saw the request.
    public private(set) var hasFailedToConnect = false

    public init(port: UInt16, on loop: EventLoop) { (self.port, self.loop) = (port, loop) }

    /// Sends a request once, with a deadline on the loop's clock.
    ///
    /// `done` receives nil after any failure. The caller must then discard this object.
    public func send(
        _ request: [UInt8],
        until deadline: UInt64,
        _ done: @escaping (ReceivedResponse?) -> Void
    ) {
        self.done = done
        let timeout = deadline - min(deadline, self.loop.now)
        self.timer = self.loop.startTimer(afterNanoseconds: timeout) { self.completeRequest(nil) }
        if let tcp = self.tcp { return tcp.write(request) }
        self.loop.connect(port: self.port) { result in
            guard case .success(let tcp) = result else {
                self.hasFailedToConnect = true
                return self.completeRequest(nil)
            }
            guard self.done != nil else { return tcp.abort() }
            self.tcp = tcp
            tcp.readResponses { self.completeRequest($0) }
            tcp.onClose = { _ in
                self.tcp = nil
                self.completeRequest(nil)
            }
            tcp.write(request)
        }
    }

    public func close() {
        self.tcp?.onClose = nil
        self.tcp.take()?.abort()
    }

    private func completeRequest(_ response: ReceivedResponse?) {
        guard let done = self.done.take() else { return }
        self.timer?.cancel()
        if response == nil { self.close() }
        done(response)
    }
}
