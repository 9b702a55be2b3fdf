import DynamoAPI
import Journaling
import NodeCore
import PartitionStore
import Placement
import Primitives
import RaftGroups

/// A whole cluster in virtual time: the same plan and the same inputs give the same history.
///
/// It is a host of ``NodeLoop`` as `NodeHost` is, for many nodes at once: where the real one has
/// sockets, a disk and clocks, it has an agenda of what happens when. What the outside does
/// (clients, faults, checks) is told to it, and it tells its ``observer``.
final class World {
    let plan: ClusterPlan
    let layout: ClusterLayout
    let regionOfNode: [Int]
    /// Which nodes of the layout are in the cluster now.
    private(set) lazy var census = Census(self, seed: self.seed)
    private let seed: UInt64
    @exclusivity(unchecked) var now = World.start
    @exclusivity(unchecked) var agenda = Agenda()
    @exclusivity(unchecked) var machines: [Machine] = []
    /// By sender × nodes + receiver.
    @exclusivity(unchecked) var paths: [Path] = []
    @exclusivity(unchecked) var trace = Trace()
    @exclusivity(unchecked) var counts = Counts()
    /// Changes the settings of every node that is started.
    var adjust: (inout NodeSettings) -> Void
    /// Whether disks tell synced data apart, because power may be lost.
    let losesPower: Bool

    /// One generator for each concern, so that a draw more in one does not shift the others.
    var nodeRandom: SplitMix64
    @exclusivity(unchecked) var networkRandom: SplitMix64
    @exclusivity(unchecked) var diskRandom: SplitMix64
    @exclusivity(unchecked) var turnRandom: SplitMix64

    /// Owns the world, and so outlives it: asked at every turn, where a weak reference is dear.
    @exclusivity(unchecked) unowned(unsafe) var observer: (any WorldObserver)?
    /// Answers of forwarded operations on their way through a core, which sees only bytes.
    @exclusivity(unchecked) var relays = RelayTable()
    @exclusivity(unchecked) private var effectScratch: [Effect] = []
    /// What nodes sent and no other would take: nothing, unless something is wrong.
    @exclusivity(unchecked) var refusals: [String] = []
    /// Sees every message before it is sent; one that does not pass is lost.
    @exclusivity(unchecked) var filter: ((_ message: Message, _ from: Int, _ to: Int) -> Bool)?
    /// Is given the calls of functions, in the place of those that the simulation plays.
    var caller: ((_ call: FunctionCall, _ machine: Int) -> Void)?
    /// Receives the effects that confirm stale reads and deliveries.
    var onFaultEffect: ((Effect) -> Void)?
    /// Lies in wait in some regions.
    @exclusivity(unchecked) var ambush: Ambush?
    /// By region, whose turn it was last to get a request from the gateway.
    @exclusivity(unchecked) var turnOfRegion: [Int]
    /// Watches, when the run is filmed.
    @exclusivity(unchecked) var camera: Camera?
    /// When the next moment is to be filmed.
    @exclusivity(unchecked) var nextMoment = Instant(nanoseconds: .max)
    /// What triggers call.
    @exclusivity(unchecked) var functions: FunctionStage
    /// What archives are written to.
    @exclusivity(unchecked) var vault: VaultStage
    /// Wall-clock time that has passed beside virtual time, while the machine slept or was off.
    @exclusivity(unchecked) var timeAway: Nanoseconds = 0
    /// The most that a fault has set a wall clock off.
    @exclusivity(unchecked) var greatestSkew: Nanoseconds = 0
    /// What the machine's monotonic clock is ahead of virtual time; it wraps around.
    @exclusivity(unchecked) var uptimeLead: UInt64
    /// What is to be done later, by number; none of it may hold the world.
    private var errands: [Int: () -> Void] = [:]
    private var errandCount = 0
    /// Set to leave the loop after the current entry.
    @exclusivity(unchecked) var isStopped = false
    /// Called after every 4,096 events.
    var onProgress: (() -> Void)?

    /// Virtual time begins here: zero means "never" in places.
    static let start = Instant(nanoseconds: 1_000_000_000)

