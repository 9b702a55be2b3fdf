public import DynamoAPI
public import Placement
public import Primitives

/// What the keys of KMS mean for the tables of one region at one moment.
///
/// All of it follows from the ``KeyBook`` and the clock, and none is in the catalog: so every node
/// comes to the same without a word, also one that has just started.
public struct KeyDesk {
    let book: KeyBook
    let catalog: Catalog
    let layout: ClusterLayout
    let time: TimeScale
    /// By a clock that no fault has set.
    let now: WallTime

    public init(
        _ book: KeyBook,
        _ catalog: Catalog,
        _ layout: ClusterLayout,
        _ time: TimeScale,
        now: WallTime
    ) {
        self.book = book
        self.catalog = catalog
        self.layout = layout
        self.time = time
        self.now = now
    }

    var region: String { self.layout.name(of: self.catalog.region) }

    // MARK: Items

    /// The refusal of an operation that reads or writes items of a table without its key.
    public func refusal(of operation: Operation) -> ServiceError? {
        if case .stream(.records(let iterator, _)) = operation {
            let table = self.catalog.table(streamedBy: PartitionID(iterator.partition))
            return table.flatMap(self.refusal)
        }
        // A statement is routed again, as the operations that it stands for.
        if case .statement = operation { return nil }
        for name in operation.tableNames {
            // Of most tables nothing is copied.
            guard let position = self.catalog.position(named: name),
                self.catalog.tables[position].options.encryption?.key != nil,
                let refusal = self.refusal(for: self.catalog.tables[position])
            else { continue }
            return refusal
        }
        return nil
    }

    func refusal(for table: TableRecord) -> ServiceError? {
        guard self.archival(of: table) == nil else { return .archived(table.name) }
        guard let key = table.options.encryption?.ownKey(in: self.region),
            let loss = self.book.lasting(key),
            loss.moment(of: .keyCache, self.time, at: self.now) != nil
        else { return nil }
        return .validation(loss.refusal(of: key).relayed(at: self.now))
    }

    func archival(of table: TableRecord) -> Archival? {
        self.book.archivals[self.region]?.first {
            $0.table == table.name && $0.tableID == table.resourceID(in: self.region).text
        }
    }

    // MARK: Replicas

    /// The replicas of global tables that are known to be without their keys, in whatever region.
    ///
    /// One that joins or leaves is let finish: no deadline runs for it, so it would hold up all
    /// changes of its table for good once its key is deleted.
    public var keyless: [(table: TableRecord, region: RegionID)] {
        var found: [(TableRecord, RegionID)] = []
        for position in self.catalog.tables.indices
        where self.catalog.tables[position].options.encryption?.key != nil {
            let table = self.catalog.tables[position]
            for replica in table.global?.replicas ?? []
            where table.isGlobal && self.noticed(table, in: replica.region) != nil {
                guard replica.status == .active || replica.deniedSince != nil else { continue }
                found.append((table, replica.region))
            }
        }
        return found
    }

    private func loss(of table: TableRecord, in region: RegionID) -> KeyLoss? {
        guard !table.isWitness(in: region) else { return nil }
        let key = table.options.encryption?.ownKey(in: self.layout.name(of: region))
        return key.flatMap { self.book.losses[$0] }
    }

    /// Since when a table is known to be without its key.
    private func noticed(_ table: TableRecord, in region: RegionID) -> WallTime? {
        guard let loss = self.loss(of: table, in: region), loss.until == nil else { return nil }
        return loss.moment(of: .keyNotice, self.time, at: self.now)
    }

    // MARK: Descriptions

    /// Adds what has become of a table and its replicas.
    public func describe(_ table: TableRecord, in description: inout TableDescription) {
        guard table.options.encryption?.key != nil else { return }
        description.keylessSince = self.shown(table, in: self.catalog.region)
        description.archival = self.archival(of: table)
        for (place, replica) in description.replicas.enumerated() where replica.status == .active {
            description.replicas[place].keylessSince = self.layout.region(named: replica.region)
                .flatMap { self.shown(table, in: $0) }
        }
    }

    /// A denial that came of the loss ends a round later than it, and is not to show as another.
    private func shown(_ table: TableRecord, in region: RegionID) -> WallTime? {
        if let since = self.noticed(table, in: region) { return since }
        guard let denied = table.global?[region]?.deniedSince,
            let loss = self.loss(of: table, in: region), let until = loss.until,
            let since = loss.moment(of: .keyNotice, self.time, at: denied), denied <= until
        else { return nil }
        return since
    }
}

extension KeyBook {
    /// Whether any table may be refused something; else nobody needs to ask.
    public var isWanting: Bool {
        self.losses.values.contains { $0.until == nil }
            || self.archivals.values.contains { !$0.isEmpty }
    }
}

extension ServiceError {
    static func archived(_ table: String) -> ServiceError {
        .validation(
            "Table \(table) is archived: its KMS key was inaccessible for too long. Restore the "
                + "backup that its ArchivalSummary names."
        )
    }
}
