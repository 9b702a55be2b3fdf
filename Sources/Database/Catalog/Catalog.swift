public import DynamoAPI
public import Placement
public import Primitives

/// What a region knows of itself: its tables, where their partitions live, and which incarnation
/// of each node counts.
///
/// The state machine of the region's catalog group (``PartitionID/catalog``). Every node applies
/// the same commands in the same order, so every node comes to the same tables and partition map.
public struct Catalog: Sendable {
    /// The index of the last command applied.
    public private(set) var version: UInt64 = 0
    /// In the order of creation, and so of their ids.
    public internal(set) var tables: [TableRecord] = []
    /// The layout of each table, at the table's position.
    public internal(set) var layouts: [TableLayout] = []
    public internal(set) var map = PartitionMap()
    var sealed = SealedTables()
    public internal(set) var roster: Roster
    public internal(set) var moves = Moves()
    public internal(set) var lineage = Lineage()

    /// A mistake to be found; only simulations set it.
    public var bug: Bug?
    public let region: RegionID
    private var positionByName: [String: Int] = [:]
    /// The table that each global index belongs to.
    private var tableByIndex: [TableID: TableID] = [:]

    /// `ring` is that of the region's founders.
    public init(region: RegionID, ring: HashRing, replicationFactor: Int) {
        self.region = region
        self.roster = Roster(founders: ring, copies: replicationFactor)
    }

    var ring: HashRing { self.roster.ring }

    /// The current incarnation of every node that is not gone, in the order of the nodes.
    public var replicas: [ReplicaID] {
        self.roster.entries.filter { $0.phase != .gone }.map(\.replica)
    }

    public func position(named name: String) -> Int? { self.positionByName[name] }

    public func table(named name: String) -> TableRecord? {
        self.positionByName[name].map { self.tables[$0] }
    }

    public func table(_ id: TableID) -> TableRecord? {
        self.position(of: id).map { self.tables[$0] }
    }

    /// Nil unless its items may be read and written here, see ``TableRecord/serves(in:)``.
    public func servingTable(named name: String) -> TableRecord? {
        guard let table = self.table(named: name), table.serves(in: self.region) else { return nil }
        return table
    }

    /// Whether a table's items may be read and written here.
    public func serves(_ table: TableID) -> Bool {
        self.position(of: table).map { self.tables[$0].serves(in: self.region) } ?? false
    }

    /// The table and the index of this id.
    public func index(_ id: TableID) -> (table: TableRecord, index: IndexRecord)? {
        guard let table = self.tableByIndex[id].flatMap({ self.table($0) }),
            let index = table.options.globals.first(where: { $0.id == id })
        else { return nil }
        return (table, index)
    }

    /// Also of a sealed table.
    public func partitions(of table: TableID) -> [PlacedPartition] {
        self.map.partitions(of: table) ?? self.sealed.map.partitions(of: table) ?? []
    }

    /// With heirs that are still filled, and parents that have retired: all that nodes host.
    public func groups(of table: TableID) -> [PlacedPartition] {
        self.map.groups(of: table) ?? self.sealed.map.groups(of: table) ?? []
    }

    /// The replica that `node` would hold now.
    public func current(_ node: NodeID) -> ReplicaID {
        self.roster[node]?.replica ?? ReplicaID(node: node, incarnation: 1)
    }

    /// Whether a replica lies on the disk that its node has now.
    public func isCurrent(_ replica: ReplicaID) -> Bool {
        replica.sharesDisk(with: self.current(replica.node))
    }

    /// Whether a replica was there when the partition was placed on its node.
    func isFounder(_ replica: ReplicaID, of partition: PartitionID) -> Bool {
        guard let entry = self.roster[replica.node] else { return false }
        return entry.replica == replica && partition >= entry.firstPlaced
    }

    /// The incarnation that a process of `node` has already been given, whoever led then.
    public func incarnation(of node: NodeID, boot: UInt64) -> UInt32? {
        self.roster[node].flatMap { $0.boot == boot ? $0.incarnation : nil }
    }

    /// Each node's share of the ring, in parts per million.
    public var ownership: [(node: NodeID, partsPerMillion: UInt32)] { self.ring.ownership() }

    /// What applying a command changed, for the node to act on.
    public enum Change: Equatable, Sendable {
        case none
        case tableExists
        case noSuchTable
        /// The table was changed since the command was made of it: nothing is done of it.
        case stale(TableID)
        case created(TableID)
        /// With the partitions that are gone; those of a sealed table stay.
        case deleted(TableRecord, partitions: [PartitionID])
        /// Nobody can read a sealed table any more.
        case forgotten(partitions: [PartitionID])
        case changed(TableChange)
        case nodeReplaced(NodeID)
        /// Nodes have other phases, or these partitions other holders or preferred leaders.
        case ring([PartitionID])
        case reshaped(LineageChange)
    }

    /// What became of a table's places.
    public struct TableChange: Equatable, Sendable {
        public var table: TableID
        /// The table or indexes of it that are founded.
        public var added: [TableID] = []
        /// The table or indexes that are gone, and all partitions of these.
        public var dropped: [TableID] = []
        public var partitions: [PartitionID] = []
    }

