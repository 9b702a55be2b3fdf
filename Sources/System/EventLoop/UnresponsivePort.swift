import OperatingSystem

/// Holds a TCP port on which connecting times out, until the object is released.
///
/// Linux drops connection attempts while a listener's accept queue is full. This listener has room
/// for one connection, fills it itself and never accepts, which needs no privileges.
public final class UnresponsivePort {
    private var descriptors: [Int32] = []

    public init(port: UInt16, at address: ListenAddress) throws(LoopError) {
        let (listener, filler) = (try self.openSocket(), try self.openSocket())
        let size = socklen_t(MemoryLayout<sockaddr_in>.size)
        // Connections that an earlier listener accepted may still use the port.
        var isOn: Int32 = 1
        setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &isOn, socklen_t(MemoryLayout<Int32>.size))
        let status = withSocketAddress(address, port: port) { target -> Int32 in
            guard bind(listener, target, size) == 0, listen(listener, 0) == 0 else { return -errno }
            return connect(filler, target, size) == 0 || errno == EINPROGRESS ? 0 : -errno
        }
        try checkLibuvStatus(status, while: "listen on \(address.text):\(port)")
    }

    deinit { for descriptor in self.descriptors { close(descriptor) } }

    private func openSocket() throws(LoopError) -> Int32 {
        let descriptor = OperatingSystem.openSocket(AF_INET, blocking: false)
        guard descriptor >= 0 else { throw LoopError(-errno, while: "create a socket") }
        self.descriptors.append(descriptor)
        return descriptor
    }
}
