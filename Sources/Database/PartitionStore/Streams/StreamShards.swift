public import Primitives

/// One stream of a table: the time at which it was enabled, which is its label, too.
public struct StreamID: Hashable, Comparable, Sendable {
    public var enabledAt: WallTime

    public init(_ enabledAt: WallTime) { self.enabledAt = enabledAt }

    public static func < (_ lhs: Self, _ rhs: Self) -> Bool { lhs.enabledAt < rhs.enabledAt }
}

/// A range of a partition's log that is readable as part of a stream.
public struct StreamShard: Equatable, Sendable {
    public let stream: StreamID
    public let images: StreamImages
    /// Rises from shard to shard: consumers list them in this order.
    public let openedAt: WallTime
    /// One or more sub-shards, in key order.
    public let subShards: [StreamSubShard]
    /// See ``StreamShards/offset``.
    public let offset: UInt64
    /// The log index that opened the shard; its changes follow it.
    public let start: UInt64
    /// The log entry that closed it, and when; nil while changes come in.
    public internal(set) var end: UInt64?
    public internal(set) var closedAt: WallTime?
    /// Whether no stream data or ancestor partition precedes this shard.
    public var isFirst: Bool { self.bytesBefore == 0 && self.offset == 0 }

    /// The bytes that the partition had written to shards before this one opened.
    let bytesBefore: UInt64

    public func encode(into writer: inout ByteWriter) {
        writer.writeU64(self.stream.enabledAt.nanoseconds)
        writer.writeU8(self.images.rawValue)
        writer.writeU64(self.openedAt.nanoseconds)
        writer.writeList(self.subShards) { $1.encode(into: &$0) }
        writer.writeVarint(self.offset)
        writer.writeVarint(self.start)
        writer.writeVarint(self.bytesBefore)
        writer.writeOptional(self.end) { $0.writeVarint($1) }
        guard self.end != nil else { return }
        writer.writeU64(self.closedAt?.nanoseconds ?? 0)
    }

}

extension StreamShard {
    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.stream = StreamID(try reader.readWallTime())
        self.images = StreamImages(rawValue: try reader.readU8())
        self.openedAt = try reader.readWallTime()
        let subShards = try reader.readList(StreamSubShard.init(from:))
        guard !subShards.isEmpty else { throw DecodingError(offset: reader.offset) }
        self.subShards = subShards
        self.offset = try reader.readVarint()
        self.start = try reader.readVarint()
        self.bytesBefore = try reader.readVarint()
        self.end = try reader.readOptionalVarint()
        guard self.end != nil else { return }
        self.closedAt = try reader.readWallTime()
    }

}

/// A log command that closes the open shard, opens another or trims old ones, in any combination.
struct StreamCommand: Equatable, Sendable {
    struct NewShard: Equatable, Sendable {
        var stream: StreamID
        var images: StreamImages
    }

    var at: WallTime
    /// The catalog version behind this command; older versions are ignored afterwards.
    var catalog: UInt64
    var closes = false
    var opening: NewShard?
    /// Closed shards that start before this index are trimmed.
    var keptFrom: UInt64 = 0
    /// Whether the size limit forces trimming before the retention period ends.
    var isEarly = false
    /// The table was deleted: no change follows, and no item is left.
    var seals = false

    func encode(into writer: inout ByteWriter) {
        writer.writeU64(self.at.nanoseconds)
        writer.writeVarint(self.catalog)
        writer.writeBool(self.closes)
        writer.writeOptional(self.opening) { writer, opening in
            writer.writeU64(opening.stream.enabledAt.nanoseconds)
            writer.writeU8(opening.images.rawValue)
        }
        writer.writeVarint(self.keptFrom)
        writer.writeBool(self.isEarly)
        writer.writeBool(self.seals)
    }

}

extension StreamCommand {

    init(from reader: inout ByteReader) throws(DecodingError) {
        self.at = try reader.readWallTime()
        self.catalog = try reader.readVarint()
        self.closes = try reader.readBool()
        if try reader.readBool() {
            self.opening = NewShard(
                stream: StreamID(try reader.readWallTime()),
                images: StreamImages(rawValue: try reader.readU8())
            )
        }
        self.keptFrom = try reader.readVarint()
        self.isEarly = try reader.readBool()
        self.seals = try reader.readBool()
    }
}

