import CCrypto

/// Encrypts the values of one store with AES-256-GCM; not thread-safe.
///
/// `master key id u32 | nonce 12 | ciphertext | tag 16`
///
/// Each partition has its own key, so no key decrypts two tables. The tag also covers the value's
/// location, so a value that was changed or moved fails authentication.
public final class ValueCipher {
    private struct ContextKey: Hashable {
        var master: UInt32
        var partition: UInt64
    }

    /// A keyed OpenSSL context, cached because creating one costs more than encrypting an item.
    private final class OpenSSLCipherContext {
        let pointer = EVP_CIPHER_CTX_new()

        init(key: [UInt8]) {
            let isDone = EVP_CipherInit_ex(self.pointer, EVP_aes_256_gcm(), nil, key, nil, 1) == 1
            precondition(isDone, "OpenSSL has no AES")
        }

        deinit { EVP_CIPHER_CTX_free(self.pointer) }
    }

    private static let headBytes = 16
    private static let tagBytes = 16
    private static let contextsMax = 1_024

    /// Makes the keys of this store differ from those of any other.
    public let salt: [UInt8]
    private let keys: Keychain
    private var contexts: [ContextKey: OpenSSLCipherContext] = [:]
    /// A counter with a random start, because copies of a store share its keys and must not reuse
    /// its nonces.
    private var nonce = UInt128.random(in: 0 ... .max)

    /// Creates a cipher; omit the salt for a new store.
    public init(_ keys: Keychain, salt: [UInt8]? = nil) {
        self.keys = keys
        self.salt = salt ?? randomBytes(16)
    }

    public func encrypt(_ value: [UInt8], at location: [UInt8], partition: UInt64) -> [UInt8] {
        let master = self.keys.current
        let context = self.contexts[ContextKey(master: master.id, partition: partition)]
        let cipher = (context ?? self.makeContext(master: master, partition: partition)).pointer
        self.nonce &+= 1
        var sealed = [UInt8](repeating: 0, count: Self.headBytes + value.count + Self.tagBytes)
        let isDone = sealed.withUnsafeMutableBytes { bytes in
            bytes.storeBytes(of: self.nonce.bigEndian, as: UInt128.self)
            bytes.storeBytes(of: master.id.bigEndian, as: UInt32.self)
            let head = bytes.baseAddress!.assumingMemoryBound(to: UInt8.self)
            let (text, tag) = (head + Self.headBytes, head + Self.headBytes + value.count)
            var count: Int32 = 0
            return EVP_CipherInit_ex(cipher, nil, nil, nil, head + 4, 1) == 1
                && EVP_CipherUpdate(cipher, nil, &count, location, Int32(location.count)) == 1
                && EVP_CipherUpdate(cipher, text, &count, value, Int32(value.count)) == 1
                && EVP_CipherFinal_ex(cipher, tag, &count) == 1
                && EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, Int32(Self.tagBytes), tag) == 1
        }
        precondition(isDone, "OpenSSL has no AES")
        return sealed
    }

    /// Decrypts a value, or returns nil if it fails authentication for this location.
    ///
    /// - Throws: if its master key is missing.
    public func decrypt(
        _ sealed: UnsafeRawBufferPointer,
        at location: UnsafeRawBufferPointer,
        partition: UInt64
    ) throws(KeyError) -> [UInt8]? {
        let length = sealed.count - Self.headBytes - Self.tagBytes
        guard length >= 0, let head = sealed.baseAddress?.assumingMemoryBound(to: UInt8.self),
            let start = location.baseAddress?.assumingMemoryBound(to: UInt8.self)
        else { return nil }
        let master = UInt32(bigEndian: sealed.loadUnaligned(as: UInt32.self))
        var context = self.contexts[ContextKey(master: master, partition: partition)]
        if context == nil {
            context = self.makeContext(
                master: try self.keys.key(withID: master),
                partition: partition
            )
        }
        let cipher = context?.pointer
        let text = head + Self.headBytes
        // OpenSSL only reads it.
        let tag = UnsafeMutablePointer(mutating: text + length)
        var (value, count) = ([UInt8](repeating: 0, count: length), Int32(0))
        let isAuthentic =
            EVP_CipherInit_ex(cipher, nil, nil, nil, head + 4, 0) == 1
            && EVP_CipherUpdate(cipher, nil, &count, start, Int32(location.count)) == 1
            && EVP_CipherUpdate(cipher, &value, &count, text, Int32(length)) == 1
            && EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_TAG, Int32(Self.tagBytes), tag) == 1
            && EVP_CipherFinal_ex(cipher, &value, &count) == 1
        return isAuthentic ? value : nil
    }

    private func makeContext(master: MasterKey, partition: UInt64) -> OpenSSLCipherContext {
        if self.contexts.count == Self.contextsMax { self.contexts.removeAll() }
        let purpose = Array("values".utf8) + self.salt + partition.bigEndianBytes
        let context = OpenSSLCipherContext(key: master.deriveKey(for: purpose))
        self.contexts[ContextKey(master: master.id, partition: partition)] = context
        return context
    }
}
