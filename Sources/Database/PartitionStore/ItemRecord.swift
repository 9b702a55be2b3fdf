public import DataModel
public import GlobalReplication
public import Primitives

/// One version of an item, as encoded in the store, the log and the overlay.
///
/// ```
/// flags u8 | timestamp 9 | hash u64 | size u32 | [other timestamps] | [transaction 17] | item
/// ```
///
/// The hash contributes to the partition's digest, and the size is the item's size in DynamoDB.
/// Both are stored so that a write need not parse the version it replaces. A tombstone has no item
/// and a zero size and hash, so digests cover only live items.
///
/// The type holds only the validated bytes and reads each field in place. A record is therefore one
/// pointer, and cheap to copy into commands and overlays.
public struct ItemRecord: Equatable, Sendable {
    private static let tombstoneFlag: UInt8 = 1
    private static let othersFlag: UInt8 = 2
    private static let transactionFlag: UInt8 = 4
    private static let flagsMax = Self.tombstoneFlag | Self.othersFlag | Self.transactionFlag
    private static let headerSize = 1 + HybridTimestamp.encodedSize + 8 + 4

    /// The encoded record.
    public let bytes: [UInt8]

    public var timestamp: HybridTimestamp { self.readTimestamp(at: 1) }

    /// The timestamp and its causal past; allocates if other regions have written the item.
    public var version: VersionVector {
        guard self.hasFlag(Self.othersFlag) else { return VersionVector(self.timestamp) }
        var reader = ByteReader(self.bytes, in: Self.headerSize..<self.bytes.count)
        guard let version = try? VersionVector(timestamp: self.timestamp, othersFrom: &reader)
        else {
            preconditionFailure("a validated record has a malformed version vector")
        }
        return version
    }

    /// The record's contribution to its digest bucket.
    public var hash: UInt64 {
        UInt64(littleEndian: self.readInteger(at: 1 + HybridTimestamp.encodedSize))
    }

    /// The item's size as DynamoDB counts it; zero for a tombstone.
    public var size: Int { Int(UInt32(littleEndian: self.readInteger(at: Self.headerSize - 4))) }

    public var isTombstone: Bool { self.hasFlag(Self.tombstoneFlag) }

    /// The transaction that made this version, if any.
    public var transaction: OriginTransactionInfo? {
        guard self.hasFlag(Self.transactionFlag) else { return nil }
        var reader = ByteReader(self.bytes, in: self.othersEnd..<self.bytes.count)
        guard let tag = try? OriginTransactionInfo(from: &reader) else {
            preconditionFailure("a validated record has a malformed transaction tag")
        }
        return tag
    }

    private var othersEnd: Int {
        guard self.hasFlag(Self.othersFlag) else { return Self.headerSize }
        return Self.headerSize + 1 + Int(self.bytes[Self.headerSize]) * HybridTimestamp.encodedSize
    }

    private var imageStart: Int {
        self.othersEnd
            + (self.hasFlag(Self.transactionFlag) ? OriginTransactionInfo.encodedSize : 0)
    }

    private func hasFlag(_ flag: UInt8) -> Bool { self.bytes[0] & flag != 0 }

    private func readTimestamp(at offset: Int) -> HybridTimestamp {
        let time = UInt64(littleEndian: self.readInteger(at: offset))
        return HybridTimestamp(time: time, region: RegionID(self.bytes[offset + 8]))
    }

    private func readInteger<Integer: FixedWidthInteger & BitwiseCopyable>(at offset: Int)
        -> Integer
    {
        precondition(offset + MemoryLayout<Integer>.size <= self.bytes.count)
        return self.bytes.withUnsafeBytes {
            $0.loadUnaligned(fromByteOffset: offset, as: Integer.self)
        }
    }

    /// The transaction and region that wrote this version, or nil for a non-transactional write.
    public var origin: OriginatingTransaction? {
        self.transaction.map {
            OriginatingTransaction(transaction: $0, region: self.timestamp.region)
        }
    }

    /// Encodes a new version, or a tombstone if `image` is nil.
    public init(
        key: ItemKey,
        version: VersionVector,
        image: [UInt8]?,
        size: Int,
        transaction: OriginTransactionInfo? = nil
    ) {
        let hash =
            image.map { Self.digestHash(key: key.bytes, timestamp: version.timestamp, image: $0) }
            ?? 0
        let hasOthers = !version.others.isEmpty
        var extra = hasOthers ? 1 + version.others.count * HybridTimestamp.encodedSize : 0
        if transaction != nil { extra += OriginTransactionInfo.encodedSize }
        var writer = ByteWriter(reserving: Self.headerSize + extra + (image?.count ?? 0))
        var flags = image == nil ? Self.tombstoneFlag : 0
        if hasOthers { flags |= Self.othersFlag }
        if transaction != nil { flags |= Self.transactionFlag }
        writer.writeU8(flags)
        version.timestamp.encode(into: &writer)
        writer.writeU64(hash)
        writer.writeU32(UInt32(size))
        if hasOthers { version.encodeOtherRegions(into: &writer) }
        transaction?.encode(into: &writer)
        if let image { writer.writeRawBytes(image) }
        self.bytes = writer.bytes
    }

