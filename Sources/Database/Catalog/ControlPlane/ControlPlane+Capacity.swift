import DynamoAPI
import Placement
import Primitives

/// Changes of capacity that have passed the checks of a request, and how often and how far they
/// may go.
///
/// The limits hold only where capacity runs out: elsewhere nobody is to be refused by surprise.
extension ControlPlane {
    /// What a table or index has in this region once all changes are through.
    func wanted(_ holder: TableRecord.Holder, of table: TableRecord) -> CapacityInForce {
        table[holder].wanted(table.settings.billingMode, in: self.catalog.region)
    }

    /// Gives the table and its indexes what an update asks for; `next` has its mode by now.
    func changeCapacity(
        of next: inout TableRecord,
        from table: TableRecord,
        by request: UpdateTableRequest
    ) throws(ServiceError) {
        let mode = next.settings.billingMode
        for holder in table.holders {
            let index = table.index(holder)?.name
            let (asked, before) = (request.change(of: index), self.wanted(holder, of: table))
            var provision = table[holder]
            provision.take(asked, mode, after: before)
            if let warm = asked.warm {
                let place = index.map { "index \($0)" } ?? "table"
                provision.warm = try before.warm.raised(to: warm, of: place)
            }
            provision.keepWarm(before.warm, mode, in: self.catalog.region)
            try provision.state.dates.note(
                from: before.provisioned,
                to: provision.wanted(mode, in: self.catalog.region).provisioned,
                at: self.wall,
                isLimited: self.limitsChanges
            )
            next[holder] = provision
        }
        if mode == .payPerRequest, table.settings.billingMode == .provisioned {
            try self.noteSwitch(&next.options.capacity.switches)
        }
    }

    private static let switchesMax = 4

    /// A table goes on demand four times in any 24 hours.
    private func noteSwitch(_ switches: inout [WallTime]) throws(ServiceError) {
        let period = self.rounds.time.span(of: .billingChanges)
        switches.removeAll { $0.nanoseconds + period <= self.wall.nanoseconds }
        if self.limitsChanges, switches.count >= Self.switchesMax {
            let next = WallTime(nanoseconds: switches[0].nanoseconds + period)
            throw ServiceError(
                .limitExceeded,
                "Subscriber limit exceeded: Update to PayPerRequest mode are limited to "
                    + "\(Self.switchesMax) times in 1 day(s). Last update at "
                    + "\(Self.text(switches[switches.count - 1])). Next update can be made at "
                    + Self.text(next)
            )
        }
        switches = (switches + [self.wall]).suffix(Self.switchesMax)
    }

    /// `Sat Feb 23 03:07:45 UTC 2019`.
    private static func text(_ time: WallTime) -> String {
        let words = Timestamp.http(time).split(separator: " ")
        return "\(words[0].prefix(3)) \(words[2]) \(words[1]) \(words[4]) UTC \(words[3])"
    }

    // MARK: Replicas

    /// Gives a replica reads of its own; a new one has nothing of an earlier one in its region.
    func changeReads(
        of table: inout TableRecord,
        in update: ReplicaUpdate,
        to reads: [ReplicaReads]
    ) throws(ServiceError) {
        guard let region = self.layout.region(named: update.region) else { return }
        let isNew = update == .create(region: update.region)
        for holder in table.holders where isNew {
            table[holder][override: region] = ReadOverride(region: region)
        }
        let (before, mode) = (table, table.settings.billingMode)
        for asked in reads {
            guard let holder = table.holder(named: asked.index) else {
                // The service passes over an index that it does not know when it makes a replica.
                if isNew { continue }
                throw .indexNotFound(asked.index ?? "", table.name)
            }
            guard asked.units == nil || mode == .provisioned else { throw .throughputOnDemand }
            guard asked.unitsMax == nil || mode == .payPerRequest else { throw .boundsProvisioned }
            var provision = table[holder]
            let present = provision.wanted(mode, in: region)
            var override = provision[override: region]
            if let units = asked.units {
                var wanted = present.provisioned
                wanted.readUnits = units
                try AccountLimits().check(wanted, in: update.region, index: asked.index)
                try override.dates.note(
                    from: present.provisioned,
                    to: wanted,
                    at: self.wall,
                    isLimited: self.limitsChanges
                )
                override.units = units == provision.throughput.readUnits ? nil : units
            }
            if let bound = asked.unitsMax {
                let isInherited = bound < 0 || bound == provision.onDemand?.readUnitsMax
                override.unitsMax = isInherited ? nil : bound
            }
            provision[override: region] = override
            provision.keepWarm(present.warm, mode, in: region)
            table[holder] = provision
        }
        if !isNew, self.rounds.delay > 0, table != before { table.status = .updating }
    }

    /// What a replica may read where this region may read something else.
    func reads(of table: TableRecord, in region: RegionID) -> [ReplicaReads] {
        table.holders.compactMap { holder in
            let here = self.wanted(holder, of: table)
            let there = table[holder].wanted(table.settings.billingMode, in: region)
            var reads = ReplicaReads(index: table.index(holder)?.name)
            if there.provisioned != here.provisioned { reads.units = there.provisioned.readUnits }
            if there.maxima != here.maxima { reads.unitsMax = there.maxima.readUnitsMax ?? -1 }
            return reads.units == nil && reads.unitsMax == nil ? nil : reads
        }
    }
}
