import NodeCore
import Placement
import Primitives

/// Tracks a simulated cluster's members, and adds and removes nodes as an operator would.
///
/// Like the supervisor, it sends each change as a new layout and stops a node once it is drained.
/// Unlike the supervisor, it updates some nodes late and starts new ones at once.
final class SimulatedMembership {
    /// The current layout, without spares that were never added.
    private(set) var layout: ClusterLayout
    /// A cache of the listed machines by region, cleared when a member's state changes.
    private var listed: [[SimulatedMachine]] = []
    /// For each node, the layout version that its process has, and the one that last changed its
    /// state.
    private var knownLayoutVersions: [UInt64]
    private var changedAt: [UInt64]
    private var addedAt: [Int: UInt64] = [:]
    /// The groups of each region when it was changed last.
    private(set) var groupsAtChange: [Int: [PartitionID]] = [:]
    /// For each region, the fewest replicas per partition that its members have ever allowed.
    private(set) var fewestReplicas: [Int]
    /// The nodes that are permanently stopped.
    private var dead: Set<Int> = []
    private var random: SplitMix64
    private unowned let world: SimulatedCluster

    init(_ world: SimulatedCluster, seed: UInt64) {
        self.world = world
        self.layout = world.layout
        self.layout.members.removeLast(world.plan.spares.count)
        self.knownLayoutVersions = world.layout.members.map { _ in 0 }
        self.changedAt = self.knownLayoutVersions
        self.fewestReplicas = world.plan.regions.map { min($0.nodes, world.plan.replicationFactor) }
        self.random = SplitMix64(seed: seed ^ 0xCE45_05)
    }

    private func memberState(of node: Int) -> ClusterLayout.DesiredState? {
        node < self.layout.members.count ? self.layout.members[node].state : nil
    }

    /// Whether the node was added and has not been removed.
    func isMember(_ node: Int) -> Bool { (self.memberState(of: node) ?? .gone) != .gone }

    /// Returns the listed machines of a region.
    func machines(in region: Int) -> [SimulatedMachine] {
        if self.listed.isEmpty {
            self.listed = self.world.plan.regions.map { _ in [] }
            for machine in self.world.machines where self.isMember(machine.index) {
                self.listed[Int(machine.region.rank)].append(machine)
            }
        }
        return self.listed.indices.contains(region) ? self.listed[region] : []
    }

    func isLeaving(_ node: Int) -> Bool { self.memberState(of: node) == .leaving }

    /// Whether the node's disk will never be read again.
    func isDead(_ node: Int) -> Bool { self.dead.contains(node) }

    /// Whether a node's layout includes another node, since hosts reject unknown peers.
    func isPeerKnown(onNode node: Int, peer other: Int) -> Bool {
        self.world.layout.members[other].isInitialMember
            || self.knownLayoutVersions[node] >= self.addedAt[other, default: .max]
    }

    /// The layout for a process that starts.
    func layoutForStartingNode(_ node: Int) -> ClusterLayout {
        self.knownLayoutVersions[node] = self.layout.version
        return self.layout
    }

    // MARK: Changes

    /// Continues with the members of a cluster that has stopped.
    func restoreLayout(of other: SimulatedMembership) {
        (self.layout, self.addedAt, self.changedAt) = (other.layout, other.addedAt, other.changedAt)
        self.fewestReplicas = other.fewestReplicas
        self.listed = []
    }

    /// Whether an operator would make the change now, counting the disks in `lostDisks` as gone.
    func isChangeSafe(_ change: NodeMembershipChange, lostDisks: [Int]) -> Bool {
        guard let first = (change.adding + change.removing).first,
            change.adding.allSatisfy({ self.memberState(of: $0) == nil }),
            change.removing.allSatisfy({ self.memberState(of: $0) == .member })
        else { return false }
        let region = self.world.regionOfNode[first]
        let before = self.layout.ring(of: RegionID(UInt8(region))).members
        let after =
            before.filter { !change.removing.contains(Int($0.node.index)) }
            + change.adding.map { self.world.layout.members[$0].ringMember }
        let factor = self.world.plan.replicationFactor
        guard NodeRemovalRejection(from: before, to: after, replicationFactor: factor) == nil else {
            return false
        }
        guard change.removalMode != .drained, !change.removing.isEmpty else { return true }
        // Safety cannot be determined for a partition whose only copy is on a node that is down.
        let copies = self.fewestReplicas[region]
        return (copies > 1 || change.removing.allSatisfy { self.world.machines[$0].isAlive })
            && self.world.keepsQuorum(losing: change.removing + lostDisks, in: region)
    }

