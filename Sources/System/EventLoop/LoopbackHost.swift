import OperatingSystem

/// The host of a server on this machine that is not one of Atoll's.
public enum LoopbackHost: Equatable, Sendable {
    /// 127.0.0.1, or `::1` if that refuses the connection.
    case localhost
    case ipv4(ListenAddress)
    case ipv6
}

extension EventLoop {
    /// Connects to a server of any local user.
    public func connect(
        to host: LoopbackHost,
        port: UInt16,
        _ done: @escaping (Result<TCPConnection, LoopError>) -> Void
    ) {
        switch host {
        case .ipv4(let address): self.connect(port: port, at: address, ofAnyUser: true, done)
        case .ipv6: self.connect(port: port, at: .ipv6Loopback, ofAnyUser: true, done)
        case .localhost:
            self.connect(port: port, ofAnyUser: true) { first in
                guard case .failure(let error) = first, error.isRefused else { return done(first) }
                self.connect(to: .ipv6, port: port) { done($0.mapError { _ in error }) }
            }
        }
    }
}

extension TCPConnection {
    /// Closes at once, so that the peer sees an error and not the end of the stream.
    public func closeWithReset() {
        guard let descriptor = self.descriptor else { return }
        var option = linger(l_onoff: 1, l_linger: 0)
        setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &option, socklen_t(MemoryLayout<linger>.size))
        self.abort()
    }
}
