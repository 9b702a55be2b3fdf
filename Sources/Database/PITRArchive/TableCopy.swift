public import DataModel
public import PartitionStore
public import Primitives

/// All items of a table, in copies of some nodes' stores.
///
/// Each partition is as of some entry of its log, and no two as of the same moment. With the logs
/// behind those entries the copy gives the table at its ``moment``, and at any later one.
public struct TableCopy: Equatable, Sendable {
    public struct Part: Equatable, Sendable {
        /// The name of the store that has it.
        public var store: String
        public var partition: CopiedPartition
    }

    public let id: UInt64
    public let schema: KeySchema
    /// In the order of their keys, of which they have all.
    public let parts: [Part]

    /// Nothing in it counts from later.
    public var moment: WallTime {
        self.parts.reduce(WallTime(nanoseconds: 0)) { max($0, $1.partition.archiving.latest) }
    }

    /// The sizes of its items.
    public var sizeBytes: UInt64 { self.parts.reduce(0) { $0 + $1.partition.sizeBytes } }

    /// The places of few nodes that have all partitions between them; nil while they lack one.
    public static func sources(of partitions: [PartitionID], among held: [[PartitionID]]) -> [Int]?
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

    /// Finds the partitions in stores that were just copied.
    ///
    /// Nil when one is not there whole, or not archived so: it may have moved or closed since its
    /// node was asked.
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
                    guard let copied = try CopiedPartition(partition, in: store),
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
        guard KeyLevels(covering: parts.map(\.partition.range)).covers(.whole) else { return nil }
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

    /// Nil unless the bytes are whole.
    init?(_ bytes: [UInt8]) {
        let checked = Array(bytes.dropLast(4))
        var (reader, sum) = (ByteReader(checked), ByteReader(Array(bytes.suffix(4))))
        do throws(DecodingError) {
            guard try sum.u32() == CRC32.checksum(checked), Formats.own.reads(Int(try reader.u16()))
            else { return nil }
            self.id = try reader.varint()
            let keys = try reader.list { reader throws(DecodingError) in
                KeyAttribute(name: try reader.block(), type: try reader.choice())
            }
            guard let first = keys.first else { return nil }
            self.schema = KeySchema(partitionKey: first, sortKey: keys.dropFirst().first)
            self.parts = try reader.list { reader throws(DecodingError) in
                Part(store: try reader.string(), partition: try CopiedPartition(from: &reader))
            }
        } catch {
            return nil
        }
    }
}
