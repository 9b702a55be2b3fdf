import Placement
import Primitives

/// Generates membership changes, and faults timed to hit them.
extension ScenarioGenerator {
    /// Adds node changes to one seed in four whose cluster and faults are random.
    static func addNodeChanges(to scenario: inout Scenario, overrides given: Overrides) {
        var swarm = ScenarioGenerator(seed: scenario.seed ^ 0x41_4E67)
        let kinds: [FaultKind]
        switch given.faults {
        case .none: return
        case .kinds(let requested):
            guard requested.contains(.nodes) else { return }
            kinds = requested
        case .swarm:
            guard swarm.random.randomBool(1, outOf: 4), given.plan == nil else { return }
            let wild: [FaultKind] = given.isWild ? [.ambush] : []
            kinds = ([.crash, .freeze, .partition, .silence, .wipe] + wild).filter { _ in
                swarm.random.randomBool(1, outOf: 2)
            }
        }
        let region = swarm.randomRegion(in: scenario.plan)
        var members = scenario.plan.nodes(in: region)
        // Other seeds keep the replica count, which most injected bugs need.
        let factor = scenario.plan.replicationFactor
        let membersMin = given.isWild || members.count < factor ? 1 : factor
        let gap = swarm.randomLogUniformDuration(.milliseconds(500), .seconds(15))
        var at = swarm.random.next(below: min(gap, scenario.duration / 2 + 1))
        for _ in 0..<Self.changesMax where at < scenario.duration {
            let change = swarm.randomNodeChange(
                in: &scenario.plan,
                region: region,
                members: members,
                mayShrink: members.count > membersMin
            )
            // Sometimes the operator cancels a removal.
            let isBrief = change.removalMode == .drained && swarm.random.randomBool(1, outOf: 4)
            let lasts =
                isBrief ? swarm.randomLogUniformDuration(.milliseconds(100), .seconds(2)) : 0
            scenario.faults.append(PlannedFault(at: at, lasts: lasts, fault: .nodes(change)))
            members += change.adding
            scenario.faults += swarm.faultsDuringChange(
                at: at,
                change: change,
                members: members,
                kinds: kinds,
                region: region
            )
            .filter { $0.at < scenario.duration }
            members.removeAll(where: change.removing.contains)
            at += 1 + swarm.random.next(below: 2 * gap)
        }
    }

    private static let changesMax = 6
    /// The maximum size of a region, because simulation cost grows with each pair of nodes.
    private static let membersMax = 7

    private mutating func randomNodeChange(
        in plan: inout ClusterPlan,
        region: Int,
        members: [Int],
        mayShrink: Bool
    ) -> NodeMembershipChange {
        let layout = plan.layout
        func makeSpareNode(for node: Int, _ random: inout SplitMix64) -> ClusterPlan.SpareNode {
            let member = layout.members[node]
            let ringName = random.randomBool(1, outOf: 2) ? member.ringName : nil
            return .init(region: region, zone: member.zone, ringName: ringName)
        }
        let ring = members.map { layout.members[$0].ringMember }
        let removable = members.filter { node in
            guard mayShrink else { return false }
            let others = ring.filter { Int($0.node.index) != node }
            return NodeRemovalRejection(
                from: ring,
                to: others,
                replicationFactor: plan.replicationFactor
            )
                == nil
        }
        let end = self.randomElement(of: [
            NodeMembershipChange.RemovalMode.drained, .drained, .drained, .dead, .gone,
        ])
        switch self.random.next(below: 8) {
        case 0...2 where !removable.isEmpty:
            // Prefer removing the newest node, so that partitions move back to their old nodes.
            let node =
                self.random.randomBool(1, outOf: 2)
                ? removable.last! : self.randomElement(of: removable)
            return NodeMembershipChange(removing: [node], removalMode: end)
        case 0...4 where members.count < Self.membersMax:
            let count = min(self.randomElement(of: [1, 1, 2, 3]), Self.membersMax - members.count)
            let zones = (0..<count).map { _ in
                self.randomElement(of: ["a", "b", "c", "a", "b", "c", "d"])
            }
            return NodeMembershipChange(
                adding: zones.map { plan.addSpareNode(.init(region: region, zone: $0)) }
            )
        case 7 where members.count <= 3:
            let adding = members.map { plan.addSpareNode(makeSpareNode(for: $0, &self.random)) }
            return NodeMembershipChange(adding: adding, removing: members)
        default:
            let node = self.randomElement(of: members)
            let adding = plan.addSpareNode(makeSpareNode(for: node, &self.random))
            return NodeMembershipChange(adding: [adding], removing: [node], removalMode: end)
        }
    }

    /// Returns faults just after a change, since randomly timed ones would rarely hit a short move.
    private mutating func faultsDuringChange(
        at: Nanoseconds,
        change: NodeMembershipChange,
        members: [Int],
        kinds: [FaultKind],
        region: Int
    ) -> [PlannedFault] {
        var planned: [PlannedFault] = []
        for kind in kinds where self.random.randomBool(1, outOf: 2) {
            let isAimed = self.random.randomBool(1, outOf: 2)
            let node = self.randomElement(of: isAimed ? change.adding + change.removing : members)
            // The first leads the catalog, unless something has happened to it.
            let other = self.randomElement(of: [members[0], self.randomElement(of: members)])
            let fault: Fault
            switch kind {
            case .crash: fault = .crash(node: node)
            case .freeze: fault = .freeze(node: node)
            case .wipe: fault = .wipe(node: node)
            case .ambush: fault = .ambush(region: region)
            case .partition where other != node: fault = .cut(from: other, to: node)
            case .partition: fault = .isolate(node: node, inbound: true, outbound: true)
            case .silence: fault = .silence(node: node, inbound: true, outbound: other != node)
            default: continue
            }
            // Some faults outlast the timeout for a new node.
            let lasts = self.randomLogUniformDuration(.milliseconds(200), .seconds(12))
            let delay = self.random.next(
                below: self.randomElement(of: [.milliseconds(100), .milliseconds(1_200)])
            )
            planned.append(PlannedFault(at: at + delay, lasts: lasts, fault: fault))
        }
        return planned
    }
}
