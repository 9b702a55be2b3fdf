import DataModel
import DynamoAPI
import GlobalReplication
import History
import NodeCore
import PartitionStore
import Placement
import Primitives
import RaftGroups

/// One run of a scenario, through the phases setup, safety, liveness and convergence.
///
/// In the safety phase any fault may occur, and no invariant may fail. In the liveness phase no new
/// faults start and a core of regions is healed. It must serve requests and replicate its
/// acknowledged writes within a timeout. Finally everything is healed, and all replicas must
/// converge. The safety and liveness phases follow TigerBeetle's simulator.
final class SimulationRun: SimulationObserver {
    let scenario: Scenario
    let options: SimulationOptions
    let world: SimulatedCluster
    let clients: SimulatedClients
    let injector: SimulatedFaultInjector
    private var checks: RaftSafetyChecks
    var random: SplitMix64
    /// The failures in the order found, of which the first is the run's result.
    private(set) var failures: [SimulationFailure] = []
    private(set) var phase = Phase.setup
    /// The virtual time at which the clients started.
    private(set) var clientsBegan = SimulatedCluster.start
    private var turnsChecked: UInt64 = 0
    private(set) var nodeNames: [InternedNode] = []
    /// For each region, the faults that keep it out of the table, and whether a change is in
    /// flight.
    private(set) var leaves: [Int]
    private(set) var isChanging: [Bool]
    /// Whether a request to change indexes is in flight.
    var isChangingIndexes = false
    var sweeps = TTLSweepMonitor()
    private var clocks: TimestampDriftMonitor
    /// The operators of the second table.
    let churn: TableChurnWorkload?
    let bank: BankWorkload?
    let vectors: VectorSearchWorkload?
    var lifecycle: TableLifecycleWorkload?
    private let repartitions: RepartitionWorkload?
    private(set) var backups: BackupWorkload?
    private(set) var caches: SimulatedCacheLayer?
    private(set) var timeoutProbe: SimulatedTimeoutProbe?
    private(set) var strong: MRSCTableAdmin?
    private(set) var disassociator: DisassociationWorkload?
    /// Nil unless the scenario has a targeted fault.
    private(set) var targeted: TargetedFaultInjector?

    enum Phase: String { case setup, safety, liveness, agreement, done }

    init(_ scenario: Scenario, _ options: SimulationOptions) {
        self.scenario = scenario
        self.options = options
        let seeds = scenario.seeds
        self.random = SplitMix64(seed: seeds.run)
        let world = SimulatedCluster(
            scenario.plan,
            seed: seeds.world,
            losesPower: scenario.losesPower || scenario.endsWithPowerCut
        ) {
            scenario.configureNodeSettings(&$0, options: options)
        }
        var history: History?
        if options.keepsHistory {
            history = History(
                header: HistoryHeader(
                    host: .simulation,
                    seed: "\(scenario.seed)",
                    topology: scenario.plan.name,
                    regions: scenario.plan.regions.map(\.name)
                )
            )
        }
        self.nodeNames = scenario.plan.layout.members.map { member in
            history?.names.internNode(member.name) ?? InternedNode(UInt32(member.id.index))
        }
        let clients = SimulatedClients(
            world,
            scenario.workload,
            seed: seeds.workload,
            history: history
        )
        self.world = world
        self.clients = clients
        self.injector = SimulatedFaultInjector(world, scenario.faults)
        self.checks = RaftSafetyChecks(machines: world.machines.count)
        self.clocks = TimestampDriftMonitor(machines: world.machines.count)
        self.churn = scenario.churn.map { TableChurnWorkload($0, clients) }
        self.bank = scenario.bank.map { BankWorkload($0, clients) }
        self.vectors = scenario.hasVectors ? VectorSearchWorkload(clients, seed: seeds.run) : nil
        self.repartitions = scenario.repartitions.map { RepartitionWorkload(world, $0) }
        self.leaves = scenario.plan.regions.map { _ in 0 }
        self.isChanging = scenario.plan.regions.map { _ in false }
        self.world.observer = self
        self.clients.mayBeDenied = scenario.deniesReplication
        self.world.functions.poisonsOneOf = scenario.workload.table.stream?.poisonsOneOf
        self.world.functions.isFiltered = scenario.workload.table.stream?.isFiltered ?? false
        self.world.trace.sink = options.trace
        if let sampling = options.sampling {
            self.world.sampler = RunSampler(sampling, machines: self.world.machines.count)
            self.world.nextSampleAt = SimulatedCluster.start
        }
        self.injector.logEvent = { [unowned self] isHeal, text, faultIndex in
            self.logFault(isHeal: isHeal, text, index: faultIndex)
        }
        self.addOptionalComponents(scenario, options)
        self.injector.leader = { [unowned self] in self.leader(in: $0, ofKey: $1) }
        self.injector.sendCommand = { [unowned self] order in self.executeFaultCommand(order) }
    }