    /// How much happened.
    struct Counts {
        /// Events that nodes took in, and entries of the agenda that were none.
        var events: UInt64 = 0
        var turns: UInt64 = 0
        var frames: UInt64 = 0
    }

    init(
        _ plan: ClusterPlan,
        seed: UInt64,
        losesPower: Bool,
        adjust: @escaping (inout NodeSettings) -> Void
    ) {
        self.adjust = adjust
        self.losesPower = losesPower
        self.plan = plan
        self.seed = seed
        self.uptimeLead = plan.uptime
        self.layout = plan.layout
        self.regionOfNode = plan.regionOfNode
        self.turnOfRegion = plan.regions.map { _ in 0 }
        var root = SplitMix64(seed: seed)
        self.nodeRandom = SplitMix64(seed: root.next())
        self.networkRandom = SplitMix64(seed: root.next())
        self.diskRandom = SplitMix64(seed: root.next())
        self.turnRandom = SplitMix64(seed: root.next())
        self.functions = FunctionStage(seed: root.next())
        self.vault = VaultStage(seed: root.next())
        for member in self.layout.members {
            let index = Int(member.id.index)
            self.machines.append(
                Machine(
                    index: index,
                    region: member.region,
                    disk: self.emptyDisk(of: index),
                    clock: WallClock(plan.clocks[index], since: Self.start, grain: plan.clockGrain)
                )
            )
        }
        let count = self.machines.count
        self.paths.reserveCapacity(count * count)
        for from in 0..<count {
            for to in 0..<count {
                let settings = plan.links[self.regionOfNode[from]][self.regionOfNode[to]]
                let path = Path(from: from, to: to, settings, seed: self.networkRandom.next())
                if plan.streams == .bytes, from != to {
                    path.wire = ByteStream(ownHello: self.hello(of: to))
                }
                self.paths.append(path)
            }
        }
        for machine in self.machines {
            if self.census.isListed(machine.index) {
                self.boot(machine)
            } else {
                machine.downReasons = 1
            }
        }
    }

    /// A disk with chance of its own, so that the cluster's does not depend on what lies there.
    func emptyDisk(of index: Int) -> Disk {
        Disk(losesPower: self.losesPower, seed: self.now.nanoseconds &+ UInt64(index))
    }

    /// Of the path from one node to another.
    func place(_ from: Int, _ to: Int) -> Int {
        precondition(to < self.machines.count, "it would be a path of the next sender")
        return from * self.machines.count + to
    }

    func sender(of place: Int) -> Int { place / self.machines.count }
    func receiver(of place: Int) -> Int { place % self.machines.count }

    func name(_ node: Int) -> String { self.layout.members[node].name }

    // MARK: Time

    /// What the monotonic clock of all nodes shows.
    var uptime: Instant { Instant(nanoseconds: self.now.nanoseconds &+ self.uptimeLead) }

    /// What a wall clock shows that is right.
    var exactTime: UInt64 { WallClock.epoch + self.timeAway + self.now.nanoseconds }

    /// Lets happen what is due by an instant; the clock then shows it, unless stopped earlier.
    func run(until end: Instant) {
        self.isStopped = false
        while !self.isStopped, let entry = self.agenda.pop(by: end.nanoseconds) {
            precondition(entry.at >= self.now.nanoseconds, "time does not go back")
            while self.nextMoment.nanoseconds <= entry.at {
                self.now = self.nextMoment
                self.observer?.moment()
            }
            if self.isStopped { break }
            self.now = Instant(nanoseconds: entry.at)
            self.counts.events += 1
            self.happen(entry)
            if self.counts.events.isMultiple(of: 4_096) { self.onProgress?() }
        }
        if !self.isStopped { self.now = end }
    }

    /// Does something at an instant, between two turns.
    func at(_ instant: Instant, _ errand: @escaping () -> Void) {
        self.errandCount += 1
        self.errands[self.errandCount] = errand
        self.agenda.plan(.errand, self.errandCount, at: instant)
    }

    func after(_ span: Nanoseconds, _ errand: @escaping () -> Void) {
        self.at(self.now + span, errand)
    }

