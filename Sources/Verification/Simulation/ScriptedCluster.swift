public import DynamoAPI
public import NodeCore
import PartitionStore
public import Primitives
public import RequestFaults

/// A simulated cluster whose caller sends requests, injects faults and advances time.
///
/// Time advances only while the caller waits. Requests to a region are routed as by the gateway:
/// round-robin, preferring healthy nodes, and never sent twice.
public final class ScriptedCluster: SimulationObserver {
    /// How a request ended.
    public enum Reply: Sendable {
        case answered(OperationOutcome)
        /// The node that had it died.
        case lost
        /// No node of the region is running.
        case unavailable
        case timedOut
    }

    private struct Request {
        var machine: Int
        var operation: DynamoAPI.Operation
        var stale: RequestFaultEffect?
        var done: (Reply) -> Void
    }

    public let plan: ClusterPlan
    /// A seeded random generator for the caller.
    public var random: SplitMix64
    let world: SimulatedCluster
    /// The requests without a response, including those that have timed out.
    private var requests: [UInt64: Request] = [:]
    private var scripts: [UInt64: () -> Void] = [:]
    /// The number of the next request or script.
    private var nextNumber: UInt64 = 1
    private var faults: [SimulatedFaultInjector] = []
    private var checks: RaftSafetyChecks
    private var responseViolations: [String] = []

    /// Sees every message before it is sent; returning false loses it and breaks the stream.
    public var filter: ((_ message: Message, _ from: Int, _ to: Int) -> Bool)? {
        didSet {
            guard let filter = self.filter else { return self.world.filter = nil }
            self.world.filter = { [unowned self] message, from, to in
                if filter(message, from, to) { return true }
                // The sender is in the middle of its turn, so break the stream afterwards.
                self.schedule(after: .zero) { self.breakConnection(from: from, to: to) }
                return false
            }
        }
    }

    /// The duration given to the injector for a fault that lasts until it is healed.
    private static let indefinitely: Nanoseconds = .seconds(1_000_000)

    /// Creates a cluster, applying `adjust` to the settings of each node that starts.
    public init(
        _ plan: ClusterPlan,
        seed: UInt64,
        adjust: @escaping (inout NodeSettings) -> Void = { _ in }
    ) {
        self.plan = plan
        self.random = SplitMix64(seed: ~seed)
        self.checks = RaftSafetyChecks(machines: plan.nodeCount)
        self.world = SimulatedCluster(plan, seed: seed, losesPower: false, adjustSettings: adjust)
        self.world.observer = self
        self.world.scheduleHealthCheck()
    }

    /// Changes the settings of every node that starts from now on.
    public var adjust: (inout NodeSettings) -> Void {
        get { self.world.adjustSettings }
        set { self.world.adjustSettings = newValue }
    }

    // MARK: Time

    public var now: Instant { self.world.now }

    public func run(for span: Nanoseconds) {
        let end = self.world.now + span
        while self.world.now < end { self.world.run(until: end) }
    }

    /// Advances time until a polled condition holds.
    ///
    /// - Returns: The elapsed time, or nil if the limit was reached.
    public func run(
        within limit: Nanoseconds,
        every step: Nanoseconds = .milliseconds(1),
        until holds: () -> Bool
    ) -> Nanoseconds? {
        let start = self.world.now
        while !holds() {
            guard self.world.now.since(start) < limit else { return nil }
            self.run(for: step)
        }
        return self.world.now.since(start)
    }

    /// Runs a script after a delay and between turns, so that it may send requests and inject
    /// faults.
    public func schedule(after span: Nanoseconds, _ script: @escaping () -> Void) {
        self.scripts[self.nextNumber] = script
        self.world.eventQueue.schedule(.script, Int(self.nextNumber), at: self.world.now + span)
        self.nextNumber += 1
    }

    // MARK: Requests

    /// Sends a request to a region, and advances time until the response or the timeout.
    public func send(
        _ operation: DynamoAPI.Operation,
        in region: Int,
        timeout: Nanoseconds
    ) -> Reply {
        guard let node = self.routeRequest(in: region) else { return .unavailable }
        return self.send(operation, toNode: node, timeout: timeout)
    }

    /// Returns the node to which the gateway sends a region's next request; nil if none runs.
    public func routeRequest(in region: Int) -> Int? {
        self.world.nextHealthyMachine(in: region)?.index
    }

    /// Sends a request to one node, and advances time until the response or the timeout.
    public func send(
        _ operation: DynamoAPI.Operation,
        toNode node: Int,
        as stale: RequestFaultEffect? = nil,
        timeout: Nanoseconds = .seconds(30)
    ) -> Reply {
        var reply: Reply?
        self.send(operation, toNode: node, as: stale) { [unowned self] in
            reply = $0
            self.world.isStopped = true
        }
        let deadline = self.world.now + timeout
        while reply == nil, self.world.now < deadline { self.world.run(until: deadline) }
        return reply ?? .timedOut
    }

    /// Sends a request to one node without waiting, and calls `done` once with the result.
    public func send(
        _ operation: DynamoAPI.Operation,
        toNode node: Int,
        as stale: RequestFaultEffect? = nil,
        then done: @escaping (Reply) -> Void
    ) {
        let id = self.nextNumber
        self.nextNumber += 1
        self.requests[id] = Request(machine: node, operation: operation, stale: stale, done: done)
        self.world.eventQueue.schedule(.request, Int(id), at: self.world.now)
    }

    /// The number of requests without a response.
    public var waitingCount: Int { self.requests.count }

