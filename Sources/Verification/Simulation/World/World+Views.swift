import DataModel
import NodeCore
import PartitionStore
import Primitives
import Raft
import RaftGroups

/// What can be said of the whole cluster from outside.
extension World {
    func machines(in region: Int) -> [Machine] { self.census.machines(in: region) }

    // MARK: The gateway

    /// The node that gets the next request: a region's nodes in turn, those first that answer the
    /// gateway's checks.
    func nextMachine(of region: Int) -> Machine? {
        let machines = self.machines(in: region)
        var best: Hearing?
        // The gateway detects a dead node at once, because it refuses the connection.
        for machine in machines where machine.isAlive {
            best = min(best ?? machine.hearing, machine.hearing)
        }
        guard let best else { return nil }
        while true {
            self.turnOfRegion[region] = (self.turnOfRegion[region] + 1) % machines.count
            let machine = machines[self.turnOfRegion[region]]
            if machine.isAlive, machine.hearing == best { return machine }
        }
    }

    func planHealthCheck() { self.agenda.plan(.health, 0, at: self.now + .milliseconds(200)) }

    /// A node that has not answered for a while, or that says that it is cut off, comes last;
    /// before it one that some others do not hear.
    func checkHealth() {
        for machine in self.machines {
            var hearing = Hearing.byAll
            if let since = machine.pausedSince {
                if self.now.since(since) > .milliseconds(600) { hearing = .byFew }
            } else if let process = machine.process, !machine.isSyncing {
                hearing = process.loop.ask { $0.hearing(now: self.uptime) }
            }
            machine.hearing = hearing
        }
        self.census.tend()
        self.planHealthCheck()
    }

    // MARK: Replicas

    /// Everything in a region has all its copies, on disks that are there.
    func isWhole(_ region: Int) -> Bool {
        let machines = self.machines(in: region)
        let isUp = machines.allSatisfy { machine in
            machine.isAlive && !machine.isPaused && machine.incarnation > 0 && !machine.hasFailed
                && !machine.isSuspended
        }
        guard isUp, self.isAtRest(region) else { return false }
        let copies = min(self.plan.replicationFactor, machines.count)
        for group in self.groups(in: region) {
            // The catalog is learned by every node and led by three, or by one.
            let replicas = group != .catalog ? copies : machines.count < 3 ? 1 : 3
            let isWhole = machines.contains { machine in
                guard let process = machine.process,
                    let view = process.loop.node.groupViews.first(where: { $0.id == group })
                else { return false }
                return view.isLeader
                    && process.loop.ask { $0.isWhole(slot: view.slot, replicas: replicas) }
            }
            if !isWhole { return false }
        }
        return true
    }

    /// Every partition of a region has all its copies, and none of them is still being filled.
    func isFilled(_ region: Int) -> Bool {
        let machines = self.machines(in: region)
        let views = machines.flatMap { $0.process?.loop.node.groupViews ?? [] }
        return self.groups(in: region).allSatisfy { group in
            group == .catalog
                || views.count { $0.id == group && $0.answersReads }
                    >= min(self.plan.replicationFactor, machines.count)
        }
    }

    /// Whether an operator may take a node's disk when others of its region are as good as lost.
    ///
    /// The rule is that of `atoll fault restart NODE --wipe`: every group has a leader, and a
    /// majority of its copies is whole on other disks. What a dead node holds nobody can say.
    func survives(losing node: Int, and others: [Int]) -> Bool {
        let machine = self.machines[node]
        return machine.isAlive && !machine.isPaused && machine.incarnation > 0
            && self.survives(losing: [node] + others, in: self.regionOfNode[node])
    }

    func survives(losing nodes: [Int], in region: Int) -> Bool {
        let answering = self.machines(in: region).filter {
            $0.isAlive && !$0.isPaused && $0.incarnation > 0
        }
        let lives = answering.map { ReplicaID(node: $0.id, incarnation: $0.incarnation) }
        let led = answering.flatMap { $0.process!.loop.node.groupCopies(now: self.uptime) }
        let lost = nodes.map { self.machines[$0].id }
        return !led.isEmpty && led.allSatisfy { $0.corrected(by: lives).survives(losing: lost) }
            && self.groups(in: region).allSatisfy { id in led.contains { $0.id == id } }
    }

