public import Placement
public import Primitives

/// The bounds of moving.
public enum RingLimits {
    /// Replicas that are filled at once in a region: as many as one node sends snapshots.
    static let arrivalsMax = 4
    /// Moves under way, with those that cannot get on.
    static let movesMax = 256
    /// Preferred leaders that one command changes.
    static let shiftsMax = 64
    /// A node that is silent for longer is not waited for, nor is a move without a leader.
    public static let patience: Nanoseconds = .seconds(5)
    /// Commands of which nothing came are proposed again after this.
    static let retry: Nanoseconds = .seconds(1)
}

/// What the catalog's leader does while nodes come and go: it adopts layouts, admits nodes, begins
/// and ends moves, evens leaders out, and says when all is done.
///
/// All that it remembers may be forgotten: a new leader hears it again.
public struct RingRounds {
    /// How the region looks to the leader.
    public struct View {
        /// Nodes that answer and hold the catalog, itself among them.
        public var present: [NodeID]
        /// Nodes that have been silent for longer than ``RingLimits/patience``.
        public var absent: [NodeID]
        /// The catalog's voters, once they are committed.
        public var voters: [NodeID]?

        public init(present: [NodeID], absent: [NodeID], voters: [NodeID]?) {
            self.present = present
            self.absent = absent
            self.voters = voters
        }
    }

    /// What the leader of a moving group said last.
    private struct Word {
        var since: UInt64
        var isDone: Bool
        var heardAt: Instant
    }

    private var words: [PartitionID: Word] = [:]
    /// Nothing more is proposed until the catalog is another, or until then.
    private var proposed: (version: UInt64, until: Instant) = (0, .zero)

    public init() {}

    /// The leader of a group works on a move, or has committed its target.
    public mutating func heard(of move: Move, isDone: Bool, now: Instant) {
        self.words[move.partition] = Word(since: move.since, isDone: isDone, heardAt: now)
    }

    /// Whether a round has anything to look at.
    public static func isNeeded(_ catalog: Catalog, _ layout: ClusterLayout) -> Bool {
        !catalog.roster.isAtRest || layout.version > catalog.roster.layoutVersion
            || catalog.roster.entries.contains { $0.phase == .joining }
    }

    public mutating func round(
        _ catalog: Catalog,
        _ layout: ClusterLayout,
        _ view: View,
        now: Instant
    ) -> [RingCommand] {
        guard catalog.version != self.proposed.version || self.proposed.until <= now else {
            return []
        }
        self.listen(to: catalog.moves, now: now)
        let commands =
            Self.phaseChange(catalog, layout, view).map { [$0] } ?? self.steps(catalog, view, now)
        if !commands.isEmpty { self.proposed = (catalog.version, now + RingLimits.retry) }
        return commands
    }

    /// Keeps a word for every move and no other; one that is new is given time to be heard of.
    private mutating func listen(to moves: Moves, now: Instant) {
        let known = self.words
        self.words = [:]
        for move in moves.underWay {
            let word = known[move.partition].flatMap { $0.since == move.since ? $0 : nil }
            self.words[move.partition] =
                word ?? Word(since: move.since, isDone: false, heardAt: now)
        }
    }

    // MARK: Nodes

    private static func phaseChange(
        _ catalog: Catalog,
        _ layout: ClusterLayout,
        _ view: View
    ) -> RingCommand? {
        if layout.version > catalog.roster.layoutVersion {
            let members = layout.members.filter { $0.region == catalog.region }
            return .adopt(members.map { .init($0.onRing, $0.standing) }, layout: layout.version)
        }
        let entries = catalog.roster.entries
        let silent = entries.filter { $0.phase == .filling && view.absent.contains($0.node) }
        guard silent.isEmpty else { return .setBack(silent.map(\.node)) }
        let ready = entries.filter { $0.phase == .joining && view.present.contains($0.node) }
        return ready.isEmpty || Self.awaitsNodes(catalog, view) ? nil : .admit(ready.map(\.node))
    }

