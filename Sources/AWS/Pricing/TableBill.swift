/// The cost of a table with its replicas and indexes, under its current and alternative settings.
///
/// Replicas and indexes share the table's capacity mode.
public struct TableBill: Sendable {
    public struct Alternative: Sendable {
        public var plan: CapacityPlan
        public var tableClass: StorageClass
        public var total: CostAmount
    }

    /// The utilization above which provisioned capacity is cheaper than on-demand mode.
    ///
    /// Reads, writes, regions and indexes are weighted by their prices.
    public struct BreakEven: Sendable {
        public var plan: CapacityPlan
        /// The share of the capacity that is used on average.
        public var utilisation: Double
        /// The utilization above which the plan is cheaper.
        public var threshold: Double
        /// The threshold in units per second at the observed mix, or nil without traffic.
        public var rate: Throughput?
        /// The observed peak is more than the capacity.
        public var isExceeded: Bool

        public var isCheaper: Bool { self.utilisation > self.threshold }
    }

    /// The costs under the current settings, by region, with each table before its indexes.
    public let lines: [Bill.Line]
    public let plan: CapacityPlan
    public let alternatives: [Alternative]
    /// The break-even points of the provisioned plans whose prices are all known.
    public let breakEvens: [BreakEven]
    /// The gigabytes per region above which Standard-IA is cheaper, in the current capacity mode.
    public let infrequentAccessBreakEven: Double?

    public var name: String { self.lines[0].resource.name.table }
    public var total: CostAmount { self.lines.sum(\.total) }

    init(_ uses: [UsageObservation.ResourceUsage], _ month: MonthlyCostModel) {
        let uses = uses.sorted { $0.resource.name < $1.resource.name }
        let isProvisioned = uses.contains { $0.resource.provisioned != nil }
        let plans = CapacityPlan.allCases.filter { isProvisioned || $0 != .provisionedAsSet }
        let plan: CapacityPlan = isProvisioned ? .provisionedAsSet : .onDemand
        self.plan = plan
        self.lines = uses.map { month.line($0, plan, $0.resource.tableClass) }
        self.alternatives = StorageClass.allCases.flatMap { tableClass in
            plans.map { plan in
                let total = uses.sum { month.line($0, plan, tableClass).total }
                return Alternative(plan: plan, tableClass: tableClass, total: total)
            }
        }
        self.breakEvens = plans.compactMap { BreakEven($0, uses, month) }
        self.infrequentAccessBreakEven = Self.infrequentAccessBreakEven(plan, uses, month)
    }

    private static func infrequentAccessBreakEven(
        _ plan: CapacityPlan,
        _ uses: [UsageObservation.ResourceUsage],
        _ month: MonthlyCostModel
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
        guard (throughput + gigabyte).allSatisfy(\.isComplete), saved > 0 else { return nil }
        return max(0, throughput[1].dollars - throughput[0].dollars) / saved
    }
}

extension TableBill.BreakEven {
    fileprivate init?(_ plan: CapacityPlan, _ uses: [UsageObservation.ResourceUsage], _ month: MonthlyCostModel) {
        var (fixed, used, full) = (CostAmount.zero, CostAmount.zero, CostAmount.zero)
        var average = Throughput.zero
        var isExceeded = false
        for use in uses {
            guard let capacity = month.capacity(of: use, plan),
                let needed = month.capacity(of: use, .provisionedForPeak)
            else { return nil }
            let tableClass = use.resource.tableClass
            let allowed = capacity * use.resource.presence
            let (reads, writes) = month.onDemandCost(allowed, use.resource, tableClass)
            full = full + reads + writes
            fixed = fixed + month.line(use, plan, tableClass).throughput
            used = used + month.line(use, .onDemand, tableClass).throughput
            average = average + month.average(of: use)
            if needed.reads > capacity.reads || needed.writes > capacity.writes {
                isExceeded = true
            }
        }
        guard (fixed + used + full).isComplete, full.dollars > 0 else { return nil }
        self.init(
            plan: plan,
            utilisation: used.dollars / full.dollars,
            threshold: fixed.dollars / full.dollars,
            rate: used.dollars > 0 ? average * (fixed.dollars / used.dollars) : nil,
            isExceeded: isExceeded
        )
    }
}
