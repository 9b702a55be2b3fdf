import Catalog
import DataModel
import DynamoAPI
import PartitionStore
import Primitives
import RaftGroups

/// A request to a partition's leader for the latest changes of the items that a read covers.
///
/// It travels in ``Message/statementRequest(call:request:)``. A node that does not know it returns
/// an error, and the read then serves the current state.
struct HistoryQuery {
    /// Its first byte, which follows those of the encoded operations.
    static let tag: UInt8 = 4

    var partition: PartitionID
    /// The index whose keys the ranges bound; nil for the table's own.
    var index: String?
    var ranges: [KeyBounds]
    var entriesMax: UInt64

    /// Returns the changes that the partition's log still has, newest first.
    func run(on group: PartitionReplica, _ catalog: Catalog, _ turn: Turn) throws(StoreError)
        -> [PastChange]
    {
        guard let table = catalog.table(group.home), let view = try? ReadTarget(self.index, of: table)
        else { return [] }
        func covers(_ key: ItemKey) -> Bool { self.ranges.contains { $0.contains(key.bytes) } }
        let entriesMax = min(self.entriesMax, NodeLimits.historyEntries)
        let all = try group.history(entriesMax: entriesMax, turn) {
            self.index != nil || covers($0)
        }
        var (changes, bytes) = ([PastChange](), 0)
        for change in all.reversed() {
            guard changes.count < NodeLimits.historyChanges, bytes < NodeLimits.pageBytes else {
                break
            }
            let items = [change.before?.item, change.after.item].compactMap { $0 }
            guard items.compactMap(view.key).contains(where: covers) else { continue }
            changes.append(change)
            bytes += change.size
        }
        return changes
    }

    var encoded: [UInt8] {
        var writer = ByteWriter()
        writer.u8(Self.tag)
        writer.partition(self.partition)
        writer.optional(self.index) { $0.string($1) }
        writer.varint(self.entriesMax)
        writer.list(self.ranges) { writer, range in
            writer.block(range.from)
            writer.block(range.to)
        }
        return writer.bytes
    }
}

extension HistoryQuery {
    init(decoding bytes: [UInt8]) throws(DecodingError) {
        var reader = ByteReader(bytes, in: 1..<bytes.count)
        self.partition = try reader.partition()
        self.index = try reader.bool() ? try reader.string() : nil
        self.entriesMax = try reader.varint()
        self.ranges = []
        for _ in 0..<(try reader.count()) {
            self.ranges.append(KeyBounds(from: try reader.block(), to: try reader.block()))
        }
    }
}
