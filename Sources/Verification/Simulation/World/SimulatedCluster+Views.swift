import DataModel
import NodeCore
import PartitionStore
import Primitives
import Raft
import RaftGroups

/// Cluster-wide queries from an outside observer's view.
extension SimulatedCluster {
    func machines(in region: Int) -> [SimulatedMachine] { self.membership.machines(in: region) }

    // MARK: The gateway

    /// Returns the node for a region's next request, round-robin among the healthiest.
    func nextHealthyMachine(in region: Int) -> SimulatedMachine? {
        let machines = self.machines(in: region)
        var best: NodeReachability?
        // The gateway detects a dead node at once, because the connection fails.
        for machine in machines where machine.isAlive {
            best = min(best ?? machine.reachability, machine.reachability)
        }
        guard let best else { return nil }
        while true {
            self.roundRobinIndex[region] = (self.roundRobinIndex[region] + 1) % machines.count
            let machine = machines[self.roundRobinIndex[region]]
            if machine.isAlive, machine.reachability == best { return machine }
        }
    }

    private static let healthInterval: Nanoseconds = .milliseconds(200)

    func scheduleHealthCheck() {
        self.eventQueue.schedule(.health, 0, at: self.now + Self.healthInterval)
    }

    /// Ranks nodes for the gateway: fully reachable, then partly reachable, then frozen or
    /// isolated.
    func checkHealth() {
        for machine in self.machines {
            var reachability = NodeReachability.byAll
            if let since = machine.pausedSince {
                if self.now.since(since) > .milliseconds(600) { reachability = .byFew }
            } else if let process = machine.process, !machine.isSyncing {
                reachability = process.loop.reachability(now: self.uptime)
            }
            machine.reachability = reachability
        }
        self.checkResponseTimes(after: Self.healthInterval)
        self.membership.reconcileClusterLayout()
        self.scheduleHealthCheck()
    }

    // MARK: Replicas

    /// Whether every group in a region has all its replicas in sync on healthy nodes.
    func isFullyReplicated(_ region: Int) -> Bool {
        let machines = self.machines(in: region)
        let isUp = machines.allSatisfy { machine in
            machine.isAlive && !machine.isPaused && machine.incarnation > 0 && !machine.hasFailed
                && !machine.isSuspended
        }
        guard isUp, self.isRebalanced(region) else { return false }
        let copies = min(self.plan.replicationFactor, machines.count)
        for group in self.raftGroups(in: region) {
            // Every node has a catalog replica, but only three vote, or one in a small region.
            let replicas = group != .catalog ? copies : machines.count < 3 ? 1 : 3
            let isComplete = machines.contains { machine in
                guard let process = machine.process,
                    let view = process.loop.node.reporter.groupViews.first(where: { $0.id == group }
                    )
                else { return false }
                return view.isLeader
                    && process.loop.withNode {
                        $0.reporter.isFullyReplicated(slot: view.slot, replicas: replicas)
                    }
            }
            if !isComplete { return false }
        }
        return true
    }

    /// Whether every partition of a region has all its replicas, with none still being rebuilt.
    func areReplicasRebuilt(in region: Int) -> Bool {
        let machines = self.machines(in: region)
        let views = machines.flatMap { $0.process?.loop.node.reporter.groupViews ?? [] }
        return self.raftGroups(in: region).allSatisfy { group in
            group == .catalog
                || views.count { $0.id == group && $0.canServeReads }
                    >= min(self.plan.replicationFactor, machines.count)
        }
    }

    /// Whether a node's disk may be wiped, given that the `others` count as lost.
    ///
    /// The rule is that of `atoll fault restart NODE --wipe`: every group has a leader and a
    /// majority of in-sync copies on other disks. A dead node's contents are unknown.
    func canSafelyWipe(node: Int, alreadyLost others: [Int]) -> Bool {
        let machine = self.machines[node]
        return machine.isAlive && !machine.isPaused && machine.incarnation > 0
            && self.keepsQuorum(losing: [node] + others, in: self.regionOfNode[node])
    }