    /// Creates the workloads, caches and injectors that only some scenarios have.
    private func addOptionalComponents(_ scenario: Scenario, _ options: SimulationOptions) {
        let (seeds, clients) = (scenario.seeds, self.clients)
        self.backups = scenario.backups.map { plan in
            BackupWorkload(plan, scenario, self.clients, self.bank) { [unowned self] text in
                if options.keepsHistory { self.recordFailure(.restore, text) }
            }
        }
        self.caches = scenario.caches.map { plan in
            SimulatedCacheLayer(plan, self.clients, seed: seeds.run, bug: options.bug) {
                [unowned self] in
                if options.keepsHistory { self.recordFailure(.cache, $0) }
            }
        }
        self.timeoutProbe = scenario.timeoutProbe.map {
            SimulatedTimeoutProbe($0, clients, seed: seeds.run)
        }
        self.strong = scenario.strong.map { MRSCTableAdmin($0, self.clients, seed: seeds.run) }
        if !scenario.disassociations.isEmpty {
            self.disassociator = DisassociationWorkload(
                scenario.disassociations,
                clients,
                seed: seeds.run
            )
        }
        if scenario.faults.contains(where: { FaultKind.targeted.contains($0.fault.kind) }) {
            self.targeted = TargetedFaultInjector(clients, seed: seeds.run)
        }
    }

    var hasFailed: Bool { !self.failures.isEmpty }

    func recordFailure(
        _ source: SimulationFailure.Source,
        _ text: String,
        file: StaticString = #fileID,
        line: UInt = #line
    ) {
        guard self.failures.count < 20 else { return }
        let rule = "\(file):\(line)"
        self.failures.append(
            SimulationFailure(source: source, rule: rule, text: text, at: self.world.now)
        )
        self.world.isStopped = true
    }

    // MARK: Phases

    func run() {
        self.caches?.applyFaults([])
        self.setUpTables()
        self.setUpBackups()
        guard !self.hasFailed else { return }
        self.runSafetyPhase()
        guard !self.hasFailed, !self.options.endsWithFaults else { return }
        guard !self.scenario.deniesReplication || !self.world.hasLostReplica else { return }
        if self.scenario.endsWithPowerCut {
            self.phase = .agreement
            return PowerCut(ending: self).cutPowerAndCheckRecovery()
        }
        self.runLivenessPhase()
        guard !self.hasFailed else { return }
        self.runConvergencePhase()
        if !self.hasFailed { self.phase = .done }
    }

    /// Runs the workloads while faults are injected.
    private func runSafetyPhase() {
        self.phase = .safety
        self.clientsBegan = self.world.now
        self.world.scheduleHealthCheck()
        if self.world.losesPower { self.scheduleFlushes() }
        if let capacity = self.scenario.capacity { self.world.setCapacityScale(capacity) }
        self.clients.globalEndpoint = self.scenario.globalEndpoint.map {
            SimulatedGlobalEndpoint($0, self.clients, seed: self.scenario.seeds.run)
        }
        self.clients.customers = self.scenario.customers.map {
            SimulatedCustomers($0, self.clients, seed: self.scenario.seeds.run)
        }
        self.clients.start()
        self.injector.start()
        self.scheduleIndexChanges()
        self.churn?.start()
        self.bank?.start()
        self.vectors?.start()
        self.lifecycle?.start()
        self.repartitions?.start()
        self.backups?.start()
        self.timeoutProbe?.start()
        self.disassociator?.start()
        self.strong?.scheduleReplicaRemoval(for: self.scenario.duration)
        self.advanceTime(by: self.scenario.duration)
        while let timeoutProbe, timeoutProbe.result == nil, !self.hasFailed {
            self.advanceTime(by: TimeoutExpiryProbe.pause)
        }
        while self.clients.customers?.needsWatching == true, !self.world.isStopped {
            self.advanceTime(by: .seconds(2))
        }
        self.clients.customers?.stop()
    }

