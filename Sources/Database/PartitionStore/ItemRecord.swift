public import DataModel
public import GlobalReplication
public import Primitives

/// One version of an item as the store, the log and the overlay hold it.
///
/// ```
/// flags u8 | stamp 9 | hash u64 | size u32 | [other stamps] | [transaction 17] | packed item
/// ```
///
/// The hash sums into the partition's digest and the size is the item's as DynamoDB counts it; both
/// stand in the record so that a write need not walk the version that it replaces. A tombstone has
/// neither item nor size, and a hash of zero: digests tell live items only.
///
/// The type stores only the encoded bytes, which its initializers validate, and reads each field in
/// place. A record is therefore one pointer, and cheap to copy into commands and overlays.
public struct ItemRecord: Equatable, Sendable {
    private static let tombstoneFlag: UInt8 = 1
    private static let othersFlag: UInt8 = 2
    private static let transactionFlag: UInt8 = 4
    private static let flagsMax = Self.tombstoneFlag | Self.othersFlag | Self.transactionFlag
    private static let headerSize = 1 + Stamp.encodedSize + 8 + 4

    /// The encoded record.
    public let bytes: [UInt8]

    public var stamp: Stamp { self.stamp(at: 1) }

    /// The stamp and its causal past; allocates if other regions have written the item.
    public var version: VersionVector {
        guard self.has(Self.othersFlag) else { return VersionVector(self.stamp) }
        var reader = ByteReader(self.bytes, in: Self.headerSize..<self.bytes.count)
        guard let version = try? VersionVector(stamp: self.stamp, othersFrom: &reader) else {
            preconditionFailure("a validated record has a malformed version vector")
        }
        return version
    }

    /// What the record adds to its digest bucket.
    public var hash: UInt64 { UInt64(littleEndian: self.load(at: 1 + Stamp.encodedSize)) }

    /// The item's size as DynamoDB counts it; zero for a tombstone.
    public var size: Int { Int(UInt32(littleEndian: self.load(at: Self.headerSize - 4))) }

    public var isTombstone: Bool { self.has(Self.tombstoneFlag) }

    /// The transaction that made this version, if any.
    public var transaction: TransactionTag? {
        guard self.has(Self.transactionFlag) else { return nil }
        var reader = ByteReader(self.bytes, in: self.othersEnd..<self.bytes.count)
        guard let tag = try? TransactionTag(from: &reader) else {
            preconditionFailure("a validated record has a malformed transaction tag")
        }
        return tag
    }

    private var othersEnd: Int {
        guard self.has(Self.othersFlag) else { return Self.headerSize }
        return Self.headerSize + 1 + Int(self.bytes[Self.headerSize]) * Stamp.encodedSize
    }

    private var imageStart: Int {
        self.othersEnd + (self.has(Self.transactionFlag) ? TransactionTag.encodedSize : 0)
    }

    private func has(_ flag: UInt8) -> Bool { self.bytes[0] & flag != 0 }

    private func stamp(at offset: Int) -> Stamp {
        let time = UInt64(littleEndian: self.load(at: offset))
        return Stamp(time: time, region: RegionID(self.bytes[offset + 8]))
    }

    private func load<Integer: FixedWidthInteger & BitwiseCopyable>(at offset: Int) -> Integer {
        precondition(offset + MemoryLayout<Integer>.size <= self.bytes.count)
        return self.bytes.withUnsafeBytes {
            $0.loadUnaligned(fromByteOffset: offset, as: Integer.self)
        }
    }

    /// Nil for a version that no transaction made.
    public var origin: VersionOrigin? {
        self.transaction.map { VersionOrigin(transaction: $0, region: self.stamp.region) }
    }

    /// A new version; without an image a tombstone.
    public init(
        key: ItemKey,
        version: VersionVector,
        image: [UInt8]?,
        size: Int,
        transaction: TransactionTag? = nil
    ) {
        let hash = image.map { Self.hash(key.bytes, version.stamp, $0) } ?? 0
        let hasOthers = !version.others.isEmpty
        var extra = hasOthers ? 1 + version.others.count * Stamp.encodedSize : 0
        if transaction != nil { extra += TransactionTag.encodedSize }
        var writer = ByteWriter(reserving: Self.headerSize + extra + (image?.count ?? 0))
        var flags = image == nil ? Self.tombstoneFlag : 0
        if hasOthers { flags |= Self.othersFlag }
        if transaction != nil { flags |= Self.transactionFlag }
        writer.u8(flags)
        version.stamp.encode(into: &writer)
        writer.u64(hash)
        writer.u32(UInt32(size))
        if hasOthers { version.encodeOthers(into: &writer) }
        transaction?.encode(into: &writer)
        if let image { writer.raw(image) }
        self.bytes = writer.bytes
    }

