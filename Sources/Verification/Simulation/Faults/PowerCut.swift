import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import Journaling
import NodeCore
import PartitionStore
import Placement
import Primitives
import Raft
import Salvage

/// Ends a run with a power cut in which every disk loses its own part of the unsynced writes.
///
/// Acknowledged writes can be lost, so the clients' history ends here and is not checked. The
/// repaired disks start in a second cluster, which must keep all older items and converge.
struct PowerCut {
    /// The last index of the catalog's log on a node, and the version that it has applied.
    private typealias CatalogEnd = (index: UInt64, version: UInt64)

    private static let table = WorkloadRequestBuilder.table

    private let run: SimulationRun
    private let restarted: ScriptedCluster

    init(ending run: SimulationRun) {
        self.run = run
        self.restarted = ScriptedCluster(run.scenario.plan, seed: run.scenario.seed)
    }

    func cutPowerAndCheckRecovery() {
        let world = self.run.world
        let synced = self.settledItems()
        for machine in world.machines { machine.disk.files.syncAllWrites() }
        self.run.advanceTime(by: self.run.random.next(below: .seconds(2)))
        guard !self.run.hasFailed else { return }
        let durable = self.settledItems().filter { synced[$0.key] == $0.value }
        let catalogEnds = self.catalogEnds()
        for machine in world.machines {
            world.killProcess(on: machine)
            machine.disk.simulatePowerLoss()
        }
        do throws(StoreError) {
            try self.restart(keeping: catalogEnds)
        } catch {
            return self.run.recordFailure(.invariant, "the repair failed: \(error.message)")
        }
        guard let text = self.findLostItem(among: durable) ?? self.findDivergence() else { return }
        let lines = ["after a power cut, \(text)"] + self.restarted.world.stateLines
        self.run.recordFailure(.convergence, lines.joined(separator: "\n"))
    }

    /// Returns the end of the catalog on each running node with an intact disk.
    private func catalogEnds() -> [NodeID: CatalogEnd] {
        var ends: [NodeID: CatalogEnd] = [:]
        for machine in self.run.world.memberMachines where !machine.disk.isCorrupt {
            guard let process = machine.process,
                let log = process.storage.journal.metadata(of: .catalog)
            else { continue }
            ends[machine.id] = (log.last.index.value, process.loop.node.catalogVersion)
        }
        return ends
    }

    /// Whether a damaged disk still has the catalog, in its log or in the item store's copy.
    ///
    /// The journal deletes a flushed segment before the next one is synced, so the log can regress.
    private func hasCatalog(upTo end: CatalogEnd, on disk: NodeStorage, in region: RegionID) -> Bool
    {
        // A node can append once more while the others are being killed.
        if disk.journal.metadata(of: .catalog)?.last.index.value ?? 0 >= end.index { return true }
        let world = self.run.world
        var copy = Catalog(
            region: region,
            ring: world.membership.layout.initialRing(of: region),
            replicationFactor: world.plan.replicationFactor
        )
        if let bytes = try? disk.items.get(.meta, PartitionStoreKeys.catalogCopyKey) {
            try? copy.restore(fromSnapshot: bytes)
        }
        return copy.version >= end.version
    }

    /// Returns the items on which all replicas agree, or none if a disk cannot be observed.
    private func settledItems() -> [[UInt8]: HybridTimestamp] {
        let world = self.run.world
        let machines = world.memberMachines
        guard machines.allSatisfy({ $0.isAlive && !$0.isSyncing && !$0.disk.isCorrupt }) else {
            return [:]
        }
        var ranges: [KeyRange] = []
        var copies: [[UInt8]: [HybridTimestamp]] = [:]
        for machine in machines {
            for replica in machine.process?.loop.node.reporter.servingReplicas(of: Self.table) ?? []
            {
                ranges.append(replica.range)
                guard replica.isOpen else { continue }
                world.forEachStoredVersion(on: machine, in: replica.id) { key, record in
                    if !record.isTombstone { copies[key, default: []].append(record.timestamp) }
                }
            }
        }
        return copies.filter { key, timestamps in
            Set(timestamps).count == 1 && timestamps.count == ranges.count { $0.contains(key) }
        }.mapValues { $0[0] }
    }

    /// Starts the second cluster on repaired disks, a minute later.
    private func restart(keeping catalogEnds: [NodeID: CatalogEnd]) throws(StoreError) {
        let (old, new) = (self.run.world, self.restarted.world)
        for machine in new.machines {
            new.killProcess(on: machine)
            machine.disk = new.makeEmptyDisk(for: machine.index)
        }
        new.rebootHost(offlineFor: old.exactTime - new.exactTime + .seconds(60), uptime: 1)
        new.membership.restoreLayout(of: old.membership)
        if self.run.options.bug == .lostTailIgnored {
            for (machine, former) in zip(new.machines, old.machines) {
                (machine.disk, machine.incarnation) = (former.disk, former.incarnation)
            }
        } else {
            try self.repairDisks(keeping: catalogEnds)
        }
        for machine in new.memberMachines {
            machine.downReasons = 0
            new.startProcess(on: machine)
        }
    }