    /// The groups that some node of a region has a replica of.
    func groups(in region: Int) -> [PartitionID] {
        var found: [PartitionID] = []
        for machine in self.machines(in: region) {
            for view in machine.process?.loop.node.groupViews ?? []
            where !found.contains(view.id) { found.append(view.id) }
        }
        return found.sorted()
    }

    /// Every partition of the table has a leader that serves, in this region.
    func serves(_ table: String, _ region: Int) -> Bool {
        let led = self.machines(in: region).flatMap { machine in
            (machine.process?.loop.node.servingReplicas(of: table) ?? []).filter(\.isLeader)
        }
        return KeyLevels(covering: led.map(\.range)).covers(.whole)
    }

    /// What regions of a set have committed of the table and others of it have not acknowledged.
    func backlog(among regions: [Int]) -> UInt64 {
        var sum: UInt64 = 0
        for machine in self.machines where regions.contains(Int(machine.region.rank)) {
            for lag in machine.process?.loop.node.outboundLag(now: self.uptime) ?? []
            where regions.contains(Int(lag.destination.rank)) && lag.table == RequestForms.table {
                sum += lag.backlogChanges
            }
        }
        return sum
    }

    /// The digest of a table in a region, however that has cut it, when all replicas agree on its
    /// partitions and on what they hold; nil otherwise.
    func digests(of table: String, _ region: Int) -> UInt64? {
        var known: [ServingReplica] = []
        for machine in self.machines(in: region) {
            for replica in machine.process?.loop.node.servingReplicas(of: table) ?? [] {
                guard let other = known.first(where: { $0.range.overlaps(replica.range) }) else {
                    known.append(replica)
                    continue
                }
                guard other.id == replica.id, other.digest == replica.digest else { return nil }
            }
        }
        let isWhole = KeyLevels(covering: known.map(\.range)).covers(.whole)
        return isWhole ? known.reduce(0) { $0 &+ $1.digest } : nil
    }

    /// All replicas of a table in some regions hold the same.
    func agrees(on table: String, in regions: some Collection<Int>) -> Bool {
        guard let one = regions.first, let digests = self.digests(of: table, one) else {
            return false
        }
        return regions.dropFirst().allSatisfy { self.digests(of: table, $0) == digests }
    }

    func isActive(_ table: String, _ region: Int) -> Bool {
        self.machines(in: region).filter(\.isAlive).allSatisfy { machine in
            machine.process!.loop.node.isActive(table)
        }
    }

    /// Entries of the conflict ledgers, counted once for each region and partition.
    var conflictCount: UInt64 {
        self.machines.reduce(0) { $0 + ($1.process?.loop.node.conflictsLed ?? 0) }
    }

    /// One stored version of an item.
    typealias StoredVersion = (key: [UInt8], record: ItemRecord)

    /// Everything that one machine's disk holds of a table's items, by partition and key.
    func versions(on machine: Machine, of table: String = RequestForms.table) -> [StoredVersion] {
        guard let process = machine.process else { return [] }
        var found: [StoredVersion] = []
        for place in process.loop.node.partitionPlaces where place.table == table {
            self.eachVersion(on: machine, place.partition) { found.append($0) }
        }
        return found
    }

    func eachVersion(
        on machine: Machine,
        _ partition: PartitionID,
        _ body: (StoredVersion) -> Void
    ) {
        machine.disk.items.eachRecord(
            .item,
            from: PartitionKeys.prefix(partition),
            to: PartitionKeys.end(partition)
        ) { key, value in
            if let record = try? ItemRecord(value) {
                body((Array(UnsafeRawBufferPointer(rebasing: key[8...])), record))
            }
            return true
        }
    }
}
