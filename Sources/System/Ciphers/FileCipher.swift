import CCrypto
import OperatingSystem
import Primitives

/// Encrypts one file with AES-256 in counter mode, so that any range can be read alone.
///
/// Each file has its own key. The layout is:
///
/// `"atollenc" | master key id u32 | salt 16 | checksum u32 | ciphertext`
///
/// The cipher does not authenticate the data; the file's contents have their own checksums.
public struct FileCipher: Sendable {
    public static let headerBytes = 32
    private static let magic = Array("atollenc".utf8)

    /// The header bytes at the start of the file.
    public let header: [UInt8]
    private let key: [UInt8]

    /// Creates a cipher for a new file.
    public init(_ keys: Keychain) {
        let master = keys.current
        let fields = Self.magic + master.id.bigEndianBytes + randomBytes(16)
        self.header = fields + CRC32.checksum(fields).bigEndianBytes
        self.key = master.deriveKey(for: self.header)
    }

    /// Creates a cipher from a file's header, or returns nil if the header is invalid.
    ///
    /// - Throws: if the master key is missing, which does not mean that the file is corrupt.
    public init?(header: [UInt8], _ keys: Keychain) throws(KeyError) {
        guard Self.isHeader(header) else { return nil }
        self.header = header
        self.key = try keys.key(withID: header[8..<12].reduce(0) { $0 << 8 | UInt32($1) })
            .deriveKey(for: header)
    }

    /// Reads the header bytes of an open file; returns fewer if it is short or unreadable.
    public static func readHeader(of file: Int32) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: self.headerBytes)
        let count = pread(file, &bytes, bytes.count, 0)
        return Array(bytes.prefix(max(0, count)))
    }

    public static func readHeader(at path: String) -> [UInt8] {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return [] }
        defer { close(file) }
        return self.readHeader(of: file)
    }

    public static func isHeader(_ bytes: [UInt8]) -> Bool {
        bytes.count == self.headerBytes && bytes.starts(with: self.magic)
            && bytes[28...].elementsEqual(CRC32.checksum(Array(bytes[..<28])).bigEndianBytes)
    }

    /// Encrypts or decrypts the bytes at a file offset; safe on any thread.
    public func applyKeystream(to bytes: UnsafeMutableRawBufferPointer, at offset: Int) {
        guard let start = bytes.baseAddress?.assumingMemoryBound(to: UInt8.self) else { return }
        let context = EVP_CIPHER_CTX_new()
        defer { EVP_CIPHER_CTX_free(context) }
        let counter = UInt64(0).bigEndianBytes + UInt64(offset / 16).bigEndianBytes
        let zeros = [UInt8](repeating: 0, count: 16)
        var (skipped, count) = (zeros, Int32(0))
        let isDone =
            EVP_EncryptInit_ex(context, EVP_aes_256_ctr(), nil, self.key, counter) == 1
            && EVP_EncryptUpdate(context, &skipped, &count, zeros, Int32(offset % 16)) == 1
            && EVP_EncryptUpdate(context, start, &count, start, Int32(bytes.count)) == 1
        precondition(isDone, "OpenSSL has no AES")
    }

    public func applyingKeystream(to bytes: consuming [UInt8], at offset: Int) -> [UInt8] {
        var bytes = bytes
        bytes.withUnsafeMutableBytes { self.applyKeystream(to: $0, at: offset) }
        return bytes
    }
}
