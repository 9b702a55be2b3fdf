import CLinux

/// The kernel's record of any process's TCP socket.
public struct SocketRecord: Sendable {
    /// The socket's user; nil if it is missing, closed or not yet accepted.
    public let owner: UInt32?
    public let isListener: Bool
    /// Whether a process still has the socket open for reading.
    public let isReadable: Bool

    /// Looks up a socket; fails if the kernel lacks `sock_diag`.
    ///
    /// The family `AF_INET6` stands for the address `::1`. Every socket appears to be missing if
    /// the kernel lacks `tcp_diag`, or if there is no free descriptor for the query.
    public init?(local: sockaddr_in, remote: sockaddr_in) {
        guard let reply = SocketDiagnosticsQuery(local: local, remote: remote).queryKernel()
        else { return nil }
        // The kernel reports a socket without an inode as root's.
        self.owner = reply.socket.idiag_inode == 0 ? nil : reply.socket.idiag_uid
        self.isListener = Int(reply.socket.idiag_state) == TCP_LISTEN
        // `close` sends the FIN before it clears the inode, so the shutdown state counts too.
        let receiveShutdown: UInt8 = 1
        let isShutDown =
            Int(reply.attribute.type) == INET_DIAG_SHUTDOWN
            && reply.attribute.value & receiveShutdown != 0
        self.isReadable = self.owner != nil && !self.isListener && !isShutDown
    }
}

/// A `sock_diag(7)` query for one socket, in the kernel's memory layout.
private struct SocketDiagnosticsQuery {
    private var header = nlmsghdr()
    private var request = inet_diag_req_v2()

    init(local: sockaddr_in, remote: sockaddr_in) {
        self.header.nlmsg_len = UInt32(MemoryLayout<Self>.size)
        self.header.nlmsg_type = UInt16(SOCK_DIAG_BY_FAMILY)
        self.header.nlmsg_flags = UInt16(NLM_F_REQUEST)
        self.request.sdiag_family = UInt8(AF_INET)
        self.request.sdiag_protocol = UInt8(IPPROTO_TCP)
        self.request.idiag_states = .max
        self.request.id.idiag_sport = local.sin_port
        self.request.id.idiag_dport = remote.sin_port
        self.request.id.idiag_src.0 = local.sin_addr.s_addr
        self.request.id.idiag_dst.0 = remote.sin_addr.s_addr
        self.request.id.idiag_cookie = (.max, .max)
        guard local.sin_family == AF_INET6 else { return }
        self.request.sdiag_family = UInt8(AF_INET6)
        self.request.id.idiag_src = (0, 0, 0, UInt32(1).bigEndian)
        self.request.id.idiag_dst = self.request.id.idiag_src
    }

    /// The kernel's reply, up to the end of its first attribute.
    struct Reply {
        var header = nlmsghdr()
        var socket = inet_diag_msg()
        var attribute: (length: UInt16, type: UInt16, value: UInt8) = (0, 0, 0)
    }

    func queryKernel() -> Reply? {
        let kind = Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue)
        let kernel = socket(AF_NETLINK, kind, NETLINK_SOCK_DIAG)
        guard kernel >= 0 else {
            return [EMFILE, ENFILE, ENOMEM, ENOBUFS].contains(errno) ? Reply() : nil
        }
        defer { close(kernel) }
        var response = Reply()
        // The response is ready when `send` returns.
        guard withUnsafeBytes(of: self, { send(kernel, $0.baseAddress, $0.count, 0) }) > 0,
            withUnsafeMutableBytes(
                of: &response,
                { recv(kernel, $0.baseAddress, $0.count, Int32(MSG_DONTWAIT)) }
            ) > 0
        else { return nil }
        return response.header.nlmsg_type == SOCK_DIAG_BY_FAMILY ? response : Reply()
    }
}
