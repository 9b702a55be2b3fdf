import CTLS

/// Why TLS cannot be had, with what OpenSSL said.
public struct TLSError: Error, Equatable, Sendable {
    public let message: String

    /// Takes OpenSSL's first reason, and forgets the others.
    init(_ action: String) {
        let reason = ERR_reason_error_string(ERR_get_error()).map { ": " + String(cString: $0) }
        ERR_clear_error()
        self.message = "cannot \(action)\(reason ?? "")"
    }
}

/// What all connections of a server share: its certificate, and TLS 1.2 or later.
public final class TLSServer {
    let context: OpaquePointer

    public init(_ certificates: Certificates) throws(TLSError) {
        guard let context = SSL_CTX_new(TLS_server_method()) else { throw TLSError("begin TLS") }
        self.context = context
        atoll_tls_configure(context)
        // Or a key with a password would wait for a terminal.
        SSL_CTX_set_default_passwd_cb(context) { _, _, _, _ in 0 }
        guard SSL_CTX_use_certificate_chain_file(context, certificates.chain) == 1 else {
            throw TLSError("use the certificate \(certificates.chain)")
        }
        guard SSL_CTX_use_PrivateKey_file(context, certificates.key, SSL_FILETYPE_PEM) == 1,
            SSL_CTX_check_private_key(context) == 1
        else { throw TLSError("use the key \(certificates.key)") }
    }

    deinit { SSL_CTX_free(self.context) }

    /// Whether a connection that begins with this byte is one of TLS: no HTTP method does.
    public static func isHandshake(_ first: UInt8) -> Bool { first == 0x16 }
}
