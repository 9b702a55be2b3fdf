import DynamoAPI
import Journaling
import NodeCore
import PartitionStore
import Placement
import Primitives
import RaftGroups

/// An entire cluster in virtual time, deterministic for a given plan and inputs.
///
/// Like `NodeHost` it hosts ``NodeEventLoop``, but for many nodes, and with an event queue instead
/// of sockets, disks and clocks. Clients, faults and checks drive it from outside, and it reports
/// to its ``observer``.
final class SimulatedCluster {
    let plan: ClusterPlan
    let layout: ClusterLayout
    let regionOfNode: [Int]
    /// Which nodes of the layout are in the cluster now.
    private(set) lazy var membership = SimulatedMembership(self, seed: self.seed)
    private let seed: UInt64
    @exclusivity(unchecked) var now = SimulatedCluster.start
    @exclusivity(unchecked) var eventQueue = SimulationEventQueue()
    @exclusivity(unchecked) var machines: [SimulatedMachine] = []
    /// By sender × nodes + receiver.
    @exclusivity(unchecked) var paths: [NetworkPath] = []
    @exclusivity(unchecked) var trace = SimulationTrace()
    @exclusivity(unchecked) var counts = ActivityCounters()
    /// Changes the settings of every node that is started.
    var adjustSettings: (inout NodeSettings) -> Void
    /// Whether disks tell synced data apart, because power may be lost.
    let losesPower: Bool

    /// One generator for each concern, so that a draw more in one does not shift the others.
    var nodeRandom: SplitMix64
    @exclusivity(unchecked) var networkRandom: SplitMix64
    @exclusivity(unchecked) var diskRandom: SplitMix64
    @exclusivity(unchecked) var turnRandom: SplitMix64

    /// The world's owner, which outlives it; a weak reference would be too slow on every turn.
    @exclusivity(unchecked) unowned(unsafe) var observer: (any SimulationObserver)?
    /// Forwarded operations and responses, which pass through the core as tickets.
    @exclusivity(unchecked) var relays = ForwardedPayloadStore()
    @exclusivity(unchecked) private var effectScratch: [NodeSideEffect] = []
    /// Descriptions of messages that a node rejected, each of which indicates a bug.
    @exclusivity(unchecked) var rejections: [String] = []
    /// A description of the first request that got no response in time.
    @exclusivity(unchecked) var overdueRequest: String?
    /// Sees every message before it is sent; one that does not pass is lost.
    @exclusivity(unchecked) var filter: ((_ message: Message, _ from: Int, _ to: Int) -> Bool)?
    /// Sees every message as it enters its link, and cannot change the run.
    @exclusivity(unchecked) var onSend: ((LinkMessage) -> Void)?
    /// Handles function calls instead of the simulated functions, if set.
    var functionCallHandler: ((_ call: LambdaInvocation, _ machine: Int) -> Void)?
    /// Receives the effects that confirm stale reads and deliveries.
    var onFaultEffect: ((NodeSideEffect) -> Void)?
    /// The injector of message-triggered faults, if any.
    @exclusivity(unchecked) var messageTriggers: MessageTriggeredFaults?
    /// The node of each region that got the gateway's last request.
    @exclusivity(unchecked) var roundRobinIndex: [Int]
    /// The sampler, if the run is being recorded.
    @exclusivity(unchecked) var sampler: RunSampler?
    @exclusivity(unchecked) var nextSampleAt = Instant(nanoseconds: .max)
    /// The functions that triggers call.
    @exclusivity(unchecked) var functions: SimulatedTriggerFunctions
    /// The store that archives are written to.
    @exclusivity(unchecked) var backupStore: SimulatedBackupStore
    /// Wall-clock time that has passed beside virtual time, while the machine slept or was off.
    @exclusivity(unchecked) var offlineTime: Nanoseconds = 0
    /// The wrapping offset of the monotonic clock from virtual time.
    @exclusivity(unchecked) var uptimeLead: UInt64
    /// The scheduled closures by number, which must not retain the world.
    private var tasks: [Int: () -> Void] = [:]
    private var taskCount = 0
    /// Set to leave the loop after the current entry.
    @exclusivity(unchecked) var isStopped = false
    /// Called after every 4,096 events.
    var onProgress: (() -> Void)?

