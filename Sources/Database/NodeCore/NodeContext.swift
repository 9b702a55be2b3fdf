import Catalog
import DataModel
import DynamoAPI
import Expressions
import GlobalReplication
import Journaling
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups
import Throttling

/// The state that all components of a node share.
///
/// ``Node`` passes it to a component for the length of one call. Nothing in it refers to a
/// component, so a component can neither reach another's state nor re-enter the node.
struct NodeContext {
    var settings: NodeSettings
    /// This node's incarnation; nil while a node that lost its disk waits for a new one.
    var identity: ReplicaID?
    /// Storage, clocks, peers and randomness, which the replicas use too.
    var turn: EventLoopContext
    /// The Raft replicas on this node.
    var groups = RaftReplicaRegistry()
    /// The effects of the current step.
    var outbox = SideEffectQueue()
    /// The local copy of the region's catalog, which may lag behind the leader's.
    var catalog: Catalog
    var catalogLease = CatalogLease()
    var requests: InFlightRequests
    var admission: AdmissionController
    var timers: NodeTimers
    var drain = LeadershipDrain()
    var features = TableFeaturesInUse()

    /// The node that leads the region's catalog, as far as this node knows.
    var catalogLeader: NodeID? { self.groups[.catalog]?.leader?.node }

    /// Returns whether this node can act for the catalog without consulting its followers.
    func leadsCatalog(now: Instant) -> Bool {
        self.groups[.catalog]?.hasLeaderLease(self.turn.peers, now: now) ?? false
    }

    /// Whether this node knows the catalog's leader.
    var isReady: Bool { self.catalogLeader != nil }

    /// Proposes a command to the catalog's log, and returns whether Raft accepted it.
    @discardableResult
    mutating func proposeToCatalog(_ command: CatalogCommand, _ waiter: CatalogChangeRequester)
        -> Bool
    {
        guard let group = self.groups.catalog else { return false }
        if case .internalChange = waiter, group.waiterCount >= NodeLimits.catalogChangesMax {
            // The next reconciliation retries the change, so do not add it to a long queue.
            return false
        }
        if case .createTable(let table) = command, self.settings.spreadsNewTables {
            let nextIndex = group.logBounds.last.index.value + 1
            for filler in self.catalog.padding(before: table, nextIndex: nextIndex) {
                guard self.propose(filler, .internalChange, in: group) else { return false }
            }
        }
        return self.propose(command, waiter, in: group)
    }

    private mutating func propose(
        _ command: CatalogCommand,
        _ waiter: CatalogChangeRequester,
        in group: CatalogReplica
    ) -> Bool {
        let ticket = self.registerPendingResponse(.catalog(waiter))
        do throws(ProposalError) {
            try group.proposeCommand(command.encoded, ticket: ticket, &self.turn)
        } catch {
            self.requests.pending.remove(ticket.number)
            return false
        }
        return true
    }

    /// Returns the ID of the group's replica that the catalog assigns to this node, if any.
    func localReplicaID(of id: PartitionID) -> ReplicaID? {
        self.identity.flatMap { self.catalog.replica(of: id, on: $0) }
    }

    /// Whether the host is about to replace this node with a new one that knows none of its
    /// requests.
    var isReplaced: Bool { self.settings.incarnation == 0 && self.identity != nil }

    /// Excludes joining and leaving nodes, which may be permanently dead, from isolation checks.
    mutating func updateLivenessMembers() {
        self.turn.peers.liveness.setStableMembers {
            [nodeList = self.catalog.nodeList, outbox = self.outbox] in
            nodeList[$0]?.phase == .settled && outbox.isClusterMember($0)
        }
    }

    /// Whether the local catalog is current, so that a table missing from it does not exist.
    var isCatalogCurrent: Bool {
        self.requests.fencedVersion != nil || self.leadsCatalog(now: self.turn.now)
            || self.settings.bug == .staleMapAccepted
    }

    /// Returns whether an index may appear unreadable only because the local catalog is stale.
    func catalogMayBeStale(forIndex index: String?, of table: TableRecord) -> Bool {
        guard let index, table.options.localIndex(named: index) == nil else { return false }
        let status = table.options.globalIndex(named: index)?.status ?? .creating
        return status == .creating && !self.isCatalogCurrent
    }

    /// Records a storage error and returns the error for the client.
    ///
    /// The node stops after this turn, so that a healthy replica becomes leader.
    mutating func recordStoreFailure(_ error: StoreError) -> ServiceError {
        self.turn.failure = error
        return .internalServer
    }

    mutating func sendCapacityUpdates() {
        self.admission.capacity.sendCapacityUpdates(
            owner: self.catalogLeader,
            self.catalog,
            self.turn,
            &self.outbox
        )
    }

    mutating func handleCapacityUpdate(_ update: TokenBucketSyncMessage, from sender: NodeID) {
        let (owner, now) = (self.catalogLeader, self.turn.now)
        self.admission.capacity.receiveUpdate(
            update,
            from: sender,
            owner: owner,
            self.catalog,
            now: now
        )
    }

    /// Counts a transaction's outcome for each of its tables.
    mutating func countTransaction(_ response: OperationOutcome, of tables: [String], isWrite: Bool)
    {
        self.requests.transactions.recordOutcome(
            response,
            of: tables,
            isWrite: isWrite,
            self.catalog
        )
    }
}
