import Catalog
public import Journaling
public import PartitionStore
public import Placement
public import Primitives

/// Copies the tables on a cluster's damaged disks to new disks that agree with each other.
public struct ClusterRepair {
    /// An event to report to the user.
    public enum Progress {
        case copied(records: Int)
        case restored(table: String, region: String, items: UInt64)
        case warning(String)
    }

    private let layout: ClusterLayout
    private let regions: [SalvagedRegion]
    private let report: (Progress) -> Void

    /// Reads the catalogs of `disks`, which the caller opened with `isSalvaging`.
    public init(
        disks: [NodeID: NodeStorage],
        layout: ClusterLayout,
        replicationFactor: Int,
        report: @escaping (Progress) -> Void
    ) {
        self.layout = layout
        self.report = report
        self.regions = layout.currentRegions.compactMap(layout.region(named:)).map { region in
            SalvagedRegion(
                empty: Catalog(
                    region: region,
                    ring: layout.initialRing(of: region),
                    replicationFactor: replicationFactor
                ),
                disks: layout.nodes(in: region).compactMap { disks[$0] },
                warn: { report(.warning("\(layout.name(of: region)): \($0)")) }
            )
        }
    }

    /// Fills the empty storage of every node, which must then start as its first incarnation.
    ///
    /// The caller flushes the item stores afterwards, because the journals hold no items.
    public func write(
        to storage: (NodeID) -> NodeStorage,
        now: Instant,
        wall: WallTime,
        bug: InjectedBug? = nil
    ) throws(StoreError) {
        let plans = TableRepairPlan.makePlans(for: self.regions, at: wall)
        for region in self.regions {
            var catalog = region.empty
            catalog.continueAfterRepair(of: region.catalog, layout: self.layout)
            // A table keeps its ID, which the UUIDs of its triggers depend on.
            let own = plans.filter { $0.region === region }.sorted {
                ($0.local?.record.id.number ?? .max) < ($1.local?.record.id.number ?? .max)
            }
            for var plan in own {
                if bug == .repairIgnoresOtherRegions { plan.remote = [] }
                let id = plan.local?.record.id.number ?? region.catalog.version + 1
                let index = max(catalog.version + 1, id)
                _ = catalog.apply(.createTable(plan.record), at: index)
                guard let table = catalog.table(TableID(index)) else {
                    preconditionFailure("a region has one plan for each table name")
                }
                var restorer = TableRestorer(table, in: catalog, on: storage, now: now, wall: wall)
                let items = try restorer.restore(plan) { self.report(.copied(records: $0)) }
                let name = self.layout.name(of: region.id)
                self.report(.restored(table: table.name, region: name, items: items))
            }
            // Versions must not repeat, because IDs and trigger numbers derive from them.
            for table in catalog.tables {
                let index = max(catalog.version, region.catalog.version) + 1
                _ = catalog.apply(.changeTable(table), at: index)
            }
            for node in self.layout.nodes(in: region.id) {
                try storage(node).commitInitialCatalog(catalog)
            }
        }
    }
}