    private func dispatchRequest(_ id: UInt64) {
        guard let request = self.requests[id] else { return }
        let machine = self.world.machines[request.machine]
        guard machine.isAlive else { return self.finishRequest(id, reply: .lost) }
        let stale = request.stale.map { NodeEvent.staleRead(request.operation, RequestID(id), $0) }
        self.world.enqueue(
            stale ?? .operation(request.operation, .client(RequestID(id))),
            to: machine
        )
    }

    private func finishRequest(_ id: UInt64, reply: Reply) {
        self.requests.removeValue(forKey: id)?.done(reply)
    }

    // MARK: Faults

    /// Begins a fault that lasts until it is healed; returns its number.
    public func injectFault(_ fault: Fault) -> Int {
        let planned = PlannedFault(at: 0, lasts: Self.indefinitely, fault: fault)
        let injector = SimulatedFaultInjector(self.world, [planned])
        injector.sendCommand = { [unowned self] order in self.executeFaultCommand(order) }
        self.faults.append(injector)
        injector.startFault(0)
        return self.faults.count - 1
    }

    public func healFault(_ number: Int) { self.faults[number].endFault(0) }

    private func executeFaultCommand(_ order: SimulatedFaultInjector.Command) {
        switch order {
        case .pause(let region, _):
            for machine in self.world.machines(in: region) where machine.isAlive {
                self.pauseReplication(of: machine)
            }
        case .leave, .join:
            preconditionFailure("a scripted test changes a table's regions with UpdateTable")
        case .endpoint: preconditionFailure("a scripted cluster has no endpoints")
        case .permit: preconditionFailure("a scripted cluster does not deny replication")
        case .targeted: preconditionFailure("a scripted test sends these events itself")
        case .caches: break
        }
    }

    /// Sends a node the replication destinations that any active fault pauses.
    private func pauseReplication(of machine: SimulatedMachine) {
        let paused = self.faults.flatMap { $0.pausedDestinations(of: Int(machine.region.rank)) }
        let regions = Set(paused).sorted().map { RegionID(UInt8($0)) }
        self.world.enqueue(.pauseReplication(to: regions), to: machine)
    }

    // MARK: Views

    /// The invariant violations so far, among replicas and in nodes' messages and responses.
    public var broken: [String] {
        self.checks.violations + self.world.rejections + self.responseViolations
    }

    /// The node that leads each partition of a table in a region, by position, as nodes see it.
    public func leaders(of table: String, in region: Int) -> [Int: Int] {
        var found: [Int: Int] = [:]
        for machine in self.world.machines(in: region) {
            for digest in machine.process?.loop.node.reporter.partitionDigests(of: table) ?? []
            where digest.isLeader { found[digest.position] = machine.index }
        }
        return found
    }

    /// Whether every live node of the region reports the table as active.
    public func isActive(_ table: String, in region: Int) -> Bool {
        self.world.isTableActive(table, in: region)
    }

    /// Whether every partition has all its replicas, running and caught up.
    public func isFullyReplicated(_ region: Int) -> Bool { self.world.isFullyReplicated(region) }

    /// All replicas of a table in some regions hold the same.
    public func hasConverged(on table: String, in regions: some Collection<Int>) -> Bool {
        self.world.hasConverged(on: table, in: regions)
    }

    /// How many deleted items of a table a node's disk has a record of.
    public func tombstoneCount(of table: String, on node: Int) -> Int {
        self.world.storedVersions(on: self.world.machines[node], of: table).count(
            where: \.record.isTombstone
        )
    }

    /// Whether an operator may take a node's disk: see `atoll fault restart NODE --wipe`.
    public func canSafelyWipe(node: Int) -> Bool {
        self.world.canSafelyWipe(node: node, alreadyLost: [])
    }

    /// Returns and resets a node's usage counters.
    public func takeUsageCounters(of node: Int) -> [UsageCounters] {
        self.machines[node].process?.loop.node.takeUsageMetrics(withKeys: false).cells ?? []
    }

    /// The trace of all events so far, whose hash identifies the run.
    public var trace: SimulationTrace { self.world.trace }

    // MARK: WorldObserver

    func handleScheduledEvent(_ kind: SimulationEventQueue.Kind, id number: Int) {
        switch kind {
        case .request: self.dispatchRequest(UInt64(number))
        case .script: self.scripts.removeValue(forKey: UInt64(number))?()
        default: break
        }
    }

    func didRespond(_ id: RequestID, by machine: SimulatedMachine, _ response: OperationOutcome) {
        if self.requests[id.number] == nil {
            self.responseViolations.append("\(id) got two responses")
        }
        self.finishRequest(id.number, reply: .answered(response))
    }

    func willCommitWrites(_ machine: SimulatedMachine) {}

    func didCommitWrites(_ machine: SimulatedMachine) {}

    func didFinishLoopIteration(_ machine: SimulatedMachine) {
        self.checks.checkInvariants(on: machine, in: self.world)
    }

    func takeSample() {}

    func processDied(_ machine: SimulatedMachine) {
        self.checks.forgetReplicas(on: machine)
        if machine.hasFailed {
            self.responseViolations.append(
                "\(self.world.nodeName(machine.index)) cannot read its store"
            )
        }
        for id in self.requests.keys.sorted() where self.requests[id]?.machine == machine.index {
            self.finishRequest(id, reply: .lost)
        }
    }

    func processStarted(_ machine: SimulatedMachine) { self.pauseReplication(of: machine) }
}