    /// Nodes that were added together come onto the ring together, or much would move twice.
    private static func awaitsNodes(_ catalog: Catalog, _ view: View) -> Bool {
        catalog.roster.entries.contains {
            $0.phase == .joining && !view.present.contains($0.node)
                && !view.absent.contains($0.node)
        }
    }

    // MARK: Partitions

    private func steps(_ catalog: Catalog, _ view: View, _ now: Instant) -> [RingCommand] {
        guard !catalog.roster.isAtRest else { return [] }
        var commands: [RingCommand] = []
        var room = RingLimits.arrivalsMax
        for move in catalog.moves.underWay {
            guard let word = self.words[move.partition] else { continue }
            let isStuck = move.target.contains { view.absent.contains($0.node) }
            if word.isDone {
                commands.append(.finish(move.partition, since: move.since))
            } else if let other = Self.otherTarget(of: move, catalog, view) {
                commands.append(.aim(move.partition, at: other, since: move.since))
            } else if !isStuck, now.since(word.heardAt) <= RingLimits.patience {
                room -= max(1, move.arriving.count)
            }
        }
        guard room > 0, !Self.awaitsNodes(catalog, view) else { return commands }
        let misplaced = catalog.misplaced
        for (partition, wanted) in misplaced where room > 0 && catalog.moves[partition.id] == nil {
            let target = Self.target(of: partition, wanted, catalog.roster, view)
            let arrivals = target.count { !partition.isReplicated(on: $0) }
            guard arrivals > 0 || target.count < partition.replicas.count,
                arrivals <= room || room == RingLimits.arrivalsMax
            else { continue }
            commands.append(.aim(partition.id, at: target, since: 0))
            room -= max(1, arrivals)
        }
        guard misplaced.isEmpty, catalog.moves.underWay.isEmpty else { return commands }
        // Preferred leaders are made even; only partitions that serve clients count.
        let serving = catalog.homes.flatMap(catalog.partitions(of:))
        let shifts = LeaderBalance.shifts(of: serving, limit: RingLimits.shiftsMax)
        guard shifts.isEmpty else { return [.prefer(shifts)] }
        let hasVoters = view.voters?.sorted() == catalog.roster.voters.sorted()
        return hasVoters ? [.rest(catalog.roster.changedAt)] : []
    }

    /// Where a move is to go instead, if it waits for a node that it can do without.
    private static func otherTarget(of move: Move, _ catalog: Catalog, _ view: View) -> [NodeID]? {
        let doubtful = move.target.map(\.node).filter {
            view.absent.contains($0) || !catalog.roster.isOnRing($0)
        }
        guard !doubtful.isEmpty, let partition = catalog.place(of: move.partition),
            let home = catalog.home(of: move.partition)
        else { return nil }
        let token = PartitionMap.placementToken(table: home, range: partition.range)
        let wanted = catalog.ring.replicas(for: token, count: catalog.roster.copies)
        let other = Self.target(of: partition, wanted, catalog.roster, view)
        return doubtful.allSatisfy(other.contains) ? nil : other
    }

    /// The nodes that the ring wants, as far as they can take a replica now; for the others those
    /// stay that have one, the living first.
    private static func target(
        of partition: PlacedPartition,
        _ wanted: [NodeID],
        _ roster: Roster,
        _ view: View
    ) -> [NodeID] {
        let holders = partition.replicas.map(\.node)
        var target = wanted.filter { holders.contains($0) || view.present.contains($0) }
        let others = holders.filter { !wanted.contains($0) }
        let staying =
            others.filter(view.present.contains) + others.filter { !view.present.contains($0) }
        target += staying.prefix(max(0, roster.copiesWanted - target.count))
        // Leadership changes hands only where it has to.
        guard let first = target.firstIndex(of: holders[0]) else { return target }
        return Array(target[first...] + target[..<first])
    }
}
