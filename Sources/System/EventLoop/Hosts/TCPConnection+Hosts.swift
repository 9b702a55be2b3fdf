import CUV
import OperatingSystem

/// Encryption and failure detection for connections between hosts.
extension TCPConnection {
    /// The seconds without an acknowledgement after which the kernel closes a connection.
    ///
    /// By default it retries for 15 minutes with backoff, leaving a healed network unused for
    /// minutes.
    private static let ackTimeoutSeconds: Int32 = 5

    /// Encrypts all from now on; `established` is called before the first input is delivered.
    func startHandshake(_ cipher: (any StreamCipher)?, established: @escaping () -> Void) {
        guard let cipher else { return self.abort() }
        self.cipher = cipher
        self.onEstablished = established
        if let descriptor = self.descriptor {
            TCPOptions.setAckTimeout(of: descriptor, seconds: Self.ackTimeoutSeconds)
        }
        self.flush()
    }

    func handleEncryptedInput(_ bytes: UnsafeRawBufferPointer, cipher: any StreamCipher) {
        // Deliver in one callback, as without a cipher, because the reader may pause.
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

    /// The kernel's minimum round-trip time of the last minutes, in nanoseconds.
    ///
    /// It excludes delays that a process adds. It is nil for local connections or if unavailable.
    public var minRoundTrip: UInt64? {
        guard self.cipher != nil, let descriptor = self.descriptor else { return nil }
        return TCPOptions.minRoundTrip(of: descriptor)
    }
}
