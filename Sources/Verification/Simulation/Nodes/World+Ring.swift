import NodeCore
import PartitionStore
import Placement
import Primitives
import RaftGroups

/// What must be so once nodes have come and gone.
extension World {
    /// The machines that were added and are not gone.
    var listed: [Machine] { self.machines.filter { self.census.isListed($0.index) } }

    /// A spare was added: it starts unless a fault keeps it down, and the others dial it.
    func admit(_ machine: Machine) {
        machine.downReasons -= 1
        if machine.downReasons == 0, !machine.hasFailed { self.boot(machine) }
        for other in self.listed where other !== machine {
            self.dialSoon(self.place(other.index, machine.index), .zero)
        }
    }

    /// Every node of a region has heard that all is done which the last layout asks for.
    func isAtRest(_ region: Int) -> Bool {
        let version = self.census.layout.version
        guard version > 0 else { return true }
        return self.machines(in: region).allSatisfy { machine in
            guard let status = machine.process?.loop.node.ringStatus(now: self.uptime) else {
                return false
            }
            return status.adoptedVersion == version && status.isAtRest
                && status.members.allSatisfy { $0.phase == .settled || $0.phase == .gone }
        }
    }

    /// What is not as the last layout wants it, in words.
    ///
    /// Leaders are to be even only where `tablesStay`: nobody evens them out when tables go.
    func ringFault(tablesStay: Bool) -> String? {
        for region in self.plan.regions.indices {
            guard let groups = self.census.groupsAtChange[region] else { continue }
            let name = self.plan.regions[region].name
            guard self.isAtRest(region) else {
                return "nodes of \(name) are still joining or leaving"
            }
            let isSame = tablesStay && groups == self.groups(in: region)
            for machine in self.machines(in: region) {
                if let text = self.placeFault(of: machine, isEven: isSame)
                    ?? self.strays(on: machine)
                {
                    return text
                }
            }
        }
        return nil
    }

    private func placeFault(of machine: Machine, isEven: Bool) -> String? {
        guard let process = machine.process else { return nil }
        let name = self.name(machine.index)
        let ring = self.census.layout.ring(of: machine.region)
        let groups = process.loop.node.placedGroups
        let wanted = groups.map { ring.replicas(for: $0.token, count: self.plan.replicationFactor) }
        guard zip(groups, wanted).allSatisfy({ Set($0.nodes) == Set($1) }) else {
            return "the partition map of \(name) does not match the hash ring"
        }
        // But for the catalog.
        let (held, share) = (
            process.loop.node.groupViews.count - 1, wanted.count { $0.contains(machine.id) }
        )
        guard held == share else {
            return "\(name) holds \(held) replicas instead of \(share)"
        }
        let status = process.loop.node.ringStatus(now: self.uptime)
        guard status.leadsForOthers == 0 else {
            return "\(name) leads partitions assigned to other leaders"
        }
        guard isEven, status.members.reduce(0, { $0 + $1.preferred }) == groups.count else {
            return nil
        }
        func led(_ node: NodeID) -> Int { groups.count { $0.nodes[0] == node } }
        let isUneven = groups.contains { group in
            group.nodes.contains { led($0) + 2 <= led(group.nodes[0]) }
        }
        return isUneven ? "leaders are unbalanced in the partition map of \(name)" : nil
    }

    /// What the disk of a live machine holds of partitions that it has no replica of, in words.
    func strays(on machine: Machine) -> String? {
        guard let process = machine.process else { return nil }
        let prefixes = process.loop.node.groupViews.map { PartitionKeys.prefix($0.id) }
        var count = 0
        for space in Space.allCases where space != .meta {
            machine.disk.items.eachRecord(space, from: [], to: nil) { key, _ in
                if !prefixes.contains(where: { key.starts(with: $0) }) { count += 1 }
                return true
            }
        }
        return count == 0
            ? nil : "\(self.name(machine.index)) keeps \(count) records that it does not own"
    }
}
