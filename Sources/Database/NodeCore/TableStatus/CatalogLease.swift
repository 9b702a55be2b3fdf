import Catalog
import DynamoAPI
import Primitives
import Raft
import RaftGroups

/// Limits how long a node resolves table names without contact with the catalog's leader.
///
/// The leader removes a table only after each node has learned of the deletion or has lost its
/// lease. A node with a lease therefore never confuses a deleted table with a new one of the same
/// name. The leader's heartbeat responses extend a lease. Once it has expired, the node must query
/// the leader's version and catch up with it.
///
/// While most voters are dead, a node serves without a lease, so that its data stays readable. It
/// may have missed a deletion, so it warns, and rejects the tables that a peer knows to be deleted.
struct CatalogLease {
    /// The length of a lease, which outlasts the election of a new leader.
    static let duration: Nanoseconds = .seconds(2)
    /// The time after which a silent node has no lease, even one from a deposed leader.
    static let revocationTime = Self.duration + .seconds(1)
    /// The time between queries of the peers' tables, several of which precede a waiver.
    fileprivate static let peerQueryInterval: Nanoseconds = .milliseconds(250)

    fileprivate var expiresAt = Instant.zero
    /// The version that the local catalog must reach for the lease to be valid.
    fileprivate var requiredVersion: UInt64 = 0
    fileprivate var isQuerying = false
    /// Whether no lease is needed, because most voters are dead and the catalog cannot change.
    fileprivate var isWaived = false
    fileprivate var quorumDeadSince: Instant?
    fileprivate var nextPeerQueryAt = Instant.zero
    /// The tables of the local catalog that a peer's newer catalog has deleted.
    private(set) var missedDeletions: Set<TableID> = []
    /// The time of the last join request of each node that has lost its disk.
    private(set) var joinRequests: [NodeID: Instant] = [:]
    /// The time since which this node has led the catalog.
    fileprivate(set) var leadsSince: Instant?

    mutating func require(version: UInt64) {
        self.requiredVersion = max(self.requiredVersion, version)
    }

    mutating func recordJoinRequest(from node: NodeID, now: Instant) {
        self.joinRequests[node] = now
    }

    /// Handles the response to a query of the leader's version, which is nil if the call failed.
    mutating func record(_ response: ForwardedResponse?, sentAt: Instant) {
        self.isQuerying = false
        guard case .http(_, _, let body)? = response,
            let version = (try? TableStatusReport(decoding: body))?.leaderVersion
        else { return }
        self.require(version: version)
        self.extend(from: sentAt)
    }

    /// Handles a peer's list of its tables.
    mutating func recordPeerTables(_ response: ForwardedResponse, local catalog: Catalog) {
        guard case .http(_, _, let body) = response,
            let tables = (try? TableStatusReport(decoding: body))?.tables,
            tables.version > catalog.version
        else { return }
        self.missedDeletions.formUnion(Set(catalog.tables.map(\.id)).subtracting(tables.ids))
    }

    fileprivate mutating func removeAppliedDeletions(_ catalog: Catalog) {
        self.missedDeletions = self.missedDeletions.filter(catalog.isTableServing)
    }

    fileprivate mutating func extend(from start: Instant) {
        self.expiresAt = max(self.expiresAt, start + Self.duration)
    }
}

extension NodeContext {
    /// Whether no table that serves in the local catalog can have been removed.
    @inline(__always) var holdsCatalogLease: Bool {
        self.turn.now < self.catalogLease.expiresAt
            && self.catalog.version >= self.catalogLease.requiredVersion
            || self.catalogLease.isWaived || self.settings.bug == .catalogLeaseIgnored
    }

    /// Whether this node leads the catalog, even if its links are too slow for a leader lease.
    var isActiveCatalogLeader: Bool {
        self.groups[.catalog]?.isActiveLeader(self.turn.peers, now: self.turn.now) == true
    }

