import DynamoAPI
import Primitives

/// Enforces an account's regional quotas, other than provisioned capacity per table or index.
///
/// The messages are DynamoDB's, from finding 171 of ack-api-quirks and ExtendDB's tests.
extension ControlPlane {
    /// Rejects a capacity increase that exceeds the remaining quota.
    func checkQuotas(of next: TableRecord, from table: TableRecord?) throws(ServiceError) {
        guard self.limitsChanges else { return }
        for holder in next.capacityOwners {
            let wanted = self.desiredCapacity(holder, of: next)
            let index = next.indexRecord(for: holder)?.name
            let present = table.flatMap { table in
                table.tableOrIndex(named: index).map { self.desiredCapacity($0, of: table) }
            }
            if wanted.maxima != present?.maxima { try self.checkQuota(wanted.maxima, of: index) }
            if wanted.warm != present?.warm { try self.checkQuota(wanted.warm, of: index) }
        }
        let limits = AccountLimits()
        try self.checkAccountCapacity(
            "Read",
            units: \.readUnits,
            limit: limits.accountReadUnits,
            of: next,
            from: table
        )
        try self.checkAccountCapacity(
            "Write",
            units: \.writeUnits,
            limit: limits.accountWriteUnits,
            of: next,
            from: table
        )
    }

    /// Rejects on-demand limits above the quota of a region, by default this one.
    func checkQuota(_ maxima: OnDemandThroughput, of index: String?, in region: String? = nil)
        throws(ServiceError)
    {
        let limits = AccountLimits()
        for (kind, units, max) in [
            ("Read", maxima.readUnitsMax, limits.tableReadUnits),
            ("Write", maxima.writeUnitsMax, limits.tableWriteUnits),
        ] where units ?? 0 > max {
            let target = index.map { "index : \($0)" } ?? "table"
            let what = "Max\(kind)RequestUnits for OnDemandThroughput for \(target)"
            throw self.quotaError(for: what, kind: kind, in: region)
        }
    }

    private func checkQuota(_ warm: WarmThroughput, of index: String?) throws(ServiceError) {
        let limits = AccountLimits()
        for (kind, units, max) in [
            ("Read", warm.readUnits, limits.tableReadUnits),
            ("Write", warm.writeUnits, limits.tableWriteUnits),
        ] where units > max {
            let target = index.map { "index \($0)" } ?? "table"
            throw self.quotaError(
                for: "\(kind)UnitsPerSecond for WarmThroughput for \(target)",
                kind: kind
            )
        }
    }

    private func quotaError(for what: String, kind: String, in region: String? = nil)
        -> ServiceError
    {
        ServiceError(
            .limitExceeded,
            "Subscriber limit exceeded: Requested \(what) exceeds TableMax\(kind)CapacityUnits of "
                + "the account in region \(region ?? self.regionName)"
        )
    }

    private func checkAccountCapacity(
        _ kind: String,
        units: KeyPath<ProvisionedThroughput, UInt64>,
        limit: Int,
        of next: TableRecord,
        from table: TableRecord?
    ) throws(ServiceError) {
        func totalUnits(_ table: TableRecord) -> UInt64 {
            table.capacityOwners.reduce(0) {
                $0 + self.desiredCapacity($1, of: table).provisioned[keyPath: units]
            }
        }
        let (present, requested) = (table.map(totalUnits) ?? 0, totalUnits(next))
        guard requested > present else { return }
        let reserved = self.catalog.visibleTables.reduce(0) { $0 + totalUnits($1) }
        guard reserved + requested - present > limit else { return }
        let name = kind + "CapacityUnits"
        let own = "Current \(name) provisioned for the table and indexes: \(present). "
        throw ServiceError(
            .limitExceeded,
            "This request would have caused the \(name) limit to be exceeded for the account in "
                + "\(self.regionName). Current \(name) reserved by the account: \(reserved). "
                + "Limit: \(limit). \(table == nil ? "" : own)Requested: \(requested). "
                + ServiceError.limitsAdvice
        )
    }
}
