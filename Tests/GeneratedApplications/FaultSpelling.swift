import History

/// The ways in which a history can record the same faults, all of which must measure the same.
enum FaultSpelling: CaseIterable {
    case plain
    /// The IDs and titles describe other faults.
    case scrambled
    /// A fault on a region's nodes or links is one fault for each node.
    case nodeByNode
    /// There are only titles, as earlier releases wrote them, and they name a region's only node.
    case released

    private static let misleadingTitles = [
        "region-down eu-west-1 cut", "kill us-east-1 wiped", "route off us-east-1",
        "kill api@eu-west-1", "the period without faults", "f1 error us-east-1: rejected", "",
    ]

    /// Returns the injections and heals of a scenario.
    ///
    /// A released history shows only the nodes of `activeRegions`, which have stored an item.
    func events(of scenario: Scenario, activeRegions: [String], names: inout HistoryStringTable)
        -> [HistoryEvent]
    {
        var injections: [HistoryEvent] = []
        var heals: [HistoryEvent] = []
        for fault in scenario.faults where fault.kind != .evacuation {
            let whole = fault.recorded(in: scenario)
            let takesNodes =
                [.kill, .restart, .freeze, .partition, .slow, .clock, .disk].contains(whole.kind)
                && !whole.wholeRegions.isEmpty
            let parts =
                self == .nodeByNode && takesNodes
                ? (0..<scenario.nodeCount).map { fault.recorded(in: scenario, node: $0) } : [whole]
            var title = fault.command(in: scenario)
            if self == .released, takesNodes, scenario.nodeCount == 1 {
                for region in scenario.cluster where activeRegions.contains(region.name) {
                    title.replace(region.name, with: region.nodes[0])
                }
            }
            for part in parts {
                let number = injections.count + 1
                var id = "f\(number)"
                var text = "\(id): \(title)"
                if self == .scrambled {
                    let titles = Self.misleadingTitles
                    id = "e1: us-east-1 \(99 - number)"
                    text = titles[(Int(scenario.seed % 1_000) + number) % titles.count]
                }
                var line = HistoryAnnotation(names.internString(text))
                if self != .released { line.faultID = names.internString(id) }
                line.time = fault.until.map(VirtualDatabase.nanoseconds)
                if fault.until != nil { heals.append(.heal(line)) }
                line.time = VirtualDatabase.nanoseconds(fault.from)
                if self != .released { line.injected = part }
                injections.append(.fault(line))
            }
        }
        return injections + heals
    }
}
