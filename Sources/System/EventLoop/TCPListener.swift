import CUV
import OperatingSystem

/// A listening socket.
public final class TCPListener: LibuvHandle {
    private static let backlog: Int32 = 1024

    private(set) public var port: UInt16 = 0
    private var onAccept: ((TCPConnection) -> Void)?
    /// The unauthenticated connections; nil unless the port is in the loop's ``HostPortMap``.
    private var handshakes: PendingHandshakes?

    private init(_ state: EventLoopSharedState, _ onAccept: @escaping (TCPConnection) -> Void)
        throws(LoopError)
    {
        self.onAccept = onAccept
        super.init(state, UV_TCP)
        guard let tcp = self.pointer(as: uv_tcp_t.self) else { return }
        try checkLibuvStatus(uv_tcp_init(state.loop, tcp), while: "create a socket")
        self.register()
    }

    static func start(
        on state: EventLoopSharedState,
        address: ListenAddress,
        port: UInt16,
        isShared: Bool,
        onAccept: @escaping (TCPConnection) -> Void
    ) throws(LoopError) -> TCPListener {
        let listener = try TCPListener(state, onAccept)
        let directory = state.hostDirectory.flatMap { $0.hosts[port] == nil ? nil : $0 }
        listener.handshakes = directory.map(PendingHandshakes.init)
        do {
            if isShared { try listener.enablePortReuse() }
            try listener.listen(at: directory?.address ?? address, port: port)
        } catch {
            listener.close()
            throw error
        }
        return listener
    }

    public func close() {
        self.onAccept = nil
        self.beginClose()
    }

    override func didClose() { self.onAccept = nil }

    /// Gives libuv a socket with `SO_REUSEPORT`, which this version cannot set itself.
    private func enablePortReuse() throws(LoopError) {
        guard let tcp = self.pointer(as: uv_tcp_t.self) else { return }
        let descriptor = openSocket(AF_INET)
        guard descriptor >= 0 else { throw LoopError(-errno, while: "create a socket") }
        var isOn: Int32 = 1
        let isSet = setsockopt(descriptor, SOL_SOCKET, SO_REUSEPORT, &isOn, 4) == 0
        let status = isSet ? uv_tcp_open(tcp, descriptor) : -errno
        if status < 0 { OperatingSystem.close(descriptor) }
        try checkLibuvStatus(status, while: "share a port")
    }

    private func listen(at address: ListenAddress, port: UInt16) throws(LoopError) {
        guard let tcp = self.pointer(as: uv_tcp_t.self),
            let stream = self.pointer(as: uv_stream_t.self)
        else { return }
        var status = withSocketAddress(address, port: port) { uv_tcp_bind(tcp, $0, 0) }
        if status == 0 {
            // libuv reports a port in use only here.
            status = uv_listen(stream, Self.backlog) { stream, status in
                guard status == 0 else { return }
                objectForLibuvHandle(from: stream?.pointee.data, as: TCPListener.self)?.accept()
            }
        }
        if status == UV_EADDRINUSE.rawValue {
            throw LoopError(code: status, description: portInUseMessage(port))
        }
        try checkLibuvStatus(status, while: "listen on \(address.text):\(port)")
        guard let bound = self.socketAddress(using: uv_tcp_getsockname) else {
            throw LoopError(-errno, while: "get a socket's port")
        }
        self.port = UInt16(bigEndian: bound.sin_port)
    }

    private func accept() {
        guard let stream = self.pointer(as: uv_stream_t.self),
            let connection = try? TCPConnection(self.state)
        else { return }
        guard let accepted = connection.stream, uv_accept(stream, accepted) == 0,
            let onAccept = self.onAccept,
            self.handshakes != nil || !self.state.acceptsOwnUserOnly || connection.caller == .own
        else {
            connection.abort()
            return
        }
        connection.disableNagle()
        if let handshakes = self.handshakes {
            handshakes.authenticate(connection) { (self.onAccept ?? { $0.abort() })(connection) }
        } else {
            onAccept(connection)
        }
        connection.resumeReading()
    }
}

/// One attempt to connect.
final class ConnectRequest {
    private let connection: TCPConnection
    private let address: ListenAddress
    private let port: UInt16
    private let wantsOwnUser: Bool
    private let done: (Result<TCPConnection, LoopError>) -> Void
    private let request: UnsafeMutablePointer<uv_connect_t>

    init(
        _ connection: TCPConnection,
        _ address: ListenAddress,
        _ port: UInt16,
        wantsOwnUser: Bool,
        _ done: @escaping (Result<TCPConnection, LoopError>) -> Void
    ) {
        self.wantsOwnUser = wantsOwnUser
        self.connection = connection
        self.address = address
        self.port = port
        self.done = done
        self.request = .allocate(capacity: 1)
    }

    deinit { self.request.deallocate() }

    func submit() {
        guard let tcp = self.connection.pointer(as: uv_tcp_t.self) else { return }
        let retained = Unmanaged.passRetained(self)
        self.request.pointee.data = retained.toOpaque()
        let status = withSocketAddress(self.address, port: self.port) {
            uv_tcp_connect(self.request, tcp, $0) { request, status in
                guard let data = request?.pointee.data else { return }
                let connect = Unmanaged<ConnectRequest>.fromOpaque(data).takeRetainedValue()
                connect.handleCompletion(status: status)
            }
        }
        if status < 0 {
            // Report asynchronously, so that callers always see the same order of events.
            retained.release()
            _ = LoopTimer.start(self.connection.state, after: 0, every: nil) {
                self.handleCompletion(status: status)
            }
        }
    }

