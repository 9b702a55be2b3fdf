/// How a connected socket delimits its data.
public enum SocketKind: Sendable {
    case stream
    /// Ordered messages that keep their boundaries.
    case messages

    /// The C library's constant.
    public var type: Int32 { Int32((self == .stream ? SOCK_STREAM : SOCK_SEQPACKET).rawValue) }

    fileprivate func typeWithFlags(blocking: Bool) -> Int32 {
        self.type | Int32(SOCK_CLOEXEC.rawValue) | (blocking ? 0 : Int32(SOCK_NONBLOCK.rawValue))
    }
}

/// Returns a stream socket that children do not inherit, or -1 with `errno`.
public func openSocket(_ family: Int32, blocking: Bool = true) -> Int32 {
    socket(family, SocketKind.stream.typeWithFlags(blocking: blocking), 0)
}

/// Returns two connected sockets that children do not inherit, or nil with `errno`.
public func openSocketPair(_ kind: SocketKind, blocking: Bool = true) -> [Int32]? {
    var ends: [Int32] = [-1, -1]
    return socketpair(AF_UNIX, kind.typeWithFlags(blocking: blocking), 0, &ends) == 0 ? ends : nil
}

/// Reserves a short name among the processes that share ports, until the descriptor is closed.
///
/// Returns nil only if the name is taken. After any other failure the result reserves nothing.
public func reserveName(_ name: String) -> Int32? {
    let descriptor = openSocket(AF_UNIX)
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    // The leading null selects the abstract namespace, which leaves no file behind.
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: "\0\(name)".utf8) }
    let isTaken = withUnsafeBytes(of: address) { bytes in
        let pointer = bytes.baseAddress?.assumingMemoryBound(to: sockaddr.self)
        return bind(descriptor, pointer, socklen_t(bytes.count)) != 0 && errno == EADDRINUSE
    }
    guard isTaken else { return descriptor }
    close(descriptor)
    return nil
}

/// The options of a TCP socket that POSIX does not define.
public enum TCPOptions {
    /// Has the kernel close a connection, even an idle one, if its peer stops acknowledging.
    ///
    /// `seconds` must be at least 3.
    public static func setAckTimeout(of descriptor: Int32, seconds: Int32) {
        func set(_ option: Int32, to value: Int32, level: Int32 = Int32(IPPROTO_TCP)) {
            var value = value
            setsockopt(descriptor, level, option, &value, 4)
        }
        set(SO_KEEPALIVE, to: 1, level: SOL_SOCKET)
        set(TCP_KEEPIDLE, to: seconds - 2)
        set(TCP_KEEPINTVL, to: 1)
        set(TCP_USER_TIMEOUT, to: seconds * 1_000)
    }

    /// Returns the minimum round-trip time of the last minutes, in nanoseconds.
    public static func minRoundTrip(of descriptor: Int32) -> UInt64? {
        // `tcpi_min_rtt`, in microseconds: the C library's `tcp_info` ends before it.
        let index = 37
        var words = [UInt32](repeating: .max, count: index + 1)
        var size = socklen_t(4 * words.count)
        guard getsockopt(descriptor, Int32(IPPROTO_TCP), TCP_INFO, &words, &size) == 0,
            words[index] != .max
        else { return nil }
        return UInt64(words[index]) * 1_000
    }
}