    /// The start of virtual time, which is nonzero because zero sometimes means "never".
    static let start = Instant(nanoseconds: 1_000_000_000)

    /// Activity counters.
    struct ActivityCounters {
        /// The number of node events plus queue entries processed.
        var events: UInt64 = 0
        var turns: UInt64 = 0
        var frames: UInt64 = 0
    }

    init(
        _ plan: ClusterPlan,
        seed: UInt64,
        losesPower: Bool,
        adjustSettings: @escaping (inout NodeSettings) -> Void
    ) {
        self.adjustSettings = adjustSettings
        self.losesPower = losesPower
        self.plan = plan
        self.seed = seed
        self.uptimeLead = plan.uptime
        self.layout = plan.layout
        self.regionOfNode = plan.regionOfNode
        self.roundRobinIndex = plan.regions.map { _ in 0 }
        var root = SplitMix64(seed: seed)
        self.nodeRandom = SplitMix64(seed: root.next())
        self.networkRandom = SplitMix64(seed: root.next())
        self.diskRandom = SplitMix64(seed: root.next())
        self.turnRandom = SplitMix64(seed: root.next())
        self.functions = SimulatedTriggerFunctions(seed: root.next())
        self.backupStore = SimulatedBackupStore(seed: root.next())
        for member in self.layout.members {
            let index = Int(member.id.index)
            self.machines.append(
                SimulatedMachine(
                    index: index,
                    region: member.region,
                    disk: self.makeEmptyDisk(for: index),
                    clock: WallClock(
                        plan.clocks[index],
                        since: Self.start,
                        resolution: plan.clockResolution
                    )
                )
            )
        }
        let count = self.machines.count
        self.paths.reserveCapacity(count * count)
        for from in 0..<count {
            for to in 0..<count {
                let settings = plan.links[self.regionOfNode[from]][self.regionOfNode[to]]
                let path = NetworkPath(
                    from: from,
                    to: to,
                    settings,
                    seed: self.networkRandom.next()
                )
                if plan.transport == .bytes, from != to {
                    path.wire = ByteStream(ownHello: self.handshakeFrame(of: to))
                }
                self.paths.append(path)
            }
        }
        for machine in self.machines {
            if self.membership.isMember(machine.index) {
                self.startProcess(on: machine)
            } else {
                machine.downReasons = 1
            }
        }
    }

    /// Returns a disk with its own generator, so that its contents do not shift the cluster's
    /// draws.
    func makeEmptyDisk(for index: Int) -> SimulatedDisk {
        SimulatedDisk(losesPower: self.losesPower, seed: self.now.nanoseconds &+ UInt64(index))
    }

    /// Returns the index of the path from one node to another.
    func pathIndex(from: Int, to: Int) -> Int {
        precondition(to < self.machines.count, "the destination node exists")
        return from * self.machines.count + to
    }

    func sender(ofPath index: Int) -> Int { index / self.machines.count }
    func receiver(ofPath index: Int) -> Int { index % self.machines.count }

    func nodeName(_ node: Int) -> String { self.layout.members[node].name }

    // MARK: Time

    /// The reading of the monotonic clock that all nodes share.
    var uptime: Instant { Instant(nanoseconds: self.now.nanoseconds &+ self.uptimeLead) }

    /// The true wall-clock time.
    var exactTime: UInt64 { WallClock.epoch + self.offlineTime + self.now.nanoseconds }

