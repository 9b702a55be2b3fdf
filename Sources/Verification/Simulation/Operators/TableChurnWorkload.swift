import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import NodeCore
import PartitionStore
import Placement
import Primitives

/// Repeatedly creates, changes and deletes a second table, and checks its invariants.
///
/// - Two regions that have seen the same changes have the same table settings.
/// - No item is in a table that was created after the item was written.
/// - A replica that has served is created again only if it was added again.
/// - Requests see all of the current table with that name; see ``TableNameReuseMonitor``.
/// - Transactions that write to it are atomic; see ``TransactionAtomicityMonitor``.
/// - Every acknowledged write is in a stream of its region, even after the table is deleted.
///
/// After the final heal, the table is active or absent in each region, its replicas agree on
/// everything, and no incarnation that was deleted everywhere has returned.
final class TableChurnWorkload {
    static let table = "u"

    private struct AdminClient {
        var region: Int
        var source: TableChurnGenerator
    }

    private struct SettingsVersion: Hashable {
        var incarnation: GlobalTableID
        var version: VersionVector
    }

    private struct ReplicaMembership: Hashable {
        var incarnation: GlobalTableID
        var region: RegionID
        var joined: HybridTimestamp
    }

    private let world: SimulatedCluster
    private let clients: SimulatedClients
    private var operators: [AdminClient] = []
    private var isStopped = false
    private var writes: UInt64 = 0
    /// When each write was acknowledged, and by which region.
    private var acknowledged: [UInt64: (at: Instant, region: Int)] = [:]
    /// When each incarnation of the table was first seen.
    private var creationTimes: [GlobalTableID: Instant] = [:]
    /// The incarnations that were deleted in every region.
    private var deletedEverywhere: Set<GlobalTableID> = []
    private var digests: [SettingsVersion: UInt64] = [:]
    /// The tables with which regions have served as members.
    private var served: [ReplicaMembership: TableID] = [:]
    /// The monitor of each region.
    ///
    /// It is nil if some nodes have no copy of a partition. A majority of the copies may then lag
    /// together and keep serving a deleted table.
    private var nameMonitors: [TableNameReuseMonitor?]
    private(set) var receipts: TransactionAtomicityMonitor?
    private var overrides: ReplicaSettingsWorkload?
    /// The first violation that a response revealed.
    private(set) var responseViolation: String?
    /// The version of the table's record last checked on each machine.
    private var seen: [UInt64]
    private var turns: UInt64 = 0

    init(_ plan: TableChurnPlan, _ clients: SimulatedClients) {
        let world = clients.world
        self.world = world
        self.clients = clients
        self.seen = world.machines.map { _ in 0 }
        self.receipts = plan.keepsReceipts ? TransactionAtomicityMonitor() : nil
        self.overrides = plan.changesOverrides ? ReplicaSettingsWorkload(plan, world.layout) : nil
        self.nameMonitors = world.plan.regions.map {
            $0.nodes <= min(3, world.plan.replicationFactor) && world.plan.spares.isEmpty
                ? TableNameReuseMonitor() : nil
        }
        for region in world.plan.regions.indices {
            for _ in 0..<plan.operatorsPerRegion {
                let source = TableChurnGenerator(plan, number: self.operators.count)
                self.operators.append(AdminClient(region: region, source: source))
            }
        }
    }

    // MARK: Operating

    func start() { for number in self.operators.indices { self.scheduleNextStep(number) } }

    func stop() { self.isStopped = true }

    private func scheduleNextStep(_ number: Int) {
        let at = self.operators[number].source.nextStepTime(after: self.world.now)
        self.world.schedule(at: at) { [unowned self] in self.runNextTableOperation(number) }
    }

    /// Runs an operator's next step, and schedules another after the response.
    ///
    /// The optimizer of Swift 6.2 crashes on this function.
    #if compiler(<6.3)
        @_optimize(none)
    #endif
    private func runNextTableOperation(_ number: Int) {
        guard !self.isStopped else { return }
        let region = self.operators[number].region
        let machines = self.world.machines(in: region)
        let index = self.operators[number].source.randomNumber(below: machines.count)
        let machine = machines[index]
        let exists = machine.process?.loop.node.reporter.regionalTableState(Self.table) != nil
        let step = self.operators[number].source.nextStep(
            tableExists: exists,
            ownRegion: region,
            regions: self.world.plan.regions.count
        )
        let choice = self.operators[number].source.randomNumber(below: 4)
        var write: UInt64?
        if case .write = step {
            self.writes += 1
            write = self.writes
        }
        var operation = self.makeRequest(for: step, choice: choice, write: self.writes)
        self.overrides?.addRandomReplicaSettings(to: &operation, step: step, from: machine.region)
        let beginning = self.nameMonitors[region]?.snapshot
        if case .delete = step { self.scanDuringDeletion(at: machines[choice % machines.count]) }
        self.clients.sendAdminRequest(operation, at: machine) { [unowned self] response in
            defer { self.scheduleNextStep(number) }
            if let write {
                self.receipts?.recordResponse(Array("u\(write)".utf8), in: region, response)
            }
            guard case .success = response else { return }
            guard let write, case .write(let key) = step else { return }
            self.acknowledged[write] = (self.world.now, region)
            guard let beginning else { return }
            let violation = self.nameMonitors[region]?.checkAcknowledgedWrite(
                Array("u\(write)".utf8),
                key: Array("k\(key)".utf8),
                since: beginning,
                on: machines,
                in: self.world
            )
            self.responseViolation = self.responseViolation ?? violation
        }
    }

