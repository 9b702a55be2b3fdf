public import DataModel
public import PartitionStore
public import Primitives

/// A fuzzy snapshot of a table, made of checkpoints of some nodes' stores.
///
/// Each partition is captured at a different time. Replaying the logs from there yields the table
/// at ``earliestRestoreTime`` or any later time.
public struct TableBaseSnapshot: Equatable, Sendable {
    public struct Part: Equatable, Sendable {
        /// The name of the store that has it.
        public var store: String
        public var partition: CheckpointedPartition
    }

    public let id: UInt64
    public let schema: KeySchema
    /// The partitions in key order, which together cover all keys.
    public let parts: [Part]

    /// An upper bound on the restore times of all changes in the snapshot.
    public var earliestRestoreTime: WallTime {
        self.parts.reduce(WallTime(nanoseconds: 0)) { max($0, $1.partition.archiving.latest) }
    }

    /// The sizes of its items.
    public var sizeBytes: UInt64 { self.parts.reduce(0) { $0 + $1.partition.sizeBytes } }

    /// Greedily picks the indexes of nodes that together hold all partitions; nil if one is
    /// missing.
    public static func chooseSources(of partitions: [PartitionID], among held: [[PartitionID]]) -> [Int]?
    {
        var (left, chosen) = (Set(partitions), [Int]())
        while !left.isEmpty {
            let gains = held.map { $0.count(where: left.contains) }
            guard let most = gains.max(), most > 0, let best = gains.firstIndex(of: most) else {
                return nil
            }
            chosen.append(best)
            left.subtract(held[best])
        }
        return chosen
    }

    /// Locates the partitions in fresh checkpoints.
    ///
    /// Returns nil if one is incomplete or not in this archive, as when it moved or closed after
    /// its node was chosen.
    public init?(
        _ id: UInt64,
        of partitions: [PartitionID],
        _ schema: KeySchema,
        archive: UInt64,
        in stores: [(name: String, store: any ReadableStore)]
    ) throws(ArchiveError) {
        var parts: [Part] = []
        for partition in partitions {
            var found: [Part] = []
            for (name, store) in stores {
                do throws(StoreError) {
                    guard let copied = try CheckpointedPartition(partition, in: store),
                        copied.archiving.id == archive
                    else { continue }
                    found.append(Part(store: name, partition: copied))
                } catch {
                    throw ArchiveError(error)
                }
            }
            guard let newest = found.max(by: { $0.partition.index < $1.partition.index }) else {
                return nil
            }
            parts.append(newest)
        }
        guard KeyRangeProgress(covering: parts.map(\.partition.range)).covers(.whole) else { return nil }
        self.id = id
        self.schema = schema
        self.parts = parts.sorted { $0.partition.range.start < $1.partition.range.start }
    }

    // MARK: Bytes

    public var encoded: [UInt8] {
        var writer = ByteWriter()
        writer.u16(Formats.backups)
        writer.varint(self.id)
        writer.list(self.schema.attributes) { writer, key in
            writer.block(key.name)
            writer.u8(key.type.rawValue)
        }
        writer.list(self.parts) { writer, part in
            writer.string(part.store)
            part.partition.encode(into: &writer)
        }
        writer.u32(CRC32.checksum(writer.bytes))
        return writer.bytes
    }

    /// Decodes a manifest, or returns nil if it is truncated or corrupt.
    init?(_ bytes: [UInt8]) {
        let checked = Array(bytes.dropLast(4))
        var (reader, sum) = (ByteReader(checked), ByteReader(Array(bytes.suffix(4))))
        do throws(DecodingError) {
            guard try sum.u32() == CRC32.checksum(checked), Formats.own.reads(Int(try reader.u16()))
            else { return nil }
            self.id = try reader.varint()
            let keys = try reader.list { reader throws(DecodingError) in
                KeyAttribute(name: try reader.block(), type: try reader.enumCase())
            }
            guard let first = keys.first else { return nil }
            self.schema = KeySchema(partitionKey: first, sortKey: keys.dropFirst().first)
            self.parts = try reader.list { reader throws(DecodingError) in
                Part(store: try reader.string(), partition: try CheckpointedPartition(from: &reader))
            }
        } catch {
            return nil
        }
    }
}