    /// Processes all events due by an instant and advances the clock to it, unless stopped earlier.
    func run(until end: Instant) {
        self.isStopped = false
        while !self.isStopped, let entry = self.eventQueue.popEvent(dueBy: end.nanoseconds) {
            precondition(entry.at >= self.now.nanoseconds, "time does not go back")
            while self.nextSampleAt.nanoseconds <= entry.at {
                self.now = self.nextSampleAt
                self.observer?.takeSample()
            }
            if self.isStopped { break }
            self.now = Instant(nanoseconds: entry.at)
            self.counts.events += 1
            self.dispatchEvent(entry)
            if self.counts.events.isMultiple(of: 4_096) { self.onProgress?() }
        }
        if !self.isStopped { self.now = end }
    }

    /// Runs a closure at an instant, between two turns.
    func schedule(at instant: Instant, _ task: @escaping () -> Void) {
        self.taskCount += 1
        self.tasks[self.taskCount] = task
        self.eventQueue.schedule(.task, self.taskCount, at: instant)
    }

    func schedule(after span: Nanoseconds, _ task: @escaping () -> Void) {
        self.schedule(at: self.now + span, task)
    }

    private func dispatchEvent(_ entry: SimulationEventQueue.Entry) {
        let (number, processEpoch) = (Int(entry.number), entry.processEpoch)
        switch entry.kind {
        case .frame: self.deliverDueFrames(number)
        case .tick: self.handleTick(self.machines[number], processEpoch: processEpoch)
        case .turn:
            self.runScheduledLoopIteration(self.machines[number], processEpoch: processEpoch)
        case .synced: self.finishSync(self.machines[number], processEpoch: processEpoch)
        case .retryCommit: self.retryCommit(self.machines[number], processEpoch: processEpoch)
        case .chunk: self.receiveArrivedBytes(onPath: number)
        case .dial: self.openConnection(number, processEpoch: processEpoch)
        case .flushDisk: self.writeBackDisk(of: self.machines[number])
        case .functionEnds: self.finishFunctionCall(number)
        case .appended:
            if let (event, machine) = self.backupStore.finishAppend(number, machines: self.machines)
            {
                self.enqueue(event, to: machine)
            }
        case .task: self.tasks.removeValue(forKey: number)?()
        case .health: self.checkHealth()
        case .request, .arrival, .deadline, .retry, .faultBegins, .faultEnds, .script:
            self.observer?.handleScheduledEvent(entry.kind, id: number)
        }
    }

    private func handleTick(_ machine: SimulatedMachine, processEpoch: UInt32) {
        guard machine.processEpoch == processEpoch, machine.isAlive, machine.tickAt <= self.now
        else { return }
        machine.tickAt = .distantFuture
        // A paused process gets its tick when it resumes.
        guard !machine.isPaused else { return }
        machine.tickCount += 1
        self.trace.recordEvent(at: self.now, node: machine.index, .tick, detail: 0)
        self.enqueue(.tick, to: machine)
    }

    /// Plans a tick for the node's deadline, unless an earlier one is planned or in the inbox.
    private func scheduleTick(_ machine: SimulatedMachine) {
        guard let deadline = machine.process?.loop.nextTickDeadline(now: self.uptime) else {
            return
        }
        let at = self.now + deadline.since(self.uptime)
        guard at < machine.tickAt, !machine.inbox.contains(where: \.isTick) else { return }
        machine.tickAt = at
        self.eventQueue.schedule(.tick, machine.index, epoch: machine.processEpoch, at: at)
    }

    // MARK: Turns

    /// Adds an event to a machine's inbox, all of which its next turn handles.
    func enqueue(_ event: consuming NodeEvent, to machine: SimulatedMachine) {
        machine.inbox.append(event)
        self.wakeEventLoop(of: machine)
    }

    /// Runs a turn now, or schedules one for when the process is free.
    func wakeEventLoop(of machine: SimulatedMachine) {
        guard machine.isRunnable, !machine.isTurnPlanned else { return }
        if machine.busyUntil > self.now {
            machine.isTurnPlanned = true
            self.eventQueue.schedule(
                .turn,
                machine.index,
                epoch: machine.processEpoch,
                at: machine.busyUntil
            )
        } else {
            self.runEventLoopIteration(on: machine)
        }
    }

