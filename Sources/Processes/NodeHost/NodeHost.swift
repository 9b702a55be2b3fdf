import Ciphers
import ControlAPI
import DynamoAPI
import EventLoop
import History
import Journaling
import NodeCore
import OperatingSystem
import PartitionStore
import Placement
import Primitives
import RaftGroups
import RocksStore
import Topology

/// Runs one database node on a libuv loop.
///
/// The host turns bytes and time into events for the core, and the core's effects into writes and
/// sends; it makes no decisions itself. A request such as PutItem enters through ``NodeHTTPServer``
/// and `submitEvent`. At the end of each loop turn, the host commits the core's writes to disk and
/// only then sends its messages and responses.
///
/// Everything runs on the thread that calls ``run(_:)``, so the class is deliberately not
/// `Sendable`. `NodeHost+Invariants.swift` states what the host relies on.
public final class NodeHost {
    let loop: EventLoop
    /// The topology, with the region and node IDs that the stored data uses.
    private(set) var topology: Topology
    private(set) var membership: ClusterMembership
    /// The membership's layout, against which incoming messages are validated.
    @exclusivity(unchecked) private(set) var layout: ClusterLayout
    let options: NodeOptions
    let member: Topology.Node
    let syncPolicy: SyncPolicy
    let secrets: NodeEncryptionKeys
    @exclusivity(unchecked) var core: NodeEventLoop
    private(set) var disk: NodeDisk
    private(set) var applyLog: AppliedWriteLog?
    @exclusivity(unchecked) var replicaTrace: ReplicaTraceWriter?
    @exclusivity(unchecked) private(set) var tracer: NodeTracer?
    /// A reusable buffer for a turn's effects.
    @exclusivity(unchecked) private var effects: [NodeSideEffect] = []
    private(set) lazy var network = self.makeNetwork()
    private(set) lazy var server = self.makeServer()
    private lazy var peerLanes = PeerAdmissionControl(
        self.loop,
        nodes: self.topology.nodes.count,
        bytesRead: { [unowned self] in self.disk.bytesRead },
        backlog: { [unowned self] in self.network.unsentBytes(to: $0) }
    )
    private lazy var functions = self.makeTriggerInvoker()
    @exclusivity(unchecked) var wallClock: SkewedClock
    @exclusivity(unchecked) var probes: PendingLinkProbes
    @exclusivity(unchecked) var arrivals = ReceivedLinkProbes()
    @exclusivity(unchecked) var peerClocks = PeerClockOffsets()
    @exclusivity(unchecked) var usageBuffer = UsageReportBuffer()
    var lastUsageRequest = LastRequest<NodeAPI.UsageMetricsRequest>()
    var lastChanges: CachedReplicationReport?
    /// Whether a copy of the item store is in progress.
    var isCopying = false
    /// The events that set the current replication faults, which are replayed to a replacement
    /// core.
    var replicationFaultEvents: [NodeEvent] = []
    var faults = NodeHostFaultState()
    let startedAt: UInt64
    /// The fatal error that stopped the node.
    private var failure: NodeHostError?
    /// Whether the node has written more than an idle amount since it last reclaimed resources.
    @exclusivity(unchecked) private var hasCommitted = false
    private var needsTrim = true
    /// The timer that ends a suspension of throttling; nil without a suspension.
    var throttlingLease: LoopTimer?
    /// Whether a timer will start a background sync of the journal.
    @exclusivity(unchecked) private var isSyncScheduled = false
    /// Fires at the core's next deadline; a stalled turn leaves it unarmed until the commit.
    @exclusivity(unchecked) private var tickAlarm: PreciseTimer?
    /// When a turn's commit first failed; no effect leaves the node until that commit succeeds.
    @exclusivity(unchecked) private(set) var stalledSince: UInt64?

    /// The error of the latest failed commit attempt.
    private(set) var stallError: StoreError?

    /// When a slow commit was last logged.
    private var slowCommitLoggedAt: UInt64 = 0

