public import Primitives

/// Tracks which nodes of the region are alive, and the leases between them.
///
/// One heartbeat exchange per pair of nodes serves all Raft groups that they share, so idle groups
/// cost nothing. By acknowledging a heartbeat, a node promises not to elect another leader for
/// ``FailoverTiming/lease`` in any group in which it follows the sender. A leader with such
/// promises from a majority may serve consistent reads locally (Ongaro's thesis §6.4.1, with one
/// lease per pair of nodes as in CockroachDB's node liveness).
///
/// Three rules make a node-level lease valid for each group. First, a follower that moves to a
/// higher term notifies its former leader on the same ordered stream before its next
/// acknowledgement. Second, a follower that declared its leader lost follows it again before
/// acknowledging its next heartbeat. Third, after a connection breaks, the leader counts a follower
/// only once it has acknowledged an append (`Replica.isLeadershipConfirmed`).
public struct PeerLiveness {
    /// The liveness state of another node in the region.
    public struct Peer {
        public let node: NodeID
        /// Whether the outbound connection is open; if it broke, the process has probably died.
        public var isConnected = false
        /// Whether the peer's connection to this node, which carries its responses, is open.
        var hasInboundConnection = false
        /// The time of the last sign of life from the peer.
        public var lastContact: Instant
        /// The expiry of the lease that the peer granted to this node.
        public var leaseUntil: Instant = .zero
        /// The expiry of the lease that this node granted to the peer.
        public var promisedUntil: Instant = .zero
        /// The time at which the peer last acknowledged a heartbeat.
        public var acknowledgedAt: Instant
        /// Whether the local replicas were notified that the peer is lost.
        public var isLost = false
        /// Whether a replica follows the lost peer again, because Raft messages preceded its
        /// heartbeat.
        var isFollowed = false
        /// The process ID (`boot`) of the last heartbeat, or zero before the first.
        public var boot: UInt64 = 0
        /// The time at which the peer last disconnected or was declared lost.
        var goneAt: Instant?
        /// The time since which the peer has sent heartbeats without restarting or being lost.
        public var aliveSince: Instant = .distantFuture
        /// Whether the peer is joining or leaving, so that its silence is not a failure.
        var isTransient = false
        /// The round trips of the last two heartbeats.
        fileprivate(set) var roundTrips: (last: Nanoseconds, previous: Nanoseconds) = (0, 0)

        /// The time that a message takes to reach the peer; one late heartbeat does not raise it.
        var oneWayDelay: Nanoseconds { min(self.roundTrips.last, self.roundTrips.previous) / 2 }
    }

    /// How a node came back.
    public enum RecoveryKind {
        case none
        /// The same process is back after a pause or a network partition.
        case returned
        /// The process restarted.
        ///
        /// It leads nothing, so the leases granted to it are void.
        case restarted
    }

    public private(set) var peers: [Peer]
    /// The time of the last heartbeat that requested no lease; responses up to it grant none.
    private var leaselessHeartbeatAt: Instant = .zero
    /// The end of the startup period without votes, which outlasts leases granted before a restart.
    private let quietUntil: Instant
    /// False if every process that could hold a lease from before the restart is dead.
    private var mayHavePromised = true
    private let bug: InjectedBug?

    public init(peers: [NodeID], now: Instant, bug: InjectedBug? = nil) {
        self.bug = bug
        self.peers = peers.map { Peer(node: $0, lastContact: now, acknowledgedAt: now) }
        self.quietUntil = now + FailoverTiming.lease
    }

    public subscript(node: NodeID) -> Peer? { self.peers.first { $0.node == node } }

    /// Adds a node that joined the region.
    mutating func addPeer(_ node: NodeID, now: Instant) {
        self.peers.append(Peer(node: node, lastContact: now, acknowledgedAt: now))
    }

    /// Sets the region's stable members; other nodes count only while they respond.
    public mutating func setStableMembers(_ isSettled: (NodeID) -> Bool) {
        for index in self.peers.indices {
            self.peers[index].isTransient = !isSettled(self.peers[index].node)
        }
    }

    /// Allows voting at once, because no holder of a lease from before the restart is alive.
    public mutating func skipStartupVoteDelay() { self.mayHavePromised = false }

    /// Records that this isolated node sent a heartbeat that requests no lease.
    public mutating func recordHeartbeatWithoutLease(now: Instant) {
        self.leaselessHeartbeatAt = now
    }

    /// Records a heartbeat from `node` and the lease that acknowledging it grants.
    ///
    /// - Returns: Whether the node has returned or restarted.
    public mutating func recordHeartbeat(from node: NodeID, boot: UInt64, now: Instant)
        -> RecoveryKind
    {
        var kind = RecoveryKind.none
        // An isolated node cannot lead. It gets a response but still counts as silent.
        guard boot != 0 else { return kind }
        self.updatePeer(node) { peer in
            if peer.isLost { kind = .returned }
            if peer.boot != 0 && peer.boot != boot { kind = .restarted }
            if peer.boot != boot || peer.isLost { peer.aliveSince = now }
            peer.boot = boot
            peer.lastContact = now
            peer.promisedUntil = now + FailoverTiming.lease
            peer.isLost = false
            peer.isFollowed = false
        }
        return kind
    }

