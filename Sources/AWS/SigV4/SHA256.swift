import CCrypto

/// The 32 bytes of a SHA-256.
typealias Hash = SIMD32<UInt8>

/// OpenSSL's SHA-256 with value semantics, so a copy continues from the original's state.
struct SHA256 {
    private var state = SHA256_CTX()

    init() { SHA256_Init(&self.state) }

    mutating func add(_ bytes: UnsafeRawBufferPointer) {
        SHA256_Update(&self.state, bytes.baseAddress, bytes.count)
    }

    mutating func add(_ bytes: ArraySlice<UInt8>) { bytes.withUnsafeBytes { self.add($0) } }

    mutating func add(_ hash: Hash) { withUnsafeBytes(of: hash) { self.add($0) } }

    mutating func finish() -> Hash {
        var hash = Hash()
        withUnsafeMutableBytes(of: &hash) {
            _ = SHA256_Final($0.baseAddress?.assumingMemoryBound(to: UInt8.self), &self.state)
        }
        return hash
    }

    static func hash(_ bytes: ArraySlice<UInt8>) -> Hash {
        var hasher = SHA256()
        hasher.add(bytes)
        return hasher.finish()
    }
}

/// HMAC (RFC 2104) with the two blocks of its key hashed once, and not for each message.
struct HMACKey {
    private var inner = SHA256()
    private var outer = SHA256()

    private static let blockBytes = 64

    init(_ key: [UInt8]) {
        var block = key.count > Self.blockBytes ? SHA256.hash(key[...]).bytes : key
        block += repeatElement(0, count: Self.blockBytes - block.count)
        self.inner.add(block.map { $0 ^ 0x36 }[...])
        self.outer.add(block.map { $0 ^ 0x5C }[...])
    }

    func authenticationCode(of message: UnsafeRawBufferPointer) -> Hash {
        var (inner, outer) = (self.inner, self.outer)
        inner.add(message)
        outer.add(inner.finish())
        return outer.finish()
    }
}

extension Hash {
    var bytes: [UInt8] { Swift.withUnsafeBytes(of: self) { [UInt8]($0) } }

    /// Hands its 64 lower-case hexadecimal digits to `body`.
    func withHexDigits<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
        var digits = SIMD64<UInt8>()
        Swift.withUnsafeMutableBytes(of: &digits) { digits in
            Swift.withUnsafeBytes(of: self) { bytes in
                for index in 0..<32 {
                    let (high, low) = (bytes[index] >> 4, bytes[index] & 15)
                    digits[2 * index] = high &+ (high > 9 ? 87 : 48)
                    digits[2 * index + 1] = low &+ (low > 9 ? 87 : 48)
                }
            }
        }
        return Swift.withUnsafeBytes(of: digits, body)
    }
}

/// Compares two secrets in constant time.
func constantTimeEquals(_ one: UnsafeRawBufferPointer, _ other: ArraySlice<UInt8>) -> Bool {
    one.count == other.count
        && other.withUnsafeBytes { CRYPTO_memcmp(one.baseAddress, $0.baseAddress, one.count) == 0 }
}
