import History

extension RunMeasurements {
    /// Returns the tables that the routed service used in each region.
    ///
    /// The result is nil unless two regions each used a table that the other never did.
    public func differingTablesByRegion() -> [String: [String]]? {
        var tables: [String: Set<String>] = [:]
        for attempts in self.routedServiceAttempts.grouped(by: { $0.region }) {
            let used = Set(attempts.lazy.flatMap { $0.work.tables })
            tables[self.names.displayName(region: attempts[0].region)] =
                Set(used.map { self.names.displayName(InternedTable($0)) })
        }
        let differ = tables.values.contains { one in
            tables.values.contains { !one.isSubset(of: $0) && !$0.isSubset(of: one) }
        }
        return differ ? tables.mapValues { $0.sorted() } : nil
    }
}
