public import DataModel
public import Primitives

/// What a node tells the leader of the catalog of its replicas, once a period.
///
/// Replicas are left out of which nothing can follow: those that were asked for nothing, are small
/// enough, and whose partitions their tables were born with.
public struct HeatReport: Equatable, Sendable {
    public struct Entry: Equatable, Sendable {
        public var partition: PartitionID
        public var heat: Heat
        /// Of the items; only the leader tells.
        public var bytes: UInt64?
        /// Where half of them lie on each side, once the leader of a large partition has found it.
        public var middle: KeyBoundary?
        /// A sample of what was asked for, if that was much.
        public var keys: [ItemKey] = []

        public init(_ partition: PartitionID, _ heat: Heat, bytes: UInt64? = nil) {
            self.partition = partition
            self.heat = heat
            self.bytes = bytes
        }
    }

    /// Entries of one report that have keys.
    static let samplesMax = 8

    public var entries: [Entry]

    public init(_ entries: [Entry]) { self.entries = entries }

    func encode(into writer: inout ByteWriter) {
        writer.varint(UInt64(self.entries.count))
        for entry in self.entries {
            writer.partition(entry.partition)
            writer.varint(entry.heat.reads)
            writer.varint(entry.heat.writes)
            writer.optional(entry.bytes) { $0.varint($1) }
            writer.optional(entry.middle) { $0.block($1.bytes) }
            writer.varint(UInt64(entry.keys.count))
            for key in entry.keys { writer.block(key.bytes) }
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.entries = []
        for _ in 0..<(try reader.count()) {
            let partition = try reader.partition()
            let heat = Heat(reads: UInt64(try reader.amount()), writes: UInt64(try reader.amount()))
            var entry = Entry(partition, heat)
            if try reader.bool() { entry.bytes = UInt64(try reader.amount()) }
            if try reader.bool() {
                entry.middle = KeyBoundary(key: try Self.key(&reader, bytesMin: 8))
            }
            for _ in 0..<(try reader.count()) {
                entry.keys.append(
                    ItemKey(trusted: try Self.key(&reader, bytesMin: ItemKey.bytesMin))
                )
            }
            self.entries.append(entry)
        }
        // Added up, what is told again and again would overflow.
        guard Set(self.entries.map(\.partition)).count == self.entries.count else {
            throw DecodingError(offset: reader.offset)
        }
    }

    private static func key(
        _ reader: inout ByteReader,
        bytesMin: Int
    ) throws(DecodingError) -> [UInt8] {
        let bytes = try reader.block()
        guard bytes.count >= bytesMin else { throw DecodingError(offset: reader.offset) }
        return bytes
    }
}
