public import DataModel
public import GlobalReplication
public import Primitives

/// Where a change stands in a partition's log: the entry, and the change's place in it.
///
/// Any leader gives the same, since all have the same log.
public struct StreamPosition: Hashable, Comparable, Sendable {
    public var number: UInt64

    private static let placeBits: UInt64 = 24

    public init(number: UInt64) { self.number = number }

    /// In front of an entry's first change.
    public init(entry index: UInt64, place: Int = 0) {
        self.number = index << Self.placeBits | UInt64(place)
    }

    public var entry: UInt64 { self.number >> Self.placeBits }
    public var next: StreamPosition { StreamPosition(number: self.number + 1) }

    public static func < (lhs: Self, rhs: Self) -> Bool { lhs.number < rhs.number }
}

/// A change as a stream tells it.
public struct StreamRecord: Equatable, Sendable {
    public var position: StreamPosition
    public var event: StreamEvent
    public var key: ItemKey
    public var stamp: Stamp
    public var at: WallTime
    public var isExpiry: Bool
    /// The item before, where the shard shows former images.
    public var former: Item?
    /// The item after; nil for a removal.
    public var current: Item?

    /// About what it takes, for whoever reads many.
    public var size: Int {
        64 + self.key.bytes.count + (self.former?.bytes.count ?? 0)
            + (self.current?.bytes.count ?? 0)
    }

    /// The changes of one log entry, in their order.
    ///
    /// - Throws: `corrupt` when it cannot be read.
    public static func all(
        in payload: [UInt8],
        at index: UInt64
    ) throws(StoreError) -> [StreamRecord] {
        guard Command.changesItems(payload) else { return [] }
        var records: [StreamRecord] = []
        func tell(
            _ key: ItemKey,
            _ record: ItemRecord,
            _ part: StreamPart?,
            _ place: Int
        ) throws(StoreError) {
            guard let part, let event = part.event else { return }
            records.append(
                StreamRecord(
                    position: StreamPosition(entry: index, place: place),
                    event: event,
                    key: key,
                    stamp: record.stamp,
                    at: part.at,
                    isExpiry: part.isExpiry,
                    former: try part.former?.item(before: record),
                    current: record.item
                )
            )
        }
        switch try Command(payload) {
        case .write(let write): try tell(write.key, write.record, write.stream, 0)
        case .transaction(let command):
            for (place, write) in command.writes.enumerated() {
                try tell(write.key, write.record, write.stream, place)
            }
        case .remoteBatch(let batch):
            for (place, winner) in batch.winners.enumerated() {
                try tell(winner.key, winner.record, winner.stream, place)
            }
        default: break
        }
        return records
    }
}
