/// The reason that a one-shot request got no response.
public enum OneShotRequestError: Error {
    case unreachable(LoopError)
    case timedOut
    /// The connection closed before the response was complete.
    case closed
    /// The connection was reset, so received data may be incomplete.
    case broken
}

extension EventLoop {
    /// Sends one request on a new connection, and returns a handle that can cancel it.
    ///
    /// `timeout` is in nanoseconds and covers both connecting and the response. `ofAnyUser`
    /// overrides ``OutboundConnectionPolicy/restrictToOwnUser()``. `read` receives bytes until it
    /// returns true for a complete response. `done` is called exactly once, with nil on success.
    @discardableResult
    public func sendRequest(
        port: UInt16,
        at address: ListenAddress = .loopback,
        ofAnyUser: Bool = false,
        _ request: [UInt8],
        timeout: UInt64,
        read: @escaping (UnsafeRawBufferPointer) -> Bool,
        done: @escaping (OneShotRequestError?) -> Void
    ) -> OneShotRequest {
        let open = OneShotRequest(done)
        open.timer = self.startTimer(afterNanoseconds: timeout) { open.finish(.timedOut) }
        self.connect(port: port, at: address, ofAnyUser: ofAnyUser) { result in
            switch result {
            case .success(let tcp):
                guard open.done != nil else { return tcp.abort() }
                open.tcp = tcp
                open.sentAt = self.now
                tcp.onRead = { if read($0) { open.finish(nil) } }
                tcp.onClose = { open.finish($0 == nil ? .closed : .broken) }
                tcp.write(request)
            case .failure(let error): open.finish(error.isTimeout ? .timedOut : .unreachable(error))
            }
        }
        return open
    }
}

/// A request in flight on its own connection, which completes exactly once.
public final class OneShotRequest {
    fileprivate var done: ((OneShotRequestError?) -> Void)?
    fileprivate var tcp: TCPConnection?
    fileprivate var timer: LoopTimer?
    /// The time at which the request was sent; nil until connected.
    public fileprivate(set) var sentAt: UInt64?

    fileprivate init(_ done: @escaping (OneShotRequestError?) -> Void) { self.done = done }

    public var isOpen: Bool { self.done != nil }

    /// Stops waiting for the response; the request may still execute.
    public func cancel() { self.finish(.closed) }

    fileprivate func finish(_ failure: OneShotRequestError?) {
        guard let done = self.done.take() else { return }
        self.timer?.cancel()
        self.tcp?.abort()
        done(failure)
    }
}
