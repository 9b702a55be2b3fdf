/// Why a question has no answer.
public enum QuestionFailure: Error {
    case unreachable(LoopError)
    case timedOut
    /// The connection ended before the answer did.
    case closed
    /// It was reset: what has arrived may not be all that was sent.
    case broken
}

extension EventLoop {
    /// Asks a port of this machine one thing, on a connection of its own.
    ///
    /// - Parameters:
    ///   - port: who is asked.
    ///   - address: where, of this machine's.
    ///   - ofAnyUser: ``Dialling/keepToOwnUser()`` does not count.
    ///   - question: all that is sent.
    ///   - patience: for connection and answer together, in nanoseconds.
    ///   - read: takes what arrives, until it says that the answer is whole.
    ///   - done: hears exactly once how it ended, nil for a whole answer.
    /// - Returns: the question, for whoever may lose interest in it.
    @discardableResult
    public func ask(
        port: UInt16,
        at address: ListenAddress = .loopback,
        ofAnyUser: Bool = false,
        _ question: [UInt8],
        patience: UInt64,
        read: @escaping (UnsafeRawBufferPointer) -> Bool,
        done: @escaping (QuestionFailure?) -> Void
    ) -> OpenQuestion {
        let open = OpenQuestion(done)
        open.timer = self.timer(afterNanoseconds: patience) { open.end(.timedOut) }
        self.connect(port: port, at: address, ofAnyUser: ofAnyUser) { result in
            switch result {
            case .success(let tcp):
                guard open.done != nil else { return tcp.abort() }
                open.tcp = tcp
                open.sentAt = self.now
                tcp.onRead = { if read($0) { open.end(nil) } }
                tcp.onClose = { open.end($0 == nil ? .closed : .broken) }
                tcp.write(question)
            case .failure(let error): open.end(error.isTimeout ? .timedOut : .unreachable(error))
            }
        }
        return open
    }
}

/// A question under way; reports exactly once.
public final class OpenQuestion {
    fileprivate var done: ((QuestionFailure?) -> Void)?
    fileprivate var tcp: TCPConnection?
    fileprivate var timer: LoopTimer?
    /// When the connection stood and the question left; nil before.
    public fileprivate(set) var sentAt: UInt64?

    fileprivate init(_ done: @escaping (QuestionFailure?) -> Void) { self.done = done }

    public var isOpen: Bool { self.done != nil }

    /// Nobody wants the answer any more; what was asked may still be done.
    public func abandon() { self.end(.closed) }

    fileprivate func end(_ failure: QuestionFailure?) {
        guard let done = self.done.take() else { return }
        self.timer?.cancel()
        self.tcp?.abort()
        done(failure)
    }
}
