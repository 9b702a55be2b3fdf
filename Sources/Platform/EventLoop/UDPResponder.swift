import CUV
import Glibc

/// A local UDP port that sends at most one response per datagram.
public final class UDPResponder: LoopHandle {
    /// Returns the response to a datagram from an address, if any.
    public typealias Respond = ([UInt8], ListenAddress) -> [UInt8]?

    private var respond: Respond?

    fileprivate init(_ state: LoopState, _ respond: @escaping Respond) {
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
        try check(uv_udp_init(self.state.loop, udp), "create a socket")
        self.register()
        let status = withAddress(.loopback, port) { uv_udp_bind(udp, $0, 0) }
        try check(status, "listen on 127.0.0.1:\(port) for UDP")
        uv_udp_recv_start(udp, lendReadBuffer) { udp, count, _, sender, _ in
            guard count > 0, let sender else { return }
            owner(udp?.pointee.data, UDPResponder.self)?.received(count, from: sender)
        }
    }

    private func received(_ count: Int, from sender: UnsafePointer<sockaddr>) {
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
    public func respond(port: UInt16, _ respond: @escaping UDPResponder.Respond)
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
