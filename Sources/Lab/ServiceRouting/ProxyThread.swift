import EventLoop
import OperatingSystem
import Primitives

/// The thread of a ``ReverseProxy``, which stops when this object is released.
final class ProxyThread {
    let ports: [UInt16]
    /// This end of a socket pair; the proxy reads the other.
    private let control: Int32

    init(_ settings: RouterSettings, shared: SharedRoutingState, clockOrigin: Nanoseconds)
        throws(LoopError)
    {
        guard let ends = openSocketPair(.stream, blocking: false) else {
            throw Self.systemError(errno)
        }
        do throws(LoopError) {
            let proxy = try ReverseProxy(
                settings,
                shared: shared,
                control: ends[1],
                clockOrigin: clockOrigin
            )
            (self.ports, self.control) = (try Self.detach(proxy), ends[0])
        } catch {
            for end in ends { close(end) }
            throw error
        }
    }

    deinit { close(self.control) }

    /// Makes the proxy apply changed links to the calls in flight.
    func wake() {
        // If the socket is full, the proxy has yet to read an earlier byte.
        _ = send(self.control, "!", 1, Int32(MSG_NOSIGNAL))
    }

    /// Hands the proxy to a new thread, which alone may use it afterwards, and returns its ports.
    private static func detach(_ proxy: ReverseProxy) throws(LoopError) -> [UInt16] {
        let ports = proxy.ports
        let thread = startThread(context: Unmanaged.passRetained(proxy).toOpaque()) { pointer in
            guard let pointer else { return nil }
            Unmanaged<ReverseProxy>.fromOpaque(pointer).takeRetainedValue().run()
            return nil
        }
        guard let thread else { throw Self.systemError(errno) }
        pthread_detach(thread)
        return ports
    }

    private static func systemError(_ code: Int32) -> LoopError {
        LoopError(code: -code, description: "start a thread: \(String(cString: strerror(code)))")
    }
}