    private func happen(_ entry: Agenda.Entry) {
        let (number, life) = (Int(entry.number), entry.life)
        switch entry.kind {
        case .frame: self.framesDue(number)
        case .tick: self.ticked(self.machines[number], life: life)
        case .turn: self.turnDue(self.machines[number], life: life)
        case .synced: self.syncDone(self.machines[number], life: life)
        case .retryCommit: self.retryCommit(self.machines[number], life: life)
        case .chunk: self.chunksDue(number)
        case .dial: self.dial(number, life: life)
        case .flushDisk: self.machines[number].disk.files.writeBack()
        case .functionEnds: self.functionEnded(number)
        case .appended:
            if let (event, machine) = self.vault.end(number, self.machines) {
                self.put(event, to: machine)
            }
        case .errand: self.errands.removeValue(forKey: number)?()
        case .health: self.checkHealth()
        case .request, .arrival, .deadline, .retry, .faultBegins, .faultEnds, .script:
            self.observer?.happened(entry.kind, number)
        }
    }

    private func ticked(_ machine: Machine, life: UInt32) {
        guard machine.life == life, machine.isAlive, machine.tickAt <= self.now else { return }
        machine.tickAt = .distantFuture
        // A paused process gets its tick when it resumes.
        guard !machine.isPaused else { return }
        machine.tickCount += 1
        self.trace.note(self.now, machine.index, .tick, 0)
        self.put(.tick, to: machine)
    }

    /// Plans a tick for the node's deadline, unless an earlier one is planned or in the inbox.
    private func planTick(_ machine: Machine) {
        guard let deadline = machine.process?.loop.nextTick(now: self.uptime) else { return }
        let at = self.now + deadline.since(self.uptime)
        guard at < machine.tickAt, !machine.inbox.contains(where: \.isTick) else { return }
        machine.tickAt = at
        self.agenda.plan(.tick, machine.index, machine.life, at: at)
    }

    // MARK: Turns

    /// An event is ready for a machine; a turn takes all that are ready when it begins.
    func put(_ event: consuming Event, to machine: Machine) {
        machine.inbox.append(event)
        self.wake(machine)
    }

    /// Sees to it that what is in the inbox is taken in as soon as the process can.
    func wake(_ machine: Machine) {
        guard machine.turns, !machine.isTurnPlanned else { return }
        if machine.busyUntil > self.now {
            machine.isTurnPlanned = true
            self.agenda.plan(.turn, machine.index, machine.life, at: machine.busyUntil)
        } else {
            self.turn(machine)
        }
    }

    private func turnDue(_ machine: Machine, life: UInt32) {
        guard machine.life == life, machine.isAlive else { return }
        machine.isTurnPlanned = false
        if machine.turns, !machine.inbox.isEmpty { self.turn(machine) }
    }

    private func turn(_ machine: Machine) {
        guard let process = machine.process else { return }
        let wall = machine.clock.now(self.now)
        self.counts.turns += 1
        self.counts.events += UInt64(machine.inbox.count)
        if process.loop.isStalled {
            self.offerDuringStall(machine, process, wall: wall)
        } else {
            while !machine.inbox.isEmpty {
                let event = machine.inbox.removeFirst()
                _ = process.loop.offer(event, now: self.uptime, wall: wall)
            }
        }
        if self.plan.turnMax > 0 {
            machine.busyUntil = self.now + self.turnRandom.below(self.plan.turnMax)
        }
        guard !process.loop.isStalled else { return }
        process.loop.endTurn(now: self.uptime, wall: wall)
        self.observer?.decided(machine)
        self.commit(machine, process)
    }

    private func commit(_ machine: Machine, _ process: Machine.Process) {
        guard machine.incarnation > 0 else {
            try? process.storage.commit(sync: false)
            return self.finishTurn(machine, process)
        }
        guard process.storage.pendingBytes > 0 else { return self.finishTurn(machine, process) }
        if machine.disk.files.refusal == nil, let delay = self.syncDelay(machine) {
            machine.isSyncing = true
            self.agenda.plan(.synced, machine.index, machine.life, at: self.now + delay)
            return
        }
        self.write(machine, process)
    }

