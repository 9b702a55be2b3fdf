public import Primitives

extension PartitionMap {
    /// The first byte of every encoded map; another one means another version of Atoll wrote it.
    private static let format: UInt8 = 1

    /// Appends the map: format, version, next id, then tables with their partitions.
    public func encode(into writer: inout ByteWriter) {
        writer.u8(Self.format)
        writer.varint(self.version)
        writer.varint(self.nextPartition.number)
        writer.varint(UInt64(self.tables.count))
        for table in self.tables {
            writer.u64(table.table.number)
            writer.partition(table.firstPlaced)
            Self.encode(table.partitions, into: &writer)
            Self.encode(table.inactive, into: &writer)
        }
    }

    private static func encode(_ partitions: [PlacedPartition], into writer: inout ByteWriter) {
        writer.varint(UInt64(partitions.count))
        for partition in partitions {
            writer.partition(partition.id)
            partition.range.encode(into: &writer)
            writer.varint(UInt64(partition.generation))
            writer.u8(UInt8(partition.replicas.count))
            for replica in partition.replicas { writer.replica(replica) }
        }
    }

    public var encoded: [UInt8] {
        var writer = ByteWriter(reserving: 32 + 40 * self.partitionCount)
        self.encode(into: &writer)
        return writer.bytes
    }

    /// Decodes a map and rejects one that violates an invariant.
    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.init()
        guard try reader.u8() == Self.format else { throw DecodingError(offset: reader.offset - 1) }
        self.version = try reader.varint()
        self.nextPartition = try reader.partition()
        try Self.require(self.version < .max / 2 && self.nextPartition.number < .max / 2, reader)
        try Self.require(self.nextPartition > .catalog, reader)
        for _ in 0..<(try reader.count()) {
            let table = try Self.table(from: &reader)
            if let last = self.tables.last {
                try Self.require(last.table < table.table, reader)
            }
            self.tables.append(table)
        }
        self.rebuildPositions()
        for (left, right) in zip(self.positions, self.positions.dropFirst()) {
            try Self.require(left.id < right.id, reader)
        }
        if let first = self.positions.first, let last = self.positions.last {
            try Self.require(first.id > .catalog && last.id < self.nextPartition, reader)
        }
    }

    private static func table(
        from reader: inout ByteReader
    ) throws(DecodingError) -> TablePartitions {
        var table = TablePartitions(
            table: TableID(try reader.u64()),
            firstPlaced: try reader.partition(),
            partitions: try Self.partitions(from: &reader)
        )
        table.inactive = try Self.partitions(from: &reader)
        try Self.require(table.coversAllKeys, reader)
        return table
    }

    private static func partitions(
        from reader: inout ByteReader
    ) throws(DecodingError) -> [PlacedPartition] {
        let count = try reader.count()
        try Self.require(count <= PlacementLimits.partitionsPerTableMax, reader)
        var partitions: [PlacedPartition] = []
        for _ in 0..<count {
            let id = try reader.partition()
            let range = try KeyRange(from: &reader)
            let generation = UInt32(clamping: try reader.varint())
            let replicas = try Self.replicas(from: &reader)
            partitions.append(
                PlacedPartition(id: id, range: range, replicas: replicas, generation: generation)
            )
        }
        return partitions
    }

    private static func replicas(
        from reader: inout ByteReader
    ) throws(DecodingError) -> [ReplicaID] {
        let count = Int(try reader.u8())
        try Self.require(count <= PlacementLimits.replicasMax, reader)
        var replicas: [ReplicaID] = []
        for _ in 0..<count { replicas.append(try reader.replica()) }
        try Self.require(Self.isValidReplicaSet(replicas), reader)
        return replicas
    }

    private static func require(_ holds: Bool, _ reader: ByteReader) throws(DecodingError) {
        guard holds else { throw DecodingError(offset: reader.offset) }
    }

    /// Returns a description of each violated invariant.
    public func checkInvariants() -> [String] {
        var broken = InvariantViolations()
        for (left, right) in zip(self.tables, self.tables.dropFirst()) {
            broken.expect(left.table < right.table, "tables are out of order")
        }
        for table in self.tables {
            broken.expect(
                table.coversAllKeys,
                "the partitions of table \(table.table.number) leave keys out"
            )
            for partition in table.groups {
                let name = "partition \(partition.id.number)"
                broken.expect(Self.isValidReplicaSet(partition.replicas), "\(name) has other replicas")
                broken.expect(
                    partition.id > .catalog && partition.id < self.nextPartition,
                    "\(name) was not handed out"
                )
                broken.expect(self.partition(partition.id) == partition, "\(name) is not found")
            }
        }
        return broken.list
    }
}
