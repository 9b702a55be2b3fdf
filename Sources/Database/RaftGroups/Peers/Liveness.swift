public import Primitives

/// Who of the region is alive, and which leases that gives.
///
/// One exchange of greetings per pair of nodes serves every Raft group that they share, so idle
/// groups cost nothing. A node that acknowledges a greeting promises, for every group in which it
/// follows the greeting node, to elect nobody else for ``NodeTiming/lease``; a leader whose
/// majority has promised may answer strong reads alone (Ongaro's thesis §6.4.1, with the lease held
/// per pair of nodes as in CockroachDB's node liveness).
///
/// Why a promise of a node can stand for a group: a follower that turns to a higher term tells its
/// former leader so on the same ordered stream, before its next acknowledgement; one that gave its
/// leader up for lost follows it again before it acknowledges its next greeting; when the stream
/// breaks, the leader counts the follower again only after it acknowledged an append
/// (`Replica.isConfirmed`).
public struct Liveness {
    /// What this node knows of one other node of its region.
    public struct Peer {
        public let node: NodeID
        /// The connection stands; a broken one means that the process is probably gone.
        public var isConnected = false
        /// Its stream to this node stands, too; without that no answer could come.
        var hasWayBack = false
        /// When this node last heard anything from it.
        public var heardAt: Instant
        /// Until when it promised to follow this node where it does.
        public var leaseUntil: Instant = .zero
        /// Until when this node promised to follow it.
        public var promisedUntil: Instant = .zero
        /// When it last showed that it hears this node.
        public var acknowledgedAt: Instant
        /// Followers were already told that it is lost.
        public var isLost = false
        /// It counts as lost and is followed again all the same: its messages arrive, and its first
        /// greeting does not yet.
        var isFollowed = false
        /// Which start of its process greeted last; zero before the first greeting.
        public var boot: UInt64 = 0
        /// When its connection broke last, or it was given up for lost.
        var goneAt: Instant?
        /// Since when it greets without a start or a loss between.
        public var greetedSince: Instant = .distantFuture
        /// It comes or goes: nothing is amiss while it is silent.
        var isPassing = false
    }

    /// How a node came back.
    public enum Return {
        case none
        /// It was lost, and its process lived on: it was paused or cut off.
        case returned
        /// Its process started anew. It leads nothing any more, so what was promised to it binds
        /// nobody.
        case restarted
    }

    public private(set) var peers: [Peer]
    /// When this node last greeted without a claim; what acknowledges that promises nothing.
    private var unclaimedAt: Instant = .zero
    /// A restarted node has forgotten its promises, so it keeps quiet for one lease.
    private let quietUntil: Instant
    /// False when all to whom its former process may have promised anything are dead too.
    private var mayHavePromised = true
    private let bug: Bug?

    public init(peers: [NodeID], now: Instant, bug: Bug? = nil) {
        self.bug = bug
        self.peers = peers.map { Peer(node: $0, heardAt: now, acknowledgedAt: now) }
        self.quietUntil = now + NodeTiming.lease
    }

    public subscript(node: NodeID) -> Peer? { self.peers.first { $0.node == node } }

    /// A node is new in the region.
    mutating func add(_ node: NodeID, now: Instant) {
        self.peers.append(Peer(node: node, heardAt: now, acknowledgedAt: now))
    }

    /// Says on which nodes the region rests; the others count only while they answer.
    public mutating func rely(on isSettled: (NodeID) -> Bool) {
        for place in self.peers.indices {
            self.peers[place].isPassing = !isSettled(self.peers[place].node)
        }
    }

    /// No process lives that this node's former one has promised anything.
    public mutating func forgoQuiet() { self.mayHavePromised = false }

    /// This node is isolated and greets without a claim: it asks for answers, for no promise.
    public mutating func greetedWithoutClaim(now: Instant) { self.unclaimedAt = now }

    /// A greeting of `node` arrived: what the acknowledgement sent now promises.
    ///
    /// - Returns: what the greeting tells beyond that the node lives.
    public mutating func greeted(by node: NodeID, boot: UInt64, now: Instant) -> Return {
        var kind = Return.none
        // A node that nobody hears cannot lead: it is answered, and otherwise counts as silent.
        guard boot != 0 else { return kind }
        self.update(node) { peer in
            if peer.isLost { kind = .returned }
            if peer.boot != 0 && peer.boot != boot { kind = .restarted }
            if peer.boot != boot || peer.isLost { peer.greetedSince = now }
            peer.boot = boot
            peer.heardAt = now
            peer.promisedUntil = now + NodeTiming.lease
            peer.isLost = false
            peer.isFollowed = false
        }
        return kind
    }

