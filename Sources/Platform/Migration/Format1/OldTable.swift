import Catalog
import DataModel
import DynamoAPI
import Primitives

/// A table in one region's format 1 catalog.
struct OldTable {
    /// The regions of a global table, as one catalog knew them.
    struct Membership {
        /// Advances with every change to a shared setting.
        ///
        /// The greatest version wins.
        var version: (generation: UInt64, author: UInt8)
        var replicas: [(region: RegionID, status: ReplicaStatus)]

        init(from reader: inout ByteReader) throws {
            self.version = try (reader.varint(), reader.u8())
            self.replicas = try reader.oldList { reader in
                let replica = try (RegionID(reader.u8()), reader.enumCase() as ReplicaStatus)
                _ = try reader.u8()  // The source of its backfill.
                return replica
            }
        }
    }

    private enum Change: UInt8 {
        case settings = 1
        case membership, status, addIndex, indexStatus, indexThroughput, dropIndex, timeToLive
        case onDemand, warm, encryption, throughputDates, tags, policy
    }

    let region: RegionID
    /// The definition, without replicas and partitions.
    var record: TableRecord
    private(set) var membership: Membership?
    var partitions: [PartitionID] = []

    init(from reader: inout ByteReader, in region: RegionID) throws {
        guard try reader.varint() == .max, try reader.u8() == 2 else {
            throw DecodingError(offset: reader.offset)
        }
        self.region = region
        self.record = try TableRecord(
            id: TableID(reader.varint()),
            name: reader.string(),
            schema: KeySchema(
                partitionKey: reader.oldKey(),
                sortKey: reader.oldOptional { try $0.oldKey() }
            ),
            partitionCount: 0,
            settings: TableSettings(decoding: &reader),
            createdAt: reader.time(),
            status: reader.enumCase()
        )
        self.membership = try reader.oldOptional(Membership.init)
        for _ in 0..<(try reader.u8()) {
            self.record.options.locals.append(try IndexDefinition(from: &reader))
        }
        for _ in 0..<(try reader.u8()) { try self.apply(.addIndex, &reader) }
        // The remaining fields are encoded like the changes that set them.
        let fields: [Change] = [
            .timeToLive, .onDemand, .warm, .encryption, .throughputDates, .tags, .policy,
        ]
        for field in fields { try self.apply(field, &reader) }
    }

    /// Takes over a membership and returns true, unless the table already has a version as new.
    @discardableResult
    mutating func adopt(_ membership: Membership) -> Bool {
        if let own = self.membership, membership.version <= own.version { return false }
        self.membership = membership
        return true
    }

    /// Reads one change from a catalog command and applies it.
    mutating func applyChange(from reader: inout ByteReader) throws {
        try self.apply(reader.enumCase(), &reader)
    }

    private mutating func apply(_ change: Change, _ reader: inout ByteReader) throws {
        var options = self.record.options
        switch change {
        case .settings: self.record.settings = try TableSettings(decoding: &reader)
        case .membership: self.adopt(try Membership(from: &reader))
        case .status: self.record.status = try reader.enumCase()
        case .addIndex:
            let index = try reader.oldIndex()
            if options.global(named: index.name) == nil { options.globals.append(index) }
        case .indexStatus:
            let (name, status) = try (reader.string(), reader.enumCase() as IndexStatus)
            guard let slot = options.globals.firstIndex(where: { $0.name == name }) else { break }
            options.globals[slot].status = status
        case .indexThroughput:
            let (name, throughput) = try (reader.string(), reader.oldThroughput())
            let (onDemand, warm) = try (reader.oldOnDemand(), reader.oldWarm())
            guard let slot = options.globals.firstIndex(where: { $0.name == name }) else { break }
            options.globals[slot].throughput = throughput
            options.globals[slot].onDemand = onDemand
            options.globals[slot].warm = warm
        case .dropIndex:
            let name = try reader.string()
            options.globals.removeAll { $0.name == name }
        case .timeToLive:
            options.timeToLive = try reader.oldOptional {
                try TimeToLive(attribute: $0.block(), status: $0.enumCase())
            }
        case .onDemand: options.onDemand = try reader.oldOnDemand()
        case .warm: options.warm = try reader.oldWarm()
        case .encryption:
            options.encryption = try reader.oldOptional {
                try Encryption(isEnabled: $0.bool(), key: $0.oldOptional { try $0.string() })
            }
        case .throughputDates:
            options.throughputDates.increasedAt = try reader.oldOptional { try $0.time() }
            options.throughputDates.decreasedAt = try reader.oldOptional { try $0.time() }
            options.throughputDates.decreases = try reader.varint()
        case .tags:
            options.tags = try reader.oldList { try Tag(key: $0.string(), value: $0.string()) }
        case .policy:
            options.policy = try reader.oldOptional {
                try ResourcePolicy(text: $0.string(), revision: $0.u64())
            }
        }
        self.record.options = options
    }
}

extension ByteReader {
    mutating func oldOptional<Value>(_ read: (inout Self) throws -> Value) throws -> Value? {
        try self.bool() ? read(&self) : nil
    }

    mutating func oldList<Value>(_ read: (inout Self) throws -> Value) throws -> [Value] {
        try (0..<self.count()).map { _ in try read(&self) }
    }

    fileprivate mutating func oldKey() throws -> KeyAttribute {
        let types: [UInt8: ScalarKeyType] = [1: .string, 2: .number, 3: .binary]
        let name = try self.block()
        guard let type = types[try self.u8()] else { throw DecodingError(offset: self.offset) }
        return KeyAttribute(name: name, type: type)
    }

    /// Drops the index's id and whether it was added later: the migration rebuilds every index.
    fileprivate mutating func oldIndex() throws -> IndexRecord {
        _ = try self.varint()
        var index = IndexRecord(definition: try IndexDefinition(from: &self))
        (index.status, _) = try (self.enumCase(), self.bool())
        index.throughput = try self.oldThroughput()
        (index.onDemand, index.warm) = try (self.oldOnDemand(), self.oldWarm())
        return index
    }

    fileprivate mutating func oldThroughput() throws -> ProvisionedThroughput {
        try ProvisionedThroughput(readUnits: self.varint(), writeUnits: self.varint())
    }

    fileprivate mutating func oldOnDemand() throws -> OnDemandThroughput? {
        try self.oldOptional {
            try OnDemandThroughput(
                readUnitsMax: $0.optionalVarint().map(Int.init(clamping:)),
                writeUnitsMax: $0.optionalVarint().map(Int.init(clamping:))
            )
        }
    }

    fileprivate mutating func oldWarm() throws -> WarmThroughput? {
        try self.oldOptional { try WarmThroughput(readUnits: $0.varint(), writeUnits: $0.varint()) }
    }
}