    // MARK: Operators

    private func executeFaultCommand(_ order: SimulatedFaultInjector.Command) {
        switch order {
        case .pause(let region, let to):
            for machine in self.world.machines(in: region) where machine.isAlive {
                let regions = to.map { RegionID(UInt8($0)) }
                self.world.enqueue(.pauseReplication(to: regions), to: machine)
            }
        case .permit(let region):
            self.world.machines(in: region).forEach(self.injector.sendReplicationPermission)
        case .endpoint(let region, let problem):
            self.clients.setEndpointFault(of: region, to: problem)
        case .caches(let faults): self.caches?.applyFaults(faults)
        case .targeted(let fault, let faultIndex, true):
            self.targeted?.activateFault(fault, at: faultIndex)
        case .targeted(_, let faultIndex, false): self.targeted?.deactivateFault(at: faultIndex)
        case .leave(let region):
            self.leaves[region] += 1
            self.reconcileReplica(region)
        case .join(let region):
            self.leaves[region] -= 1
            self.reconcileReplica(region)
        }
    }

    private func leader(in region: Int, ofKey number: Int) -> Int? {
        let builder = self.clients.builder
        guard builder.keys.indices.contains(number),
            let key = try? ItemKey(builder.plan.schema, keyAttributes: builder.keys[number])
        else { return nil }
        return self.world.machines(in: region).first { machine in
            let replicas =
                machine.process?.loop.node.reporter.servingReplicas(
                    of: WorkloadRequestBuilder.table
                ) ?? []
            return !machine.isPaused
                && replicas.contains { $0.isLeader && $0.range.contains(key.bytes) }
        }?.index
    }

    /// Takes one step towards adding or removing a region's replica.
    private func reconcileReplica(_ region: Int) {
        guard !self.isChanging[region] else { return }
        let table = WorkloadRequestBuilder.table
        let name = self.world.plan.regions[region].name
        let isWanted = self.leaves[region] == 0
        let others = self.world.machines.filter { machine in
            machine.isAlive && Int(machine.region.rank) != region
        }
        self.isChanging[region] = true
        guard !others.isEmpty else { return self.reconcileReplicaLater(region) }
        let machine = self.random.pick(from: others)
        // A node's catalog may be stale, so the change is done only when all nodes show it.
        let isDone = others.allSatisfy { machine in
            let tables = machine.process!.loop.node.reporter.status(now: self.world.uptime).tables
            let record = tables.first { $0.name == table }
            let isMember = record?.replicas.contains(RegionID(UInt8(region))) ?? false
            return isMember == isWanted && record?.status == "ACTIVE"
        }
        if isDone {
            self.isChanging[region] = false
            return
        }
        var request = UpdateTableRequest(table: table)
        request.replicas = [isWanted ? .create(region: name) : .delete(region: name)]
        self.clients.sendAdminRequest(.table(.update(request)), at: machine) { [unowned self] _ in
            self.reconcileReplicaLater(region)
        }
    }

    private func reconcileReplicaLater(_ region: Int) {
        self.world.schedule(after: .milliseconds(300)) { [unowned self] in
            self.isChanging[region] = false
            self.reconcileReplica(region)
        }
    }

    private func scheduleFlushes() {
        for machine in self.world.machines {
            let at = self.world.now + self.random.next(below: .seconds(2))
            self.world.eventQueue.schedule(.flushDisk, machine.index, at: at)
        }
    }

    // MARK: Liveness

