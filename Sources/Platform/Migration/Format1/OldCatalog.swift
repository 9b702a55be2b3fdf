import Catalog
import DynamoAPI
import Primitives

/// A region's format 1 catalog: the last checkpoint, with the log after it replayed.
struct OldCatalog {
    private enum Command: UInt8 {
        case createTable = 1
        case deleteTable = 3
        case updateTable, registerNode, changeTable
    }

    /// The size of an encoded replica: a node number and an incarnation.
    private static let replicaBytes = 6

    private(set) var tables: [OldTable] = []
    /// Commands do not name partitions: each new table or global index takes the next numbers.
    private(set) var nextPartition = PartitionID.catalog.number + 1
    private let region: RegionID
    private let partitionsPerTable: Int

    init(_ replica: OldReplica, of region: RegionID, partitionsPerTable: Int) throws {
        self.region = region
        self.partitionsPerTable = partitionsPerTable
        var checkpoint: UInt64 = 0
        if var state = replica[.catalogState] {
            do {
                checkpoint = try state.u64()
                try self.restore(state.block())
            } catch {
                throw replica.corrupt("the catalog checkpoint is invalid")
            }
        }
        try replica.commands(applied: checkpoint) { index, reader in
            if index > checkpoint { try self.apply(&reader, at: index) }
        }
    }

    private mutating func restore(_ bytes: [UInt8]) throws {
        var reader = ByteReader(bytes)
        _ = try reader.varint()  // The catalog's version.
        self.tables = try reader.oldList { try OldTable(from: &$0, in: self.region) }
        _ = try reader.oldList { try $0.raw(Self.replicaBytes) }
        _ = try (mapFormat: reader.u8(), mapVersion: reader.varint())
        self.nextPartition = try reader.varint()
        for _ in 0..<(try reader.count()) {
            let slot = self.slot(of: try reader.u64())
            let partitions = try reader.oldList { reader in
                let id = PartitionID(try reader.varint())
                _ = try (lastToken: reader.u64(), reader.raw(Int(reader.u8()) * Self.replicaBytes))
                return id
            }
            if let slot { self.tables[slot].partitions = partitions }
        }
    }

    private mutating func apply(_ reader: inout ByteReader, at index: UInt64) throws {
        switch try reader.enumCase() as Command {
        case .createTable:
            var table = try OldTable(from: &reader, in: self.region)
            guard !self.tables.contains(where: { $0.record.name == table.record.name }) else {
                return
            }
            table.record.id = TableID(index)
            table.partitions = self.allocatePartitions()
            for _ in table.record.options.globals { _ = self.allocatePartitions() }
            self.tables.append(table)
        case .deleteTable:
            if let slot = self.slot(of: try reader.varint()) { self.tables.remove(at: slot) }
        case .updateTable:
            guard let slot = self.slot(of: try reader.varint()) else { return }
            let settings = try reader.oldOptional { try TableSettings(decoding: &$0) }
            if let membership = try reader.oldOptional(OldTable.Membership.init) {
                guard self.tables[slot].adopt(membership) else { return }
            }
            if let settings { self.tables[slot].record.settings = settings }
            if try reader.bool() { self.tables[slot].record.status = try reader.enumCase() }
        case .changeTable:
            guard let slot = self.slot(of: try reader.varint()) else { return }
            for _ in 0..<(try reader.count()) {
                let indexCount = self.tables[slot].record.options.globals.count
                try self.tables[slot].applyChange(from: &reader)
                if self.tables[slot].record.options.globals.count > indexCount {
                    _ = self.allocatePartitions()
                }
            }
        case .registerNode: break
        }
    }

    private func slot(of table: UInt64) -> Int? {
        self.tables.firstIndex { $0.record.id.number == table }
    }

    private mutating func allocatePartitions() -> [PartitionID] {
        let first = self.nextPartition
        self.nextPartition += UInt64(self.partitionsPerTable)
        return (first..<self.nextPartition).map { PartitionID($0) }
    }
}
