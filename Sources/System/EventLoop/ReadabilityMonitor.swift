import CUV
import OperatingSystem

/// Reports when a shared descriptor, such as a terminal's, becomes readable.
///
/// libuv would make the descriptor non-blocking for the shell too, so it polls a proxy instead.
public final class ReadabilityMonitor: LibuvHandle {
    private let watcher: Int32
    private var body: (() -> Void)?

    fileprivate init(_ state: EventLoopSharedState, _ watcher: Int32, _ body: @escaping () -> Void)
    {
        self.watcher = watcher
        self.body = body
        super.init(state, UV_POLL)
    }

    public func close() { self.beginClose() }

    override func didClose() {
        self.body = nil
        OperatingSystem.close(self.watcher)
    }

    fileprivate func handleReadable() { self.body?() }
}

extension EventLoop {
    /// Calls `body` for as long as there is something to read; it must read, or close the watch.
    public func onReadable(
        _ descriptor: Int32,
        _ body: @escaping () -> Void
    ) throws(LoopError) -> ReadabilityMonitor {
        let watcher = openReadabilityProxy(for: descriptor)
        try checkLibuvStatus(watcher < 0 ? -errno : 0, while: "watch an input")
        let input = ReadabilityMonitor(self.state, watcher, body)
        guard let handle = input.pointer(as: uv_poll_t.self) else { return input }
        let status = uv_poll_init(self.state.loop, handle, watcher)
        if status < 0 { OperatingSystem.close(watcher) }
        try checkLibuvStatus(status, while: "watch an input")
        input.register()
        uv_poll_start(handle, Int32(UV_READABLE.rawValue)) { handle, _, _ in
            objectForLibuvHandle(from: handle?.pointee.data, as: ReadabilityMonitor.self)?
                .handleReadable()
        }
        return input
    }
}
