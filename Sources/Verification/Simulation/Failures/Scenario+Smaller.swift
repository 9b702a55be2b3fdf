import Primitives

/// Reduced scenarios for shrinking.
extension Scenario {
    /// Returns the scenario with a shorter fault phase.
    func shortened(to duration: Nanoseconds) -> Scenario {
        var smaller = self
        smaller.duration = duration
        smaller.faults.removeAll { $0.at >= duration }
        smaller.disassociations.removeAll { $0.at > duration }
        return smaller
    }

    /// Returns a change that shortens one fault.
    static func makeFaultShortener(at index: Int) -> (inout Scenario) -> Void {
        { scenario in
            let lasts = scenario.faults[index].lasts
            if lasts > .milliseconds(20) { scenario.faults[index].lasts = lasts / 4 }
        }
    }

    /// The scenario with one region less; nil when its clients or its table need that region.
    func removingRegion(_ region: Int) -> Scenario? {
        guard self.strong == nil, self.disassociations.isEmpty else { return nil }
        var smaller = self
        let nodes = self.plan.regionOfNode
        smaller.plan.regions.remove(at: region)
        smaller.plan.spares.removeAll { $0.region == region }
        for index in smaller.plan.spares.indices where smaller.plan.spares[index].region > region {
            smaller.plan.spares[index].region -= 1
        }
        smaller.plan.links.remove(at: region)
        for row in smaller.plan.links.indices { smaller.plan.links[row].remove(at: region) }
        smaller.workload = self.workload.removingRegion(region)
        guard !smaller.workload.regions.isEmpty, self.globalEndpoint == nil else { return nil }
        smaller.backups = self.backups?.removingRegion(region)
        smaller.caches = self.caches?.removingRegion(region)
        // A bank in the removed region moves to a neighbor, where the failure may still occur.
        if let home = self.bank?.region, home >= region { smaller.bank?.region = max(0, home - 1) }
        let staying = nodes.indices.filter { nodes[$0] != region }
        smaller.plan.clocks = staying.map { self.plan.clocks[$0] }
        smaller.faults = self.faults.compactMap { planned in
            let fault = planned.fault.renumberingNodesAndRegions(
                node: { staying.firstIndex(of: $0) },
                region: { $0 == region ? nil : $0 > region ? $0 - 1 : $0 }
            )
            return fault.map { PlannedFault(at: planned.at, lasts: planned.lasts, fault: $0) }
        }
        return smaller
    }
}

extension Fault {
    /// Renumbers the fault's nodes and regions, or returns nil if one of them is gone.
    func renumberingNodesAndRegions(node: (Int) -> Int?, region: (Int) -> Int?) -> Fault? {
        func zipOptionals(_ from: Int?, _ to: Int?) -> (Int, Int)? {
            if let from, let to { (from, to) } else { nil }
        }
        func renumberNodes(_ from: Int, _ to: Int) -> (Int, Int)? {
            zipOptionals(node(from), node(to))
        }
        func renumberRegions(_ from: Int, _ to: Int) -> (Int, Int)? {
            zipOptionals(region(from), region(to))
        }
        switch self {
        case .crash(let one): return node(one).map { .crash(node: $0) }
        case .powerLoss(let one): return node(one).map { .powerLoss(node: $0) }
        case .freeze(let one): return node(one).map { .freeze(node: $0) }
        case .diskLoss(let one): return node(one).map { .diskLoss(node: $0) }
        case .wipe(let one): return node(one).map { .wipe(node: $0) }
        case .silence(let one, let inbound, let outbound):
            return node(one).map { .silence(node: $0, inbound: inbound, outbound: outbound) }
        case .fullDisk(let one): return node(one).map { .fullDisk(node: $0) }
        case .brokenDisk(let one): return node(one).map { .brokenDisk(node: $0) }
        case .slowDisk(let one, let time): return node(one).map { .slowDisk(node: $0, time) }
        case .clock(let one, let setting): return node(one).map { .clock(node: $0, setting) }
        case .clockStep(let one, let by): return node(one).map { .clockStep(node: $0, by: by) }
        case .bitRot(let one, let space, let index):
            return node(one).map { .bitRot(node: $0, space: space, place: index) }
        case .isolate(let one, let inbound, let outbound):
            return node(one).map { .isolate(node: $0, inbound: inbound, outbound: outbound) }
        case .regionCrash(let one): return region(one).map { .regionCrash(region: $0) }
        case .regionIsolate(let one): return region(one).map { .regionIsolate(region: $0) }
        case .deny(let one): return region(one).map { .deny(region: $0) }
        case .rejoin(let one): return region(one).map { .rejoin(region: $0) }
        case .ambush(let one): return region(one).map { .ambush(region: $0) }
        case .cache(let one, let index, let detail):
            return region(one).map { .cache(region: $0, place: index, detail) }
        case .sleep, .reboot: return self
        case .targeted(let fault): return fault.renumberingRegions(region).map { .targeted($0) }
        case .onLeader(let one, let key, let fault):
            guard let one = region(one) else { return nil }
            return fault.renumberingNodesAndRegions(node: node, region: region).map {
                .onLeader(region: one, key: key, $0)
            }
        case .nodes(let change): return change.renumberingNodes(node).map { .nodes($0) }
        case .endpoint(let one, let detail):
            return region(one).map { .endpoint(region: $0, detail) }
        case .regionClock(let one, let by):
            return region(one).map { .regionClock(region: $0, by: by) }
        case .cut(let from, let to):
            return renumberNodes(from, to).map { .cut(from: $0.0, to: $0.1) }
        case .stall(let from, let to):
            return renumberNodes(from, to).map { .stall(from: $0.0, to: $0.1) }
        case .reset(let from, let to):
            return renumberNodes(from, to).map { .reset(from: $0.0, to: $0.1) }
        case .regionCut(let from, let to):
            return renumberRegions(from, to).map { .regionCut(from: $0.0, to: $0.1) }
        case .regionReset(let from, let to):
            return renumberRegions(from, to).map { .regionReset(from: $0.0, to: $0.1) }
        case .pauseReplication(let from, let to):
            return renumberRegions(from, to).map { .pauseReplication(from: $0.0, to: $0.1) }
        case .link(let from, let to, let link):
            return renumberRegions(from, to).map { .link(from: $0.0, to: $0.1, link) }
        }
    }
}