    static let slowCommit: UInt64 = 200_000_000
    static let stallRetry: UInt64 = 500_000_000
    /// The largest commit that still counts as idle when memory is reclaimed.
    static let idleBytesMax = 4_096
    static let trimInterval: UInt64 = 10_000_000_000

    /// Runs the node until the loop ends; returns only after a clean stop.
    public static func run(_ options: NodeOptions) throws(NodeHostError) {
        let host = try NodeHost(options)
        try host.start()
        host.loop.run()
        host.functions.close()
        host.disk.close()
        host.tracer?.close()
        if let failure = host.failure { throw failure }
    }

    private init(_ options: NodeOptions) throws(NodeHostError) {
        _ = raiseFileDescriptorLimit()
        do {
            self.loop = try EventLoop()
        } catch {
            throw NodeHostError("\(error)")
        }
        self.loop.origin = options.clockOrigin
        let file = try NodeMembershipLoader.loadTopology(options)
        let found = try NodeMembershipLoader(options, file)
        self.membership = found.membership
        self.layout = found.membership.layout
        self.topology = file.withMembership(found.membership)
        guard let member = self.topology.node(named: options.node) else {
            throw NodeHostError(
                "topology \(options.topology) has no node '\(options.node)'; it has: "
                    + self.topology.presentNodes.map(\.name).joined(separator: ", ")
            )
        }
        self.options = options
        self.member = member
        self.syncPolicy = SyncPolicy(self.topology, options)
        self.wallClock = SkewedClock(member.clock)
        self.startedAt = self.loop.now
        // A clock drift in the topology counts from the node's start.
        self.wallClock.setSkew(member.clock, monotonic: self.startedAt)
        self.probes = PendingLinkProbes(startedAt: self.startedAt)
        self.secrets = try NodeEncryptionKeys(options, self.topology)
        self.loop.hostDirectory = self.secrets.hosts
        let (keys, now) = (self.secrets.storage, self.loop.now)
        let opened = try Self.openNode(
            options: options,
            membership: found,
            topology: self.topology,
            member: member,
            keys: keys,
            now: now
        )
        self.disk = opened.disk
        self.core = NodeEventLoop(opened.node)
    }

    private func start() throws(NodeHostError) {
        do throws(LoopError) {
            if let path = self.options.applyLog {
                self.applyLog = try AppliedWriteLog(
                    path,
                    recording: self.options.recording,
                    self.topology,
                    self.member,
                    now: self.loop.now
                )
            }
            self.startReplicaTrace()
            try self.prepareForKills()
            self.tracer = self.makeTracer()
            self.server.spans = self.tracer?.requests
            if self.options.startsTogether {
                let others = self.topology.presentRegions.map(\.id).filter {
                    $0 != self.member.region
                }
                self.replicationFaultEvents = [.pauseReplication(to: others)]
                self.submitEvent(.pauseReplication(to: others))
            }
            if self.options.startsTogether || self.electsAtOnce {
                self.submitEvent(.startedTogether)
            }
            self.loadKMSKeys()
            self.loop.acceptsOwnUserOnly = self.topology.security.inside == .closed
            try self.network.start()
            try self.server.listen(port: self.applyPortOffset(to: self.member.clientPort))
            self.tickAlarm = try self.loop.makePreciseTimer { [unowned self] in self.tick() }
            self.tickAlarm?.arm(at: self.loop.now + FailoverTiming.tick)
            // Each node has its own phase, so that the nodes of a machine do not flush together.
            let phase = UInt64(self.member.id.index) * 618 % 1_000
            self.loop.startTimer(
                afterNanoseconds: Self.trimInterval - Self.trimInterval / 1_000 * phase,
                everyNanoseconds: Self.trimInterval
            ) { [unowned self] in self.reclaimResources() }
            self.loop.onTurnEnd = { [unowned self] in self.finishEventLoopIteration() }
            let client = self.applyPortOffset(to: self.member.clientPort)
            let host = self.member.host ?? "127.0.0.1"
            log("\(self.member.name) serves DynamoDB requests on \(host):\(client)")
            for signal in [2, 15] as [Int32] {
                _ = try self.loop.onSignal(signal) { [loop] in loop.stop() }
            }
        } catch {
            throw NodeHostError("\(error)")
        }
    }

