public import DataModel
import GlobalReplication
public import Primitives

/// A committed change of an item, with the version that it replaced.
public struct ItemHistoryChange: Sendable {
    public let key: ItemKey
    /// The time of the change's timestamp, raised so that it never falls along a log.
    public let time: UInt64
    /// Nil or a tombstone if the item did not exist.
    public let before: ItemRecord?
    public let after: ItemRecord

    /// Pairs consecutive logged changes with the versions that they replaced.
    ///
    /// The log holds only new versions, but each entry's digest delta gives the hash of the old
    /// one. That identifies it in the log or in `replaced`. If it is in neither, the change is
    /// omitted.
    public static func pairWithPreviousVersions(
        _ logged: [LoggedChange],
        replaced: ReplacedVersionCache
    )
        -> [Self]
    {
        var latest: [ItemKey: ItemRecord] = [:]
        lazy var others = replaced.byHash
        var time: UInt64 = 0
        return logged.compactMap { change in
            var before = latest[change.key]
            latest[change.key] = change.isRemoval ? nil : change.record
            guard !change.isCopy else { return nil }
            time = max(time, change.record.timestamp.time)
            if change.deltas.items == (change.record.isTombstone ? 0 : 1) {
                if before?.isTombstone == false { before = nil }
            } else {
                let hash = change.record.hash &- change.deltas.hash
                if before?.hash != hash { before = others[hash] }
                if before == nil { return nil }
            }
            return Self(key: change.key, time: time, before: before, after: change.record)
        }
    }

    public var size: Int { (self.before?.bytes.count ?? 0) + self.after.bytes.count }

    public func encode(into writer: inout ByteWriter) {
        writer.writeSizedBytes(self.key.bytes)
        writer.writeU64(self.time)
        writer.writeOptional(self.before) { $0.writeSizedBytes($1.bytes) }
        writer.writeSizedBytes(self.after.bytes)
    }
}

extension ItemHistoryChange {
    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.key = try reader.readItemKey()
        self.time = try reader.readU64()
        self.before =
            try reader.readBool() ? try reader.readItemRecord(size: try reader.readCount()) : nil
        self.after = try reader.readItemRecord(size: try reader.readCount())
    }
}

/// The versions that a node's latest writes replaced, for items that are older than their log.
///
/// It shares the buffers that evaluating the writes has read, so it copies nothing.
public struct ReplacedVersionCache: Sendable {
    private static let countMax = 1_024
    private static let bytesMax = 1 << 20

    /// A ring of encoded records; `count` of them are in use, starting at `first`.
    private var slots = [[UInt8]](repeating: [], count: Self.countMax)
    private var first = 0
    private var count = 0
    private var bytes = 0

    public init() {}

    public mutating func cacheVersions(replacedBy proposal: PartitionLogProposal) {
        for place in proposal.changes.indices {
            guard let record = proposal.changes[place].replaced else { continue }
            self.bytes += record.count
            while self.count == Self.countMax || self.bytes > Self.bytesMax && self.count > 0 {
                self.bytes -= exchange(&self.slots[self.first], with: []).count
                self.first = (self.first + 1) % Self.countMax
                self.count -= 1
                precondition(self.bytes >= record.count, "eviction frees only counted bytes")
            }
            self.slots[(self.first + self.count) % Self.countMax] = record
            self.count += 1
        }
    }

    fileprivate var byHash: [UInt64: ItemRecord] {
        let records = self.slots.compactMap { $0.isEmpty ? nil : try? ItemRecord($0) }
        return Dictionary(records.map { ($0.hash, $0) }) { first, _ in first }
    }
}