    /// Stops injecting faults, heals a core of regions, and requires it to serve.
    private func runLivenessPhase() {
        self.phase = .liveness
        self.clients.generator.skipsNone = true
        if self.scenario.capacity != nil { self.world.setCapacityScale(nil) }
        self.injector.stopInjecting()
        self.churn?.stop()
        self.bank?.stop()
        self.vectors?.stop()
        self.lifecycle?.stop()
        self.repartitions?.stop()
        self.backups?.stop()
        let core = self.chooseRegionsToHeal()
        self.injector.healFaults(inRegions: core)
        let names = core.map { self.world.plan.regions[$0].name }.joined(separator: ", ")
        self.logFault(isHeal: true, "faults are frozen; healed: \(names)")
        guard self.waitForSoleReplica() else { return }
        let began = self.world.now
        let workload = self.scenario.workload
        let holders = core.filter(self.finalRegions.contains)
        let active = holders.filter(
            workload.regions.map { workload.targetRegion(for: $0, after: .max) }.contains
        )
        let (timeout, step) = (self.scenario.livenessTimeout, Nanoseconds.milliseconds(100))
        let inTime = "within \(timeout.seconds) after the faults were healed there"
        var message = "\(names): requests do not succeed \(inTime)"
        let serves = self.waitOrFail(within: timeout, every: step, message: message) {
            let unserved = active.filter { self.clients.servedAt[$0] <= began }
            // At a low rate, a region's clients may send nothing before the timeout.
            if self.world.now.since(began) > .seconds(10) {
                unserved.forEach(self.clients.sendLivenessProbe)
            }
            return unserved.isEmpty
                && holders.allSatisfy {
                    self.world.isTableAvailable(WorkloadRequestBuilder.table, in: $0)
                }
        }
        guard serves else { return }
        // Rebuilds must finish under load, without depending on a quiet period.
        message =
            "\(names): replicas are not rebuilt within \(timeout.seconds) while clients write"
        let isFilled = self.waitOrFail(within: timeout, every: step, message: message) {
            core.allSatisfy(self.world.areReplicasRebuilt)
        }
        guard isFilled else { return }
        self.clients.stop()
        _ = self.wait(.seconds(20), every: step) { self.clients.waitingCount == 0 }
        self.clients.abandonPendingRequests()
        message = "\(names): acknowledged writes are not in all of these regions \(inTime)"
        let isPassedOn = self.waitOrFail(within: timeout, every: step, message: message) {
            self.world.replicationBacklog(among: core) == 0
        }
        guard isPassedOn else { return }
        self.checkIndexes(in: holders)
    }

    /// Picks all regions half of the time, or else a random subset that includes one with clients.
    private func chooseRegionsToHeal() -> [Int] {
        let all = Array(self.world.plan.regions.indices)
        guard all.count > 1, self.random.randomBool(1, outOf: 2) else { return all }
        var core = all.filter { _ in self.random.randomBool(2, outOf: 3) }
        let active = self.scenario.workload.regions
        if !core.contains(where: active.contains) {
            core.append(self.random.pick(from: active))
        }
        // One region of a strong table cannot serve, and it takes all of them to dissolve it.
        if let strong = self.scenario.strong, core.count < 2 || strong.dissolvesAt != nil {
            return all
        }
        return core.sorted()
    }

    // MARK: Agreement

    private func runConvergencePhase() {
        self.phase = .agreement
        self.injector.healFaults(inRegions: nil)
        self.logFault(isHeal: true, "everything is healed")
        let all = self.finalRegions
        self.waitForIdleCaches()
        if let disassociator, !self.hasFailed {
            let message = "a disassociation did not complete after the faults were healed"
            self.waitOrFail(within: self.scenario.livenessTimeout, message: message) {
                disassociator.isComplete
            }
        }
        let groups = [all] + (self.disassociator?.departing.map { [$0] } ?? [])
        guard !self.hasFailed, groups.allSatisfy(self.waitForConvergence) else { return }
        for machine in self.world.machines { self.checkDiskContents(machine) }
        if let text = self.churn?.receipts?.findViolation(in: self.world) {
            return self.recordFailure(.tables, text)
        }
        if let bank = self.bank,
            !self.wait(self.scenario.livenessTimeout, until: bank.pollFinalBalanceCheck)
        {
            return self.recordFailure(.liveness, "the accounts cannot be read in one transaction")
        }
        self.verifyLifecycleReceipts()
        self.verifyVectorIndexes()
        self.verifyBackups()
        self.checkEndOfRunQueries()
        self.waitForResponses()
        // A write whose client gave up may have been applied meanwhile.
        guard groups.allSatisfy(self.waitForConvergence) else { return }
        if self.targeted != nil || self.disassociator != nil, let text = self.world.repeatedConflict
        {
            return self.recordFailure(.invariant, text)
        }
        self.recordFinalStates()
    }