    /// The item of an encoded record and its size, without the rest; nil for a tombstone.
    ///
    /// A page of a query takes nothing else of a record, and copies only the item.
    static func item(
        of record: UnsafeRawBufferPointer
    ) throws(StoreError) -> (item: Item, size: Int)? {
        guard record.count >= self.headerSize, record[0] <= self.flagsMax else {
            throw self.laterFormat(record.first)
                ?? .corrupt("an item record of \(record.count) bytes")
        }
        let isTombstone = record[0] & self.tombstoneFlag != 0
        var start = self.headerSize
        if record[0] & self.othersFlag != 0 {
            guard record.count > start else { throw .corrupt("item record at byte \(start)") }
            start += 1 + Int(record[start]) * Stamp.encodedSize
        }
        if record[0] & self.transactionFlag != 0 { start += TransactionTag.encodedSize }
        guard record.count > start || isTombstone && record.count == start else {
            throw .corrupt("item record at byte \(start)")
        }
        guard !isTombstone else { return nil }
        let size = record.loadUnaligned(fromByteOffset: self.headerSize - 4, as: UInt32.self)
        let image = UnsafeRawBufferPointer(rebasing: record[start...])
        return (Item(trusted: Array(image)), Int(UInt32(littleEndian: size)))
    }

    /// The transaction that made the version of an encoded record, and its region; nil for most.
    static func origin(of record: UnsafeRawBufferPointer) -> VersionOrigin? {
        guard record.count > self.headerSize, record[0] & self.transactionFlag != 0 else {
            return nil
        }
        var start = self.headerSize
        if record[0] & self.othersFlag != 0 { start += 1 + Int(record[start]) * Stamp.encodedSize }
        let end = start + TransactionTag.encodedSize
        guard record.count >= end else { return nil }
        // Only these bytes are copied, not the item.
        var stamp = ByteReader(Array(record[1..<1 + Stamp.encodedSize]))
        var tag = ByteReader(Array(record[start..<end]))
        guard let region = try? Stamp(from: &stamp).region,
            let transaction = try? TransactionTag(from: &tag)
        else { return nil }
        return VersionOrigin(transaction: transaction, region: region)
    }

    /// Reads a record back.
    ///
    /// The image is trusted: it was validated when it came in and the store checks its blocks.
    public init(_ bytes: [UInt8]) throws(StoreError) {
        self.bytes = bytes
        guard let offset = self.malformedOffset else { return }
        throw Self.laterFormat(bytes.first) ?? .corrupt("item record at byte \(offset)")
    }

    /// The offset of the first field that is truncated or invalid; nil for a valid record.
    private var malformedOffset: Int? {
        let count = self.bytes.count
        guard count >= Self.headerSize, self.bytes[0] <= Self.flagsMax else { return 0 }
        if self.has(Self.othersFlag) {
            guard count > Self.headerSize, count >= self.othersEnd else { return Self.headerSize }
            var previous = -1
            for offset in stride(
                from: Self.headerSize + 1,
                to: self.othersEnd,
                by: Stamp.encodedSize
            ) {
                // As ``VersionVector`` requires: ascending regions, without the record's own.
                let region = self.stamp(at: offset).region
                guard Int(region.rank) > previous, region != self.stamp.region else {
                    return offset
                }
                previous = Int(region.rank)
            }
        }
        let start = self.imageStart
        return (self.isTombstone ? count == start : count > start) ? nil : start
    }

    private static func laterFormat(_ flags: UInt8?) -> StoreError? {
        guard let flags, flags > self.flagsMax else { return nil }
        return .later("an item record with the flags \(flags)")
    }

    public init(_ buffer: UnsafeRawBufferPointer) throws(StoreError) {
        try self.init(Array(buffer))
    }

    /// The packed item, or nil for a tombstone.
    public var image: [UInt8]? { self.isTombstone ? nil : Array(self.bytes[self.imageStart...]) }

    /// The bytes of ``image``, without making it.
    var imageSize: Int { self.isTombstone ? 0 : self.bytes.count - self.imageStart }

    /// Whether both hold the same item; neither is a tombstone.
    func hasSameImage(as other: ItemRecord) -> Bool {
        self.withImage { own in other.withImage { ByteOrder.areEqual(own, $0) } }
    }

    /// Reads the packed item where it lies; a tombstone has no bytes.
    func withImage<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
        self.bytes.withUnsafeBytes {
            body(UnsafeRawBufferPointer(rebasing: $0[self.imageStart...]))
        }
    }

    public var item: Item? { self.image.map { Item(trusted: $0) } }

    /// What a version adds to its digest bucket: the same in every region that stores it.
    public static func hash(_ key: [UInt8], _ stamp: Stamp, _ image: [UInt8]) -> UInt64 {
        let seed = stamp.time &* 0x9E37_79B1_85EB_CA87 &+ UInt64(stamp.region.rank)
        return XXHash64.hash(image, seed: XXHash64.hash(key, seed: seed))
    }

    /// Whether the stored hash is that of the stored image.
    public func hashMatches(_ key: ItemKey) -> Bool {
        self.hash == (self.image.map { Self.hash(key.bytes, self.stamp, $0) } ?? 0)
    }
}

/// The transaction that made a version, and where that was.
public struct VersionOrigin: Equatable, Sendable {
    public var transaction: TransactionTag
    public var region: RegionID
}