    /// Decodes only the item and its size, or returns nil for a tombstone.
    ///
    /// Queries use this to avoid copying the rest of the record.
    static func decodeItem(
        from record: UnsafeRawBufferPointer
    ) throws(StoreError) -> (item: Item, size: Int)? {
        guard record.count >= self.headerSize, record[0] <= self.flagsMax else {
            throw self.newerFormatError(record.first)
                ?? .corrupt("an item record of \(record.count) bytes")
        }
        let isTombstone = record[0] & self.tombstoneFlag != 0
        var start = self.headerSize
        if record[0] & self.othersFlag != 0 {
            guard record.count > start else { throw .corrupt("item record at byte \(start)") }
            start += 1 + Int(record[start]) * HybridTimestamp.encodedSize
        }
        if record[0] & self.transactionFlag != 0 { start += OriginTransactionInfo.encodedSize }
        guard record.count > start || isTombstone && record.count == start else {
            throw .corrupt("item record at byte \(start)")
        }
        guard !isTombstone else { return nil }
        let size = record.loadUnaligned(fromByteOffset: self.headerSize - 4, as: UInt32.self)
        let image = UnsafeRawBufferPointer(rebasing: record[start...])
        return (Item(trusted: Array(image)), Int(UInt32(littleEndian: size)))
    }

    /// Decodes only the ``decodeOrigin`` of an encoded record.
    static func decodeOrigin(from record: UnsafeRawBufferPointer) -> OriginatingTransaction? {
        guard record.count > self.headerSize, record[0] & self.transactionFlag != 0 else {
            return nil
        }
        var start = self.headerSize
        if record[0] & self.othersFlag != 0 {
            start += 1 + Int(record[start]) * HybridTimestamp.encodedSize
        }
        let end = start + OriginTransactionInfo.encodedSize
        guard record.count >= end else { return nil }
        // Only these bytes are copied, not the item.
        var timestamp = ByteReader(Array(record[1..<1 + HybridTimestamp.encodedSize]))
        var tag = ByteReader(Array(record[start..<end]))
        guard let region = try? HybridTimestamp(from: &timestamp).region,
            let transaction = try? OriginTransactionInfo(from: &tag)
        else { return nil }
        return OriginatingTransaction(transaction: transaction, region: region)
    }

    /// Validates the header of an encoded record.
    ///
    /// The image is trusted: it was validated on arrival, and the store checksums its blocks.
    public init(_ bytes: [UInt8]) throws(StoreError) {
        self.bytes = bytes
        guard let offset = self.malformedOffset else { return }
        throw Self.newerFormatError(bytes.first) ?? .corrupt("item record at byte \(offset)")
    }

    /// The offset of the first field that is truncated or invalid; nil for a valid record.
    private var malformedOffset: Int? {
        let count = self.bytes.count
        guard count >= Self.headerSize, self.bytes[0] <= Self.flagsMax else { return 0 }
        if self.hasFlag(Self.othersFlag) {
            guard count > Self.headerSize, count >= self.othersEnd else { return Self.headerSize }
            var previous = -1
            for offset in stride(
                from: Self.headerSize + 1,
                to: self.othersEnd,
                by: HybridTimestamp.encodedSize
            ) {
                // As ``VersionVector`` requires: ascending regions, without the record's own.
                let region = self.readTimestamp(at: offset).region
                guard Int(region.rank) > previous, region != self.timestamp.region else {
                    return offset
                }
                previous = Int(region.rank)
            }
        }
        let start = self.imageStart
        return (self.isTombstone ? count == start : count > start) ? nil : start
    }

    private static func newerFormatError(_ flags: UInt8?) -> StoreError? {
        guard let flags, flags > self.flagsMax else { return nil }
        return .newerFormat("an item record with the flags \(flags)")
    }

    public init(_ buffer: UnsafeRawBufferPointer) throws(StoreError) {
        try self.init(Array(buffer))
    }

    /// The packed item, or nil for a tombstone.
    public var image: [UInt8]? { self.isTombstone ? nil : Array(self.bytes[self.imageStart...]) }

    /// The bytes of ``image`` in the record's own buffer.
    var imageSlice: ArraySlice<UInt8>? { self.isTombstone ? nil : self.bytes[self.imageStart...] }

    /// The length of ``image``, computed without copying it.
    var imageSize: Int { self.isTombstone ? 0 : self.bytes.count - self.imageStart }

    /// Whether both hold the same item; neither is a tombstone.
    func hasSameImage(as other: ItemRecord) -> Bool {
        self.withImage { own in other.withImage { ByteComparison.areEqual(own, $0) } }
    }

    /// Calls `body` with the packed item in place; the buffer is empty for a tombstone.
    func withImage<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
        self.bytes.withUnsafeBytes {
            body(UnsafeRawBufferPointer(rebasing: $0[self.imageStart...]))
        }
    }

    public var item: Item? { self.image.map { Item(trusted: $0) } }

    /// Returns a version's digest hash, which is the same in every region.
    public static func digestHash(key: [UInt8], timestamp: HybridTimestamp, image: [UInt8])
        -> UInt64
    {
        let seed = timestamp.time &* 0x9E37_79B1_85EB_CA87 &+ UInt64(timestamp.region.rank)
        return XXHash64.hash(image, seed: XXHash64.hash(key, seed: seed))
    }

    /// Whether the stored hash is that of the stored image.
    public func hashMatches(_ key: ItemKey) -> Bool {
        self.hash
            == (self.image.map {
                Self.digestHash(key: key.bytes, timestamp: self.timestamp, image: $0)
            } ?? 0)
    }
}

/// The transaction and region that wrote a version.
public struct OriginatingTransaction: Equatable, Sendable {
    public var transaction: OriginTransactionInfo
    public var region: RegionID
}
