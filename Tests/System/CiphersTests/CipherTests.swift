import Ciphers
import TestSupport
import Testing

@Suite("Ciphers of files and values")
struct CipherTests {
    let file = KeyFile()
    let keys: Keychain

    init() throws { self.keys = try Keychain(path: self.file.path) }

    static func bytes(hex: String) -> [UInt8] {
        let digits = hex.compactMap(\.hexDigitValue)
        return stride(from: 0, to: digits.count, by: 2).map {
            UInt8(digits[$0] << 4 | digits[$0 + 1])
        }
    }

    static func open(
        _ sealed: [UInt8],
        _ cipher: ValueCipher,
        at place: String = "place",
        partition: UInt64 = 7
    ) throws -> [UInt8]? {
        try sealed.withUnsafeBytes { sealed in
            try Array(place.utf8).withUnsafeBytes {
                try cipher.decrypt(sealed, at: $0, partition: partition)
            }
        }
    }

    @Test("data encrypted by another implementation of the documented format decrypts")
    func knownResponses() throws {
        let header = Self.bytes(
            hex: "61746f6c6c656e6377a0623c000102030405060708090a0b0c0d0e0f71ec9b62"
        )
        let cipher = try #require(try FileCipher(header: header, self.keys))
        let hidden = Self.bytes(hex: "92846c13226a92003bbb3af379f8076c4c67d29d211bba3f37ee13")
        #expect(
            cipher.applyingKeystream(to: hidden, at: 0) == Array("what lies behind the header".utf8)
        )
        let sealed = Self.bytes(
            hex: "77a0623c000102030405060708090a0bfd87c473da392314807ec8104d23179c90379ff43970db"
        )
        let values = ValueCipher(self.keys, salt: Array(0..<16))
        #expect(try Self.open(sealed, values) == Array("an item".utf8))
    }

    @Test("any part of a file can be read alone")
    func parts() {
        let cipher = FileCipher(self.keys)
        let text = [UInt8](0..<70)
        let hidden = cipher.applyingKeystream(to: text, at: 0)
        for start in text.indices {
            #expect(
                cipher.applyingKeystream(to: Array(hidden[start...]), at: start)
                    == Array(text[start...])
            )
        }
        #expect(FileCipher(self.keys).applyingKeystream(to: text, at: 0) != hidden)
    }

    @Test("a corrupt header is distinguished from a missing key")
    func headers() throws {
        let header = FileCipher(self.keys).header
        for index in header.indices {
            var rotten = header
            rotten[index] ^= 1
            #expect(try FileCipher(header: rotten, self.keys) == nil)
        }
        let other = KeyFile("b")
        let others = try Keychain(path: other.path)
        #expect(throws: KeyError.self) { try FileCipher(header: header, others) }
    }

    @Test("a value opens where it was sealed, and nowhere else", arguments: [0, 1, 16, 1_000])
    func places(length: Int) throws {
        let cipher = ValueCipher(self.keys)
        let value = [UInt8](repeating: 5, count: length)
        let sealed = cipher.encrypt(value, at: Array("place".utf8), partition: 7)
        #expect(try Self.open(sealed, cipher) == value)
        #expect(try Self.open(sealed, cipher, at: "other") == nil)
        #expect(try Self.open(sealed, cipher, partition: 8) == nil)
        #expect(try Self.open(sealed, ValueCipher(self.keys)) == nil)
        #expect(try Self.open(sealed, ValueCipher(self.keys, salt: cipher.salt)) == value)
        #expect(cipher.encrypt(value, at: Array("place".utf8), partition: 7) != sealed)
    }

    @Test("a value that was changed or cut does not open")
    func tampering() throws {
        let cipher = ValueCipher(self.keys)
        let sealed = cipher.encrypt([1, 2, 3], at: Array("place".utf8), partition: 7)
        for index in sealed.indices {
            var changed = sealed
            changed[index] ^= 1
            #expect((try? Self.open(changed, cipher)) == nil)
            #expect(try Self.open(Array(sealed[..<index]), cipher) == nil)
        }
        #expect(try Self.open(sealed, cipher) == [1, 2, 3])
    }

    @Test("after a rotation new values need the new key, and old ones still open")
    func rotation() throws {
        let cipher = ValueCipher(self.keys)
        let old = cipher.encrypt([1], at: Array("place".utf8), partition: 7)
        try Keychain.addKey(to: self.file.path)
        self.keys.reloadKeys()
        let new = cipher.encrypt([2], at: Array("place".utf8), partition: 7)
        #expect(try [Self.open(old, cipher), Self.open(new, cipher)] == [[1], [2]])
        let before = KeyFile()
        let thief = ValueCipher(try Keychain(path: before.path), salt: cipher.salt)
        #expect(try Self.open(old, thief) == [1])
        #expect(throws: KeyError.self) { try Self.open(new, thief) }
    }

    @Test("values decrypt with more partitions than the key cache holds")
    func manyPartitions() throws {
        let cipher = ValueCipher(self.keys)
        let sealed = (0..<1_100).map { cipher.encrypt([9], at: Array("place".utf8), partition: $0) }
        for (partition, value) in sealed.enumerated() {
            #expect(try Self.open(value, cipher, partition: UInt64(partition)) == [9])
        }
    }
}
