import ControlAPI
import DataModel
import EventLoop
import GlobalReplication
import JSON
import NodeCore
import PartitionStore
import Primitives
import RaftGroups
import RequestFaults
import RocksStore
import Topology

/// The state of the faults that outlives a node's core and disk when they are replaced.
struct HostFaults {
    var disk = DiskFault()
    var duplicates: [DuplicateRule] = []
    /// The control requests that wait for the core to deliver changes.
    fileprivate var deliveries: [UInt64: RouteReply<DeliveredChanges>] = [:]
    fileprivate var nextDelivery: UInt64 = 0
}

/// Serves the routes for pending changes, duplicate deliveries and disk faults.
extension NodeHost {
    private static func checkListLength(_ count: Int?, name: String) throws(APIError) {
        guard count ?? 0 <= ControlLimits.listMax else {
            throw APIError(400, "'\(name)' can have at most \(ControlLimits.listMax) elements")
        }
    }

    // MARK: Pending changes

    func feedPauses(_ request: NodeAPI.ReplicationRequest) throws(APIError) -> FeedPauses {
        try Self.checkListLength(request.keys?.count, name: "keys")
        try Self.checkListLength(request.indexes?.count, name: "indexes")
        try Self.checkListLength(request.streams?.count, name: "streams")
        var pauses = FeedPauses(
            indexes: (request.indexes ?? []).map { .init(table: $0.table, index: $0.index) },
            streams: request.streams ?? []
        )
        for pause in request.keys ?? [] {
            guard let region = self.topology.region(named: pause.to) else {
                throw APIError(400, "unknown region in 'keys'")
            }
            do throws(KeyPattern.SyntaxError) {
                pauses.keys.append(
                    .init(table: pause.table, to: region.id, try KeyPattern(pause.key))
                )
            } catch {
                throw APIError(400, error.message)
            }
        }
        return pauses
    }

    func listPendingChanges(_ request: ControlAPI.PendingRequest) throws(APIError) -> PendingChanges {
        let limit = try checked(request.limit ?? 100, "limit", in: 1...ControlLimits.listMax)
        guard request.source ?? self.region.name == self.region.name else {
            return PendingChanges()
        }
        let filter = ChangeFilter(table: request.table, destination: request.destination)
        let list: PendingList
        do throws(StoreError) {
            list = try self.core.node.reporter.pendingChanges(filter, limit: limit, now: self.now)
        } catch {
            throw APIError(500, error.message)
        }
        return .init {
            ($0.changes, $0.more, $0.unknown) = (
                list.changes.map(self.message), list.more, list.unknown
            )
        }
    }

    func deliverPending(_ request: DeliverRequest, _ reply: RouteReply<DeliveredChanges>)
        throws(APIError)
    {
        try Self.checkListLength(request.ids.count, name: "ids")
        guard !request.next, request.all == request.ids.isEmpty else {
            throw APIError(400, "a node needs either 'ids' or 'all'")
        }
        guard !self.core.isStalled else { throw APIError(503, "its disk writes are failing") }
        guard request.source ?? self.region.name == self.region.name else {
            return reply.send(DeliveredChanges())
        }
        self.faults.nextDelivery += 1
        self.faults.deliveries[self.faults.nextDelivery] = reply
        let filter = ChangeFilter(table: request.table, destination: request.destination)
        self.submit(
            .deliver(self.faults.nextDelivery, request.all ? .all(filter) : .ids(request.ids))
        )
    }

    func completeDelivery(_ number: UInt64, result: Result<[WaitingChange], DeliveryError>) {
        guard let reply = self.faults.deliveries.removeValue(forKey: number) else { return }
        switch result {
        case .success(let changes):
            reply.send(
                .init {
                    ($0.delivered, $0.count) = (
                        changes.prefix(100).map(self.message), changes.count
                    )
                }
            )
        case .failure(.rejected(let text)): reply.fail(APIError(409, text))
        case .failure(.unconfirmed(let text)): reply.fail(APIError(503, text))
        }
    }

