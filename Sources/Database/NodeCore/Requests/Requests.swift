import Catalog
import DynamoAPI
import Primitives
import RaftGroups

/// The requests that are under way on a node and not finished there.
///
/// Each is in one place: it waits for somebody who can carry it out (`parked`), for this node's
/// copy of the catalog (`awaiting`), for another change of its table (`changes`), for another node
/// (`calls`), for its parts (`coordinators`), or for a log entry (`pending`). All have an end, and
/// what was sent and not answered by then is unknown.
struct Requests {
    /// An operation that found nobody to carry it out yet.
    struct Parked {
        var operation: Operation
        var origin: Origin
        var deadline: Instant
    }

    /// An operation on a table that this node's copy of the catalog is too old to know.
    struct Awaiting {
        var operation: Operation
        var origin: Origin
        var version: UInt64
        var deadline: Instant
    }

    /// Oldest first.
    private(set) var parked: [Parked] = []
    private(set) var awaiting: [Awaiting] = []
    /// What was asked of other nodes and not yet answered.
    var calls: SlotTable<Call>
    /// Operations that span partitions.
    var coordinators = SlotTable<Coordinator>()
    /// Those whose parts are being given out, and whether each is to be asked for more after that.
    var advancing: [UInt64: Bool] = [:]
    /// What was asked in PartiQL.
    var statements = Statements()
    /// What is told once a log entry is applied.
    var pending = SlotTable<Pending>()
    /// Who began and ended to wait there, if the host wants to know.
    var waits: [WaitRecord] = []
    var changes = TableChanges()
    /// Writes whose acknowledgement waits for the global indexes, in immediate mode.
    var unindexed: [UnindexedWrite] = []
    /// Changes of tables whose response waits for their completion, in immediate mode.
    var tableWaits: [TableWait] = []
    /// Deliveries of pending changes that wait for their destinations.
    var deliveries: [Delivery] = []
    /// What became of transactions that this node had to do with.
    var transactions = TransactionCounts()
    /// Partitions that are to put on record which tokens were used.
    var tokensNoted: Set<PartitionID> = []
    /// Changes of other regions that found no leader.
    var heldBatches = HeldBatches()
    /// Or no capacity.
    var pacedBatches = PacedBatches()
    var leaderHints = LeaderHints()
    /// Set while an operation is routed whose fence this node's copy of the catalog has reached.
    var fencedVersion: UInt64?

    /// Other nodes hear of the numbers of calls: those of a former process must name nothing here.
    init(firstGeneration: UInt32) { self.calls = SlotTable(firstGeneration: firstGeneration) }

    /// Whether no more can be taken in.
    var isFull: Bool {
        self.calls.count + self.parked.count + self.coordinators.count + self.awaiting.count
            + self.changes.waitingCount + self.unindexed.count + self.tableWaits.count
            >= NodeLimits.requestsMax
    }

    var hasHeldResponses: Bool {
        !self.unindexed.isEmpty || !self.tableWaits.isEmpty || !self.deliveries.isEmpty
    }

    /// Whether any request or batch is retried, or checked for its timeout, in each tick.
    var needsEveryTick: Bool {
        !self.parked.isEmpty || self.coordinators.count > 0 || self.hasHeldResponses
            || !self.tokensNoted.isEmpty || !self.heldBatches.isEmpty || !self.pacedBatches.isEmpty
    }

    /// Notes what a node is about to be asked; returns the number that its answer names.
    mutating func call(
        _ node: NodeID,
        _ kind: Call.Kind,
        in partition: PartitionID? = nil,
        until deadline: Instant
    ) -> UInt64 {
        self.calls.insert(Call(kind: kind, node: node, deadline: deadline, partition: partition))
    }

    mutating func park(_ operation: Operation, _ origin: Origin, until deadline: Instant) {
        self.parked.append(Parked(operation: operation, origin: origin, deadline: deadline))
    }

    /// All that is parked, to be tried again.
    mutating func takeParked() -> [Parked] {
        guard !self.parked.isEmpty else { return [] }
        defer { self.parked = [] }
        return self.parked
    }

    mutating func hold(_ request: Awaiting) { self.awaiting.append(request) }

    mutating func takeAwaiting() -> [Awaiting] {
        guard !self.awaiting.isEmpty else { return [] }
        defer { self.awaiting = [] }
        return self.awaiting
    }

    /// Ends everything that waits for others.
    ///
    /// - Returns: the clients and peers behind it.
    mutating func abandon() -> [Origin] {
        var origins = self.takeParked().map(\.origin) + self.takeAwaiting().map(\.origin)
        origins += self.changes.abandon().map(\.origin)
        for id in self.calls.ids(where: { _ in true }) {
            switch self.calls.remove(id)?.kind {
            case .operation(let origin, _, _), .fence(let origin, _, _): origins.append(origin)
            case .inquiry(let caller, _, _): origins.append(caller.origin)
            case .part, .feed, .question, .history, nil: break
            }
        }
        for id in self.coordinators.ids(where: { _ in true }) {
            if let origin = self.coordinators.remove(id)?.origin { origins.append(origin) }
        }
        return origins
    }

    func checkInvariants() -> [String] {
        var broken = BrokenInvariants()
        broken.add(self.calls.checkInvariants(), of: "calls")
        broken.add(self.coordinators.checkInvariants(), of: "coordinators")
        broken.add(self.pending.checkInvariants(), of: "pending")
        broken.expect(
            self.parked.count <= NodeLimits.requestsMax,
            "\(self.parked.count) requests are parked"
        )
        return broken.list
    }
}

/// Something asked of another node.
struct Call {
    enum Kind {
        /// An operation handed over; repeated elsewhere only while that cannot apply it twice.
        case operation(Origin, Operation, retryUntil: Instant)
        /// Part of an operation that spans partitions.
        case part(coordinator: UInt64, part: Int)
        /// Whether a new replica's region has the name free.
        indirect case inquiry(CatalogRequest, RegionID, until: Instant)
        /// Whether this region is still to get a replica.
        indirect case question(GlobalTableID)
        /// How far the catalog is committed; the operation is tried again once that is applied.
        case fence(Origin, Operation, retryUntil: Instant)
        /// Part of a batch for a global index or an heir.
        indirect case feed(FeedOrigin)
        /// One query of a stale read's lookup.
        case history(UInt64, part: Int)
    }

    var kind: Kind
    var node: NodeID
    var deadline: Instant
    /// The partition that is to do the work.
    var partition: PartitionID?
}
