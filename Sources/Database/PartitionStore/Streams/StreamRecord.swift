public import DataModel
public import GlobalReplication
public import Primitives

/// A change's position in a partition's log: the entry's index and the offset within it.
///
/// It is the same on every replica.
public struct StreamPosition: Hashable, Comparable, Sendable {
    public var number: UInt64

    private static let offsetBits: UInt64 = 24

    public init(number: UInt64) { self.number = number }

    /// Creates the position of a change, by default the entry's first.
    public init(entry index: UInt64, offset: Int = 0) {
        self.number = index << Self.offsetBits | UInt64(offset)
    }

    public var entry: UInt64 { self.number >> Self.offsetBits }
    var offset: UInt64 { self.number & (1 << Self.offsetBits - 1) }
    public var next: StreamPosition { StreamPosition(number: self.number + 1) }

    public static func < (_ lhs: Self, _ rhs: Self) -> Bool { lhs.number < rhs.number }
}

/// One item change in a stream.
public struct StreamRecord: Equatable, Sendable {
    public var position: StreamPosition
    public var event: StreamEvent
    public var key: ItemKey
    public var timestamp: HybridTimestamp
    public var at: WallTime
    public var isExpiry: Bool
    /// The item before, where the shard shows former images.
    public var oldImage: Item?
    /// The item after; nil for a removal.
    public var newImage: Item?

    /// The approximate size, for limiting reads.
    public var size: Int {
        64 + self.key.bytes.count + (self.oldImage?.bytes.count ?? 0)
            + (self.newImage?.bytes.count ?? 0)
    }

    /// The changes of one log entry, in their order.
    ///
    /// - Throws: `corrupt` when it cannot be read.
    public static func decodeAll(
        in payload: [UInt8],
        at index: UInt64
    ) throws(StoreError) -> [StreamRecord] {
        guard PartitionCommand.changesItems(payload) else { return [] }
        var records: [StreamRecord] = []
        func appendRecord(
            _ key: ItemKey,
            _ record: ItemRecord,
            _ part: StreamWriteInfo?,
            _ offset: Int
        ) throws(StoreError) {
            guard let part, let event = part.event else { return }
            records.append(
                StreamRecord(
                    position: StreamPosition(entry: index, offset: offset),
                    event: event,
                    key: key,
                    timestamp: record.timestamp,
                    at: part.at,
                    isExpiry: part.isExpiry,
                    oldImage: try part.former?.reconstructOldItem(from: record),
                    newImage: record.item
                )
            )
        }
        switch try PartitionCommand(payload) {
        case .write(let write): try appendRecord(write.key, write.record, write.stream, 0)
        case .transaction(let command):
            for (offset, write) in command.writes.enumerated() {
                try appendRecord(write.key, write.record, write.stream, offset)
            }
        case .remoteBatch(let batch):
            for (offset, winner) in batch.winners.enumerated() {
                try appendRecord(winner.key, winner.record, winner.stream, offset)
            }
        default: break
        }
        return records
    }
}