    /// The only node of a region has no leader to disturb, so it can skip the election timeout.
    private var electsAtOnce: Bool {
        let isImmediate = self.options.isImmediate || self.topology.tables.isImmediate
        return self.region.nodes.count == 1 && (isImmediate || self.topology.servesAnyRegion)
    }

    private func makeServer() -> NodeHTTPServer {
        NodeHTTPServer(
            loop: self.loop,
            seed: makeRandomSeed() ^ UInt64(self.member.id.index),
            endpoint: ServiceEndpoint(
                region: self.region.name,
                address: "127.0.0.1:\(self.applyPortOffset(to: self.region.port))"
            ),
            bytesRead: { [unowned self] in self.disk.bytesRead },
            reachability: { [unowned self] in self.core.reachability(now: self.now) },
            pressure: self.makePressureSampler(),
            itemBytes: { [unowned self] in self.storedBytes(ofItemIn: $0) },
            onOperation: { [unowned self] operation, id in
                guard let stale = self.server.requestedStaleRead(for: id) else {
                    return self.submitEvent(.operation(operation, .client(id)))
                }
                self.submitEvent(.staleRead(operation, id, stale.effect, stale.filter))
            },
            onControl: { [unowned self] request in self.serveControlRequest(request) }
        )
    }

    private func makeTriggerInvoker() -> TriggerInvoker {
        TriggerInvoker(
            self.loop,
            kinesisPort: self.topology.tables.kinesisPort,
            tables: { [unowned self] in self.topology.tables },
            directory: self.options.functions,
            environment: { [unowned self] in self.functionEnvironment },
            mayBegin: { [unowned self] call in self.core.mayStartInvocation(call, now: self.now) },
            onResult: { [unowned self] call, response in
                self.submitEvent(.functionReturned(call, response))
            }
        )
    }

    private func makeNetwork() -> PeerNetwork {
        // Nodes that number the regions differently must reject each other.
        let name =
            "\(self.options.portOffset)/\(self.membership.origin)\(self.options.clusterInstanceID)"
        let key = XXHash64.hash(Array(name.utf8))
        return PeerNetwork(
            loop: self.loop,
            selfID: self.member.id,
            clusterKey: key,
            tls: self.secrets.peers,
            negotiator: FormatNegotiator(self.disk.formats) { [unowned self] format in
                (try? self.disk.raiseFormatVersion(to: format)) != nil
            },
            sharedBandwidth: self.makeSharedBandwidth(),
            ports: self.peerPorts,
            names: self.topology.nodes.map(\.name),
            links: self.inboundLinks,
            validate: { [unowned self] message, sender in
                switch message {
                // Operations are validated when they are decoded.
                case .operation, .operationResponse(_, .http): return nil
                default:
                    let wall = self.wallClock.now(monotonic: self.loop.now)
                    return message.validationError(from: sender, in: self.layout, wall: wall)
                }
            },
            deliver: { [unowned self] message, sender, now in
                self.receiveMessage(message, from: sender, now: now)
            },
            onConnectionEvent: { [unowned self] event in self.submitEvent(event) },
            report: { log($0) }
        )
    }

    func makeNodeSettings(incarnation: UInt32) -> NodeSettings {
        var settings = NodeSettings(
            self.options,
            self.membership,
            self.topology,
            self.member,
            incarnation
        )
        settings.tracesWrites = self.replicaTrace != nil
        if self.throttlingLease != nil { settings.capacity = nil }
        return settings
    }

    private var peerPorts: [UInt16] {
        self.topology.nodes.map { $0.isGone ? 0 : self.applyPortOffset(to: $0.peerPort) }
    }