    func beginChange(_ change: NodeMembershipChange) {
        self.layout.version += 1
        for node in change.adding.sorted() {
            // Node ids are positions, so skipped spares are marked as gone.
            while self.layout.members.count <= node {
                self.layout.members.append(self.world.layout.members[self.layout.members.count])
                self.layout.members[self.layout.members.count - 1].state = .gone
            }
            self.setState(of: node, to: .member)
            self.addedAt[node] = self.layout.version
        }
        for node in change.removing {
            self.setState(of: node, to: change.removalMode == .gone ? .gone : .leaving)
            if change.removalMode != .drained { self.stopPermanently(node) }
        }
        for (rank, fewest) in self.fewestReplicas.enumerated() {
            let staying = self.layout.members.count {
                Int($0.region.rank) == rank && $0.state == .member
            }
            self.fewestReplicas[rank] = min(fewest, staying)
        }
        self.broadcastClusterLayout(skippingOneIn: 3)
        for node in change.adding { self.world.startSpareNode(self.world.machines[node]) }
    }

    /// Cancels the removal of those nodes that are still alive.
    func cancelRemoval(_ change: NodeMembershipChange) {
        let nodes = change.removing.filter { self.isLeaving($0) && !self.isDead($0) }
        guard !nodes.isEmpty else { return }
        self.layout.version += 1
        for node in nodes { self.setState(of: node, to: .member) }
        self.broadcastClusterLayout(skippingOneIn: 3)
    }

    /// Removes drained nodes from the layout, and sends it to nodes that lack it.
    func reconcileClusterLayout() {
        guard self.layout.version > 0 else { return }
        for node in self.layout.members.indices where self.isLeaving(node) && self.isDrained(node) {
            if let text = self.world.findOrphanedRecords(on: self.world.machines[node]) {
                self.world.rejections.append(text)
            }
            self.stopPermanently(node)
            self.layout.version += 1
            self.setState(of: node, to: .gone)
        }
        self.broadcastClusterLayout(skippingOneIn: 2)
    }

    private func isDrained(_ node: Int) -> Bool {
        let machine = self.world.machines[node]
        let witnesses =
            machine.isAlive ? [machine] : self.world.machines(in: self.world.regionOfNode[node])
        return witnesses.contains { witness in
            guard witness.isRunnable, !witness.isSuspended,
                let status = witness.process?.loop.node.reporter.ringStatus(now: self.world.uptime),
                status.adoptedVersion >= self.changedAt[node]
            else { return false }
            guard witness !== machine else { return status.mayStop }
            return status.members.contains { $0.node == machine.id && $0.phase == .drained }
        }
    }

    private func setState(of node: Int, to state: ClusterLayout.DesiredState) {
        self.layout.members[node].state = state
        self.listed = []
        self.changedAt[node] = self.layout.version
        let region = self.world.regionOfNode[node]
        self.groupsAtChange[region] = self.world.raftGroups(in: region)
    }

    private func stopPermanently(_ node: Int) {
        guard self.dead.insert(node).inserted else { return }
        let machine = self.world.machines[node]
        machine.downReasons += 1
        self.world.killProcess(on: machine)
    }

    /// Sends the latest layout to running processes, randomly skipping some.
    private func broadcastClusterLayout(skippingOneIn oneOf: UInt64) {
        for machine in self.world.machines
        where machine.isAlive && self.knownLayoutVersions[machine.index] < self.layout.version {
            guard !self.random.randomBool(1, outOf: oneOf) else { continue }
            self.knownLayoutVersions[machine.index] = self.layout.version
            self.world.enqueue(.layout(self.layout), to: machine)
        }
    }
}
