public import Primitives
public import Raft

/// What a replica begins from that is given everything anew.
public struct SnapshotBeginning: Equatable, Sendable {
    /// The items are as of this entry.
    public var applied: LogIndex
    public var members: Configuration
    public var membersIndex: LogIndex

    public init(applied: LogIndex, members: Configuration, membersIndex: LogIndex) {
        self.applied = applied
        self.members = members
        self.membersIndex = membersIndex
    }
}

/// A part of one group on its way to a replica that cannot be caught up from the log: first the
/// log, then the items as raw records in key order.
public struct SnapshotChunk: Equatable, Sendable {
    public struct Record: Equatable, Sendable {
        public var space: UInt8
        public var key: [UInt8]
        public var value: [UInt8]

        public init(space: UInt8, key: [UInt8], value: [UInt8]) {
            self.space = space
            self.key = key
            self.value = value
        }
    }

    public var group: PartitionID
    public var from: ReplicaID
    public var to: ReplicaID
    public var term: UInt64
    /// Where the sender's log begins: who has that much needs no snapshot.
    public var base: LogPosition
    public var stream: UInt64
    public var sequence: UInt64
    public var isLast: Bool
    /// In the first part only.
    public var beginning: SnapshotBeginning?
    /// The entry before ``entries``.
    public var previous: LogPosition
    public var entries: [Entry]
    public var records: [Record]

    public init(
        group: PartitionID,
        from: ReplicaID,
        to: ReplicaID,
        term: UInt64,
        base: LogPosition,
        stream: UInt64,
        sequence: UInt64,
        isLast: Bool,
        beginning: SnapshotBeginning? = nil,
        previous: LogPosition = .zero,
        entries: [Entry] = [],
        records: [Record]
    ) {
        self.group = group
        self.from = from
        self.to = to
        self.term = term
        self.base = base
        self.stream = stream
        self.sequence = sequence
        self.isLast = isLast
        self.beginning = beginning
        self.previous = previous
        self.entries = entries
        self.records = records
    }
}

/// A snapshot that a replica is receiving.
struct IncomingSnapshot {
    let from: ReplicaID
    let stream: UInt64
    let applied: LogIndex
    var next: UInt64
    var deadline: Instant
    /// Nothing more of it is taken in: the replica waits for the turn's commit to begin anew.
    var isGivenUp = false
}

/// Being given everything anew, record by record; the replica begins again from that.
extension GroupReplica {
    /// Takes in the next records of a snapshot.
    ///
    /// - Returns: whether the sender is to be told so.
    public func receive(_ chunk: SnapshotChunk, _ turn: inout Turn) -> Bool {
        guard !self.raft.isLeader, self.raft.term.value <= chunk.term else { return false }
        if let beginning = chunk.beginning {
            // What this replica acknowledged since the snapshot began may be what makes an entry
            // committed: as long as its log leads on from the leader's, nothing of it is erased.
            guard self.wantsSnapshot(at: chunk.base) else { return false }
            self.stored.install(beginning, behind: chunk.base)
            self.incoming = IncomingSnapshot(
                from: chunk.from,
                stream: chunk.stream,
                applied: beginning.applied,
                next: 0,
                deadline: turn.now
            )
        }
        guard let incoming = self.incoming, !incoming.isGivenUp, incoming.from == chunk.from,
            incoming.stream == chunk.stream, incoming.next == chunk.sequence
        else { return false }
        self.stored.append(chunk.entries)
        for record in chunk.records { self.stored.install(record) }
        self.incoming!.next += 1
        self.incoming!.deadline = turn.now + GroupTiming.snapshotPatience
        if chunk.isLast {
            self.stored.installed(through: incoming.applied)
            // The records can be read once this turn is committed; the group begins anew from them.
            turn.schedule.noteInstalled(self.id)
        }
        return true
    }

    private func wantsSnapshot(at position: LogPosition) -> Bool {
        if let incoming = self.incoming { return !incoming.isGivenUp }
        func ask(_ raft: inout Replica) -> Bool {
            raft.wantsSnapshot(at: position, self.stored.log)
        }
        return ask(&self.raft)
    }

    /// The snapshot under way will not be completed: once this turn is committed the replica begins
    /// anew, empty, and its leader finds out what it lacks.
    ///
    /// Until then it goes on being installed. What consensus remembers of its log is erased, and
    /// none of that may be acknowledged, applied or written.
    func abandonInstalling(_ turn: inout Turn) {
        guard let incoming = self.incoming, !incoming.isGivenUp else { return }
        self.incoming!.isGivenUp = true
        turn.schedule.noteInstalled(self.id)
    }

    /// The stream from a node was made anew: the rest of its snapshot is lost.
    public func senderReset(_ node: NodeID, _ turn: inout Turn) {
        if self.incoming?.from.node == node { self.abandonInstalling(&turn) }
    }

    /// Gives up a snapshot of which nothing more comes.
    public func expireSnapshot(_ turn: inout Turn) {
        guard let incoming = self.incoming, incoming.deadline <= turn.now else { return }
        self.abandonInstalling(&turn)
    }

    /// Goes on from where a former object for the same replica was: the promise to the leader
    /// outlives the snapshot that it sent.
    public func succeed(_ former: GroupReplica) {
        precondition(self.raft.term >= former.raft.term, "a term was forgotten")
        self.followed = former.followed
        self.followedTerm = former.followedTerm
        self.installs = former.installs &+ 1
    }
}
