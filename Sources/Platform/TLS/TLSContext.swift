import CTLS

/// Why TLS cannot be had, with what OpenSSL said.
public struct TLSError: Error, Equatable, Sendable {
    public let message: String

    init(message: String) { self.message = message }

    /// Takes OpenSSL's first reason, and forgets the others.
    init(_ action: String) {
        let reason = ERR_reason_error_string(ERR_get_error()).map { ": " + String(cString: $0) }
        ERR_clear_error()
        self.message = "cannot \(action)\(reason ?? "")"
    }
}

/// What the sessions of one thread share: how their ends prove who they are.
public final class TLSContext {
    let pointer: OpaquePointer
    private let sharedKey: [UInt8]
    /// Where a record is decrypted to.
    let room = UnsafeMutableRawBufferPointer.allocate(
        byteCount: TLSContext.recordBytes,
        alignment: 16
    )

    /// What one record carries.
    static let recordBytes = 16 << 10

    private init(key: [UInt8]) throws(TLSError) {
        guard let pointer = SSL_CTX_new(TLS_method()) else { throw TLSError("begin TLS") }
        self.pointer = pointer
        self.sharedKey = key
        atoll_tls_configure(pointer)
    }

    /// Of a server, which anybody may ask: TLS 1.2 or later.
    public convenience init(_ certificates: Certificates) throws(TLSError) {
        try self.init(key: [])
        // Or a key with a password would wait for a terminal.
        SSL_CTX_set_default_passwd_cb(self.pointer) { _, _, _, _ in 0 }
        guard SSL_CTX_use_certificate_chain_file(self.pointer, certificates.chain) == 1 else {
            throw TLSError("use the certificate \(certificates.chain)")
        }
        guard SSL_CTX_use_PrivateKey_file(self.pointer, certificates.key, SSL_FILETYPE_PEM) == 1,
            SSL_CTX_check_private_key(self.pointer) == 1
        else { throw TLSError("use the key \(certificates.key)") }
    }

    /// Of peers, which dial and are dialled, and speak only to who has the same key: TLS 1.3.
    public convenience init(sharedKey: [UInt8]) throws(TLSError) {
        precondition(sharedKey.count == 32)
        try self.init(key: sharedKey)
        guard atoll_tls_configure_peers(self.pointer) == 1 else { throw TLSError("begin TLS 1.3") }
        SSL_CTX_set_ex_data(self.pointer, 0, Unmanaged.passUnretained(self).toOpaque())
        SSL_CTX_set_psk_server_callback(self.pointer) { ssl, _, key, room in
            TLSContext.tellKey(of: ssl, key, room)
        }
        SSL_CTX_set_psk_client_callback(self.pointer) { ssl, _, name, nameRoom, key, room in
            OPENSSL_strlcpy(name, "atoll", Int(nameRoom))
            return TLSContext.tellKey(of: ssl, key, room)
        }
    }

    deinit {
        SSL_CTX_free(self.pointer)
        self.room.deallocate()
    }

    private static func tellKey(
        of ssl: OpaquePointer?,
        _ target: UnsafeMutablePointer<UInt8>?,
        _ room: UInt32
    ) -> UInt32 {
        guard let context = SSL_CTX_get_ex_data(SSL_get_SSL_CTX(ssl), 0) else { return 0 }
        let key = Unmanaged<TLSContext>.fromOpaque(context).takeUnretainedValue().sharedKey
        guard let target, key.count <= room else { return 0 }
        target.update(from: key, count: key.count)
        return UInt32(key.count)
    }

    /// Whether a connection that begins with this byte is one of TLS: no HTTP method does.
    public static func isHandshake(_ first: UInt8) -> Bool { first == 0x16 }
}