    private func runScheduledLoopIteration(_ machine: SimulatedMachine, processEpoch: UInt32) {
        guard machine.processEpoch == processEpoch, machine.isAlive else { return }
        machine.isTurnPlanned = false
        if machine.isRunnable, !machine.inbox.isEmpty { self.runEventLoopIteration(on: machine) }
    }

    private func runEventLoopIteration(on machine: SimulatedMachine) {
        guard let process = machine.process else { return }
        let wall = machine.clock.time(at: self.now)
        self.counts.turns += 1
        self.counts.events += UInt64(machine.inbox.count)
        if process.loop.isStalled {
            self.drainInboxWhileStalled(on: machine, process: process, wall: wall)
        } else {
            while !machine.inbox.isEmpty {
                let event = machine.inbox.removeFirst()
                _ = process.loop.submitEvent(event, now: self.uptime, wall: wall)
            }
        }
        if self.plan.turnMax > 0 {
            machine.busyUntil = self.now + self.turnRandom.next(below: self.plan.turnMax)
        }
        guard !process.loop.isStalled else { return }
        process.loop.endTurn(now: self.uptime, wall: wall)
        self.observer?.willCommitWrites(machine)
        self.commitEventLoopWrites(on: machine, process: process)
    }

    private func commitEventLoopWrites(
        on machine: SimulatedMachine,
        process: SimulatedMachine.Process
    ) {
        guard machine.incarnation > 0 else {
            try? process.storage.commit(sync: false)
            return self.finishEventLoopIteration(on: machine, process: process)
        }
        guard process.storage.pendingBytes > 0 else {
            return self.finishEventLoopIteration(on: machine, process: process)
        }
        if machine.disk.files.writeError == nil, let delay = self.diskSyncLatency(of: machine) {
            machine.isSyncing = true
            self.eventQueue.schedule(
                .synced,
                machine.index,
                epoch: machine.processEpoch,
                at: self.now + delay
            )
            return
        }
        self.writeToDisk(on: machine, process: process)
    }

    /// How long the turn's sync takes; nil for no time at all.
    private func diskSyncLatency(of machine: SimulatedMachine) -> Nanoseconds? {
        var delay = machine.extraSyncDelay
        if self.plan.durability == .disk, self.plan.syncTime > 0 {
            delay += self.plan.syncTime / 2 + self.diskRandom.next(below: self.plan.syncTime)
        }
        return delay > 0 ? delay : nil
    }

    private func finishSync(_ machine: SimulatedMachine, processEpoch: UInt32) {
        guard machine.processEpoch == processEpoch, let process = machine.process else { return }
        guard !machine.isPaused else {
            // A paused process goes on from here when it is resumed.
            return self.eventQueue.schedule(
                .synced,
                machine.index,
                epoch: processEpoch,
                at: self.now + .milliseconds(10)
            )
        }
        machine.isSyncing = false
        self.writeToDisk(on: machine, process: process)
        if !machine.inbox.isEmpty { self.wakeEventLoop(of: machine) }
    }

    private func writeToDisk(on machine: SimulatedMachine, process: SimulatedMachine.Process) {
        do throws(StoreError) {
            let needsSync =
                self.plan.durability == .disk || process.storage.journal.changesCatalog
            let isSynced =
                needsSync
                && process.loop.node.settings.bug != .acknowledgedBeforeSync
            try process.storage.commit(sync: isSynced)
        } catch {
            return self.handleCommitFailure(on: machine, process: process)
        }
        self.finishEventLoopIteration(on: machine, process: process)
    }

    private func finishEventLoopIteration(
        on machine: SimulatedMachine,
        process: SimulatedMachine.Process
    ) {
        var effects: [NodeSideEffect] = []
        swap(&effects, &self.effectScratch)
        process.loop.commitSucceeded(now: self.uptime, into: &effects)
        self.observer?.didCommitWrites(machine)
        self.trace.recordEvent(
            at: self.now,
            node: machine.index,
            .turn,
            detail: UInt64(effects.count)
        )
        if !effects.isEmpty {
            // The buffer lends each effect, which the array's own subscript would copy.
            effects.withUnsafeBufferPointer { effects in
                for index in effects.indices { self.performEffect(effects[index], of: machine) }
            }
            effects.clearKeepingCapacity()
        }
        swap(&effects, &self.effectScratch)
        if let failure = process.loop.node.storeFailure {
            return self.handleStoreFailure(on: machine, failure)
        }
        if self.plan.transport == .bytes { self.flushStreams(of: machine) }
        self.scheduleTick(machine)
        self.observer?.didFinishLoopIteration(machine)
    }

