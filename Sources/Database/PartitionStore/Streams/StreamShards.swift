public import Primitives

/// One stream of a table: the time at which it was enabled, which is its label, too.
public struct StreamID: Hashable, Comparable, Sendable {
    public var enabledAt: WallTime

    public init(_ enabledAt: WallTime) { self.enabledAt = enabledAt }

    public static func < (lhs: Self, rhs: Self) -> Bool { lhs.enabledAt < rhs.enabledAt }
}

/// A stretch of a partition's log that a stream shows.
public struct StreamShard: Equatable, Sendable {
    public let stream: StreamID
    public let images: StreamImages
    /// Rises from shard to shard: consumers list them in this order.
    public let openedAt: WallTime
    /// In the order of their keys; at least one.
    public let strands: [ShardStrand]
    /// See ``StreamShards/offset``.
    public let offset: UInt64
    /// The log entry that opened it; its changes come behind that.
    public let start: UInt64
    /// The log entry that closed it, and when; nil while changes come in.
    public internal(set) var end: UInt64?
    public internal(set) var closedAt: WallTime?
    /// No shard of the partition had anything before.
    public var isFirst: Bool { self.bytesBefore == 0 && self.offset == 0 }

    /// The number that consumers know a place by: it rises from a parent to its children.
    public func sequence(of position: StreamPosition) -> UInt64 {
        position.number + StreamPosition(entry: self.offset).number
    }

    /// The way back; a number of an ancestor stands before every entry.
    public func position(of sequence: UInt64) -> StreamPosition {
        StreamPosition(number: sequence - min(sequence, StreamPosition(entry: self.offset).number))
    }

    /// What the partition had written into shards when this one was opened, in bytes.
    let bytesBefore: UInt64

    public func encode(into writer: inout ByteWriter) {
        writer.u64(self.stream.enabledAt.nanoseconds)
        writer.u8(self.images.rawValue)
        writer.u64(self.openedAt.nanoseconds)
        writer.list(self.strands) { $1.encode(into: &$0) }
        writer.varint(self.offset)
        writer.varint(self.start)
        writer.varint(self.bytesBefore)
        writer.optional(self.end) { $0.varint($1) }
        guard self.end != nil else { return }
        writer.u64(self.closedAt?.nanoseconds ?? 0)
    }

}

extension StreamShard {
    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.stream = StreamID(try reader.time())
        self.images = StreamImages(rawValue: try reader.u8())
        self.openedAt = try reader.time()
        let strands = try reader.list(ShardStrand.init(from:))
        guard (1...ShardStrand.countMax).contains(strands.count) else {
            throw DecodingError(offset: reader.offset)
        }
        self.strands = strands
        self.offset = try reader.varint()
        self.start = try reader.varint()
        self.bytesBefore = try reader.varint()
        self.end = try reader.optionalVarint()
        guard self.end != nil else { return }
        self.closedAt = try reader.time()
    }

}

/// What an entry does to a partition's shards: it closes the open one, opens another, forgets old
/// ones; each if it says so.
struct StreamCommand: Equatable, Sendable {
    struct Opening: Equatable, Sendable {
        var stream: StreamID
        var images: StreamImages
    }

    var at: WallTime
    /// The catalog that wanted it so: an older copy of it changes nothing any more.
    var catalog: UInt64
    var closes = false
    var opening: Opening?
    /// Shards that begin before this entry are forgotten.
    var keptFrom: UInt64 = 0
    /// Some of them although their time is not over: others need the room.
    var isEarly = false
    /// The table was deleted: no change follows, and no item is left.
    var seals = false

    func encode(into writer: inout ByteWriter) {
        writer.u64(self.at.nanoseconds)
        writer.varint(self.catalog)
        writer.bool(self.closes)
        writer.optional(self.opening) { writer, opening in
            writer.u64(opening.stream.enabledAt.nanoseconds)
            writer.u8(opening.images.rawValue)
        }
        writer.varint(self.keptFrom)
        writer.bool(self.isEarly)
        writer.bool(self.seals)
    }

}

extension StreamCommand {