    /// Rereads and applies the membership and the topology.
    ///
    /// Links and the clock stay unchanged, because the supervisor sets them together with the
    /// active faults.
    func reloadConfiguration() throws(NodeHostError) {
        let file = try NodeMembershipLoader.loadTopology(self.options)
        try? self.disk.syncTurnTable()
        self.membership = try NodeMembershipLoader.reload(
            replacing: self.membership,
            options: self.options
        )
        self.topology = file.withMembership(self.membership)
        self.applyLog?.updateRegions(of: self.topology, now: self.loop.now)
        self.layout = self.membership.layout
        let incarnation = self.core.node.incarnation
        self.submitEvent(.layout(self.layout))
        self.submitEvent(.settings(self.makeNodeSettings(incarnation: incarnation)))
        self.loadKMSKeys()
        self.peerLanes.addQueues(forNodeCount: self.topology.nodes.count)
        self.network.updatePeers(
            ports: self.peerPorts,
            names: self.topology.nodes.map(\.name),
            links: self.inboundLinks
        )
    }

    var now: Instant { Instant(nanoseconds: self.loop.now) }

    var region: Topology.Region { self.topology.region(self.member.region) }

    func applyPortOffset(to base: UInt16) -> UInt16 {
        UInt16(clamping: Int(base) + self.options.portOffset)
    }

    // MARK: Events

    /// Passes one event to the core, with the current time.
    ///
    /// The clocks are read after the bytes that caused the event, so a process pause between
    /// reading and responding cannot make an expired lease look valid.
    func submitEvent(_ event: NodeEvent) { self.submitEvent(event, now: self.now) }

    private func submitEvent(_ event: NodeEvent, now: Instant) {
        self.tracer?.traceEvent(event, at: now.nanoseconds)
        let isAccepted = self.core.submitEvent(
            event,
            now: now,
            wall: self.wallClock.now(monotonic: now.nanoseconds)
        )
        guard !isAccepted else { return }
        switch event {
        case .operation(_, .client(let id)), .staleRead(_, let id, _, _):
            self.server.respond(to: id, with: .failure(.internalServer))
        default: break
        }
    }

    private func tick() {
        let former = self.core.withNode { $0.exactClockZero } ?? 0
        if let zero = SkewedClock.wallTimeAtZeroIfChanged(
            origin: self.loop.origin,
            movedFrom: former
        ) {
            self.submitEvent(.exactClock(zero: zero))
        }
        self.submitEvent(.tick)
        self.sendClockReadingIfDue()
        // Once the format is raised, an older binary can neither open this data nor connect to this
        // node.
        if let format = self.core.withNode({ $0.features.format }) {
            self.network.raiseFormatVersion(to: format)
        }
        self.checkInvariants()
    }

    private func receiveMessage(_ message: Message, from sender: NodeID, now: Instant) {
        precondition(!self.core.isStalled, "a stalled node has no peer streams")
        self.recordIfProbe(message, from: sender, now: now)
        guard case .operation(let call, let request) = message else {
            return self.submitOrQueuePeerEvent(.message(message, from: sender), now: now)
        }
        let origin = OperationOrigin.peer(sender, call: call)
        do throws(ServiceError) {
            let operation = try DynamoAPI.Operation(forwarded: request)
            self.submitOrQueuePeerEvent(.operation(operation, origin), now: self.now)
        } catch {
            self.core.addSideEffect(.respond(origin, .failure(error)))
        }
    }

    /// Submits a peer's event to the core, or queues it if it is a read whose lane has no room.
    private func submitOrQueuePeerEvent(_ event: NodeEvent, now: Instant) {
        guard let lane = self.peerLanes.queue(for: event) else {
            return self.submitEvent(event, now: now)
        }
        if lane.tryAdmit() {
            self.submitEvent(event, now: now)
            return lane.chargeElapsedTimeToBudget()
        }
        // Drop a late read: its sender has already timed out.
        lane.enqueue { [unowned self] isLate in if !isLate { self.submitEvent(event) } }
    }

    /// Returns freed memory while writes continue, and flushes what is left once they stop.
    private func reclaimResources() {
        // A failed background flush may not stall any commit, but it keeps the journal growing.
        self.disk.retryFailedFlush()
        self.disk.reclaimSpace(nodeCount: self.topology.presentNodes.count)
        if self.hasCommitted {
            self.hasCommitted = false
            self.needsTrim = true
            return self.disk.trimMemory()
        }
        self.disk.storage.flushWhileIdle()
        guard self.needsTrim else { return }
        self.needsTrim = false
        self.disk.trimMemory()
    }

