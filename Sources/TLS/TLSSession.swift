import CTLS

/// The server's side of one connection, without its socket: bytes go in, and bytes come out.
public final class TLSSession {
    private let ssl: OpaquePointer
    /// Both belong to `ssl`.
    private let inbound: OpaquePointer?
    private let outbound: OpaquePointer?

    /// What one record carries; OpenSSL is given no more at a time, so that its buffers stay small.
    private static let recordBytes = 16 << 10

    /// Nil when there is no memory for it.
    public init?(_ server: TLSServer) {
        guard let ssl = SSL_new(server.context) else { return nil }
        self.ssl = ssl
        (self.inbound, self.outbound) = (BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()))
        SSL_set_bio(ssl, self.inbound, self.outbound)
        SSL_set_accept_state(ssl)
    }

    deinit { SSL_free(self.ssl) }

    /// Takes what has arrived, and hands on what it says; afterwards there may be ``hasOutput``.
    ///
    /// - Returns: false when the peer has ended the session, or broken it.
    public func decrypt(
        _ bytes: UnsafeRawBufferPointer,
        _ take: (UnsafeRawBufferPointer) -> Void
    ) -> Bool {
        guard BIO_write(self.inbound, bytes.baseAddress, Int32(bytes.count)) == bytes.count else {
            return false
        }
        return withUnsafeTemporaryAllocation(byteCount: Self.recordBytes, alignment: 1) { room in
            repeat {
                let count = SSL_read(self.ssl, room.baseAddress, Int32(room.count))
                guard count > 0 else {
                    let wantsMore = SSL_get_error(self.ssl, count) == SSL_ERROR_WANT_READ
                    // All sessions share the thread's errors, and would take this one's for theirs.
                    ERR_clear_error()
                    return wantsMore
                }
                take(UnsafeRawBufferPointer(rebasing: room[..<Int(count)]))
            } while SSL_has_pending(self.ssl) == 1 || BIO_ctrl_pending(self.inbound) > 0
            return true
        }
    }

    /// Replaces what `out` has from `start` on by its records.
    ///
    /// - Returns: false when the session takes no more; nothing of it is then left in `out`.
    public func encrypt(_ out: inout [UInt8], from start: Int) -> Bool {
        let plain = Array(out[start...])
        out.removeLast(plain.count)
        return plain.withUnsafeBytes { plain in
            for offset in stride(from: 0, to: plain.count, by: Self.recordBytes) {
                let count = Int32(min(Self.recordBytes, plain.count - offset))
                guard SSL_write(self.ssl, plain.baseAddress?.advanced(by: offset), count) == count
                else {
                    ERR_clear_error()
                    return false
                }
                self.appendOutput(to: &out)
            }
            return true
        }
    }

    /// The handshake is not over, or a part of a record waits for its rest.
    public var isMidway: Bool {
        SSL_is_init_finished(self.ssl) != 1 || SSL_has_pending(self.ssl) == 1
    }

    /// The handshake or an alert has something to say.
    public var hasOutput: Bool { BIO_ctrl_pending(self.outbound) > 0 }

    public func appendOutput(to out: inout [UInt8]) {
        let (start, count) = (out.count, BIO_ctrl_pending(self.outbound))
        out.append(contentsOf: repeatElement(0, count: count))
        out.withUnsafeMutableBytes {
            _ = BIO_read(self.outbound, $0.baseAddress?.advanced(by: start), Int32(count))
        }
    }

    /// Says that nothing follows, so that the end is not taken for a cut.
    public func appendEnd(to out: inout [UInt8]) {
        if SSL_is_init_finished(self.ssl) == 1 { SSL_shutdown(self.ssl) }
        ERR_clear_error()
        self.appendOutput(to: &out)
    }
}
