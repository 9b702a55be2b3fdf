/// The usage of existing tables and indexes since the supervisor started.
public struct UsageTotals {
    public private(set) var counts: [TableOrIndexID: UsageCounts] = [:]
    /// The number of user errors, by region.
    public private(set) var userErrors: [String: UInt64] = [:]
    /// The resources that were missing at the last sweep.
    ///
    /// The next sweep removes them, so that a scrape still sees their final counts.
    private var absent: Set<TableOrIndexID> = []
    private var sweptMinute: UInt64 = 0

    public mutating func addPollResult(
        _ round: UsagePollResult,
        tableExists: (TableOrIndexID) -> Bool
    ) {
        for (subject, counts) in round.counts {
            self.counts[subject, default: UsageCounts()].merge(counts)
        }
        self.userErrors.merge(round.userErrors, uniquingKeysWith: &+)
        let minute = round.at / 60_000_000_000
        guard minute != self.sweptMinute else { return }
        self.sweptMinute = minute
        let absent = Set(self.counts.keys.filter { !tableExists($0) })
        for subject in absent.intersection(self.absent) { self.counts[subject] = nil }
        self.absent = absent
    }
}
