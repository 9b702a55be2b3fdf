import Catalog
import DynamoAPI
import Primitives

/// One region's copy of a table on the old disks.
struct SalvagedTable {
    let region: SalvagedRegion
    var record: TableRecord
    let partitions: [SalvagedPartition]
}

/// One table of one region after a repair, and the old copies that supply its items.
struct TableRepairPlan {
    let region: SalvagedRegion
    let record: TableRecord
    /// The region's own copy, or nil if it had not created or has lost its replica.
    let local: SalvagedTable?
    /// The other regions' copies.
    var remote: [SalvagedTable] = []

    /// Plans all tables, completing the creations and deletions that were in flight.
    static func makePlans(for regions: [SalvagedRegion], at wall: WallTime) -> [Self] {
        var waiting = regions.flatMap(self.tables(in:))
        var taken = Dictionary(
            grouping: waiting.filter { !$0.record.isWitness(in: $0.region.id) },
            by: \.record.name
        ).mapValues { $0.map(\.region.id) }
        var plans: [Self] = []
        while let first = waiting.first(where: { $0.record.global != nil }),
            let global = first.record.global
        {
            // The first region may have lost the change that made its table global.
            for slot in waiting.indices
            where waiting[slot].record.global == nil && waiting[slot].region.id == global.id.region
                && waiting[slot].record.id == global.id.table
                && waiting[slot].record.name == first.record.name
                && global.status(of: global.id.region) == .active
            {
                waiting[slot].record.global = GlobalTableState(global.id)
            }
            let copies = waiting.filter { $0.record.global?.id == global.id }
            waiting.removeAll { $0.record.global?.id == global.id }
            let merged = copies.reduce(first.record) { $0.merged(with: $1.record) }
            let available = regions.filter { region in
                copies.contains { $0.region === region } || merged.isWitness(in: region.id)
                    || taken[merged.name]?.contains(region.id) != true
            }
            let added = self.makePlans(for: merged, copies: copies, in: available, at: wall)
            taken[merged.name, default: []] += added.map(\.region.id)
            plans += added
        }
        return plans + waiting.map(self.standalone)
    }

    private static func tables(in region: SalvagedRegion) -> [SalvagedTable] {
        region.catalog.tables.filter { $0.status != .deleting }.compactMap { table in
            guard !table.isBeingLoaded else {
                region.warn("table \(table.name) was incomplete; restore or import it again")
                return nil
            }
            if table.options.archive?.isContinuous == true {
                region.warn("point-in-time recovery of table \(table.name) ends; enable it again")
            }
            let partitions = region.partitions(of: table)
            return SalvagedTable(region: region, record: table, partitions: partitions)
        }
    }

    private static func standalone(_ copy: SalvagedTable) -> Self {
        Self(region: copy.region, record: copy.record.afterRepair(global: nil), local: copy)
    }

    /// Plans the replicas of one global table.
    private static func makePlans(
        for merged: TableRecord,
        copies: [SalvagedTable],
        in regions: [SalvagedRegion],
        at wall: WallTime
    ) -> [Self] {
        let global = merged.global?.afterRepair(in: regions.map(\.id))
        let members = regions.filter { global?[$0.id] != nil }
        let holders = copies.filter { !merged.isWitness(in: $0.region.id) }
        let sources = holders.filter { merged.global?[$0.region.id] != nil }
        let replicas = members.map { region in
            let local = copies.first { $0.region === region }
            let record =
                local?.record.merged(with: merged)
                ?? merged.newReplicaRecord(in: region.catalog, at: wall)
            return Self(
                region: region,
                record: record.afterRepair(global: members.count > 1 ? global : nil),
                local: local,
                remote: sources.filter { $0.region !== region }
            )
        }
        // A copy is dropped only if its items live on in a replica.
        let separate = holders.filter { copy in
            let id = copy.region.id
            guard global?[id] == nil else { return false }
            return members.isEmpty
                || copy.record.isServing(in: id) && merged.global?.status(of: id) != .deleting
        }
        for copy in separate {
            copy.region.warn("table \(merged.name) continues without its other replicas")
        }
        return replicas + separate.map(self.standalone)
    }
}