    private func waitForConvergence(_ all: [Int]) -> Bool {
        let agrees = self.wait(self.scenario.livenessTimeout, every: .milliseconds(200)) {
            // A removal that seemed lost with its node may take effect when the node restarts.
            for case .rejoin(let region) in self.scenario.faults.map(\.fault)
            where !self.world.isTableAvailable(WorkloadRequestBuilder.table, in: region) {
                self.reconcileReplica(region)
            }
            return !self.isChanging.contains(true) && self.clients.delayedWrites.isEmpty
                && all.allSatisfy {
                    self.world.isTableAvailable(WorkloadRequestBuilder.table, in: $0)
                }
                && self.world.plan.regions.indices.allSatisfy(self.world.isFullyReplicated)
                && self.strong?.violation == nil
                && self.world.replicationBacklog(among: all) == 0
                && self.world.hasConverged(on: WorkloadRequestBuilder.table, in: all)
                && self.world.machines.allSatisfy { !$0.isSyncing }
                && self.world.transactionStatesMatch(in: all) && self.ringViolation == nil
                && self.world.unfinishedRepartition(in: all) == nil
                // These two read whole streams, so they come last.
                && self.findTableViolation(in: all) == nil && self.churn?.violation == nil
        }
        if !agrees { self.recordFailure(.convergence, self.describeDivergence(all)) }
        return agrees
    }

    // MARK: WorldObserver

    func handleScheduledEvent(_ kind: SimulationEventQueue.Kind, id number: Int) {
        switch kind {
        case .request: self.clients.dispatchRequest(UInt64(number))
        case .arrival: self.clients.startNextOperation()
        case .deadline: self.clients.expireRequests()
        case .retry: self.clients.sendRetry(UInt64(number))
        case .faultBegins: self.injector.startFault(number)
        case .faultEnds: self.injector.endFault(number)
        case .tick, .turn, .synced, .retryCommit, .frame, .chunk, .dial, .flushDisk,
            .functionEnds, .appended, .task, .health, .script:
            preconditionFailure("not planned by a run")
        }
    }

    func didRespond(_ id: RequestID, by machine: SimulatedMachine, _ response: OperationOutcome) {
        self.clients.handleResponse(id, by: machine, response)
        if let text = self.clients.violations.first { self.recordFailure(.availability, text) }
        if let text = self.bank?.violation { self.recordFailure(.money, text) }
        if let text = self.vectors?.error { self.recordFailure(.index, text) }
        if self.options.checksInvariants, let text = self.churn?.responseViolation {
            self.recordFailure(.tables, text)
        }
    }

    func didFinishLoopIteration(_ machine: SimulatedMachine) {
        self.sampleReplicaChanges(on: machine)
        if let text = self.world.overdueRequest { return self.recordFailure(.liveness, text) }
        guard self.options.checksInvariants else { return }
        self.checks.checkInvariants(on: machine, in: self.world)
        if let text = self.checks.violations.first ?? self.world.rejections.first {
            return self.recordFailure(.invariant, text)
        }
        if let text = self.churn?.checkInvariants(on: machine) {
            return self.recordFailure(.tables, text)
        }
        self.turnsChecked += 1
        guard let process = machine.process, !machine.disk.isCorrupt else { return }
        let isSample = self.turnsChecked % 512 == 0
        if self.turnsChecked % 256 == 0 { self.checkLocalIndexes(on: machine) }
        if self.turnsChecked.isTurnToReadStreams { self.checkStreams(on: machine) }
        let checked = process.checkedCatalog
        process.checkedCatalog = process.loop.withNode { $0.catalogVersion }
        let broken = process.loop.withNode { [turns = self.turnsChecked] node in
            turns % 64 == 0
                ? node.reporter.checkInvariants(sampleDigests: isSample, sample: turns / 512)
                : node.checkChangedGroupInvariants(checkedCatalog: checked)
        }
        if let text = broken.first {
            self.recordFailure(.invariant, "\(self.world.nodeName(machine.index)): \(text)")
        }
    }

