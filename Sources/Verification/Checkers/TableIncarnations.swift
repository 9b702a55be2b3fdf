import History

/// Maps a table name, region and time to the incarnation of the table.
///
/// A table that reuses a name begins empty and is independent of the earlier table. This happens
/// after a deletion, and when two regions each create their own table.
struct TableIncarnations {
    private struct TableReplica: Hashable {
        var table: InternedTable
        var region: RegionRank
    }

    /// Each incarnation, numbered from zero, with the event position at which it begins.
    private var incarnations: [TableReplica: [(begins: UInt32, life: Int)]] = [:]
    /// How many tables of a name there were.
    private var counts: [InternedTable: Int] = [:]

    /// Numbers the incarnations, using `firstUses` to detect tables older than any creation record.
    init(
        _ creations: [(table: TableCreationEvent, rank: UInt32)],
        firstUses: [InternedTable: UInt32]
    ) {
        for (creation, rank) in creations {
            let incarnation: Int
            if let origin = creation.origin {
                incarnation = self.incarnation(of: creation.table, in: origin, at: rank)
            } else {
                let isKnown = firstUses[creation.table].map { $0 < rank } ?? false
                incarnation = self.counts[creation.table] ?? (isKnown ? 1 : 0)
                self.counts[creation.table] = incarnation + 1
            }
            let lookupKey = TableReplica(table: creation.table, region: creation.region)
            self.incarnations[lookupKey, default: []].append((rank, incarnation))
        }
    }

    /// Whether any name meant more than one table.
    var hasReusedNames: Bool { self.counts.values.contains { $0 > 1 } }

    func incarnation(of table: InternedTable, in region: RegionRank, at rank: UInt32) -> Int {
        let incarnations = self.incarnations[TableReplica(table: table, region: region)] ?? []
        return incarnations.last { $0.begins <= rank }?.life ?? 0
    }
}

/// Names for the second table of a name and those after it: `users (2)`.
private struct TableIncarnationNames {
    private struct Key: Hashable {
        var key: InternedKey
        var incarnation: Int
    }

    private(set) var names: HistoryStringTable
    private var known: [Key: InternedKey] = [:]

    init(_ names: HistoryStringTable) { self.names = names }

    private static func formatName(_ table: String, incarnation: Int) -> String {
        "\(table) (\(incarnation + 1))"
    }

    mutating func renamedTable(_ table: InternedTable, incarnation: Int) -> InternedTable {
        incarnation == 0
            ? table
            : self.names.internTable(
                Self.formatName(self.names.displayName(table), incarnation: incarnation)
            )
    }

    mutating func renamedKey(_ key: InternedKey, incarnation: Int) -> InternedKey {
        guard incarnation > 0 else { return key }
        let lookupKey = Key(key: key, incarnation: incarnation)
        if let known = self.known[lookupKey] { return known }
        let table = self.names.displayName(tableOf: key)
        let name = self.names.internKey(
            self.names.bytes(of: key),
            table: Array(Self.formatName(table, incarnation: incarnation).utf8)
        )
        self.known[lookupKey] = name
        return name
    }
}