    /// Applies the command at `index`; deterministic, so every node comes to the same catalog.
    public mutating func apply(_ command: CatalogCommand, at index: UInt64) -> Change {
        precondition(index > self.version, "catalog commands apply once and in order")
        self.version = index
        defer {
            self.updateLayouts()
            self.forgetOrphanedMoves()
        }
        switch command {
        case .createTable(let record):
            return self.create(record, at: index)
        case .changeTable(let record):
            guard let position = self.position(of: record.id) else {
                return self.changeSealed(record, at: index)
            }
            return self.replace(position, by: record, at: index)
        case .deleteTable(let id, let version, let time):
            guard let position = self.position(of: id) else { return .noSuchTable }
            guard self.tables[position].version == version else { return .stale(id) }
            return self.remove(position, at: time, version: index)
        case .forgetSealed(let id): return .forgotten(partitions: self.forgetSealed(id))
        case .lineage(let command): return self.apply(command).map { .reshaped($0) } ?? .none
        case .placeAnew(let id, let lost, let version):
            guard let position = self.position(of: id) else { return .noSuchTable }
            guard self.tables[position].version == version else { return .stale(id) }
            return self.placeAnew(position, lost, at: index)
        case .registerNode(let replica, let boot):
            guard self.roster.register(replica, boot: boot, firstPlaced: self.map.nextPartition)
            else { return .none }
            self.moves.replaceIncarnation(with: replica, at: index)
            _ = self.map.replaceIncarnation(with: replica)
            _ = self.sealed.map.replaceIncarnation(with: replica)
            return .nodeReplaced(replica.node)
        case .ring(let command): return .ring(self.apply(command, at: index))
        }
    }

    /// What does not hold, in words.
    public func checkInvariants() -> [String] {
        var broken = BrokenInvariants()
        broken.add(self.map.checkInvariants(), of: "map")
        self.checkSealed(&broken)
        self.checkMoves(&broken)
        self.checkLineage(&broken)
        broken.expect(self.tables.count <= TableLimits.tablesMax, "\(self.tables.count) tables")
        broken.expect(
            self.positionByName.count == self.tables.count,
            "\(self.positionByName.count) names of \(self.tables.count) tables"
        )
        broken.expect(
            self.layouts.elementsEqual(self.tables) { $0.id == $1.id && $0.version == $1.version },
            "the layouts do not match the tables"
        )
        for (position, table) in self.tables.enumerated() {
            broken.expect(
                self.positionByName[self.key(of: table)] == position,
                "table \(table.name) is not found"
            )
            broken.expect(table.id.number <= self.version, "table \(table.name) is of the future")
            broken.expect(
                self.map.partitions(of: table.id)?.isEmpty == false,
                "table \(table.name) has no partitions"
            )
            for index in table.options.globals {
                broken.expect(
                    self.index(index.id)?.table.id == table.id,
                    "index \(index.name) of table \(table.name) is not found"
                )
            }
            for partition in self.groups(of: table.id) {
                for replica in partition.replicas {
                    broken.expect(
                        self.isCurrent(replica),
                        "partition \(partition.id.number) is placed on a former incarnation"
                    )
                }
            }
        }
        for (left, right) in zip(self.tables, self.tables.dropFirst()) {
            broken.expect(left.id < right.id, "tables out of order")
        }
        return broken.list
    }

    private mutating func create(_ record: TableRecord, at index: UInt64) -> Change {
        guard self.positionByName[self.key(of: record)] == nil else { return .tableExists }
        var record = record
        record.id = TableID(index)
        record.version = index
        self.tables.append(record)
        self.positionByName[self.key(of: record)] = self.tables.count - 1
        self.addPartitions(of: record.id, count: record.partitionCount)
        _ = self.placeIndexes(of: self.tables.count - 1, at: index)
        return .created(record.id)
    }

    /// Places a global index, which has as many partitions as its table.
    mutating func place(_ index: TableID, of table: TableRecord) {
        self.tableByIndex[index] = table.id
        self.addPartitions(of: index, count: table.partitionCount)
    }

    /// Takes the places of a table or of a global index away.
    mutating func displace(_ id: TableID) -> [PartitionID] {
        self.tableByIndex[id] = nil
        self.lineage.forget(id)
        return self.map.removeTable(id).map(\.id)
    }

    mutating func addPartitions(of id: TableID, count: Int) {
        _ = self.map.addTable(
            id,
            partitionCount: count,
            replicaCount: self.roster.copies,
            ring: self.ring,
            incarnations: self.replicas
        )
    }

    mutating func addHeirs(of id: TableID, _ ranges: [KeyRange], generation: UInt32)
        -> [PartitionID]
    {
        self.map.addHeirs(
            of: id,
            ranges,
            generation: generation,
            replicaCount: self.roster.copies,
            ring: self.ring,
            incarnations: self.replicas
        ).map(\.id)
    }

