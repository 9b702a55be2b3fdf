import DataModel
public import DynamoAPI
public import Primitives

/// The capacities of a table and of its global indexes.
extension TableRecord {
    /// Returns the effective capacity of the table or global index `id` in the record's own region.
    public func capacity(of id: TableID, in region: RegionID) -> EffectiveCapacity? {
        self.tableOrIndex(withID: id).map {
            self[$0].effectiveCapacity(self.settings.billingMode, in: region)
        }
    }

    /// The names of the rules of Contributor Insights; none while those are off.
    public func insightsRuleNames(of id: TableID) -> [String] {
        guard let holder = self.tableOrIndex(withID: id),
            let insights = self[holder].state.insights,
            let enabledAt = insights.enabledAt
        else { return [] }
        let index = self.indexRecord(for: holder)
        let hasSortKey =
            index.map { !$0.definition.keys.sort.isEmpty } ?? (self.schema.sortKey != nil)
        // The name of a rule has 128 characters at most.
        let resource = ([self.name] + (index.map { [$0.name] } ?? [])).map { $0.prefix(40) }
        let ending = resource.joined(separator: "-") + "-\(enabledAt.nanoseconds / 1_000_000)"
        return (insights.mode == .throttledKeys ? ["T"] : ["C", "T"]).flatMap { counted in
            (hasSortKey ? ["PK", "SK"] : ["PK"]).map {
                "DynamoDBContributorInsights-\($0)\(counted)-\(ending)"
            }
        }
    }

    /// The table, or the global index at a position, as the owner of a capacity.
    ///
    /// A vector index is metered in bytes and has no capacity.
    enum TableOrIndex: Equatable {
        case table
        case index(Int)
    }

    var capacityOwners: [TableOrIndex] {
        let indexes = self.options.globals
        return [.table] + indexes.indices.filter { !indexes[$0].isVector }.map { .index($0) }
    }

    private func tableOrIndex(withID id: TableID) -> TableOrIndex? {
        guard id != self.id else { return .table }
        return self.options.globals.firstIndex { $0.id == id && !$0.isVector }.map { .index($0) }
    }

    /// Returns the named index, or the table if `index` is nil.
    func tableOrIndex(named index: String?) -> TableOrIndex? {
        guard let index else { return .table }
        return self.options.globals.firstIndex { $0.name == index && !$0.isVector }.map {
            .index($0)
        }
    }

    func indexRecord(for holder: TableOrIndex) -> IndexRecord? {
        if case .index(let position) = holder { self.options.globals[position] } else { nil }
    }

    func tableOrIndexID(of holder: TableOrIndex) -> TableID {
        self.indexRecord(for: holder)?.id ?? self.id
    }

    subscript(holder: TableOrIndex) -> CapacitySettings {
        get {
            let index = self.indexRecord(for: holder)
            var state = index?.capacity ?? self.options.capacity
            // A table's dates are stored where format 10 has them.
            if index == nil { state.dates = self.options.throughputDates }
            return CapacitySettings(
                throughput: index?.throughput ?? self.settings.throughput,
                onDemand: index == nil ? self.options.onDemand : index?.onDemand,
                warm: index == nil ? self.options.warm : index?.warm,
                state: state
            )
        }
        set {
            switch holder {
            case .table:
                self.settings.throughput = newValue.throughput
                self.options.onDemand = newValue.onDemand
                self.options.warm = newValue.warm
                self.options.throughputDates = newValue.state.dates
                self.options.capacity = newValue.state
                self.options.capacity.dates = ThroughputChangeHistory()
            case .index(let position):
                self.options.globals[position].throughput = newValue.throughput
                self.options.globals[position].onDemand = newValue.onDemand
                self.options.globals[position].warm = newValue.warm
                self.options.globals[position].capacity = newValue.state
            }
        }
    }

    /// The settings that Application Auto Scaling reported for the table and its indexes.
    var autoScaling: [AutoScalingSummary] {
        get {
            self.capacityOwners.flatMap { holder in
                self[holder].state.scaling.map {
                    AutoScalingSummary(index: self.indexRecord(for: holder)?.name, $0)
                }
            }
        }
        set {
            for holder in self.capacityOwners {
                let index = self.indexRecord(for: holder)?.name
                self[holder].state.scaling = newValue.filter { $0.index == index }.map(\.settings)
            }
        }
    }

    /// Keeps the previous capacity of the table and its indexes in effect until the change
    /// completes.
    mutating func keepPreviousCapacity(of old: TableRecord, in region: RegionID) {
        for holder in self.capacityOwners where self[holder].state.former == nil {
            guard let before = old.capacity(of: self.tableOrIndexID(of: holder), in: region) else {
                continue
            }
            var wanted = self[holder].desiredCapacity(self.settings.billingMode, in: region)
            wanted.maxima = before.maxima
            if wanted != before { self[holder].state.former = before }
        }
    }

    /// Whether the table or an index still uses the capacity from before a pending change.
    var hasFormerCapacity: Bool {
        self.options.capacity.former != nil
            || self.options.globals.contains { $0.capacity.former != nil }
    }
}
