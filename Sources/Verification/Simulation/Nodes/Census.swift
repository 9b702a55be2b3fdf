import NodeCore
import Placement
import Primitives

/// Who is in a simulated cluster now: plays the operator who adds and removes nodes.
///
/// As a supervisor does, it gives every change to the nodes as a later layout, and stops a node
/// once that is drained. Unlike one it tells some nodes late, and starts new ones at once.
final class Census {
    /// Without the spares that were never added.
    @exclusivity(unchecked) private(set) var layout: ClusterLayout
    /// A cache of the listed machines by region; empty after a node's standing changes.
    @exclusivity(unchecked) private var listed: [[Machine]] = []
    /// By node: the layout that its process has, and the one that changed its standing last.
    private var known: [UInt64]
    private var changedAt: [UInt64]
    private var addedAt: [Int: UInt64] = [:]
    /// The groups of each region when it was changed last.
    private(set) var groupsAtChange: [Int: [PartitionID]] = [:]
    /// Dead for good.
    private var dead: Set<Int> = []
    private var random: SplitMix64
    private unowned let world: World

    init(_ world: World, seed: UInt64) {
        self.world = world
        self.layout = world.layout
        self.layout.members.removeLast(world.plan.spares.count)
        self.known = world.layout.members.map { _ in 0 }
        self.changedAt = self.known
        self.random = SplitMix64(seed: seed ^ 0xCE45_05)
    }

    private func standing(_ node: Int) -> ClusterLayout.Standing? {
        node < self.layout.members.count ? self.layout.members[node].standing : nil
    }

    /// It was added, and is not gone.
    func isListed(_ node: Int) -> Bool { (self.standing(node) ?? .gone) != .gone }

    /// Returns the listed machines of a region.
    func machines(in region: Int) -> [Machine] {
        if self.listed.isEmpty {
            self.listed = self.world.plan.regions.map { _ in [] }
            for machine in self.world.machines where self.isListed(machine.index) {
                self.listed[Int(machine.region.rank)].append(machine)
            }
        }
        return self.listed.indices.contains(region) ? self.listed[region] : []
    }

    func isLeaving(_ node: Int) -> Bool { self.standing(node) == .leaving }

    /// Its disk will never be read again.
    func isDead(_ node: Int) -> Bool { self.dead.contains(node) }

    /// Whether the process of one node has been told of another: hosts refuse strangers.
    func knows(_ node: Int, of other: Int) -> Bool {
        self.world.layout.members[other].isFounder
            || self.known[node] >= self.addedAt[other, default: .max]
    }

    /// The layout for a process that starts.
    func start(_ node: Int) -> ClusterLayout {
        self.known[node] = self.layout.version
        return self.layout
    }

    // MARK: Changes

    /// Whether an operator would do it now; `lost` are disks that are as good as lost.
    func allows(_ change: NodeChange, lost: [Int]) -> Bool {
        guard let first = (change.adding + change.removing).first,
            change.adding.allSatisfy({ self.standing($0) == nil }),
            change.removing.allSatisfy({ self.standing($0) == .member })
        else { return false }
        let region = self.world.regionOfNode[first]
        let before = self.layout.ring(of: RegionID(UInt8(region))).members
        let after =
            before.filter { !change.removing.contains(Int($0.node.index)) }
            + change.adding.map { self.world.layout.members[$0].onRing }
        let copies = self.world.plan.replicationFactor
        guard RemovalRefusal(from: before, to: after, replicationFactor: copies) == nil else {
            return false
        }
        guard change.end != .drained, !change.removing.isEmpty else { return true }
        // Of a partition whose only copy is on a node that is down nobody can tell.
        return (copies > 1 || change.removing.allSatisfy { self.world.machines[$0].isAlive })
            && self.world.survives(losing: change.removing + lost, in: region)
    }

    func begin(_ change: NodeChange) {
        self.layout.version += 1
        for node in change.adding.sorted() {
            // Ids are positions: spares that are passed over will never come.
            while self.layout.members.count <= node {
                self.layout.members.append(self.world.layout.members[self.layout.members.count])
                self.layout.members[self.layout.members.count - 1].standing = .gone
            }
            self.set(node, .member)
            self.addedAt[node] = self.layout.version
        }
        for node in change.removing {
            self.set(node, change.end == .gone ? .gone : .leaving)
            if change.end != .drained { self.stop(node) }
        }
        self.tell(oneOf: 3)
        for node in change.adding { self.world.admit(self.world.machines[node]) }
    }

    /// The operator takes a removal back, as far as the nodes still live.
    func cancel(_ change: NodeChange) {
        let nodes = change.removing.filter { self.isLeaving($0) && !self.isDead($0) }
        guard !nodes.isEmpty else { return }
        self.layout.version += 1
        for node in nodes { self.set(node, .member) }
        self.tell(oneOf: 3)
    }

    /// Tells those that have not heard, and strikes out the nodes that are drained.
    func tend() {
        guard self.layout.version > 0 else { return }
        for node in self.layout.members.indices where self.isLeaving(node) && self.mayGo(node) {
            if let text = self.world.strays(on: self.world.machines[node]) {
                self.world.refusals.append(text)
            }
            self.stop(node)
            self.layout.version += 1
            self.set(node, .gone)
        }
        self.tell(oneOf: 2)
    }

    private func mayGo(_ node: Int) -> Bool {
        let machine = self.world.machines[node]
        let witnesses =
            machine.isAlive ? [machine] : self.world.machines(in: self.world.regionOfNode[node])
        return witnesses.contains { witness in
            guard witness.turns, !witness.isSuspended,
                let status = witness.process?.loop.node.ringStatus(now: self.world.uptime),
                status.adoptedVersion >= self.changedAt[node]
            else { return false }
            guard witness !== machine else { return status.mayStop }
            return status.members.contains { $0.node == machine.id && $0.phase == .drained }
        }
    }

    private func set(_ node: Int, _ standing: ClusterLayout.Standing) {
        self.layout.members[node].standing = standing
        self.listed = []
        self.changedAt[node] = self.layout.version
        let region = self.world.regionOfNode[node]
        self.groupsAtChange[region] = self.world.groups(in: region)
    }

    private func stop(_ node: Int) {
        guard self.dead.insert(node).inserted else { return }
        let machine = self.world.machines[node]
        machine.downReasons += 1
        self.world.kill(machine)
    }

    /// Gives processes the latest layout, but for one of so many.
    private func tell(oneOf: UInt64) {
        for machine in self.world.machines
        where machine.isAlive && self.known[machine.index] < self.layout.version {
            guard !self.random.chance(1, outOf: oneOf) else { continue }
            self.known[machine.index] = self.layout.version
            self.world.put(.layout(self.layout), to: machine)
        }
    }
}