    private func repairDisks(keeping catalogEnds: [NodeID: CatalogEnd]) throws(StoreError) {
        let (old, new) = (self.run.world, self.restarted.world)
        var (damaged, empty): ([NodeID: NodeStorage], [NodeID: NodeStorage]) = ([:], [:])
        for machine in old.memberMachines {
            let name = old.nodeName(machine.index)
            let disk = try NodeStorage(
                machine.disk.files,
                machine.disk.items,
                owner: "\(name)/\(machine.incarnation)",
                isSalvaging: true
            )
            damaged[machine.id] = disk
            let region = old.membership.layout.member(machine.id).region
            if let end = catalogEnds[machine.id], !self.hasCatalog(upTo: end, on: disk, in: region)
            {
                throw .corrupt("\(name) has lost entries of the catalog, which are synced at once")
            }
            empty[machine.id] = try new.machines[machine.index].disk
                .openStorage(owner: "\(name)/1", bug: nil)
        }
        try ClusterRepair(
            disks: damaged,
            layout: old.membership.layout,
            replicationFactor: old.plan.replicationFactor,
            report: { _ in }
        ).write(
            to: { empty[$0]! },
            now: new.uptime,
            wall: WallTime(nanoseconds: new.exactTime),
            bug: self.run.options.bug
        )
        for machine in new.machines { machine.disk.items.flush() }
    }

    /// The regions that have the table, grouped by the global table that they belong to.
    private var replicaGroups: [[Int]] {
        let world = self.restarted.world
        return world.plan.regions.indices.compactMap { region in
            let records = world.machines(in: region).compactMap {
                $0.process?.loop.node.table(named: Self.table)
            }
            guard let table = records.first else { return nil }
            return table.global?.replicas.map(\.region).filter { !table.isWitness(in: $0) }
                .map { Int($0.rank) } ?? [region]
        }
    }

    private func findLostItem(among durable: [[UInt8]: HybridTimestamp]) -> String? {
        if let text = self.restarted.broken.first { return text }
        guard !self.replicaGroups.isEmpty else { return "no region has the table" }
        let world = self.restarted.world
        for region in Set(self.replicaGroups.joined()).sorted() {
            var missing = durable
            for machine in world.machines(in: region) {
                for (key, record) in world.storedVersions(on: machine)
                where missing[key].map({ $0 <= record.timestamp }) == true { missing[key] = nil }
            }
            guard missing.isEmpty else {
                return "\(world.plan.regions[region].name) lacks \(missing.count) synced items"
            }
        }
        return nil
    }

    /// Writes a new item in every region, and waits until all replicas and indexes agree.
    private func findDivergence() -> String? {
        let (cluster, world, builder) = (
            self.restarted, self.restarted.world, self.run.clients.builder
        )
        let (groups, timeout) = (self.replicaGroups, self.run.scenario.livenessTimeout)
        let regions = Set(groups.joined()).sorted()
        for region in regions {
            let item = builder.keys[region % builder.keys.count]
            let write = ItemWrite(table: Self.table, action: .put(item))
            let took = cluster.run(within: timeout, every: .milliseconds(100)) {
                let reply = cluster.send(.write(write), in: region, timeout: timeout)
                guard case .answered(.success) = reply else { return false }
                return true
            }
            guard took != nil else { return "\(world.plan.regions[region].name) rejects writes" }
        }
        var problem: String?
        _ = cluster.run(within: timeout, every: .milliseconds(200)) {
            if !groups.allSatisfy({ cluster.hasConverged(on: Self.table, in: $0) }) {
                problem = "the replicas hold different items"
            } else if !world.plan.regions.indices.allSatisfy(cluster.isFullyReplicated) {
                problem = "a replica does not catch up"
            } else {
                problem =
                    regions.compactMap {
                        world.checkGlobalIndexes(plan: builder.plan, builder: builder, region: $0)
                    }.first
            }
            return problem == nil
        }
        return problem ?? cluster.broken.first
            ?? world.machines.filter { !$0.isSyncing }.compactMap {
                $0.process?.loop.node.reporter.checkStorageInvariants().first
            }.first
    }
}

extension Scenario {
    /// Turns syncing off, and makes a final power cut the only loss of power.
    mutating func addPowerCut() {
        (self.endsWithPowerCut, self.losesPower, self.plan.durability) = (true, false, .process)
        self.faults.removeAll { [.power, .reboot].contains($0.fault.kind) }
    }
}
