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
        public var midpoint: KeyBoundary?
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
        writer.writeVarint(UInt64(self.entries.count))
        for entry in self.entries {
            writer.writePartitionID(entry.partition)
            writer.writeVarint(entry.load.reads)
            writer.writeVarint(entry.load.writes)
            writer.writeOptional(entry.bytes) { $0.writeVarint($1) }
            writer.writeOptional(entry.midpoint) { $0.writeSizedBytes($1.bytes) }
            writer.writeVarint(UInt64(entry.keys.count))
            for key in entry.keys { writer.writeSizedBytes(key.bytes) }
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.entries = []
        for _ in 0..<(try reader.readCount()) {
            let partition = try reader.readPartitionID()
            let load = LoadRate(
                reads: UInt64(try reader.readBoundedInt()),
                writes: UInt64(try reader.readBoundedInt())
            )
            var entry = Entry(partition, load)
            if try reader.readBool() { entry.bytes = UInt64(try reader.readBoundedInt()) }
            if try reader.readBool() {
                entry.midpoint = KeyBoundary(key: try Self.decodeKey(&reader, bytesMin: 8))
            }
            for _ in 0..<(try reader.readCount()) {
                entry.keys.append(
                    ItemKey(trusted: try Self.decodeKey(&reader, bytesMin: ItemKey.bytesMin))
                )
            }
            self.entries.append(entry)
        }
        // Duplicate entries could overflow when summed.
        guard Set(self.entries.map(\.partition)).count == self.entries.count else {
            throw DecodingError(offset: reader.offset)
        }
    }

    private static func decodeKey(
        _ reader: inout ByteReader,
        bytesMin: Int
    ) throws(DecodingError) -> [UInt8] {
        let bytes = try reader.readSizedBytes()
        guard bytes.count >= bytesMin else { throw DecodingError(offset: reader.offset) }
        return bytes
    }
}