    private func handleCompletion(status: Int32) {
        self.connection.state.hasRun = true
        if self.connection.state.isShutDown { return }
        var status = status
        if status == 0, self.wantsOwnUser, self.connection.peerSocketUser(wasDialled: true) != .own
        {
            status = UV_EACCES.rawValue
        }
        if status < 0 {
            self.connection.abort()
            let action = "connect to \(self.address.text):\(self.port)"
            self.done(.failure(LoopError(status, while: action)))
            return
        }
        self.connection.disableNagle()
        self.done(.success(self.connection))
        self.connection.resumeReading()
    }
}

extension EventLoop {
    /// Listens for this machine alone, unless another address is given; port zero takes any free
    /// one.
    ///
    /// `onAccept` sets the connection's callbacks; reading starts when it returns, unless it closed
    /// or paused. A port in use is an error that names its holder, unless both have it `isShared`:
    /// then each gets some of its connections.
    public func listen(
        port: UInt16,
        at address: ListenAddress = .loopback,
        isShared: Bool = false,
        onAccept: @escaping (TCPConnection) -> Void
    ) throws(LoopError) -> TCPListener {
        try TCPListener.start(
            on: self.state,
            address: address,
            port: port,
            isShared: isShared,
            onAccept: onAccept
        )
    }

    /// Listens on `::1`; returns nil if this machine lacks that address.
    public func listenOnIPv6Loopback(
        port: UInt16,
        onAccept: @escaping (TCPConnection) -> Void
    ) throws(LoopError) -> TCPListener? {
        do throws(LoopError) {
            return try self.listen(port: port, at: .ipv6Loopback, onAccept: onAccept)
        } catch {
            // Clients of `localhost` would reach the other program.
            if error.code == UV_EADDRINUSE.rawValue { throw error }
            return nil
        }
    }

    /// Listens on both addresses that `localhost` can resolve to.
    public func listenOnLocalhost(
        port: UInt16,
        onAccept: @escaping (TCPConnection) -> Void
    ) throws(LoopError) -> [TCPListener] {
        let first = try self.listen(port: port, onAccept: onAccept)
        do throws(LoopError) {
            let second = try self.listenOnIPv6Loopback(port: first.port, onAccept: onAccept)
            return [first, second].compactMap { $0 }
        } catch {
            first.close()
            throw error
        }
    }

    /// Connects to a local port, or to one in the ``HostPortMap``.
    ///
    /// `done` is called from the loop and sets the callbacks. `ofAnyUser` overrides
    /// ``OutboundConnectionPolicy/restrictToOwnUser()``.
    public func connect(
        port: UInt16,
        at address: ListenAddress = .loopback,
        ofAnyUser: Bool = false,
        _ done: @escaping (Result<TCPConnection, LoopError>) -> Void
    ) {
        let connection: TCPConnection
        do {
            connection = try TCPConnection(self.state)
        } catch {
            self.startTimer(afterNanoseconds: 0) { done(.failure(error)) }
            return
        }
        if let directory = self.state.hostDirectory, let host = directory.hosts[port], !ofAnyUser {
            return HostConnectAttempt(connection, to: host, port: port, done).start(
                using: directory
            )
        }
        let wantsOwnUser = OutboundConnectionPolicy.isRestrictedToOwnUser && !ofAnyUser
        ConnectRequest(connection, address, port, wantsOwnUser: wantsOwnUser, done).submit()
    }
}

extension TCPConnection {
    public var isFromLoopback: Bool { self.peer?.isLoopback ?? false }

    /// The address of the other end; nil once it has gone.
    public var peer: ListenAddress? {
        self.socketAddress(using: uv_tcp_getpeername).map(ListenAddress.init)
    }

    fileprivate func disableNagle() {
        if let tcp = self.pointer(as: uv_tcp_t.self) { uv_tcp_nodelay(tcp, 1) }
    }
}

extension LibuvHandle {
    /// Returns a socket address; valid only for TCP handles.
    func socketAddress(
        using getName: (
            UnsafePointer<uv_tcp_t>?, UnsafeMutablePointer<sockaddr>?, UnsafeMutablePointer<Int32>?
        ) -> Int32
    ) -> sockaddr_in? {
        guard let tcp = self.pointer(as: uv_tcp_t.self) else { return nil }
        var storage = sockaddr_in6()
        var length = Int32(MemoryLayout<sockaddr_in6>.size)
        let status = withUnsafeMutablePointer(to: &storage) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { getName(tcp, $0, &length) }
        }
        guard status == 0 else { return nil }
        var address = withUnsafeBytes(of: storage) { $0.load(as: sockaddr_in.self) }
        if address.sin_family == AF_INET6 {
            // Callers see ::1 as 127.0.0.1 in the family AF_INET6, and any other as 0.0.0.0.
            var loopback = in6addr_loopback
            let isLoopback = memcmp(&storage.sin6_addr, &loopback, 16) == 0
            address.sin_addr.s_addr = isLoopback ? ListenAddress.loopback.bits.bigEndian : 0
        }
        return address
    }
}