    // MARK: Failed disk writes

    /// Offers the inbox to a stalled loop, and fails the client requests that the loop rejects.
    @inline(never)
    private func drainInboxWhileStalled(
        on machine: SimulatedMachine,
        process: SimulatedMachine.Process,
        wall: WallTime
    ) {
        // A client that receives an error may add to the inbox at once.
        var events = exchange(&machine.inbox, with: Deque())
        while !events.isEmpty {
            let event = events.removeFirst()
            if process.loop.submitEvent(event, now: self.uptime, wall: wall) { continue }
            switch event {
            case .operation(_, .client(let id)), .staleRead(_, let id, _, _):
                self.respond(from: machine, to: id, with: .failure(.internalServer))
            default: break
            }
        }
    }

    private func handleCommitFailure(
        on machine: SimulatedMachine,
        process: SimulatedMachine.Process
    ) {
        if !machine.isSuspended {
            machine.isSuspended = true
            self.suspendStreams(of: machine)
        }
        for id in process.loop.commitFailed() {
            self.respond(from: machine, to: id, with: .failure(.internalServer))
        }
        let at = self.now + .milliseconds(500)
        self.eventQueue.schedule(.retryCommit, machine.index, epoch: machine.processEpoch, at: at)
    }

    private func retryCommit(_ machine: SimulatedMachine, processEpoch: UInt32) {
        guard machine.processEpoch == processEpoch, let process = machine.process,
            process.loop.isStalled
        else {
            return
        }
        guard !machine.isPaused else {
            let at = self.now + .milliseconds(500)
            return self.eventQueue.schedule(
                .retryCommit,
                machine.index,
                epoch: processEpoch,
                at: at
            )
        }
        do throws(StoreError) {
            try process.storage.commit(sync: self.plan.durability == .disk)
        } catch {
            return self.handleCommitFailure(on: machine, process: process)
        }
        self.finishEventLoopIteration(on: machine, process: process)
        guard machine.isSuspended, machine.processEpoch == processEpoch else { return }
        machine.isSuspended = false
        self.connectToAllPeers(from: machine)
    }

    // MARK: Effects

    @inline(__always)
    private func performEffect(_ effect: NodeSideEffect, of machine: SimulatedMachine) {
        guard case .send(let message, let node) = effect else {
            return self.performNonMessageEffect(effect, of: machine)
        }
        self.trace.recordMessage(message, at: self.now, from: machine.index, to: Int(node.index))
        self.sendFrame(.message(message), from: machine.index, to: Int(node.index))
    }

    /// Performs an effect other than a message; these are rarer and need a large stack frame.
    @inline(never)
    private func performNonMessageEffect(_ effect: NodeSideEffect, of machine: SimulatedMachine) {
        switch effect {
        case .send: preconditionFailure("messages are sent directly")
        case .respond(.client(let id), let response):
            self.respond(from: machine, to: id, with: response)
        case .respond(.peer(let node, let call), let response):
            self.sendFrame(
                .response(response, call: call),
                from: machine.index,
                to: Int(node.index)
            )
        case .respond(.statement, _), .respond(.peerStatement, _):
            preconditionFailure("the core handles statement responses itself")
        case .forward(_, let operation, let node, let call):
            self.sendFrame(
                .operation(operation, call: call),
                from: machine.index,
                to: Int(node.index)
            )
        case .adoptIncarnation(let incarnation):
            self.restartWithIncarnation(incarnation, on: machine)
        case .invokeFunction(let call):
            if let caller = self.functionCallHandler { return caller(call, machine.index) }
            let (index, delay) = self.functions.beginCall(call, on: machine)
            self.eventQueue.schedule(.functionEnds, index, at: self.now + delay)
        case .logWarning(let text):
            self.rejections.append("\(self.nodeName(machine.index)): \(text)")
        case .archive(let write):
            let (number, delay) = self.backupStore.beginAppend(write, on: machine)
            self.eventQueue.schedule(.appended, number, at: self.now + delay)
        case .cancelInvocation(let id): self.functions.abandonCalls(id, on: machine.index)
        case .probed: break
        case .servedStale(let id): self.onFaultEffect?(.servedStale(id))
        case .delivered(let number, let result): self.onFaultEffect?(.delivered(number, result))
        }
    }

