public import Primitives

/// How a partition's changes are kept for restores, as its own log has it.
///
/// While it is archived every entry that changes items carries a **moment**, from which the change
/// counts. Moments are those of a hybrid clock of their own: the machine's time, which no fault
/// skews, held above all that the partition has promised. Stamps would not do: a region whose clock
/// is ahead drags them along, and another region's write has one from before it was here.
public struct Archiving: Equatable, Sendable {
    /// The archive; nil while there is none.
    public private(set) var id: UInt64?
    /// The newest catalog that had a say: an older copy of it changes nothing any more.
    public private(set) var catalog: UInt64 = 0
    /// The entry that began it; of an heir, the one that opened the partition.
    public private(set) var start: UInt64 = 0
    /// The vault has the log up to this entry, or never needs it.
    public private(set) var cursor: UInt64 = 0
    /// No change so far counts from a later moment.
    public private(set) var latest = WallTime(nanoseconds: 0)
    /// The **watermark**: every change that counts at this moment is in the log by now.
    public private(set) var watermark = WallTime(nanoseconds: 0)
    /// The partitions in whose archived logs its keys were before.
    public private(set) var parents: [PartitionID] = []

    public init() {}

    /// That of an heir which opens with a log entry.
    init(inheriting parents: [(id: PartitionID, archiving: Archiving)], at index: UInt64) {
        guard let newest = parents.map(\.archiving).max(by: { $0.catalog < $1.catalog }) else {
            return
        }
        self.id = newest.id
        self.catalog = newest.catalog
        self.start = index
        self.cursor = index
        self.latest = parents.reduce(self.latest) { max($0, $1.archiving.latest) }
        self.watermark = parents.reduce(self.watermark) { max($0, $1.archiving.watermark) }
        self.parents = parents.filter { $0.archiving.id == newest.id }.map(\.id)
    }

    mutating func follow(_ command: ArchiveCommand, at index: UInt64) {
        switch command {
        case .switched(let id, let catalog, let time):
            self.id = id
            self.catalog = catalog
            self.start = index
            self.cursor = index
            self.parents = []
            self.note(time)
        case .reached(let watermark, let cursor):
            self.watermark = max(self.watermark, watermark)
            self.cursor = max(self.cursor, cursor)
            self.note(watermark)
        }
    }

    mutating func note(_ moment: WallTime) { self.latest = max(self.latest, moment) }

    /// The moment of the next change; that of a transaction counts from when it was decided.
    mutating func issue(now: WallTime, decidedAt: WallTime?) -> WallTime {
        let least = WallTime(nanoseconds: self.watermark.nanoseconds + 1)
        let moment = max(decidedAt ?? max(now, self.latest), least)
        self.note(moment)
        return moment
    }

    func encode(into writer: inout ByteWriter) {
        writer.optional(self.id) { $0.varint($1) }
        writer.varint(self.catalog)
        writer.varint(self.start)
        writer.varint(self.cursor)
        writer.u64(self.latest.nanoseconds)
        writer.u64(self.watermark.nanoseconds)
        writer.list(self.parents) { $0.partition($1) }
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        self.id = try reader.optionalVarint()
        self.catalog = try reader.varint()
        self.start = try reader.varint()
        self.cursor = try reader.varint()
        self.latest = try reader.time()
        self.watermark = try reader.time()
        for _ in 0..<(try reader.count()) { self.parents.append(try reader.partition()) }
    }
}

/// What a log entry does to a partition's ``Archiving``.
public enum ArchiveCommand: Equatable, Sendable {
    /// Changes go into this archive from here on, or into none.
    case switched(UInt64?, catalog: UInt64, at: WallTime)
    /// Raises the watermark, and puts on record how far the vault has the log.
    case reached(WallTime, cursor: UInt64)

    func encode(into writer: inout ByteWriter) {
        switch self {
        case .switched(let id, let catalog, let time):
            writer.u8(1)
            writer.optional(id) { $0.varint($1) }
            writer.varint(catalog)
            writer.u64(time.nanoseconds)
        case .reached(let watermark, let cursor):
            writer.u8(2)
            writer.u64(watermark.nanoseconds)
            writer.varint(cursor)
        }
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        switch try reader.u8() {
        case 1:
            let id = try reader.optionalVarint()
            self = .switched(id, catalog: try reader.varint(), at: try reader.time())
        case 2: self = .reached(try reader.time(), cursor: try reader.varint())
        default: throw DecodingError(offset: reader.offset - 1)
        }
    }
}
