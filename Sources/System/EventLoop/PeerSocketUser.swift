import CUV
import OperatingSystem

/// The user who owns the other end of a local connection, according to the kernel.
///
/// This is the TCP equivalent of `SO_PEERCRED`, as printed by `ss --extended`.
public enum PeerSocketUser: Sendable {
    /// The user of this process.
    case own
    case root
    /// Another user, another machine, or a closed socket.
    case other
    /// The kernel does not report socket owners.
    case unknown

    /// Whether the kernel reports socket owners.
    public static var isSupported: Bool {
        let probe = openSocket(AF_INET)
        // Fail closed: running out of descriptors must not disable the check.
        guard probe >= 0 else { return true }
        defer { close(probe) }
        var (address, size) = (sockaddr_in(), socklen_t(MemoryLayout<sockaddr_in>.size))
        let status = withSocketAddress(.loopback, port: 0) { bind(probe, $0, size) }
        guard status == 0, listen(probe, 1) == 0 else { return true }
        _ = withUnsafeMutablePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { getsockname(probe, $0, &size) }
        }
        return SocketRecord(local: address, remote: .init())?.owner != nil
    }

    init(local: sockaddr_in, remote: sockaddr_in, wasDialled: Bool) {
        var found = SocketRecord(local: remote, remote: local)
        // A connection has no owner until it is accepted, so check the listener.
        if wasDialled, let connection = found, connection.owner == nil {
            found = SocketRecord(local: remote, remote: .init())
        }
        guard let found, found.owner != nil || Self.isSupported else {
            self = .unknown
            return
        }
        // The lookup of a missing connection may match a listener.
        if let owner = found.owner, wasDialled || !found.isListener {
            self = owner == geteuid() ? .own : owner == 0 ? .root : .other
        } else {
            self = .other
        }
    }
}

/// Whether a peer that has stopped sending can still receive a response.
///
/// A half-close and a full close send the same FIN. Only the peer's kernel can distinguish them.
public enum PeerCloseState: Sendable {
    case halfClosed
    case closed
    /// The peer is on another machine, or the kernel does not report sockets.
    case unknown
}

extension TCPConnection {
    private static let kernelReportsSockets = PeerSocketUser.isSupported

    var peerState: PeerCloseState {
        // Atoll's own connections between hosts never half-close.
        guard self.cipher == nil, let local = self.socketAddress(using: uv_tcp_getsockname),
            let remote = self.socketAddress(using: uv_tcp_getpeername)
        else { return .closed }
        guard ListenAddress(remote).isLoopback, Self.kernelReportsSockets,
            let peer = SocketRecord(local: remote, remote: local)
        else { return .unknown }
        return peer.isReadable ? .halfClosed : .closed
    }

    /// The peer's owner, queried from the kernel unless the peer authenticated with the hosts' key.
    public var caller: PeerSocketUser {
        self.cipher == nil ? self.peerSocketUser(wasDialled: false) : .own
    }

    func peerSocketUser(wasDialled: Bool) -> PeerSocketUser {
        guard let local = self.socketAddress(using: uv_tcp_getsockname),
            let remote = self.socketAddress(using: uv_tcp_getpeername),
            ListenAddress(remote).isLoopback
        else { return .other }
        return PeerSocketUser(local: local, remote: remote, wasDialled: wasDialled)
    }
}