    /// Returns whether a node without a catalog lease must hold an operation.
    ///
    /// If every node has every partition, each partition's majority includes a node that learns of
    /// a deletion and stops the leader. The operation can then go to that leader. While a small
    /// region grows, its new nodes do not have every partition yet.
    func needsCatalogLease(for operation: Operation, from origin: OperationOrigin) -> Bool {
        guard case .client = origin, !self.leadsCatalog(now: self.turn.now) else { return false }
        let isEverywhere =
            self.catalog.nodeList.isBalanced
            && self.catalog.replicas.count <= self.catalog.nodeList.desiredReplicaCount
        return !isEverywhere && !operation.tableNames.isEmpty
    }

    /// Rejects an operation on a table whose deletion this node has missed.
    ///
    /// The name may belong to a new table, so the error does not report it as missing.
    func checkMissedDeletions(for operation: Operation) throws(ServiceError) {
        guard !self.catalogLease.missedDeletions.isEmpty else { return }
        for name in operation.tableNames {
            guard let table = self.catalog.table(named: name),
                self.catalogLease.missedDeletions.contains(table.id)
            else { continue }
            throw ServiceError(
                .internalServer,
                "Internal server error: this node missed the deletion of table \(name). Bring "
                    + "the region's other nodes back, so that it can catch up"
            )
        }
    }

    /// Extends or reacquires a follower's lease when `node` acknowledges a heartbeat.
    mutating func renewCatalogLease(acknowledgedBy node: NodeID, sentAt: Instant) {
        if self.catalog.tables.isEmpty { return self.catalogLease.extend(from: sentAt) }
        guard node == self.catalogLeader else { return }
        if self.turn.now < self.catalogLease.expiresAt {
            self.catalogLease.extend(from: sentAt)
        } else if !self.catalogLease.isQuerying {
            self.catalogLease.isQuerying = true
            let kind = PeerCall.Kind.catalogLease(sentAt: self.turn.now)
            TableStatusQuery(subject: .catalog).send(to: node, as: kind, &self)
        }
    }

    /// Extends the leader's own lease, and waives the lease while most voters are dead.
    ///
    /// A dead process closes its connections, whereas a network partition leaves them open.
    mutating func updateCatalogLease() {
        let now = self.turn.now
        var lease = self.catalogLease
        defer { self.catalogLease = lease }
        lease.leadsSince = self.isActiveCatalogLeader ? lease.leadsSince ?? now : nil
        if lease.leadsSince != nil, now < lease.expiresAt || self.leadsCatalog(now: now) {
            lease.extend(from: now)
        } else if let since = lease.leadsSince, now.since(since) >= CatalogLease.duration,
            self.turn.peers.liveness.unresponsiveCount(now: now) == 0
        {
            // The links are too slow for a leader lease.
            lease.extend(from: now)
        }
        let voters = self.groups[.catalog]?.members.voters.map(\.node) ?? []
        let alive = voters.count { node in
            let hasDisk = lease.joinRequests[node].map { now.since($0) > .seconds(1) } ?? true
            return node == self.settings.id || self.turn.peers.isConnected(to: node) && hasDisk
        }
        let isDead = !voters.isEmpty && alive <= voters.count / 2
        lease.quorumDeadSince = isDead ? lease.quorumDeadSince ?? now : nil
        // A process that has just started has no connections yet.
        lease.isWaived = lease.quorumDeadSince.map { now.since($0) >= .seconds(1) } ?? false
        if lease.isWaived, !self.catalogLease.isWaived, self.settings.logsOutages,
            !self.catalog.tables.isEmpty
        {
            let text =
                "warning: this node may serve deleted tables until most catalog voters return"
            self.outbox.addEffect(.logWarning(text))
        }
        if !lease.missedDeletions.isEmpty { lease.removeAppliedDeletions(self.catalog) }
        guard isDead, lease.nextPeerQueryAt <= now, !self.catalog.tables.isEmpty else { return }
        lease.nextPeerQueryAt = now + CatalogLease.peerQueryInterval
        for node in self.turn.peers.liveness.peers.map(\.node)
        where self.turn.peers.isReachable(node, now: now) {
            TableStatusQuery(subject: .tables).send(to: node, as: .peerTables, &self)
        }
    }
}