    /// Ends the core's turn, commits its writes, and then performs its effects.
    private func finishEventLoopIteration() {
        guard !self.core.isStalled else { return }
        let now = self.loop.now
        self.core.endTurn(now: Instant(nanoseconds: now), wall: self.wallClock.now(monotonic: now))
        self.commitAndPerformEffects()
    }

    private func commitAndPerformEffects() {
        if let applyLog = self.applyLog {
            // Passing the node copies it, which an idle turn must not pay for.
            let deletions = self.core.node.takeTTLDeletions()
            if !deletions.isEmpty {
                applyLog.appendTTLDeletions(deletions, now: self.loop.now, node: self.core.node)
            }
            let deliveries = self.core.node.takeTriggerDeliveries()
            if !deliveries.isEmpty {
                applyLog.appendTriggerDeliveries(
                    deliveries,
                    now: self.loop.now,
                    node: self.core.node
                )
            }
        }
        do throws(StoreError) {
            let bytes = self.disk.storage.pendingBytes
            if bytes > 0 {
                let start = self.loop.now
                try self.commitToDisk()
                self.logIfCommitWasSlow(since: start)
                if bytes > Self.idleBytesMax { self.hasCommitted = true }
            }
        } catch {
            return self.handleCommitFailure(error)
        }
        precondition(self.stalledSince == nil, "no effect leaves a stalled node")
        let sentAt = self.now
        self.logAppliedWrites(now: sentAt.nanoseconds)
        var effects: [NodeSideEffect] = []
        swap(&effects, &self.effects)
        self.core.commitSucceeded(now: sentAt, into: &effects)
        self.tracer?.traceEffects(effects, &self.core.node, at: sentAt.nanoseconds)
        for effect in effects { self.performSideEffect(effect, sentAt: sentAt) }
        effects.removeAll(keepingCapacity: true)
        swap(&effects, &self.effects)
        self.tickAlarm?.arm(at: self.core.nextTickDeadline(now: sentAt).nanoseconds)
        if let failure = self.core.node.storeFailure {
            log("the store cannot be read, so this node stops")
            self.failure = NodeHostError(failure)
            self.loop.stop()
        }
    }

    private func commitToDisk() throws(StoreError) {
        // A node that is killed during the sync replays the turn, and does not log it then.
        try self.disk.commit(self.syncPolicy) { self.logAppliedWrites(now: self.loop.now) }
        guard self.syncPolicy == .delayed, !self.isSyncScheduled else { return }
        self.isSyncScheduled = true
        self.loop.startTimer(afterNanoseconds: SyncPolicy.delayNanoseconds) { [unowned self] in
            self.isSyncScheduled = false
            self.disk.syncInBackground()
        }
    }

    /// Logs a slow commit, with a rate limit, because it delays everything else on the node.
    private func logIfCommitWasSlow(since start: UInt64) {
        let now = self.loop.now
        guard now - start > Self.slowCommit, now > self.slowCommitLoggedAt + Self.trimInterval
        else {
            return
        }
        self.slowCommitLoggedAt = now
        log("the disk took \((now - start) / 1_000_000) ms for a commit")
    }

    /// Stalls the node after a failed commit.
    ///
    /// Requests fail and nothing is acknowledged until a retry succeeds.
    private func handleCommitFailure(_ error: StoreError) {
        let isFirstFailure = self.stalledSince == nil
        self.stallError = error
        let unanswered = self.core.commitFailed()
        if isFirstFailure {
            log("disk writes are failing: \(error.message)")
            self.stalledSince = self.loop.now
            // Disconnect, so that peers treat this node as down until it can write durably again.
            self.network.suspend()
        }
        self.checkInvariants()
        self.loop.startTimer(afterNanoseconds: Self.stallRetry) { [unowned self] in
            self.retryFailedCommit()
        }
        for id in unanswered { self.server.respond(to: id, with: .failure(.internalServer)) }
        // Requests whose entries are already replicating cannot complete either until the disk
        // recovers.
        if isFirstFailure { self.server.failAllPending() }
    }

