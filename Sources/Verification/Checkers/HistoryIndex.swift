public import History

/// Row numbers by group, stored in two flat arrays that keep the order within each group.
public struct RowIndexesByGroup: Sendable {
    private var starts: [UInt32]
    private var rows: [UInt32]

    /// Groups rows by the result of `group`, which must be less than `groups`.
    init(rows count: Int, groups: Int, group: (Int) -> Int) {
        var starts = [UInt32](repeating: 0, count: groups + 1)
        for row in 0..<count { starts[group(row) + 1] += 1 }
        for index in 1..<max(1, starts.count) { starts[index] += starts[index - 1] }
        var next = starts
        var rows = [UInt32](repeating: 0, count: count)
        for row in 0..<count {
            let group = group(row)
            rows[Int(next[group])] = UInt32(row)
            next[group] += 1
        }
        self.starts = starts
        self.rows = rows
    }

    public subscript(group: Int) -> ArraySlice<UInt32> {
        self.rows[Int(self.starts[group])..<Int(self.starts[group + 1])]
    }
}

extension RandomAccessCollection where Index == Int {
    /// Returns the index of the first element that fails the predicate.
    ///
    /// All elements that satisfy it must come first.
    public func partitionPoint(where isBefore: (Element) -> Bool) -> Int {
        var low = self.startIndex
        var high = self.endIndex
        while low < high {
            let middle = (low + high) / 2
            if isBefore(self[middle]) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}

/// A history indexed by key and by write, built once for all checks.
public struct HistoryIndex: Sendable {
    /// The events in time order, with each re-created table treated as a separate table.
    public let evidence: CheckerInput
    public let names: HistoryStringTable
    /// Rows of `evidence.operations`, in the order of their invocation.
    public let operations: RowIndexesByGroup
    /// Rows of `evidence.applied`, in the order seen.
    public let applied: RowIndexesByGroup
    /// Rows of `evidence.finals`.
    let finalStates: RowIndexesByGroup
    /// By write: the row of its operation, or `none`.
    private var writers: [UInt32]
    /// The first timestamp seen for each write.
    private var timestamps: [HistoryTimestamp?]
    /// For each write name, whether two operations used it.
    private var isShared: [Bool]
    let preloadedTables: RestoredOrImportedTables
    /// By the table's number: whether all replicas that it ever had were strong ones.
    private var isStrongByTable: [UInt32: Bool] = [:]
    /// By table number, for tables older than the history: the regions that got a replica later.
    private(set) var backfilledRegions: [UInt32: Set<RegionRank>] = [:]
    /// By table number, for the tables that had a disassociation.
    let groups: [UInt32: ReplicationGroups]
    let readFinder: PaginatedReadFinder
    /// The position in event order at which the last write began or was applied.
    let lastChange: UInt32
    /// The key directory, present only if the history has pages to check.
    let directory: TableKeyIndex?

    static let none: UInt32 = .max

    public var keyCount: Int { self.names.keyCount }

    public init(_ evidence: CheckerInput, _ names: HistoryStringTable) {
        var evidence = evidence
        var names = names
        evidence.sortByTime()
        evidence.dropConditionsOnAmbiguousNames()
        evidence.inferWriteIDsByTimestamp()
        evidence.separateTableIncarnations(&names)
        self.preloadedTables = RestoredOrImportedTables(&evidence, &names)
        self.groups = ReplicationGroups.makeGroupsByTable(
            from: evidence,
            regions: names.regions.count
        )
        self.readFinder = PaginatedReadFinder(evidence.pages)
        self.directory = evidence.pageCount > 0 ? TableKeyIndex(names) : nil
        if let directory = self.directory {
            evidence.addItemReads(of: self.readFinder.reads, directory: directory, names: names)
        }
        self.evidence = evidence
        self.names = names
        func groupByKey<Row>(_ rows: [Row], _ key: (Row) -> InternedKey) -> RowIndexesByGroup {
            RowIndexesByGroup(rows: rows.count, groups: names.keyCount) {
                Int(key(rows[$0]).number)
            }
        }
        let operations = evidence.operations
        let applied = evidence.applied
        self.operations = groupByKey(operations) { $0.key }
        self.applied = groupByKey(applied) { $0.key }
        self.finalStates = groupByKey(evidence.finalStates) { $0.key }
        let lastWrite = operations.last { $0.kind.isWrite }?.invoked ?? 0
        self.lastChange = max(lastWrite, applied.last?.rank ?? 0)
        self.writers = [UInt32](repeating: Self.none, count: names.writeCount)
        self.timestamps = [HistoryTimestamp?](repeating: nil, count: names.writeCount)
        self.isShared = [Bool](repeating: false, count: names.writeCount)
        let newTables = Set(evidence.creations.filter { $0.table.origin == nil }.map(\.table.table))
        for (creation, _) in evidence.creations where creation.origin != nil {
            if !newTables.contains(creation.table) {
                self.backfilledRegions[creation.table.number, default: []].insert(creation.region)
            }
            self.isStrongByTable[creation.table.number] =
                creation.isStrong && self.isStrongByTable[creation.table.number] ?? true
        }
        for write in self.preloadedTables.ambiguous { self.isShared[Int(write.number)] = true }
        for (row, operation) in operations.enumerated() {
            guard let write = operation.write else { continue }
            let index = Int(write.number)
            // A rejected write has no effect, so after a retry the name refers to the retry.
            let former = self.writers[index]
            if former == Self.none || !operations[Int(former)].mayHaveWritten {
                self.writers[index] = UInt32(row)
            } else if operation.mayHaveWritten {
                self.isShared[index] = true
            }
            if let timestamp = operation.timestamp { self.timestamps[index] = timestamp }
        }
        for record in applied {
            guard let write = record.write.name, self.timestamps[Int(write.number)] == nil else {
                continue
            }
            self.timestamps[Int(write.number)] = record.timestamp
        }
    }

    public func operationAtRow(_ row: UInt32) -> HistoryOperation {
        self.evidence.operations[Int(row)]
    }
    public func replicaApplyRecord(at row: UInt32) -> ReplicaApplyRecord {
        self.evidence.applied[Int(row)]
    }

    /// Whether the key's table is strongly consistent over its regions.
    public func isInMRSCTable(key: Int) -> Bool {
        self.isStrongByTable[self.names.tableNumber(of: InternedKey(UInt32(key)))] ?? false
    }

    /// Returns nil unless a replica of the key's table was disassociated.
    public func replicationGroups(of key: Int) -> ReplicationGroups? {
        self.groups.isEmpty
            ? nil : self.groups[self.names.tableNumber(of: InternedKey(UInt32(key)))]
    }

    /// The operation that made a version; nil if the history has none.
    func writeOperationIndex(of write: InternedWriteID) -> UInt32? {
        let row = self.writers[Int(write.number)]
        return row == Self.none ? nil : row
    }

    /// Returns a version's timestamp, or nil if it is unknown or two operations used the name.
    func timestamp(of write: InternedWriteID) -> HistoryTimestamp? {
        self.isWriteIDReused(write) ? nil : self.timestamps[Int(write.number)]
    }

    func isWriteIDReused(_ write: InternedWriteID) -> Bool { self.isShared[Int(write.number)] }

    /// Returns a write operation's timestamp, from its response or from a replica.
    public func timestamp(of operation: HistoryOperation) -> HistoryTimestamp? {
        operation.timestamp ?? operation.write.flatMap { self.timestamp(of: $0) }
    }
}