extension CheckerInput {
    /// Gives each later incarnation of a table its own name, so that checks can ignore name reuse.
    mutating func separateTableIncarnations(_ names: inout HistoryStringTable) {
        guard !self.creations.isEmpty else { return }
        let tables = (0..<UInt32(names.keyCount)).map {
            InternedTable(names.tableNumber(of: InternedKey($0)))
        }
        let incarnations = TableIncarnations(
            self.creations,
            firstUses: self.firstSuccessfulUseByTable(tables)
        )
        guard incarnations.hasReusedNames else { return }
        var made = TableIncarnationNames(names)
        let homes = self.assignApplyRecordIncarnations(
            incarnations: incarnations,
            tables: tables,
            names: &made
        )
        for (row, operation) in self.operations.enumerated() {
            // A response belongs to the incarnation current at its time. An open operation may be
            // in any.
            let rank = operation.outcome == .open ? operation.invoked : operation.returned
            let table = tables[Int(operation.key.number)]
            let home = operation.outcome == .open ? operation.write.flatMap { homes[$0] } : nil
            let incarnation =
                home ?? incarnations.incarnation(of: table, in: operation.region, at: rank)
            self.operations[row].key = made.renamedKey(operation.key, incarnation: incarnation)
        }
        for (row, state) in self.finalStates.enumerated() {
            let table = tables[Int(state.key.number)]
            let incarnation = incarnations.incarnation(of: table, in: state.region, at: .max)
            self.finalStates[row].key = made.renamedKey(state.key, incarnation: incarnation)
        }
        self.assignPagesToIncarnations(incarnations: incarnations, names: &made)
        let creations = self.creations
        func rename(_ table: inout InternedTable, in region: RegionRank, at time: HistoryTime) {
            let earlier = creations.partitionPoint { $0.table.time <= time }
            let rank = earlier == 0 ? 0 : creations[earlier - 1].rank
            let incarnation = incarnations.incarnation(of: table, in: region, at: rank)
            table = made.renamedTable(table, incarnation: incarnation)
        }
        for (row, request) in self.disassociations.enumerated() {
            rename(&self.disassociations[row].table, in: request.region, at: request.time)
        }
        for (row, request) in self.replicaDeletions.enumerated() {
            rename(&self.replicaDeletions[row].table, in: request.region, at: request.time)
        }
        for (row, (creation, rank)) in self.creations.enumerated() {
            let incarnation = incarnations.incarnation(
                of: creation.table,
                in: creation.region,
                at: rank
            )
            self.creations[row].table.table = made.renamedTable(
                creation.table,
                incarnation: incarnation
            )
        }
        names = made.names
    }

    /// Renames the table and keys of each page after the incarnation that it read.
    private mutating func assignPagesToIncarnations(
        incarnations: TableIncarnations,
        names made: inout TableIncarnationNames
    ) {
        for (number, page) in self.pages.pages.enumerated() {
            let request = page.request
            let rank = page.isReceived ? page.responded : page.requested
            let incarnation = incarnations.incarnation(
                of: request.table,
                in: request.region,
                at: rank
            )
            guard incarnation > 0 else { continue }
            let table = made.renamedTable(request.table, incarnation: incarnation)
            self.pages.remapTableAndKeys(page: number, table: table) {
                made.renamedKey($0, incarnation: incarnation)
            }
        }
    }

    /// Returns the position of each table's first successful use.
    private func firstSuccessfulUseByTable(_ tables: [InternedTable]) -> [InternedTable: UInt32] {
        var first: [InternedTable: UInt32] = [:]
        for operation in self.operations where operation.outcome == .ok {
            let table = tables[Int(operation.key.number)]
            first[table] = min(first[table] ?? .max, operation.returned)
        }
        for page in self.pages.pages where page.isReceived {
            first[page.request.table] = min(first[page.request.table] ?? .max, page.responded)
        }
        return first
    }

    /// Assigns each apply record to the incarnation in which its partition first appeared.
    ///
    /// - Returns: The incarnation of each write, as applied in its own region.
    private mutating func assignApplyRecordIncarnations(
        incarnations: TableIncarnations,
        tables: [InternedTable],
        names made: inout TableIncarnationNames
    ) -> [InternedWriteID: Int] {
        struct Partition: Hashable {
            var region: RegionRank
            var number: UInt64
        }
        var partitions: [Partition: Int] = [:]
        var homes: [InternedWriteID: Int] = [:]
        for (row, record) in self.applied.enumerated() {
            let partition = Partition(region: record.region, number: record.partition)
            let table = tables[Int(record.key.number)]
            let incarnation =
                partitions[partition]
                ?? incarnations.incarnation(of: table, in: record.region, at: record.rank)
            partitions[partition] = incarnation
            self.applied[row].key = made.renamedKey(record.key, incarnation: incarnation)
            if record.timestamp.region == record.region, let write = record.write.name {
                homes[write] = incarnation
            }
        }
        return homes
    }
}
