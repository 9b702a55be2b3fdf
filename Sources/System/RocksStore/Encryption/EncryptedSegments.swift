public import Ciphers
public import Journaling
public import PartitionStore

/// Encrypts each journal segment with its own key, described by a header in the file's first page.
public final class EncryptedSegments: SegmentFiles {
    private let files: any SegmentFiles
    private let keys: Keychain
    private let isSynced: Bool
    private var ciphers: [UInt64: FileCipher] = [:]

    /// The header takes a full page, to keep the journal's writes page-aligned.
    private static let start = 4_096

    public init(_ files: any SegmentFiles, _ keys: Keychain, isSynced: Bool) {
        self.files = files
        self.keys = keys
        self.isSynced = isSynced
    }

    public func list() throws(StoreError) -> [UInt64] { try self.files.list() }
    public func sync(_ number: UInt64) throws(StoreError) { try self.files.sync(number) }
    public func trimSpareFiles(to count: Int) { self.files.trimSpareFiles(to: count) }

    public func create(_ number: UInt64, bytes: Int) throws(StoreError) {
        self.keys.reloadKeys()
        let cipher = FileCipher(self.keys)
        try self.files.create(number, bytes: Self.start + bytes)
        try self.files.write(cipher.header, to: number, at: 0)
        // Sync the header first, or a power failure could leave blocks that cannot be decrypted.
        if self.isSynced { try self.files.sync(number) }
        self.ciphers[number] = cipher
    }

    public func write(_ number: UInt64, at offset: Int, _ bytes: UnsafeRawBufferPointer)
        throws(StoreError)
    {
        guard let cipher = try self.loadCipher(forSegment: number) else {
            throw Self.corruptionError(segment: number)
        }
        let hidden = cipher.applyingKeystream(to: Array(bytes), at: offset)
        try self.files.write(hidden, to: number, at: Self.start + offset)
    }

    public func read(_ number: UInt64, at offset: Int, count: Int) throws(StoreError) -> [UInt8] {
        let bytes = try self.files.read(number, at: Self.start + offset, count: count)
        return try self.loadCipher(forSegment: number)?.applyingKeystream(to: bytes, at: offset)
            ?? []
    }

    public func remove(_ number: UInt64) {
        self.ciphers[number] = nil
        self.files.remove(number)
    }

    /// Returns a segment's cipher, or nil if the segment was created but never written.
    private func loadCipher(forSegment number: UInt64) throws(StoreError) -> FileCipher? {
        if let cipher = self.ciphers[number] { return cipher }
        let header = try self.files.read(number, at: 0, count: FileCipher.headerBytes)
        do throws(KeyError) {
            self.ciphers[number] = try FileCipher(header: header, self.keys)
        } catch {
            throw .io("segment \(number) of the log is \(error.message)")
        }
        // Treating a headerless segment as empty would drop its acknowledged writes.
        if self.ciphers[number] == nil, try !self.isSegmentAllZeros(number) {
            throw Self.corruptionError(segment: number)
        }
        return self.ciphers[number]
    }

    private func isSegmentAllZeros(_ number: UInt64) throws(StoreError) -> Bool {
        var offset = 0
        while true {
            let bytes = try self.files.read(number, at: offset, count: 1 << 20)
            guard !bytes.isEmpty, bytes.allSatisfy({ $0 == 0 }) else { return bytes.isEmpty }
            offset += bytes.count
        }
    }

    private static func corruptionError(segment number: UInt64) -> StoreError {
        .corrupt("segment \(number) of the log does not name its key; \(rebuildAdvice)")
    }
}