    func keepsQuorum(losing nodes: [Int], in region: Int) -> Bool {
        let responsive = self.machines(in: region).filter {
            $0.isAlive && !$0.isPaused && $0.incarnation > 0
        }
        let incarnations = responsive.map { ReplicaID(node: $0.id, incarnation: $0.incarnation) }
        let led = responsive.flatMap {
            $0.process!.loop.node.reporter.groupRedundancy(now: self.uptime)
        }
        let lost = nodes.map { self.machines[$0].id }
        return !led.isEmpty
            && led.allSatisfy {
                $0.accountingForLostDisks(incarnations: incarnations).survivesDiskLoss(on: lost)
            }
            && self.raftGroups(in: region).allSatisfy { id in led.contains { $0.id == id } }
    }

    /// The groups that some node of a region has a replica of.
    func raftGroups(in region: Int) -> [PartitionID] {
        var found: [PartitionID] = []
        for machine in self.machines(in: region) {
            for view in machine.process?.loop.node.reporter.groupViews ?? []
            where !found.contains(view.id) { found.append(view.id) }
        }
        return found.sorted()
    }

    /// Every partition of the table has a leader that serves, in this region.
    func isTableAvailable(_ table: String, in region: Int) -> Bool {
        let led = self.machines(in: region).flatMap { machine in
            (machine.process?.loop.node.reporter.servingReplicas(of: table) ?? []).filter(
                \.isLeader
            )
        }
        return KeyRangeWatermarks(covering: led.map(\.range)).covers(.whole)
    }

    /// Counts the table's committed changes that are unacknowledged among these regions.
    func replicationBacklog(among regions: [Int]) -> UInt64 {
        var sum: UInt64 = 0
        for machine in self.machines where regions.contains(Int(machine.region.rank)) {
            for lag in machine.process?.loop.node.reporter.outboundLag(now: self.uptime) ?? []
            where regions.contains(Int(lag.destination.rank))
                && lag.table == WorkloadRequestBuilder.table
            {
                sum += lag.backlogChanges
            }
        }
        return sum
    }

    /// Returns a table's digest in a region, or nil if its replicas disagree.
    ///
    /// The digest does not depend on how the table is partitioned.
    func tableDigest(of table: String, in region: Int) -> UInt64? {
        var known: [ServingReplica] = []
        for machine in self.machines(in: region) {
            for replica in machine.process?.loop.node.reporter.servingReplicas(of: table) ?? [] {
                guard let other = known.first(where: { $0.range.overlaps(replica.range) }) else {
                    known.append(replica)
                    continue
                }
                guard other.id == replica.id, other.digest == replica.digest else { return nil }
            }
        }
        let isComplete = KeyRangeWatermarks(covering: known.map(\.range)).covers(.whole)
        return isComplete ? known.reduce(0) { $0 &+ $1.digest } : nil
    }

    /// All replicas of a table in some regions hold the same.
    func hasConverged(on table: String, in regions: some Collection<Int>) -> Bool {
        guard let one = regions.first, let digests = self.tableDigest(of: table, in: one) else {
            return false
        }
        return regions.dropFirst().allSatisfy { self.tableDigest(of: table, in: $0) == digests }
    }

    func isTableActive(_ table: String, in region: Int) -> Bool {
        self.machines(in: region).filter(\.isAlive).allSatisfy { machine in
            machine.process!.loop.node.reporter.isTableActive(table)
        }
    }

    /// Entries of the conflict ledgers, counted once for each region and partition.
    var conflictCount: UInt64 {
        self.machines.reduce(0) { $0 + ($1.process?.loop.node.reporter.conflictCount ?? 0) }
    }

    /// One stored version of an item.
    typealias StoredVersion = (key: [UInt8], record: ItemRecord)

    /// Everything that one machine's disk holds of a table's items, by partition and key.
    func storedVersions(
        on machine: SimulatedMachine,
        of table: String = WorkloadRequestBuilder.table
    ) -> [StoredVersion] {
        guard let process = machine.process else { return [] }
        var found: [StoredVersion] = []
        for replica in process.loop.node.reporter.hostedPartitions where replica.table == table {
            self.forEachStoredVersion(on: machine, in: replica.partition) { found.append($0) }
        }
        return found
    }

    func forEachStoredVersion(
        on machine: SimulatedMachine,
        in partition: PartitionID,
        _ body: (StoredVersion) -> Void
    ) {
        machine.disk.items.forEachRecord(
            .item,
            from: PartitionStoreKeys.prefix(partition),
            to: PartitionStoreKeys.upperBound(of: partition)
        ) { key, value in
            if let record = try? ItemRecord(value) {
                body((Array(UnsafeRawBufferPointer(rebasing: key[8...])), record))
            }
            return true
        }
    }
}
