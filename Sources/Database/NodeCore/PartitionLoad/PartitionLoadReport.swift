public import DataModel
public import Primitives

/// A node's periodic report to the catalog leader on the load and size of its replicas.
///
/// It omits partitions that can neither split nor merge: a table's initial partitions, while they
/// are idle and below the size limit.
public struct PartitionLoadReport: Equatable, Sendable {
    public struct Entry: Equatable, Sendable {
        public var partition: PartitionID
        public var load: LoadRate
        /// The total size of the items; reported only by the leader.
        public var bytes: UInt64?
        /// The key that halves the bytes, once the leader of a large partition has found it.
        public var middle: KeyBoundary?
        /// A sample of the requested keys, if the load was high.
        public var keys: [ItemKey] = []

        public init(_ partition: PartitionID, _ load: LoadRate, bytes: UInt64? = nil) {
            self.partition = partition
            self.load = load
            self.bytes = bytes
        }
    }

    /// The maximum number of entries per report that carry a key sample.
    static let samplesMax = 8

    public var entries: [Entry]

    public init(_ entries: [Entry]) { self.entries = entries }

    func encode(into writer: inout ByteWriter) {
        writer.varint(UInt64(self.entries.count))
        for entry in self.entries {
            writer.partition(entry.partition)
            writer.varint(entry.load.reads)
            writer.varint(entry.load.writes)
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
            let load = LoadRate(reads: UInt64(try reader.boundedInt()), writes: UInt64(try reader.boundedInt()))
            var entry = Entry(partition, load)
            if try reader.bool() { entry.bytes = UInt64(try reader.boundedInt()) }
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
        // Duplicate entries could overflow when summed.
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
