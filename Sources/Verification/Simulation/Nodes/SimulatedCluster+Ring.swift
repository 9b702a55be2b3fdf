import NodeCore
import PartitionStore
import Placement
import Primitives
import RaftGroups

/// Checks the final placement after nodes were added and removed.
extension SimulatedCluster {
    /// The machines that were added and are not gone.
    var memberMachines: [SimulatedMachine] {
        self.machines.filter { self.membership.isMember($0.index) }
    }

    /// A spare was added: it starts unless a fault keeps it down, and the others dial it.
    func startSpareNode(_ machine: SimulatedMachine) {
        machine.downReasons -= 1
        if machine.downReasons == 0, !machine.hasFailed { self.startProcess(on: machine) }
        for other in self.memberMachines where other !== machine {
            self.scheduleConnectionAttempt(
                self.pathIndex(from: other.index, to: machine.index),
                after: .zero
            )
        }
    }

    /// Whether every node of a region knows that rebalancing for the latest layout is complete.
    func isRebalanced(_ region: Int) -> Bool {
        let version = self.membership.layout.version
        guard version > 0 else { return true }
        return self.machines(in: region).allSatisfy { machine in
            guard let status = machine.process?.loop.node.reporter.ringStatus(now: self.uptime)
            else {
                return false
            }
            return status.adoptedVersion == version && status.isBalanced
                && status.members.allSatisfy { $0.phase == .settled || $0.phase == .gone }
        }
    }

    /// Describes the first deviation from the latest layout, if any.
    ///
    /// Leaders must be balanced only if `tablesStay`, because deleting a table does not rebalance
    /// them.
    func findPlacementViolation(noTablesDeleted tablesStay: Bool) -> String? {
        for region in self.plan.regions.indices {
            guard let groups = self.membership.groupsAtChange[region] else { continue }
            let name = self.plan.regions[region].name
            guard self.isRebalanced(region) else {
                return "nodes of \(name) are still joining or leaving"
            }
            let isSame = tablesStay && groups == self.raftGroups(in: region)
            for machine in self.machines(in: region) {
                if let text = self.checkReplicaPlacement(on: machine, requiresBalance: isSame)
                    ?? self.findOrphanedRecords(on: machine)
                {
                    return text
                }
            }
        }
        return nil
    }

    private func checkReplicaPlacement(on machine: SimulatedMachine, requiresBalance: Bool)
        -> String?
    {
        guard let process = machine.process else { return nil }
        let name = self.nodeName(machine.index)
        let ring = self.membership.layout.ring(of: machine.region)
        let groups = process.loop.node.reporter.placedGroups
        let wanted = groups.map { ring.replicas(for: $0.token, count: self.plan.replicationFactor) }
        guard zip(groups, wanted).allSatisfy({ Set($0.nodes) == Set($1) }) else {
            return "the partition map of \(name) does not match the hash ring"
        }
        // Exclude the catalog's replica.
        let (held, share) = (
            process.loop.node.reporter.groupViews.count - 1,
            wanted.count { $0.contains(machine.id) }
        )
        guard held == share else {
            return "\(name) holds \(held) replicas instead of \(share)"
        }
        let status = process.loop.node.reporter.ringStatus(now: self.uptime)
        guard status.leadsForOthers == 0 else {
            return "\(name) leads partitions assigned to other leaders"
        }
        guard requiresBalance, status.members.reduce(0, { $0 + $1.preferred }) == groups.count
        else {
            return nil
        }
        func leaderCount(_ node: NodeID) -> Int { groups.count { $0.nodes[0] == node } }
        let isUneven = groups.contains { group in
            group.nodes.contains { leaderCount($0) + 2 <= leaderCount(group.nodes[0]) }
        }
        return isUneven ? "leaders are unbalanced in the partition map of \(name)" : nil
    }

    /// Reports records on a live machine's disk that belong to none of its replicas.
    func findOrphanedRecords(on machine: SimulatedMachine) -> String? {
        guard let process = machine.process else { return nil }
        let prefixes = process.loop.node.reporter.groupViews.map {
            PartitionStoreKeys.prefix($0.id)
        }
        var count = 0
        for space in StoreKeyspace.allCases where space != .meta {
            machine.disk.items.forEachRecord(space, from: [], to: nil) { key, _ in
                if !prefixes.contains(where: { key.starts(with: $0) }) { count += 1 }
                return true
            }
        }
        return count == 0
            ? nil : "\(self.nodeName(machine.index)) keeps \(count) records that it does not own"
    }
}
