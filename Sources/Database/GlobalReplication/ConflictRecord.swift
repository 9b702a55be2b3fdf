public import Primitives

/// An entry of the conflict ledger: an acknowledged write that last-writer-wins discarded.
///
/// DynamoDB never reports a lost write. Atoll keeps both versions so that experiments can show
/// them.
public struct ConflictRecord: Equatable, Sendable {
    /// The causal relation between the loser and the winner.
    public enum CausalRelation: UInt8, Sendable {
        /// Neither writer had seen the other's write: a true conflict.
        case concurrent = 0
        /// The loser causally followed the winner, but clock skew gave it the smaller timestamp.
        ///
        /// This happens only with wall-clock timestamps.
        case skewInversion = 1
    }

    /// The value that a write stored or would have stored.
    public enum ItemImage: Equatable, Sendable {
        case deletion
        case item([UInt8])
        /// A larger image, of which only the size is kept.
        case omitted(size: Int)
    }

    /// Larger images are not kept.
    public static let imageBytesMax = 4_096

    public var table: String
    /// The item's encoded key.
    public var key: [UInt8]
    public var winner: HybridTimestamp
    public var loser: HybridTimestamp
    /// The nanoseconds by which each timestamp was ahead of the unskewed clock, if known.
    public var winnerLead: Int64?
    public var loserLead: Int64?
    public var relation: CausalRelation
    /// The region that resolved the conflict; every region picks the same winner.
    public var decidedBy: RegionID
    public var decidedAt: Instant
    /// The unskewed time of resolution if known, and otherwise the node's wall-clock time.
    public var decidedAtWall: WallTime
    public var winnerImage: ItemImage
    public var loserImage: ItemImage
    /// The transactions that made the writes, if any.
    public var winnerTransaction: OriginTransactionInfo?
    public var loserTransaction: OriginTransactionInfo?

    public init(
        table: String,
        key: [UInt8],
        winner: HybridTimestamp,
        loser: HybridTimestamp,
        winnerLead: Int64? = nil,
        loserLead: Int64? = nil,
        relation: CausalRelation,
        decidedBy: RegionID,
        decidedAt: Instant,
        decidedAtWall: WallTime,
        winnerImage: ItemImage,
        loserImage: ItemImage
    ) {
        self.table = table
        self.key = key
        self.winner = winner
        self.loser = loser
        self.winnerLead = winnerLead
        self.loserLead = loserLead
        self.relation = relation
        self.decidedBy = decidedBy
        self.decidedAt = decidedAt
        self.decidedAtWall = decidedAtWall
        self.winnerImage = winnerImage
        self.loserImage = loserImage
    }

    /// Returns the ledger's form of an image; nil means a deletion.
    public static func sizeLimitedImage(_ image: [UInt8]?) -> ItemImage {
        guard let image else { return .deletion }
        return image.count <= self.imageBytesMax ? .item(image) : .omitted(size: image.count)
    }

    public func encode(into writer: inout ByteWriter) {
        writer.writeString(self.table)
        writer.writeSizedBytes(self.key)
        self.winner.encode(into: &writer)
        self.loser.encode(into: &writer)
        for lead in [self.winnerLead, self.loserLead] {
            writer.writeOptional(lead) { $0.writeU64(UInt64(bitPattern: $1)) }
        }
        writer.writeU8(self.relation.rawValue)
        writer.writeU8(self.decidedBy.rank)
        writer.writeU64(self.decidedAt.nanoseconds)
        writer.writeU64(self.decidedAtWall.nanoseconds)
        self.winnerImage.encode(into: &writer)
        self.loserImage.encode(into: &writer)
        for tag in [self.winnerTransaction, self.loserTransaction] {
            writer.writeBool(tag != nil)
            tag?.encode(into: &writer)
        }
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.table = try reader.readString()
        self.key = try reader.readSizedBytes()
        self.winner = try HybridTimestamp(from: &reader)
        self.loser = try HybridTimestamp(from: &reader)
        self.winnerLead = try reader.readBool() ? Int64(bitPattern: try reader.readU64()) : nil
        self.loserLead = try reader.readBool() ? Int64(bitPattern: try reader.readU64()) : nil
        guard let relation = CausalRelation(rawValue: try reader.readU8()) else {
            throw DecodingError(offset: reader.offset - 1)
        }
        self.relation = relation
        self.decidedBy = RegionID(try reader.readU8())
        self.decidedAt = Instant(nanoseconds: try reader.readU64())
        self.decidedAtWall = try reader.readWallTime()
        self.winnerImage = try ItemImage(from: &reader)
        self.loserImage = try ItemImage(from: &reader)
        self.winnerTransaction =
            try reader.readBool() ? try OriginTransactionInfo(from: &reader) : nil
        self.loserTransaction =
            try reader.readBool() ? try OriginTransactionInfo(from: &reader) : nil
    }
}

extension ConflictRecord.ItemImage {
    fileprivate func encode(into writer: inout ByteWriter) {
        switch self {
        case .deletion: writer.writeU8(0)
        case .item(let bytes):
            writer.writeU8(1)
            writer.writeSizedBytes(bytes)
        case .omitted(let size):
            writer.writeU8(2)
            writer.writeVarint(UInt64(size))
        }
    }

    fileprivate init(from reader: inout ByteReader) throws(DecodingError) {
        switch try reader.readU8() {
        case 0: self = .deletion
        case 1: self = .item(try reader.readSizedBytes())
        case 2:
            let size = try reader.readVarint()
            guard size <= 1 << 32 else { throw DecodingError(offset: reader.offset) }
            self = .omitted(size: Int(size))
        default: throw DecodingError(offset: reader.offset - 1)
        }
    }
}