    public func position(of id: TableID) -> Int? {
        var low = 0
        var high = self.tables.count
        while low < high {
            let middle = (low + high) / 2
            if self.tables[middle].id < id { low = middle + 1 } else { high = middle }
        }
        return low < self.tables.count && self.tables[low].id == id ? low : nil
    }

    mutating func reindex() {
        self.positionByName.removeAll(keepingCapacity: true)
        for (position, table) in self.tables.enumerated() {
            self.positionByName[self.key(of: table)] = position
        }
    }

    private mutating func reindexIndexes() {
        self.tableByIndex.removeAll()
        for table in self.tables {
            for index in table.options.globals { self.tableByIndex[index.id] = table.id }
        }
    }
}

extension Catalog {
    /// The whole state, as a store keeps it between replays of the log.
    public var encoded: [UInt8] {
        var writer = ByteWriter(reserving: 1024)
        writer.varint(self.version)
        writer.list(self.tables) { $1.encode(into: &$0) }
        self.roster.encode(into: &writer)
        self.moves.encode(into: &writer)
        self.map.encode(into: &writer)
        writer.list(self.sealed.tables) { $1.encode(into: &$0) }
        self.sealed.map.encode(into: &writer)
        self.lineage.encode(into: &writer)
        return writer.bytes
    }

    /// Takes over a state that ``encoded`` wrote.
    public mutating func restore(_ bytes: [UInt8]) throws(DecodingError) {
        var reader = ByteReader(bytes)
        let version = try reader.varint()
        let tables = try reader.list(TableRecord.init(decoding:))
        var roster = self.roster
        try roster.restore(from: &reader)
        let moves = try Moves(decoding: &reader)
        let map = try PartitionMap(from: &reader)
        let sealedTables = try reader.list(TableRecord.init(decoding:))
        let sealed = SealedTables(tables: sealedTables, map: try PartitionMap(from: &reader))
        self.lineage = try Lineage(from: &reader)
        self.map = map
        self.sealed = sealed
        self.version = version
        self.tables = tables
        self.roster = roster
        self.moves = moves
        self.reindex()
        self.reindexIndexes()
        self.layouts = []
        self.updateLayouts()
    }
}

/// The commands of the catalog's log.
public enum CatalogCommand: Equatable, Sendable {
    /// The table's and partitions' ids follow from the index of the command.
    case createTable(TableRecord)
    /// The table as it is to be, whole, if it still has the version that the record was made of.
    /// Indexes without an id are new.
    case changeTable(TableRecord)
    case deleteTable(TableID, version: UInt64, at: WallTime)
    /// No stream of a sealed table can be read any more.
    case forgetSealed(TableID)
    /// Places the `lost` indexes of a table, or the whole table, on other nodes: where they are now
    /// they can never be made.
    case placeAnew(TableID, lost: [TableID], version: UInt64)
    /// A node came back with an empty disk and takes its former places with a new incarnation;
    /// `boot` is the start of the process that asked.
    case registerNode(ReplicaID, boot: UInt64)
    case ring(RingCommand)
    /// Partitions are split or merged.
    case lineage(LineageCommand)

    public var encoded: [UInt8] {
        var writer = ByteWriter()
        switch self {
        case .createTable(let record):
            writer.u8(1)
            record.encode(into: &writer)
        case .deleteTable(let id, let version, let time):
            writer.u8(3)
            writer.varint(id.number)
            writer.varint(version)
            writer.u64(time.nanoseconds)
        case .lineage(let command):
            writer.u8(8)
            command.encode(into: &writer)
        case .forgetSealed(let id):
            writer.u8(7)
            writer.varint(id.number)
        case .changeTable(let record):
            writer.u8(4)
            record.encode(into: &writer)
        case .registerNode(let replica, let boot):
            writer.u8(5)
            writer.replica(replica)
            writer.varint(boot)
        case .ring(let command):
            writer.u8(20)
            command.encode(into: &writer)
        case .placeAnew(let id, let lost, let version):
            writer.u8(6)
            writer.varint(id.number)
            writer.numbers(lost.map(\.number))
            writer.varint(version)
        }
        return writer.bytes
    }

    public init(decoding bytes: [UInt8]) throws(DecodingError) {
        var reader = ByteReader(bytes)
        switch try reader.u8() {
        case 1: self = .createTable(try TableRecord(decoding: &reader))
        case 3:
            let id = TableID(try reader.varint())
            self = .deleteTable(id, version: try reader.varint(), at: try reader.time())
        case 4: self = .changeTable(try TableRecord(decoding: &reader))
        case 5: self = .registerNode(try reader.replica(), boot: try reader.varint())
        case 20: self = .ring(try RingCommand(decoding: &reader))
        case 6:
            let id = TableID(try reader.varint())
            let lost = try reader.numbers().map { TableID($0) }
            self = .placeAnew(id, lost: lost, version: try reader.varint())
        case 8: self = .lineage(try LineageCommand(from: &reader))
        case 7: self = .forgetSealed(TableID(try reader.varint()))
        default: throw DecodingError(offset: 0)
        }
    }
}