    init(from reader: inout ByteReader) throws(DecodingError) {
        self.at = try reader.time()
        self.catalog = try reader.varint()
        self.closes = try reader.bool()
        if try reader.bool() {
            self.opening = Opening(
                stream: StreamID(try reader.time()),
                images: StreamImages(rawValue: try reader.u8())
            )
        }
        self.keptFrom = try reader.varint()
        self.isEarly = try reader.bool()
        self.seals = try reader.bool()
    }
}

/// The shards of a partition: which stretches of its log are streams that somebody may read.
///
/// Part of the partition's replicated state, so that whoever decides a write knows without doubt
/// what a stream will want to tell of it. At most one shard is open, and it is the last.
public struct StreamShards: Equatable, Sendable {
    /// Ascending.
    public private(set) var all: [StreamShard] = []
    /// The newest catalog that had a say.
    public private(set) var catalog: UInt64 = 0
    /// The table was deleted, and these are all that is left of the partition.
    public private(set) var isSealed = false
    /// When a shard was last forgotten before its time, because others needed the room.
    public private(set) var shortenedAt: WallTime?
    /// The log entries of the partition's ancestors: with its own they count on along a key's way.
    public private(set) var offset: UInt64 = 0

    public var open: StreamShard? { self.all.last.flatMap { $0.end == nil ? $0 : nil } }
    var isEmpty: Bool { self.all.isEmpty && self.catalog == 0 }

    /// ``Bug/streamForgottenByLeader``: as if a later catalog had wanted none.
    static let unopened = StreamShards(catalog: .max)

    /// Follows a command at its log entry, when so many bytes had been written into shards.
    mutating func follow(_ command: StreamCommand, at index: UInt64, bytes: UInt64) {
        self.catalog = max(self.catalog, command.catalog)
        // Their names count milliseconds, and sort.
        let least = self.all.last.map { $0.openedAt(strand: $0.strands.count).nanoseconds } ?? 0
        let now = WallTime(nanoseconds: max(command.at.nanoseconds, least))
        if command.seals { self.isSealed = true }
        if command.isEarly { self.shortenedAt = command.at }
        // Another one takes the place of whatever is open.
        if command.closes || command.opening != nil, self.open != nil {
            self.all[self.all.count - 1].end = index
            self.all[self.all.count - 1].closedAt = now
        }
        if let opening = command.opening {
            let former = self.all.last.flatMap { $0.stream == opening.stream ? $0 : nil }
            self.all.append(
                StreamShard(
                    stream: opening.stream,
                    images: opening.images,
                    openedAt: now,
                    strands: former?.children(in: .whole, of: nil) ?? [ShardStrand(keys: .whole)],
                    offset: self.offset,
                    start: index,
                    bytesBefore: bytes
                )
            )
        }
        self.all.removeAll { $0.end != nil && $0.start < command.keptFrom }
    }

    /// Opens the first shard of an heir, like that of one of its parents.
    mutating func open(
        like parent: StreamShard,
        _ strands: [ShardStrand],
        at time: WallTime,
        _ index: UInt64
    ) {
        var strands = strands
        while strands.count > ShardStrand.countMax {
            let second = strands.remove(at: 1)
            strands[0].keys = strands[0].keys.joined(with: second.keys) ?? strands[0].keys
        }
        let child = StreamShard(
            stream: parent.stream,
            images: parent.images,
            openedAt: time,
            strands: strands,
            offset: self.offset,
            start: index,
            bytesBefore: 0
        )
        self.all.append(child)
    }

    func encode(into writer: inout ByteWriter) {
        writer.varint(self.offset)
        writer.varint(self.catalog)
        writer.bool(self.isSealed)
        writer.optional(self.shortenedAt) { $0.u64($1.nanoseconds) }
        writer.list(self.all) { $1.encode(into: &$0) }
    }

    init(offset: UInt64 = 0, catalog: UInt64 = 0) {
        self.offset = offset
        self.catalog = catalog
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        self.offset = try reader.varint()
        self.catalog = try reader.varint()
        self.isSealed = try reader.bool()
        self.shortenedAt = try reader.bool() ? try reader.time() : nil
        for _ in 0..<(try reader.count()) { self.all.append(try StreamShard(from: &reader)) }
    }
}