    func retryFailedCommit() {
        guard let since = self.stalledSince else { return }
        self.disk.retryFailedFlush()
        do throws(StoreError) {
            try self.commitToDisk()
        } catch {
            return self.handleCommitFailure(error)
        }
        log("disk writes recovered after \((self.loop.now - since) / 1_000_000) ms")
        self.stalledSince = nil
        self.stallError = nil
        // Finish before reconnecting, so that the turn's outdated messages to peers are dropped.
        self.commitAndPerformEffects()
        // The first commit can leave compacted entries to write, so the second may have failed.
        if !self.core.isStalled { self.network.resume() }
        self.checkInvariants()
    }

    // MARK: Effects

    private func performSideEffect(_ effect: NodeSideEffect, sentAt: Instant) {
        switch effect {
        case .send(let message, let node):
            self.network.send(message, to: node, sentAt: sentAt)
        case .respond(.client(let id), let response):
            self.server.respond(to: id, with: response)
        case .respond(.peer(let node, let call), let response):
            let encoded = NodeResponseEncoder.encodeForPeer(response)
            self.network.send(.operationResponse(call: call, encoded), to: node, sentAt: sentAt)
        case .respond(.statement, _), .respond(.peerStatement, _):
            preconditionFailure("the core handles statement responses itself")
        case .servedStale(let id): self.server.markStaleReadServed(id)
        case .delivered(let number, let result): self.replyToDeliveryRequest(number, result: result)
        case .invokeFunction(let call): self.functions.dispatchCall(call)
        case .cancelInvocation(let call): self.functions.cancel(call)
        case .archive(let block): self.writeArchiveBlock(block)
        case .forward(let id, let operation, let node, let call):
            guard let request = operation.encoded() ?? self.server.rawRequestBytes(of: id) else {
                return
            }
            self.server.setLeaderHint(
                for: id,
                to: self.makeLeaderHint(for: operation, leader: node)
            )
            self.network.send(.operation(call: call, request: request), to: node, sentAt: sentAt)
        case .adoptIncarnation(let incarnation):
            self.restartWithNewIncarnation(incarnation)
        case .logWarning(let text): log(text)
        case .probed(_, let id, let sentAt, let arrivedAt, let returnedAt):
            let oneWay = arrivedAt.since(sentAt)
            self.handleProbeReply(id, roundTrip: returnedAt.since(sentAt), oneWay: oneWay)
        }
    }

    /// Gives a node that lost its data a new disk and core, under the incarnation that its region
    /// assigned.
    private func restartWithNewIncarnation(_ incarnation: UInt32) {
        do throws(StoreError) {
            let disk = try NodeDisk(
                self.options.data,
                Self.makeStoreIdentity(
                    options: self.options,
                    membership: self.membership,
                    incarnation: incarnation
                ),
                create: true,
                isSynced: self.syncPolicy == .everyTurn,
                keys: self.secrets.storage,
                start: (self.member.id, self.options)
            )
            try disk.raiseFormatVersion(to: self.disk.formats.written)
            let settings = self.makeNodeSettings(incarnation: incarnation)
            self.core.replaceNode(
                with: try Node(settings: settings, storage: disk.storage, now: self.now)
            )
            self.disk = disk
            disk.files?.fault = self.faults.disk
        } catch {
            log("cannot begin incarnation \(incarnation)")
            self.failure = NodeHostError(error)
            return self.loop.stop()
        }
        log("restarted without data; now incarnation \(incarnation)")
        // The new core lacks the keys, faults and connections that the previous one knew.
        self.loadKMSKeys()
        for event in self.replicationFaultEvents { self.submitEvent(event) }
        self.submitEvent(.duplicateDeliveries(self.faults.duplicates))
        for other in self.topology.nodes where self.network.isConnected(to: other.id) {
            self.submitEvent(.connected(other.id))
        }
    }
}
