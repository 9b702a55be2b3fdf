public import History

/// An injected fault and the period in which it was active.
public struct Outage: Equatable, Sendable {
    /// The fault's ID, such as `f1`.
    public var name: String
    /// The fault's title, which is only for display.
    public var text: String
    /// In ``RunMeasurements``, this includes the regions that it covers together with other faults.
    public var fault: RecordedFault
    public var from: HistoryTime
    /// The time of the heal, or nil while the fault is active.
    public var until: HistoryTime?
    /// The regions whose unreplicated writes at ``from`` count toward the RPO.
    var failedRegions: Set<String>

    public init(
        name: String,
        text: String,
        fault: RecordedFault,
        from: HistoryTime,
        until: HistoryTime? = nil
    ) {
        self.name = name
        self.text = text
        self.fault = fault
        self.from = from
        self.until = until
        self.failedRegions = Set(fault.wholeRegions)
    }

    init(control period: HistoryInterval) {
        self.init(
            name: "",
            text: "the period without faults",
            fault: RecordedFault(.control, in: []),
            from: period.from,
            until: period.until
        )
    }

    init(name: String, evacuating region: String, from: HistoryTime) {
        let cluster = [RecordedFault.Region(name: region, nodes: [])]
        let fault = RecordedFault(.evacuation, wholeRegions: [region], in: cluster)
        self.init(name: name, text: "route off \(region)", fault: fault, from: from)
    }

    /// Whether nothing failed, and the period is only measured like a fault.
    public var isControl: Bool { self.fault.kind == .control }

    /// Whether an operator switched a region's routing control off, and nothing failed.
    public var isEvacuation: Bool { self.fault.kind == .evacuation }
}

extension [Outage] {
    /// Returns the outages with the regions that concurrent faults on nodes and links add up to.
    func combiningConcurrentFaults() -> [Outage] {
        var combined = self
        let partial = self.indices.filter {
            self[$0].fault.regions != self[$0].fault.wholeRegions
                && !(self[$0].fault.nodes.isEmpty && self[$0].fault.links.isEmpty)
        }
        var active: [Int] = []
        // Faults that add up to whole regions act as one until the first of them ends.
        var groups: [[Int]] = []
        for index in partial.sorted(by: { self[$0].from < self[$1].from }) {
            let outage = self[index]
            let hasEnded = { (other: Int) in self[other].until ?? .max <= outage.from }
            active += groups.filter { $0.contains(where: hasEnded) }.joined()
            groups.removeAll { $0.contains(where: hasEnded) }
            active = active.filter { !hasEnded($0) } + [index]
            let alike = active.filter { self[$0].fault.target == outage.fault.target }
            let sum = RecordedFault(
                outage.fault.kind,
                nodes: alike.flatMap { self[$0].fault.nodes },
                links: alike.flatMap { self[$0].fault.links },
                in: outage.fault.membership
            )
            for other in alike { combined[other].fault.addRegions(of: sum) }
            let own = outage.fault.disabledNodes
            let disabled = Set(active.flatMap { self[$0].fault.disabledNodes })
            let withoutQuorum = outage.fault.membership.filter {
                $0.nodes.contains(where: own.contains)
                    && 2 * $0.nodes.count(where: disabled.contains) >= $0.nodes.count
            }
            combined[index].failedRegions = Set(sum.wholeRegions + withoutQuorum.map { $0.name })
            let group = alike.filter {
                self[$0].fault.regions.allSatisfy(sum.wholeRegions.contains)
            }
            if !group.isEmpty { groups.append(group) }
            active.removeAll(where: group.contains)
        }
        return combined
    }
}

extension RecordedFault {
    fileprivate mutating func addRegions(of sum: RecordedFault) {
        self.wholeRegions = self.regions.filter((self.wholeRegions + sum.wholeRegions).contains)
        self.downRegions = self.regions.filter((self.downRegions + sum.downRegions).contains)
    }
}
