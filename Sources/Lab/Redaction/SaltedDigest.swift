import CCrypto

/// A stored proof of some texts, from which they are as hard to recover as a hashed password.
public struct SaltedDigest: Codable, Sendable {
    private var salt: [UInt8]
    private var hash: [UInt8]

    /// PBKDF2 with this count takes about 0.1 s, which a command pays once and a guess each time.
    private static let iterationCount: Int32 = 200_000

    public init(of texts: [String]) {
        self.salt = (0..<16).map { _ in UInt8.random(in: .min ... .max) }
        self.hash = Self.derive(texts, salt: self.salt)
    }

    public func matches(_ texts: [String]) -> Bool {
        Self.derive(texts, salt: self.salt) == self.hash
    }

    private static func derive(_ texts: [String], salt: [UInt8]) -> [UInt8] {
        let password = texts.flatMap { $0.utf8CString }
        let length = SHA256_DIGEST_LENGTH
        var hash = [UInt8](repeating: 0, count: Int(length))
        let status = PKCS5_PBKDF2_HMAC(
            password,
            Int32(password.count),
            salt,
            Int32(salt.count),
            self.iterationCount,
            EVP_sha256(),
            length,
            &hash
        )
        precondition(status == 1, "OpenSSL provides PBKDF2 with SHA-256")
        return hash
    }
}