    /// How long the turn's sync takes; nil for no time at all.
    private func syncDelay(_ machine: Machine) -> Nanoseconds? {
        var delay = machine.slowness
        if self.plan.durability == .disk, self.plan.syncTime > 0 {
            delay += self.plan.syncTime / 2 + self.diskRandom.below(self.plan.syncTime)
        }
        return delay > 0 ? delay : nil
    }

    private func syncDone(_ machine: Machine, life: UInt32) {
        guard machine.life == life, let process = machine.process else { return }
        guard !machine.isPaused else {
            // A paused process goes on from here when it is resumed.
            return self.agenda.plan(.synced, machine.index, life, at: self.now + .milliseconds(10))
        }
        machine.isSyncing = false
        self.write(machine, process)
        if !machine.inbox.isEmpty { self.wake(machine) }
    }

    private func write(_ machine: Machine, _ process: Machine.Process) {
        do throws(StoreError) {
            let isSynced =
                self.plan.durability == .disk
                && process.loop.node.settings.bug != .acknowledgedBeforeSync
            try process.storage.commit(sync: isSynced)
        } catch {
            return self.stalled(machine, process)
        }
        self.finishTurn(machine, process)
    }

    private func finishTurn(_ machine: Machine, _ process: Machine.Process) {
        var effects: [Effect] = []
        swap(&effects, &self.effectScratch)
        process.loop.committed(now: self.uptime, into: &effects)
        self.observer?.committed(machine)
        self.trace.note(self.now, machine.index, .turn, UInt64(effects.count))
        if !effects.isEmpty {
            // The buffer lends each effect, which the array's own subscript would copy.
            effects.withUnsafeBufferPointer { effects in
                for index in effects.indices { self.perform(effects[index], of: machine) }
            }
            effects.clear()
        }
        swap(&effects, &self.effectScratch)
        if let failure = process.loop.node.storeFailure {
            return self.storeFailed(machine, failure)
        }
        if self.plan.streams == .bytes { self.flushStreams(of: machine) }
        self.planTick(machine)
        self.observer?.turned(machine)
    }

    // MARK: A disk that refuses

    /// Offers the inbox to a stalled loop, and fails the client requests that the loop rejects.
    @inline(never)
    private func offerDuringStall(_ machine: Machine, _ process: Machine.Process, wall: WallTime) {
        // A client that receives an error may add to the inbox at once.
        var events = exchange(&machine.inbox, with: Deque())
        while !events.isEmpty {
            let event = events.removeFirst()
            let isTaken = process.loop.offer(event, now: self.uptime, wall: wall)
            if !isTaken, case .operation(_, .client(let id)) = event {
                self.answered(machine, id, .failure(.internalServer))
            }
        }
    }

    private func stalled(_ machine: Machine, _ process: Machine.Process) {
        if !machine.isSuspended {
            machine.isSuspended = true
            self.suspendStreams(of: machine)
        }
        for id in process.loop.commitFailed() {
            self.answered(machine, id, .failure(.internalServer))
        }
        let at = self.now + .milliseconds(500)
        self.agenda.plan(.retryCommit, machine.index, machine.life, at: at)
    }

    private func retryCommit(_ machine: Machine, life: UInt32) {
        guard machine.life == life, let process = machine.process, process.loop.isStalled else {
            return
        }
        guard !machine.isPaused else {
            let at = self.now + .milliseconds(500)
            return self.agenda.plan(.retryCommit, machine.index, life, at: at)
        }
        do throws(StoreError) {
            try process.storage.commit(sync: self.plan.durability == .disk)
        } catch {
            return self.stalled(machine, process)
        }
        self.finishTurn(machine, process)
        guard machine.isSuspended, machine.life == life else { return }
        machine.isSuspended = false
        self.dialAll(from: machine)
    }

    // MARK: Effects

    @inline(__always)
    private func perform(_ effect: Effect, of machine: Machine) {
        guard case .send(let message, let node) = effect else {
            return self.performOther(effect, of: machine)
        }
        self.trace.note(message, self.now, machine.index, Int(node.index))
        self.send(.message(message), machine.index, Int(node.index))
    }

