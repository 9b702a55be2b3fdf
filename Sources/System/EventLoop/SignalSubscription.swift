import CUV

/// A watched signal; calls back on the loop until cancelled, and keeps the loop running.
public final class SignalSubscription: LibuvHandle {
    fileprivate var body: (() -> Void)?

    fileprivate init(_ state: EventLoopSharedState, _ body: @escaping () -> Void) {
        self.body = body
        super.init(state, UV_SIGNAL)
    }

    public func cancel() {
        self.body = nil
        self.beginClose()
    }

    override func didClose() { self.body = nil }
}

extension EventLoop {
    /// Calls `body` on the loop whenever the process receives the signal.
    @discardableResult
    public func onSignal(
        _ number: Int32,
        _ body: @escaping () -> Void
    ) throws(LoopError) -> SignalSubscription {
        let watcher = SignalSubscription(self.state, body)
        guard let handle = watcher.pointer(as: uv_signal_t.self) else { return watcher }
        try checkLibuvStatus(
            uv_signal_init(self.state.loop, handle),
            while: "watch signal \(number)"
        )
        watcher.register()
        let status = uv_signal_start(
            handle,
            { handle, _ in
                objectForLibuvHandle(from: handle?.pointee.data, as: SignalSubscription.self)?
                    .body?()
            },
            number
        )
        if status < 0 { watcher.beginClose() }
        try checkLibuvStatus(status, while: "watch signal \(number)")
        return watcher
    }
}
