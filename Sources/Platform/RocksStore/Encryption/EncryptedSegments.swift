public import Ciphers
public import Journaling
public import PartitionStore

/// The segments of a journal, each encrypted under a key of its own behind a page with its header.
public final class EncryptedSegments: SegmentFiles {
    private let files: any SegmentFiles
    private let keys: Keychain
    private let isSynced: Bool
    private var ciphers: [UInt64: FileCipher] = [:]

    /// A whole page, so that those of the journal stay those of the file.
    private static let start = 4_096

    public init(_ files: any SegmentFiles, _ keys: Keychain, isSynced: Bool) {
        self.files = files
        self.keys = keys
        self.isSynced = isSynced
    }

    public func list() throws(StoreError) -> [UInt64] { try self.files.list() }
    public func sync(_ number: UInt64) throws(StoreError) { try self.files.sync(number) }
    public func trimSpares(to count: Int) { self.files.trimSpares(to: count) }

    public func create(_ number: UInt64, bytes: Int) throws(StoreError) {
        self.keys.refresh()
        let cipher = FileCipher(self.keys)
        try self.files.create(number, bytes: Self.start + bytes)
        try self.files.write(cipher.header, to: number, at: 0)
        // Or a power cut could leave blocks without a header, which is damage.
        if self.isSynced { try self.files.sync(number) }
        self.ciphers[number] = cipher
    }

    public func write(_ number: UInt64, at offset: Int, _ bytes: UnsafeRawBufferPointer)
        throws(StoreError)
    {
        guard let cipher = try self.cipher(number) else { throw Self.damage(number) }
        let hidden = cipher.applied(to: Array(bytes), at: offset)
        try self.files.write(hidden, to: number, at: Self.start + offset)
    }

    public func read(_ number: UInt64, at offset: Int, count: Int) throws(StoreError) -> [UInt8] {
        let bytes = try self.files.read(number, at: Self.start + offset, count: count)
        return try self.cipher(number)?.applied(to: bytes, at: offset) ?? []
    }

    public func remove(_ number: UInt64) {
        self.ciphers[number] = nil
        self.files.remove(number)
    }

    /// Nil for a segment that was made, and never written to.
    private func cipher(_ number: UInt64) throws(StoreError) -> FileCipher? {
        if let cipher = self.ciphers[number] { return cipher }
        let header = try self.files.read(number, at: 0, count: FileCipher.headerBytes)
        do throws(KeyError) {
            self.ciphers[number] = try FileCipher(header: header, self.keys)
        } catch {
            throw .io("segment \(number) of the log is \(error.message)")
        }
        // Taken for empty it would be dropped, with all that was promised in it.
        if self.ciphers[number] == nil, try !self.isBlank(number) { throw Self.damage(number) }
        return self.ciphers[number]
    }

    private func isBlank(_ number: UInt64) throws(StoreError) -> Bool {
        var offset = 0
        while true {
            let bytes = try self.files.read(number, at: offset, count: 1 << 20)
            guard !bytes.isEmpty, bytes.allSatisfy({ $0 == 0 }) else { return bytes.isEmpty }
            offset += bytes.count
        }
    }

    private static func damage(_ number: UInt64) -> StoreError {
        .corrupt("segment \(number) of the log does not name its key; \(refillAdvice)")
    }
}