    /// Performs an effect other than a message; these are rarer and need a large stack frame.
    @inline(never)
    private func performOther(_ effect: Effect, of machine: Machine) {
        switch effect {
        case .send: preconditionFailure("messages are sent directly")
        case .answer(.client(let id), let answer):
            self.answered(machine, id, answer)
        case .answer(.peer(let node, let call), let answer):
            self.send(.answer(answer, call: call), machine.index, Int(node.index))
        case .answer(.statement, _), .answer(.asker, _):
            preconditionFailure("answered inside the core")
        case .handOver(_, let operation, let node, let call):
            self.send(.operation(operation, call: call), machine.index, Int(node.index))
        case .adoptIncarnation(let incarnation):
            self.adopt(incarnation, machine)
        case .call(let call):
            if let caller = self.caller { return caller(call, machine.index) }
            let (place, delay) = self.functions.begin(call, on: machine)
            self.agenda.plan(.functionEnds, place, at: self.now + delay)
        case .complaint(let text): self.refusals.append("\(self.name(machine.index)): \(text)")
        case .archive(let write):
            let (number, delay) = self.vault.begin(write, on: machine)
            self.agenda.plan(.appended, number, at: self.now + delay)
        case .endCall(let id): self.functions.abandon(id, on: machine.index)
        case .probed: break
        case .servedStale(let id): self.onFaultEffect?(.servedStale(id))
        case .delivered(let number, let result): self.onFaultEffect?(.delivered(number, result))
        }
    }

    private func functionEnded(_ place: Int) {
        let call = self.functions.end(place)
        let machine = self.machines[call.machine]
        guard machine.life == call.life, machine.isAlive else { return }
        self.put(.answered(call.id, call.answer), to: machine)
    }

    /// One more draw of every generator.
    func unseed() -> UInt64 {
        self.nodeRandom.next() ^ self.networkRandom.next() ^ self.diskRandom.next()
            ^ self.turnRandom.next()
    }

    private func answered(_ machine: Machine, _ id: RequestID, _ answer: Answer) {
        self.observer?.answered(id, by: machine, self.relays.resolved(answer))
    }
}

/// Who hears of what happens in a ``World``.
protocol WorldObserver: AnyObject {
    /// An entry of the agenda that is not the world's own.
    func happened(_ kind: Agenda.Kind, _ number: Int)
    func answered(_ id: RequestID, by machine: Machine, _ answer: Answer)
    /// A machine ends a turn, of which nothing is on its disk or has left yet.
    func decided(_ machine: Machine)
    /// The turn is on its disk, and nothing of it has left yet.
    func committed(_ machine: Machine)
    /// A machine finished a turn.
    func turned(_ machine: Machine)
    /// The process of a machine died, or its store failed.
    func died(_ machine: Machine)
    func started(_ machine: Machine)
    /// A moment is to be filmed.
    func moment()
}

/// What travels through a core that sees only bytes: the bytes are a number here.
struct RelayTable {
    private var answers: [UInt64: Answer] = [:]
    private var operations: [UInt64: DynamoAPI.Operation] = [:]
    private var next: UInt64 = 0

    mutating func ticket(for answer: Answer) -> [UInt8] {
        self.answers[self.next] = answer
        return self.nextTicket()
    }

    mutating func ticket(of operation: DynamoAPI.Operation) -> [UInt8] {
        self.operations[self.next] = operation
        return self.nextTicket()
    }

    mutating func resolved(_ answer: Answer) -> Answer {
        guard case .relayed(_, _, let body) = answer, let ticket = Self.number(body) else {
            return answer
        }
        return self.answers.removeValue(forKey: ticket) ?? answer
    }

    mutating func operation(_ request: [UInt8]) -> DynamoAPI.Operation? {
        Self.number(request).flatMap { self.operations.removeValue(forKey: $0) }
    }

    private mutating func nextTicket() -> [UInt8] {
        var writer = ByteWriter(reserving: 8)
        writer.u64(self.next)
        self.next += 1
        return writer.bytes
    }

    private static func number(_ bytes: [UInt8]) -> UInt64? {
        var reader = ByteReader(bytes)
        return try? reader.u64()
    }
}

extension Event {
    fileprivate var isTick: Bool { if case .tick = self { true } else { false } }
}