    /// Records the response to the heartbeat sent at `sentAt`, and extends this node's lease.
    public mutating func recordHeartbeatResponse(from node: NodeID, sentAt: Instant, now: Instant) {
        let since = self.bug == .leaseFromArrival ? now : sentAt
        let isPromise = since > self.leaselessHeartbeatAt
        self.updatePeer(node) { peer in
            peer.lastContact = now
            peer.acknowledgedAt = now
            peer.hasInboundConnection = true
            peer.roundTrips = (now.since(sentAt), peer.roundTrips.last)
            guard isPromise else { return }
            let until = since + (FailoverTiming.lease - FailoverTiming.leaseMargin)
            peer.leaseUntil = max(peer.leaseUntil, until)
        }
    }

    /// Records that a local replica follows a leader on `node`.
    ///
    /// A lost node must be reported again if it goes silent before its next heartbeat. Otherwise
    /// the replica would never start an election.
    public mutating func markPeerAsLeaderHost(_ node: NodeID, now: Instant) {
        self.updatePeer(node) { peer in
            guard peer.isLost else { return }
            peer.isFollowed = true
            peer.lastContact = now
        }
    }

    public mutating func markConnected(_ node: NodeID) {
        self.updatePeer(node) { $0.isConnected = true }
    }

    /// Records that `node` opened its connection to this node.
    public mutating func markInboundConnected(_ node: NodeID) {
        self.updatePeer(node) { $0.hasInboundConnection = true }
    }

    public mutating func markDisconnected(_ node: NodeID, now: Instant) {
        self.updatePeer(node) { peer in
            peer.isConnected = false
            peer.hasInboundConnection = false
            peer.goneAt = now
        }
    }

    /// True while this node may not vote against, or campaign against, a leader on `leader`.
    public func hasGrantedLease(to leader: NodeID?, now: Instant) -> Bool {
        if now < self.quietUntil && self.mayHavePromised && self.peers.count > 0 { return true }
        guard let leader, let peer = self[leader] else { return false }
        return now < peer.promisedUntil
    }

    /// True while `node` follows this node in the groups in which it is confirmed.
    public func holdsLease(from node: NodeID, now: Instant) -> Bool {
        guard let peer = self[node] else { return false }
        return now < peer.leaseUntil
    }

    /// Returns the number of stable peers that have not acknowledged a recent heartbeat.
    public func unresponsiveCount(now: Instant) -> Int {
        self.peers.count {
            !$0.isTransient && now.since($0.acknowledgedAt) > FailoverTiming.failureTimeout
        }
    }

    /// Returns the peers that have not acknowledged a heartbeat within `span`.
    public func unresponsiveNodes(for span: Nanoseconds, now: Instant) -> [NodeID] {
        self.peers.filter { now.since($0.acknowledgedAt) > span }.map(\.node)
    }

    /// Returns whether this node lacks contact with a majority of its region.
    ///
    /// An isolated node may look healthy from outside but can do nothing that needs a quorum.
    public func isIsolated(now: Instant) -> Bool {
        let responsive = self.peers.count {
            now.since($0.acknowledgedAt) <= FailoverTiming.failureTimeout
        }
        return responsive + 1 <= self.unresponsiveCount(now: now)
    }

    /// Returns the nodes lost since the last call.
    ///
    /// A node is lost if it is silent for too long, or if it disconnected and its lease has
    /// expired.
    public mutating func detectLostNodes(now: Instant) -> [NodeID] {
        var lost: [NodeID] = []
        for index in self.peers.indices
        where !self.peers[index].isLost || self.peers[index].isFollowed {
            let peer = self.peers[index]
            let isSilent = now.since(peer.lastContact) > FailoverTiming.failureTimeout
            let isGone = !peer.isConnected && now >= peer.promisedUntil
            if now >= self.quietUntil, isGone || isSilent {
                self.peers[index].isLost = true
                self.peers[index].isFollowed = false
                self.peers[index].goneAt = now
                lost.append(peer.node)
            }
        }
        return lost
    }

    /// The last instant before ``detectLostNodes(now:)`` can report a node; nil if all are lost
    /// already.
    public var nextLoss: Instant? {
        var first = Instant.distantFuture
        for peer in self.peers where !peer.isLost || peer.isFollowed {
            first = min(first, peer.lastContact + FailoverTiming.failureTimeout)
            if !peer.isConnected { first = min(first, peer.promisedUntil) }
        }
        return first == .distantFuture ? nil : max(first, self.quietUntil)
    }

    /// Returns whether a live peer's latest heartbeat took longer than `roundTrip`.
    public func hasPeer(slowerThan roundTrip: Nanoseconds) -> Bool {
        self.peers.contains { !$0.isLost && $0.roundTrips.last > roundTrip }
    }

    public func isNodeLost(_ node: NodeID) -> Bool { self[node]?.isLost ?? false }

    /// Returns false if `node` is lost or has not acknowledged a recent heartbeat.
    ///
    /// Nodes of other regions are not monitored and always count as responsive.
    public func isResponsive(_ node: NodeID, now: Instant) -> Bool {
        guard let peer = self[node] else { return true }
        return !peer.isLost && now.since(peer.acknowledgedAt) <= FailoverTiming.failureTimeout
    }

    /// Returns whether `node` is responsive and has a connection on which to respond.
    ///
    /// A new process connects to its peers before they connect back. A write forwarded in between
    /// would be executed, but its response would be lost.
    func canReceiveRequests(_ node: NodeID, now: Instant) -> Bool {
        self[node]?.hasInboundConnection != false && self.isResponsive(node, now: now)
    }

    private mutating func updatePeer(_ node: NodeID, _ change: (inout Peer) -> Void) {
        guard let index = self.peers.firstIndex(where: { $0.node == node }) else { return }
        change(&self.peers[index])
    }
}
