/// What a table costs with its replicas and indexes, which share one capacity mode, and what it
/// would cost otherwise.
public struct TableBill: Sendable {
    public struct Alternative: Sendable {
        public var plan: Plan
        public var tableClass: StorageClass
        public var total: Amount
    }

    /// From when on some provisioned capacity is cheaper than to pay on demand.
    ///
    /// Reads and writes, regions and indexes count by their prices.
    public struct BreakEven: Sendable {
        public var plan: Plan
        /// The share of the capacity that is used on average.
        public var utilisation: Double
        /// The share from which on it is cheaper.
        public var threshold: Double
        /// The same as units a second, in the observed mix; nil without traffic.
        public var rate: Throughput?
        /// The observed peak is more than the capacity.
        public var isExceeded: Bool

        public var isCheaper: Bool { self.utilisation > self.threshold }
    }

    /// As it is set, by region, each table before its indexes.
    public let lines: [Bill.Line]
    public let plan: Plan
    public let alternatives: [Alternative]
    /// Of the plans with capacity; none where a price is missing.
    public let breakEvens: [BreakEven]
    /// With so many gigabytes in each region Standard-IA is cheaper, in the mode that is set.
    public let infrequentAccessFrom: Double?

    public var name: String { self.lines[0].resource.name.table }
    public var total: Amount { self.lines.sum(\.total) }

    init(_ uses: [Observation.Use], _ month: Month) {
        let uses = uses.sorted { $0.resource.name < $1.resource.name }
        let isProvisioned = uses.contains { $0.resource.provisioned != nil }
        let plans = Plan.allCases.filter { isProvisioned || $0 != .provisionedAsSet }
        let plan: Plan = isProvisioned ? .provisionedAsSet : .onDemand
        self.plan = plan
        self.lines = uses.map { month.line($0, plan, $0.resource.tableClass) }
        self.alternatives = StorageClass.allCases.flatMap { tableClass in
            plans.map { plan in
                let total = uses.sum { month.line($0, plan, tableClass).total }
                return Alternative(plan: plan, tableClass: tableClass, total: total)
            }
        }
        self.breakEvens = plans.compactMap { BreakEven($0, uses, month) }
        self.infrequentAccessFrom = Self.infrequentAccessFrom(plan, uses, month)
    }

    private static func infrequentAccessFrom(
        _ plan: Plan,
        _ uses: [Observation.Use],
        _ month: Month
    ) -> Double? {
        let regions = Set(uses.map(\.resource.name.region)).sorted()
        let (throughput, gigabyte) = (
            StorageClass.allCases.map { kind in uses.sum { month.line($0, plan, kind).throughput }
            },
            StorageClass.allCases.map { kind in
                regions.sum { month.prices.cost(of: 1, .storage, kind, in: $0) }
            }
        )
        let saved = gigabyte[0].dollars - gigabyte[1].dollars
        guard (throughput + gigabyte).allSatisfy(\.isWhole), saved > 0 else { return nil }
        return max(0, throughput[1].dollars - throughput[0].dollars) / saved
    }
}

extension TableBill.BreakEven {
    fileprivate init?(_ plan: Plan, _ uses: [Observation.Use], _ month: Month) {
        var (fixed, used, full) = (Amount.zero, Amount.zero, Amount.zero)
        var average = Throughput.zero
        var isExceeded = false
        for use in uses {
            guard let capacity = month.capacity(of: use, plan),
                let needed = month.capacity(of: use, .provisionedForPeak)
            else { return nil }
            let tableClass = use.resource.tableClass
            let allowed = capacity * use.resource.presence
            let (reads, writes) = month.onDemand(allowed, use.resource, tableClass)
            full = full + reads + writes
            fixed = fixed + month.line(use, plan, tableClass).throughput
            used = used + month.line(use, .onDemand, tableClass).throughput
            average = average + month.average(of: use)
            if needed.reads > capacity.reads || needed.writes > capacity.writes {
                isExceeded = true
            }
        }
        guard (fixed + used + full).isWhole, full.dollars > 0 else { return nil }
        self.init(
            plan: plan,
            utilisation: used.dollars / full.dollars,
            threshold: fixed.dollars / full.dollars,
            rate: used.dollars > 0 ? average * (fixed.dollars / used.dollars) : nil,
            isExceeded: isExceeded
        )
    }
}