    /// Scans the table concurrently with its deletion.
    private func scanDuringDeletion(at machine: SimulatedMachine) {
        let region = Int(machine.region.rank)
        guard let beginning = self.nameMonitors[region]?.snapshot else { return }
        var request = ScanRequest(table: Self.table)
        request.consistentRead = true
        self.clients.sendAdminRequest(.scan(request), at: machine) { [unowned self] response in
            guard case .success(.page(let page), _) = response, page.lastEvaluatedKey == nil else {
                return
            }
            let keys = (page.items ?? []).compactMap { item -> [UInt8]? in
                guard
                    case .string(let key)? = item[SimulatedTableConfig.AttributeNames.partition]?
                        .unpacked()
                else { return nil }
                return key
            }
            let violation = self.nameMonitors[region]?.checkScanHasWrittenKeys(
                Set(keys),
                since: beginning
            )
            self.responseViolation = self.responseViolation ?? violation
        }
    }

    private func makeRequest(for step: TableChurnStep, choice: Int, write: UInt64)
        -> DynamoAPI.Operation
    {
        var update = UpdateTableRequest(table: Self.table)
        switch step {
        case .create:
            var request = CreateTableRequest(
                table: Self.table,
                schema: SimulatedTableConfig().schema
            )
            request.throughput = ProvisionedThroughput(readUnits: 1, writeUnits: 1)
            request.stream = .newAndOldImages
            return .table(.create(request))
        case .delete: return .table(.delete(Self.table))
        case .addReplica(let region):
            update.replicas = [.create(region: self.world.layout.name(of: region))]
        case .removeReplica(let region):
            update.replicas = [.delete(region: self.world.layout.name(of: region))]
        case .overrides(let region):
            update.replicas = [.update(region: self.world.layout.name(of: region))]
        case .tableClass:
            update.tableClass = choice % 2 == 0 ? .standard : .standardInfrequentAccess
        case .throughput:
            let units = UInt64(choice + 1)
            update.throughput = ProvisionedThroughput(readUnits: units, writeUnits: units)
        case .protection: update.isDeletionProtected = choice == 0
        case .timeToLive:
            let change = TableOptionOperation.updateTimeToLive(
                table: Self.table,
                attribute: Array("never".utf8),
                isEnabled: choice % 2 == 0
            )
            return .table(.option(change))
        case .write(let key):
            var item = AttributeMap()
            item[SimulatedTableConfig.AttributeNames.partition] = .string(Array("k\(key)".utf8))
            item[SimulatedTableConfig.AttributeNames.write] = .string(Array("u\(write)".utf8))
            let put = ItemWrite(table: Self.table, action: .put(Item(item)))
            guard self.receipts != nil else { return .write(put) }
            return TransactionAtomicityMonitor.makeTransaction(
                put,
                writeID: Array("u\(write)".utf8),
                isPutFirst: choice > 0
            )
        }
        return .table(.update(update))
    }

    // MARK: Watching

    /// Checks the table after a machine's turn, and returns any violation.
    func checkInvariants(on machine: SimulatedMachine) -> String? {
        guard let process = machine.process else { return nil }
        self.turns += 1
        let version = process.loop.withNode { $0.reporter.tableVersion(Self.table) }
        if version != self.seen[machine.index] {
            self.seen[machine.index] = version
            if let violation = self.findTableStateViolation(
                process.loop.node.reporter.regionalTableState(Self.table),
                on: machine
            ) {
                return violation
            }
        }
        guard self.turns % 64 == 0 else { return nil }
        return self.findResurrectedItem(on: machine)
            ?? (self.turns.isTurnToReadStreams
                ? self.world.findStreamViolation(inTablesNamed: Self.table, on: machine) : nil)
    }

    private func findTableStateViolation(_ table: RegionalTableState?, on machine: SimulatedMachine)
        -> String?
    {
        guard let table else {
            self.recordDeletedIncarnations()
            return nil
        }
        self.nameMonitors[Int(machine.region.rank)]?.observeTable(
            table.id,
            isActive: table.status == .active
        )
        if self.creationTimes[table.incarnation] == nil {
            self.creationTimes[table.incarnation] = self.world.now
        }
        if let joined = table.joined {
            let member = ReplicaMembership(
                incarnation: table.incarnation,
                region: machine.region,
                joined: joined
            )
            if let former = self.served[member], former < table.id {
                return "\(self.world.nodeName(machine.index)) recreated a deleted replica"
            }
            if table.status == .active || table.status == .updating {
                self.served[member] = table.id
            }
        }
        guard let version = table.version else { return nil }
        let key = SettingsVersion(incarnation: table.incarnation, version: version)
        guard let known = self.digests[key] else {
            self.digests[key] = table.digest
            return nil
        }
        guard known != table.digest else { return nil }
        return "\(self.world.nodeName(machine.index)) derived different table settings from the "
            + "same changes"
    }