    private func finishFunctionCall(_ index: Int) {
        let call = self.functions.finishCall(index)
        let machine = self.machines[call.machine]
        guard machine.processEpoch == call.processEpoch, machine.isAlive else { return }
        self.enqueue(.functionReturned(call.id, call.response), to: machine)
    }

    /// Combines one more draw from every generator, to detect nondeterminism.
    func rngChecksum() -> UInt64 {
        self.nodeRandom.next() ^ self.networkRandom.next() ^ self.diskRandom.next()
            ^ self.turnRandom.next()
    }

    private func respond(
        from machine: SimulatedMachine,
        to id: RequestID,
        with response: OperationOutcome
    ) {
        self.observer?.didRespond(id, by: machine, self.relays.takeResponse(for: response))
    }
}

/// Receives the events of a ``SimulatedCluster``.
protocol SimulationObserver: AnyObject {
    /// Handles a queue entry that the observer scheduled.
    func handleScheduledEvent(_ kind: SimulationEventQueue.Kind, id number: Int)
    func didRespond(_ id: RequestID, by machine: SimulatedMachine, _ response: OperationOutcome)
    /// Called at the end of a turn, before anything is persisted or sent.
    func willCommitWrites(_ machine: SimulatedMachine)
    /// Called after a turn is persisted, before anything is sent.
    func didCommitWrites(_ machine: SimulatedMachine)
    /// A machine finished a turn.
    func didFinishLoopIteration(_ machine: SimulatedMachine)
    /// The process of a machine died, or its store failed.
    func processDied(_ machine: SimulatedMachine)
    func processStarted(_ machine: SimulatedMachine)
    /// Called when a sample is due.
    func takeSample()
}

/// Replaces operations and responses with numeric tickets, since the core forwards only bytes.
struct ForwardedPayloadStore {
    private var responses: [UInt64: OperationOutcome] = [:]
    private var operations: [UInt64: DynamoAPI.Operation] = [:]
    private var next: UInt64 = 0

    mutating func storeResponse(_ response: OperationOutcome) -> [UInt8] {
        self.responses[self.next] = response
        return self.nextPayloadID()
    }

    mutating func storeOperation(_ operation: DynamoAPI.Operation) -> [UInt8] {
        self.operations[self.next] = operation
        return self.nextPayloadID()
    }

    mutating func takeResponse(for response: OperationOutcome) -> OperationOutcome {
        guard case .relayed(_, _, let body) = response, let ticket = Self.decodePayloadID(body)
        else {
            return response
        }
        return self.responses.removeValue(forKey: ticket) ?? response
    }

    mutating func takeOperation(payloadID request: [UInt8]) -> DynamoAPI.Operation? {
        Self.decodePayloadID(request).flatMap { self.operations.removeValue(forKey: $0) }
    }

    private mutating func nextPayloadID() -> [UInt8] {
        var writer = ByteWriter(reserving: 8)
        writer.writeU64(self.next)
        self.next += 1
        return writer.bytes
    }

    private static func decodePayloadID(_ bytes: [UInt8]) -> UInt64? {
        var reader = ByteReader(bytes)
        return try? reader.readU64()
    }
}

extension NodeEvent {
    fileprivate var isTick: Bool { if case .tick = self { true } else { false } }
}