    private func message(_ change: WaitingChange) -> PendingChange {
        .init {
            ($0.id, $0.table, $0.writtenAtNs) = (change.id, change.table, change.timestamp.time)
            ($0.source, $0.destination) = (self.region.name, change.destination)
            ($0.key, $0.item) = (Self.json(change.key), change.item.map(Self.json) ?? .null)
            $0.kind =
                switch change.kind {
                case .replication: .replication
                case .index: .index
                case .stream: .stream
                }
        }
    }

    // MARK: Duplicate deliveries

    func setDeliveryRules(_ request: RequestRules) throws(APIError) -> RuleHits {
        try Self.checkListLength(request.rules.count, name: "rules")
        var rules: [DuplicateRule] = []
        for rule in request.rules {
            guard rule.effect == RequestEffect.duplicateDelivery.rawValue else {
                throw APIError(400, "a node's rules can only have the effect duplicate-delivery")
            }
            do throws(EffectRule.Rejection) {
                let selector = rule.selector
                let valid = try EffectRule(
                    effect: rule.effect,
                    region: selector.region,
                    table: selector.table,
                    key: selector.key,
                    nth: selector.nth,
                    times: selector.times,
                    sharePpm: selector.sharePpm,
                    seed: selector.seed
                )
                rules.append(DuplicateRule(id: rule.id, valid.filter, valid.counter))
            } catch {
                throw APIError(400, error.message)
            }
        }
        let removed = self.core.node.duplicateRules.filter { old in
            !rules.contains { $0.id == old.id }
        }
        self.faults.duplicates = rules
        self.submit(.duplicateDeliveries(rules))
        var hits = self.deliveryHits(NoParameters())
        hits.removed = removed.isEmpty ? nil : removed.map(self.message)
        return hits
    }

    func deliveryHits(_: NoParameters) -> RuleHits {
        .init { $0.rules = self.core.node.duplicateRules.map(self.message) }
    }

    private func message(_ rule: DuplicateRule) -> RuleStatus {
        .init {
            ($0.id, $0.matched, $0.hitCount) = (rule.id, rule.counter.matched, rule.counter.hits)
            $0.hits = rule.hits.map { hit in
                .init {
                    ($0.number, $0.region, $0.table) = (hit.number, self.region.name, hit.table)
                    let key = (Self.json(hit.key).members ?? [])
                        .map { "\($0.name)=\($0.value.scalarText ?? "")" }.joined(separator: ",")
                    ($0.operation, $0.key) = ("trigger", String(key.prefix(200)))
                    $0.outcome =
                        "delivered \(hit.records) record\(hit.records == 1 ? "" : "s") twice"
                }
            }
        }
    }

    // MARK: Disk

    func setDisk(_ request: NodeAPI.DiskRequest) throws(APIError) -> NodeAPI.DiskState {
        let fault = DiskFault(
            latencyUs: try checked(
                request.latencyUs,
                "latencyUs",
                in: 0...ControlLimits.diskLatencyMax / 1_000
            ),
            failure: request.failing ? .io : request.full ? .full : nil
        )
        guard fault != DiskFault() || self.faults.disk != fault else { return .init() }
        self.setDisk(to: fault)
        var state = NodeAPI.DiskState()
        let start = self.loop.now
        do throws(StoreError) {
            guard let files = self.disk.files else { throw .io("the node has no disk yet") }
            try files.testWrite()
        } catch {
            state.error = error.message
        }
        state.writeUs = (self.loop.now - start) / 1_000
        return state
    }

    func setDisk(to fault: DiskFault) {
        let recovers = self.faults.disk.failure != nil && fault.failure == nil
        self.faults.disk = fault
        self.disk.files?.fault = fault
        if recovers { self.retryFailedCommit() }
    }
}