    /// Records a turn's decisions before it sends or persists anything, as the real host does.
    func willCommitWrites(_ machine: SimulatedMachine) {
        if self.options.checksInvariants,
            let text = self.clocks.checkTimestampDrift(of: machine, in: self.world)
        {
            self.recordFailure(.invariant, text)
        }
        guard let process = machine.process, self.options.keepsHistory else { return }
        self.recordTriggerDeliveries(on: machine)
        for record in process.loop.node.takeTTLDeletions() {
            let number = self.clients.recordTTLDelete(record, in: machine.region)
            self.sweeps.recordTTLDelete(record, operation: number)
        }
    }

    /// Records applied versions once they are durable, as the real host does.
    func didCommitWrites(_ machine: SimulatedMachine) {
        if self.options.keepsHistory { self.recordAppliedVersions(on: machine) }
        if self.options.checksInvariants,
            let text = self.strong?.quorum.checkCommitsDurable(on: machine, in: self.world)
        {
            self.recordFailure(.invariant, text)
        }
    }

    func processDied(_ machine: SimulatedMachine) {
        self.world.sampler?.forgetReplicas(on: machine)
        self.world.sampler?.recordEvent(.dies, node: machine.index, at: self.world.now)
        self.checks.forgetReplicas(on: machine)
        self.world.functions.abandonCalls(on: machine.index)
        self.clients.failRequests(on: machine)
        guard let failure = machine.failure else { return }
        if self.options.checksInvariants, !machine.disk.isCorrupt {
            let name = self.world.nodeName(machine.index)
            self.recordFailure(.invariant, "\(name): an undamaged disk failed: \(failure.message)")
        }
        self.injector.scheduleDiskReplacement(machine)
    }

    /// Checks everything on a machine's disk, after each start and at the end.
    private func checkDiskContents(_ machine: SimulatedMachine) {
        guard self.options.checksInvariants, let process = machine.process else { return }
        let broken = process.loop.node.reporter.checkStorageInvariants()
        guard let text = broken.first else { return }
        self.recordFailure(.invariant, "\(self.world.nodeName(machine.index)): \(text)")
    }

    func processStarted(_ machine: SimulatedMachine) {
        self.world.sampler?.recordEvent(.starts, node: machine.index, at: self.world.now)
        self.sampleStoredItems(machine)
        self.checkDiskContents(machine)
        self.injector.sendReplicationPermission(to: machine)
        self.targeted?.processStarted(machine)
        let paused = self.injector.pausedDestinations(of: Int(machine.region.rank))
        guard !paused.isEmpty else { return }
        self.world.enqueue(.pauseReplication(to: paused.map { RegionID(UInt8($0)) }), to: machine)
    }

    private func logFault(isHeal: Bool, _ text: String, index faultIndex: Int? = nil) {
        if let faultIndex {
            self.sampleFault(faultIndex, isHeal: isHeal)
        } else {
            self.world.sampler?.recordEvent(.note(text), at: self.world.now)
        }
        guard self.clients.history != nil else { return }
        let name = self.clients.history!.names.internString(text)
        var note = HistoryAnnotation(name, time: self.world.now.nanoseconds)
        if let index = faultIndex {
            note.faultID = self.clients.history!.names.internString("f\(index + 1)")
            if !isHeal { note.injected = self.injector.plan[index].fault.recorded(in: self.world) }
        }
        self.clients.history!.append(isHeal ? .heal(note) : .fault(note))
    }

    /// Combines one more draw from every generator, to detect runs that drew differently.
    func rngChecksum() -> UInt64 {
        let parts = [
            self.churn?.rngChecksum(), self.bank?.rngChecksum(), self.repartitions?.rngChecksum(),
            self.backups?.requests.random.next(), self.caches?.scheduler.random.next(),
            self.vectors?.rngChecksum(),
        ]
        let own = self.random.next() ^ self.clients.rngChecksum() ^ self.world.rngChecksum()
        return parts.reduce(own) { $0 ^ ($1 ?? 0) }
    }
}
