import CUV
import Glibc

/// What a connection between two hosts has beyond one within a machine.
extension TCPConnection {
    /// Seconds without an acknowledgement after which the kernel ends a connection.
    ///
    /// By itself it would try for a quarter of an hour, ever more seldom, and a network that is
    /// whole again would stay unused for minutes.
    private static let silenceMax: Int32 = 5

    /// Encrypts all from now on; `established` is called before the first input is delivered.
    func shakeHands(_ cipher: (any StreamCipher)?, established: @escaping () -> Void) {
        guard let cipher else { return self.abort() }
        self.cipher = cipher
        self.onEstablished = established
        self.set(SOL_SOCKET, SO_KEEPALIVE, 1)
        self.set(Int32(IPPROTO_TCP), TCP_KEEPIDLE, Self.silenceMax - 2)
        self.set(Int32(IPPROTO_TCP), TCP_KEEPINTVL, 1)
        self.set(Int32(IPPROTO_TCP), TCP_USER_TIMEOUT, Self.silenceMax * 1_000)
        self.flush()
    }

    func received(_ bytes: UnsafeRawBufferPointer, by cipher: any StreamCipher) {
        // In one piece, as it would have come without a cipher: its reader may pause.
        var plain: [UInt8] = []
        let goesOn = cipher.decrypt(bytes) { plain.append(contentsOf: $0) }
        if cipher.hasOutput { self.flush() }
        guard goesOn else {
            let code = cipher.isEstablished ? UV_EPROTO : UV_EACCES
            return self.fail(LoopError(code.rawValue, while: "read from a connection"))
        }
        if cipher.isEstablished, self.isOpen { self.onEstablished.take()?() }
        guard !plain.isEmpty, self.isOpen else { return }
        plain.withUnsafeBytes { self.onRead?($0) }
    }

    /// The shortest round trip of the last minutes in nanoseconds, by the kernel's word.
    ///
    /// Nothing that a process holds back is in it. Nil within a machine, and where it is not told.
    public var distance: UInt64? {
        guard self.cipher != nil, let descriptor = self.descriptor else { return nil }
        // `tcpi_min_rtt`, in microseconds: the C library's `tcp_info` ends before it.
        let place = 37
        var words = [UInt32](repeating: .max, count: place + 1)
        var size = socklen_t(4 * words.count)
        guard getsockopt(descriptor, Int32(IPPROTO_TCP), TCP_INFO, &words, &size) == 0,
            words[place] != .max
        else { return nil }
        return UInt64(words[place]) * 1_000
    }

    private func set(_ level: Int32, _ option: Int32, _ value: Int32) {
        var value = value
        if let descriptor = self.descriptor { setsockopt(descriptor, level, option, &value, 4) }
    }
}