    /// `node` acknowledged the greeting that left at `sentAt`.
    public mutating func acknowledged(by node: NodeID, sentAt: Instant, now: Instant) {
        let since = self.bug == .leaseFromArrival ? now : sentAt
        let isPromise = since > self.unclaimedAt
        self.update(node) { peer in
            peer.heardAt = now
            peer.acknowledgedAt = now
            peer.hasWayBack = true
            guard isPromise else { return }
            let until = since + (NodeTiming.lease - NodeTiming.leaseMargin)
            peer.leaseUntil = max(peer.leaseUntil, until)
        }
    }

    /// A group here follows a leader on `node`.
    ///
    /// If that counts as lost, it is lost once more when it falls silent before it greets: nobody
    /// else would look for another leader.
    public mutating func followed(_ node: NodeID, now: Instant) {
        self.update(node) { peer in
            guard peer.isLost else { return }
            peer.isFollowed = true
            peer.heardAt = now
        }
    }

    public mutating func connected(_ node: NodeID) { self.update(node) { $0.isConnected = true } }

    /// `node` has opened its stream to this one.
    public mutating func heard(_ node: NodeID) { self.update(node) { $0.hasWayBack = true } }

    public mutating func disconnected(_ node: NodeID, now: Instant) {
        self.update(node) { peer in
            peer.isConnected = false
            peer.hasWayBack = false
            peer.goneAt = now
        }
    }

    /// True while this node may not vote against, or campaign against, a leader on `leader`.
    public func isPromised(to leader: NodeID?, now: Instant) -> Bool {
        if now < self.quietUntil && self.mayHavePromised && self.peers.count > 0 { return true }
        guard let leader, let peer = self[leader] else { return false }
        return now < peer.promisedUntil
    }

    /// True while `node` follows this node in the groups in which it is confirmed.
    public func holdsLease(from node: NodeID, now: Instant) -> Bool {
        guard let peer = self[node] else { return false }
        return now < peer.leaseUntil
    }

    /// How many of the region's other settled nodes do not show that they hear this one.
    public func unheardCount(now: Instant) -> Int {
        self.peers.count { !$0.isPassing && now.since($0.acknowledgedAt) > NodeTiming.silence }
    }

    /// The nodes that have not shown for so long that they hear this one.
    public func silentNodes(for span: Nanoseconds, now: Instant) -> [NodeID] {
        self.peers.filter { now.since($0.acknowledgedAt) > span }.map(\.node)
    }

    /// True while no majority of the region's nodes shows that it hears this one: nothing that
    /// needs the others can be done here, though it may look alive from outside.
    public func isIsolated(now: Instant) -> Bool {
        let heard = self.peers.count { now.since($0.acknowledgedAt) <= NodeTiming.silence }
        return heard + 1 <= self.unheardCount(now: now)
    }

    /// Nodes that are lost since the last call: silent too long, or their connection broke and the
    /// promise to them ran out.
    public mutating func newlyLost(now: Instant) -> [NodeID] {
        var lost: [NodeID] = []
        for index in self.peers.indices
        where !self.peers[index].isLost || self.peers[index].isFollowed {
            let peer = self.peers[index]
            let isSilent = now.since(peer.heardAt) > NodeTiming.silence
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

    /// The last instant before ``newlyLost(now:)`` can report a node; nil if all are lost already.
    public var nextLoss: Instant? {
        var first = Instant.distantFuture
        for peer in self.peers where !peer.isLost || peer.isFollowed {
            first = min(first, peer.heardAt + NodeTiming.silence)
            if !peer.isConnected { first = min(first, peer.promisedUntil) }
        }
        return first == .distantFuture ? nil : max(first, self.quietUntil)
    }

    public func isLost(_ node: NodeID) -> Bool { self[node]?.isLost ?? false }

    /// False once `node` has been silent for too long, or has not shown for as long that it hears
    /// this node: what is asked of it will hardly be answered.
    ///
    /// Other regions are not watched.
    public func answers(_ node: NodeID, now: Instant) -> Bool {
        guard let peer = self[node] else { return true }
        return !peer.isLost && now.since(peer.acknowledgedAt) <= NodeTiming.silence
    }

    /// Whether it ``answers(_:now:)``, and has a way to.
    ///
    /// A node that has just started reaches the others before they reach it. A write that it passed
    /// on meanwhile would be carried out, and nobody could say so.
    func mayBeAsked(_ node: NodeID, now: Instant) -> Bool {
        self[node]?.hasWayBack != false && self.answers(node, now: now)
    }

    private mutating func update(_ node: NodeID, _ change: (inout Peer) -> Void) {
        guard let index = self.peers.firstIndex(where: { $0.node == node }) else { return }
        change(&self.peers[index])
    }
}
