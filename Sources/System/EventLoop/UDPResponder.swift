import CUV
import OperatingSystem

/// A local UDP port that sends at most one response per datagram.
public final class UDPResponder: LibuvHandle {
    /// Returns the response to a datagram from an address, if any.
    public typealias DatagramHandler = ([UInt8], ListenAddress) -> [UInt8]?

    private var respond: DatagramHandler?

    fileprivate init(_ state: EventLoopSharedState, _ respond: @escaping DatagramHandler) {
        self.respond = respond
        super.init(state, UV_UDP)
    }

    public func close() {
        self.respond = nil
        self.beginClose()
    }

    override func didClose() { self.respond = nil }

    fileprivate func listen(port: UInt16) throws(LoopError) {
        guard let udp = self.pointer(as: uv_udp_t.self) else { return }
        try checkLibuvStatus(uv_udp_init(self.state.loop, udp), while: "create a socket")
        self.register()
        let status = withSocketAddress(.loopback, port: port) { uv_udp_bind(udp, $0, 0) }
        try checkLibuvStatus(status, while: "listen on 127.0.0.1:\(port) for UDP")
        uv_udp_recv_start(udp, provideReadBuffer) { udp, count, _, sender, _ in
            guard count > 0, let sender else { return }
            objectForLibuvHandle(from: udp?.pointee.data, as: UDPResponder.self)?.handleDatagram(
                count,
                from: sender
            )
        }
    }

    private func handleDatagram(_ count: Int, from sender: UnsafePointer<sockaddr>) {
        let datagram = Array(UnsafeRawBufferPointer(start: self.state.readBuffer, count: count))
        let address = ListenAddress(UnsafeRawPointer(sender).loadUnaligned(as: sockaddr_in.self))
        guard var reply = self.respond?(datagram, address),
            let udp = self.pointer(as: uv_udp_t.self)
        else { return }
        reply.withUnsafeMutableBytes { bytes in
            let base = bytes.baseAddress?.assumingMemoryBound(to: CChar.self)
            var buffer = uv_buf_t(base: base, len: bytes.count)
            // The datagram is dropped if the kernel's buffer is full.
            _ = uv_udp_try_send(udp, &buffer, 1, sender)
        }
    }
}

extension EventLoop {
    /// Serves datagrams on 127.0.0.1.
    public func serveUDP(port: UInt16, _ respond: @escaping UDPResponder.DatagramHandler)
        throws(LoopError) -> UDPResponder
    {
        let responder = UDPResponder(self.state, respond)
        do {
            try responder.listen(port: port)
        } catch {
            responder.close()
            throw error
        }
        return responder
    }
}