/// The ranges of a partition's log that are readable as stream shards.
///
/// This is replicated state, so the leader knows exactly which stream data each write must carry.
/// Only the last shard can be open.
public struct StreamShards: Equatable, Sendable {
    /// Ascending.
    public private(set) var all: [StreamShard] = []
    /// The newest catalog version that changed the shards.
    public private(set) var catalog: UInt64 = 0
    /// The table was deleted, and these are all that is left of the partition.
    public private(set) var isSealed = false
    /// The last time that the size limit forced a shard to be trimmed early.
    public private(set) var shortenedAt: WallTime?
    /// At least the length of the ancestors' logs, added to indexes so that a key's sequence
    /// numbers keep increasing.
    public private(set) var offset: UInt64 = 0

    public var open: StreamShard? { self.all.last.flatMap { $0.end == nil ? $0 : nil } }
    var isEmpty: Bool { self.all.isEmpty && self.catalog == 0 }

    /// ``InjectedBug/streamForgottenByLeader``: as if a later catalog had wanted none.
    static let unopened = StreamShards(catalog: .max)

    /// Applies a command at `index`; `bytes` is the total written to shards so far.
    mutating func apply(_ command: StreamCommand, at index: UInt64, bytes: UInt64) {
        self.catalog = max(self.catalog, command.catalog)
        // Shard names have millisecond resolution and must sort in opening order.
        let least =
            self.all.last.map { $0.openingTime(ofSubShard: $0.subShards.count).nanoseconds } ?? 0
        let now = WallTime(nanoseconds: max(command.at.nanoseconds, least))
        if command.seals { self.isSealed = true }
        if command.isEarly { self.shortenedAt = command.at }
        // Opening a shard closes the previous one.
        if command.closes || command.opening != nil, self.open != nil {
            self.all[self.all.count - 1].end = index
            self.all[self.all.count - 1].closedAt = now
        }
        if let opening = command.opening {
            precondition(self.open == nil, "a shard closes before the next one opens")
            let former = self.all.last.flatMap { $0.stream == opening.stream ? $0 : nil }
            self.all.append(
                StreamShard(
                    stream: opening.stream,
                    images: opening.images,
                    openedAt: now,
                    subShards: former?.childSubShards(in: .whole, of: nil) ?? [
                        StreamSubShard(keys: .whole)
                    ],
                    offset: self.offset,
                    start: index,
                    bytesBefore: bytes
                )
            )
        }
        self.all.removeAll { $0.end != nil && $0.start < command.keptFrom }
    }

    /// Opens a child partition's first shard, for the stream of a parent's shard.
    mutating func openChildShard(
        of parent: StreamShard,
        subShards: [StreamSubShard],
        at time: WallTime,
        index: UInt64
    ) {
        precondition(self.all.isEmpty, "the inherited shard is a child's first shard")
        let child = StreamShard(
            stream: parent.stream,
            images: parent.images,
            openedAt: time,
            subShards: subShards,
            offset: self.offset,
            start: index,
            bytesBefore: 0
        )
        self.all.append(child)
    }

    func encode(into writer: inout ByteWriter) {
        writer.writeVarint(self.offset)
        writer.writeVarint(self.catalog)
        writer.writeBool(self.isSealed)
        writer.writeOptional(self.shortenedAt) { $0.writeU64($1.nanoseconds) }
        writer.writeList(self.all) { $1.encode(into: &$0) }
    }

    init(offset: UInt64 = 0, catalog: UInt64 = 0) {
        self.offset = offset
        self.catalog = catalog
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        self.offset = try reader.readVarint()
        self.catalog = try reader.readVarint()
        self.isSealed = try reader.readBool()
        self.shortenedAt = try reader.readBool() ? try reader.readWallTime() : nil
        for _ in 0..<(try reader.readCount()) { self.all.append(try StreamShard(from: &reader)) }
    }
}
