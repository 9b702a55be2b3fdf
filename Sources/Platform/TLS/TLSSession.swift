import CTLS
import EventLoop

/// One side of one connection, without its socket: bytes go in, and bytes come out.
final class TLSSession: StreamCipher {
    private let context: TLSContext
    private let ssl: OpaquePointer
    /// What has arrived and OpenSSL has not taken; empty outside ``decrypt(_:_:)``.
    @exclusivity(unchecked) private var input = UnsafeRawBufferPointer(start: nil, count: 0)
    @exclusivity(unchecked) private var output: [UInt8] = []

    /// More room for output than this is given back: thousands of clients may be idle.
    private static let retainedBytesMax = 4 << 10

    /// The side that `dials` has output at once; nil when there is no memory for it.
    init?(_ context: TLSContext, dials: Bool) {
        guard let ssl = SSL_new(context.pointer) else { return nil }
        self.context = context
        self.ssl = ssl
        guard let channel = BIO_new(Self.channel) else { return nil }
        BIO_set_data(channel, Unmanaged.passUnretained(self).toOpaque())
        BIO_set_init(channel, 1)
        SSL_set_bio(ssl, channel, channel)
        guard dials else {
            // No client has a certificate, and a server that asks for one takes no shared key.
            SSL_set_verify(ssl, SSL_VERIFY_NONE, nil)
            SSL_set_accept_state(ssl)
            return
        }
        SSL_set_connect_state(ssl)
        SSL_do_handshake(ssl)
        ERR_clear_error()
    }

    deinit { SSL_free(self.ssl) }

    /// Takes what has arrived, and hands on what it says; afterwards there may be ``hasOutput``.
    ///
    /// - Returns: false when the peer has ended the session, or broken it.
    func decrypt(
        _ bytes: UnsafeRawBufferPointer,
        _ take: (UnsafeRawBufferPointer) -> Void
    ) -> Bool {
        self.input = bytes
        defer { self.input = UnsafeRawBufferPointer(start: nil, count: 0) }
        let room = self.context.room
        repeat {
            let count = SSL_read(self.ssl, room.baseAddress, Int32(room.count))
            guard count > 0 else {
                let wantsMore = SSL_get_error(self.ssl, count) == SSL_ERROR_WANT_READ
                // All sessions share the thread's errors, and would take this one's for theirs.
                ERR_clear_error()
                return wantsMore
            }
            take(UnsafeRawBufferPointer(rebasing: room[..<Int(count)]))
        } while !self.input.isEmpty || SSL_has_pending(self.ssl) == 1
        return true
    }

    /// Replaces what `out` has from `start` on by its records.
    ///
    /// - Returns: false when the session takes no more; nothing of it is then left in `out`.
    func encrypt(_ out: inout [UInt8], from start: Int) -> Bool {
        let count = out.count - start
        let written = out.withUnsafeBytes {
            count == 0 ? 0 : SSL_write(self.ssl, $0.baseAddress?.advanced(by: start), Int32(count))
        }
        out.removeLast(count)
        guard written == count else {
            ERR_clear_error()
            return false
        }
        self.appendOutput(to: &out)
        return true
    }

    /// Each side has proved what the context asks of it.
    var isEstablished: Bool { SSL_is_init_finished(self.ssl) == 1 }

    /// The handshake is not over, or a part of a record waits for its rest.
    var isMidway: Bool { !self.isEstablished || SSL_has_pending(self.ssl) == 1 }

    /// The handshake or an alert has something to say.
    var hasOutput: Bool { !self.output.isEmpty }

    func appendOutput(to out: inout [UInt8]) {
        out.append(contentsOf: self.output)
        self.output.removeAll(keepingCapacity: self.output.capacity <= Self.retainedBytesMax)
    }

    /// Says that nothing follows, so that the end is not taken for a cut.
    func appendEnd(to out: inout [UInt8]) {
        if self.isEstablished { SSL_shutdown(self.ssl) }
        ERR_clear_error()
        self.appendOutput(to: &out)
    }

    // MARK: OpenSSL's end

    /// Has OpenSSL read where bytes have arrived; its own BIOs copy them twice, and clear them.
    nonisolated(unsafe) private static let channel: OpaquePointer? = {
        let method = BIO_meth_new(atoll_bio_kind(), "atoll")
        BIO_meth_set_ctrl(method) { _, command, _, _ in command == BIO_CTRL_FLUSH ? 1 : 0 }
        BIO_meth_set_write(method) { channel, bytes, count in
            let bytes = UnsafeRawBufferPointer(start: bytes, count: Int(count))
            TLSSession.of(channel).output.append(contentsOf: bytes)
            return count
        }
        BIO_meth_set_read(method) { channel, target, room in
            let session = TLSSession.of(channel)
            let count = min(Int(room), session.input.count)
            let waiting = BIO_FLAGS_READ | BIO_FLAGS_SHOULD_RETRY
            guard count > 0 else {
                BIO_set_flags(channel, waiting)
                return -1
            }
            BIO_clear_flags(channel, waiting)
            UnsafeMutableRawBufferPointer(start: target, count: count)
                .copyMemory(from: UnsafeRawBufferPointer(rebasing: session.input[..<count]))
            session.input = UnsafeRawBufferPointer(rebasing: session.input[count...])
            return Int32(count)
        }
        return method
    }()

    private static func of(_ channel: OpaquePointer?) -> TLSSession {
        Unmanaged<TLSSession>.fromOpaque(BIO_get_data(channel)).takeUnretainedValue()
    }
}
