import OperatingSystem

/// A blocking TCP client, for commands that send one request to a running cluster.
public final class BlockingSocket {
    private let descriptor: Int32
    private let port: UInt16

    /// Connects to 127.0.0.1.
    ///
    /// `ofAnyUser` overrides ``OutboundConnectionPolicy/restrictToOwnUser()``.
    public init(port: UInt16, timeoutMilliseconds: Int, ofAnyUser: Bool = false) throws(LoopError) {
        self.port = port
        let descriptor = openSocket(AF_INET, blocking: false)
        if descriptor < 0 { throw makeErrnoError("create a socket") }
        self.descriptor = descriptor
        var one: Int32 = 1
        setsockopt(
            descriptor,
            Int32(IPPROTO_TCP),
            TCP_NODELAY,
            &one,
            socklen_t(MemoryLayout<Int32>.size)
        )
        let action = "connect to 127.0.0.1:\(port)"
        let status = withSocketAddress(.loopback, port: port) {
            OperatingSystem.connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
        }
        guard status == 0 || errno == EINPROGRESS else { throw makeErrnoError(action) }
        try self.waitUntilReady(
            for: POLLOUT,
            timeoutMilliseconds: timeoutMilliseconds,
            action: action
        )
        var failure: Int32 = 0
        var length = socklen_t(MemoryLayout<Int32>.size)
        getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &failure, &length)
        if failure != 0 { throw LoopError(-failure, while: action) }
        guard
            ofAnyUser || !OutboundConnectionPolicy.isRestrictedToOwnUser || self.ownerOfPeer == .own
        else {
            throw LoopError(-EACCES, while: action)
        }
    }

    private var ownerOfPeer: PeerSocketUser {
        var (local, size) = (sockaddr_in(), socklen_t(MemoryLayout<sockaddr_in>.size))
        _ = withUnsafeMutablePointer(to: &local) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                getsockname(self.descriptor, $0, &size)
            }
        }
        // Both ends have the loopback address.
        var remote = local
        remote.sin_port = self.port.bigEndian
        return PeerSocketUser(local: local, remote: remote, wasDialled: true)
    }

    deinit { OperatingSystem.close(self.descriptor) }

    public func send(_ bytes: [UInt8], timeoutMilliseconds: Int) throws(LoopError) {
        var offset = 0
        while offset < bytes.count {
            let sent = bytes.withUnsafeBytes {
                OperatingSystem.send(
                    self.descriptor,
                    $0.baseAddress.map { $0 + offset },
                    $0.count - offset,
                    Int32(MSG_NOSIGNAL)
                )
            }
            if sent >= 0 {
                offset += sent
            } else if errno == EAGAIN {
                try self.waitUntilReady(
                    for: POLLOUT,
                    timeoutMilliseconds: timeoutMilliseconds,
                    action: "write to port \(self.port)"
                )
            } else if errno != EINTR {
                throw makeErrnoError("write to port \(self.port)")
            }
        }
    }

    /// Half-closes the connection; responses can still be received.
    public func endSending() { shutdown(self.descriptor, Int32(SHUT_WR)) }

    /// Waits for at least one byte; returns an empty array at the end of the stream.
    public func receive(timeoutMilliseconds: Int) throws(LoopError) -> [UInt8] {
        while true {
            var failure: Int32 = 0
            let bytes = [UInt8](unsafeUninitializedCapacity: 64 * 1024) { buffer, count in
                let received = recv(self.descriptor, buffer.baseAddress, buffer.count, 0)
                failure = received < 0 ? errno : 0
                count = max(0, received)
            }
            if failure == 0 { return bytes }
            if failure == EAGAIN {
                try self.waitUntilReady(
                    for: POLLIN,
                    timeoutMilliseconds: timeoutMilliseconds,
                    action: "read from port \(self.port)"
                )
            } else if failure != EINTR {
                throw LoopError(-failure, while: "read from port \(self.port)")
            }
        }
    }

    private func waitUntilReady(
        for events: Int32,
        timeoutMilliseconds milliseconds: Int,
        action: String
    ) throws(LoopError) {
        var entry = pollfd(fd: self.descriptor, events: Int16(events), revents: 0)
        while true {
            let ready = poll(&entry, 1, Int32(clamping: milliseconds))
            if ready > 0 { return }
            if ready == 0 { throw LoopError(-ETIMEDOUT, while: action) }
            if errno != EINTR { throw makeErrnoError(action) }
        }
    }
}

private func makeErrnoError(_ action: String) -> LoopError { LoopError(-errno, while: action) }