    /// Marks the incarnations that no machine knows as deleted, provided that all machines are
    /// alive.
    private func recordDeletedIncarnations() {
        guard self.world.memberMachines.allSatisfy(\.isAlive) else { return }
        let incarnations = self.world.machines.compactMap {
            $0.process?.loop.node.reporter.regionalTableState(Self.table)?.incarnation
        }
        for incarnation in self.creationTimes.keys where !incarnations.contains(incarnation) {
            self.deletedEverywhere.insert(incarnation)
        }
    }

    /// An item that was acknowledged before its table was made.
    private func findResurrectedItem(on machine: SimulatedMachine) -> String? {
        guard !machine.isSyncing,
            let incarnation = machine.process?.loop.node.reporter.regionalTableState(Self.table)?
                .incarnation,
            let createdAt = self.creationTimes[incarnation]
        else { return nil }
        for version in self.world.storedVersions(on: machine, of: Self.table) {
            guard let write = version.record.item?.writeID,
                let number = UInt64(String(decoding: write.dropFirst(), as: UTF8.self)),
                let written = self.acknowledged[number]?.at, written < createdAt
            else { continue }
            return "\(self.world.nodeName(machine.index)): u\(number) of a deleted table appears "
                + "in a new table of the same name"
        }
        return nil
    }

    // MARK: The end

    /// The first violation after the operators have stopped and all faults are healed.
    var violation: String? {
        var tables: [RegionalTableState?] = []
        for region in self.world.plan.regions.indices {
            let name = self.world.plan.regions[region].name
            let views = self.world.machines(in: region).map {
                $0.process?.loop.node.reporter.regionalTableState(Self.table)
            }
            guard let first = views.first, views.allSatisfy({ $0 == first }) else {
                return "nodes of \(name) disagree about table \(Self.table)"
            }
            tables.append(first)
            guard let table = first else { continue }
            if table.status != .active {
                return "table \(Self.table) is stuck as \(table.status) in \(name)"
            }
            if self.deletedEverywhere.contains(table.incarnation) {
                return "table \(Self.table) was deleted everywhere but reappeared in \(name)"
            }
        }
        for region in tables.indices {
            if let table = tables[region],
                let violation = self.checkReplicasAgree(of: table, region: region, tables: tables)
            {
                return violation
            }
            if let violation = self.findMissingStreamRecord(in: region) { return violation }
        }
        return nil
    }

    /// Reports an acknowledged write that is in no stream of its region.
    private func findMissingStreamRecord(in region: Int) -> String? {
        // With wall clocks, a write can lose to an older one and change nothing. Streams also drop
        // records after a day offline.
        guard self.world.plan.usesHybridClocks, self.world.offlineTime < .seconds(23 * 3_600),
            let streamed = self.world.writesInStreams(ofTablesNamed: Self.table, in: region)
        else { return nil }
        let missing = self.acknowledged.filter { write, end in
            end.region == region && !streamed.contains(Array("u\(write)".utf8))
        }.keys.min()
        return missing.map {
            "no stream of \(self.world.plan.regions[region].name) contains u\($0) in \(Self.table)"
        }
    }

    private func checkReplicasAgree(
        of table: RegionalTableState,
        region: Int,
        tables: [RegionalTableState?]
    ) -> String? {
        let name = self.world.plan.regions[region].name
        for other in tables.indices where other != region {
            let isListed = table.regions.contains(RegionID(UInt8(other)))
            let isShared = tables[other]?.incarnation == table.incarnation
            let otherName = self.world.plan.regions[other].name
            guard isListed == isShared else {
                return isListed
                    ? "\(name) lists a replica of \(Self.table) in \(otherName), which has none"
                    : "\(name) does not know of the replica of \(Self.table) in \(otherName)"
            }
            guard isShared else { continue }
            if let setting = self.overrides?.findDifferingSetting(
                self.tableRecord(in: region),
                self.tableRecord(in: other)
            ) {
                return "\(name) and \(otherName) disagree about \(setting) of \(Self.table)"
            }
            if tables[other]?.digest != table.digest {
                return "\(name) and \(otherName) have different settings of \(Self.table)"
            }
            let items = self.world.tableDigest(of: Self.table, in: region)
            if items == nil || items != self.world.tableDigest(of: Self.table, in: other) {
                return "\(name) and \(otherName) have different items in \(Self.table)"
            }
        }
        return nil
    }

    private func tableRecord(in region: Int) -> TableRecord? {
        self.world.machines(in: region).first?.process?.loop.node.table(named: Self.table)
    }

    /// Combines one more draw from each operator's generator, to detect nondeterminism.
    func rngChecksum() -> UInt64 {
        self.operators.indices.reduce(0) { sum, number in
            sum ^ UInt64(self.operators[number].source.randomNumber(below: .max))
        }
    }
}
