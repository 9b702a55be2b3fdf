public import Placement
public import Primitives

/// Limits on rebalancing.
public enum RebalanceLimits {
    /// Replicas that are filled at once in a region: as many as one node sends snapshots.
    static let arrivalsMax = 4
    /// The maximum number of in-flight moves, including stalled ones.
    static let movesMax = 256
    /// Preferred leaders that one command changes.
    static let shiftsMax = 64
    /// A node that is silent for longer is not waited for, nor is a move without a leader.
    public static let timeout: Nanoseconds = .seconds(5)
    /// The delay before a command that had no effect is proposed again.
    static let retry: Nanoseconds = .seconds(1)
}

/// Reconciles node membership and partition placement on the catalog's leader.
///
/// It adopts layouts, admits nodes, starts and finishes moves, and balances leaders. All state is
/// soft: a new leader rebuilds it from the reports.
public struct RingReconciler {
    /// The leader's view of the region's nodes.
    public struct NodeLiveness {
        /// The nodes that respond and hold the catalog, including the leader.
        public var present: [NodeID]
        /// The nodes that have been silent for longer than ``RebalanceLimits/timeout``.
        public var absent: [NodeID]
        /// The catalog's voters, once they are committed.
        public var voters: [NodeID]?

        public init(present: [NodeID], absent: [NodeID], voters: [NodeID]?) {
            self.present = present
            self.absent = absent
            self.voters = voters
        }
    }

    /// The latest report from the leader of a moving group.
    private struct MoveStatus {
        var since: UInt64
        var isDone: Bool
        var receivedAt: Instant
    }

    private var statuses: [PartitionID: MoveStatus] = [:]
    /// Suppresses proposals until the catalog's version changes or the deadline passes.
    private var proposed: (version: UInt64, until: Instant) = (0, .zero)

    public init() {}

    /// The leader of a group works on a move, or has committed its target.
    public mutating func recordProgress(of move: PartitionMove, isDone: Bool, now: Instant) {
        self.statuses[move.partition] = MoveStatus(
            since: move.since,
            isDone: isDone,
            receivedAt: now
        )
    }

    /// Whether there is anything to reconcile.
    public static func needsReconciling(_ catalog: Catalog, layout: ClusterLayout) -> Bool {
        !catalog.nodeList.isBalanced || layout.version > catalog.nodeList.layoutVersion
            || catalog.nodeList.entries.contains { $0.phase == .joining }
    }

    public mutating func reconcile(
        _ catalog: Catalog,
        layout: ClusterLayout,
        liveness view: NodeLiveness,
        now: Instant
    ) -> [RingCommand] {
        guard catalog.version != self.proposed.version || self.proposed.until <= now else {
            return []
        }
        self.syncMoveStatuses(with: catalog.moves, now: now)
        let commands =
            Self.nextMembershipCommand(catalog, layout: layout, liveness: view).map { [$0] }
            ?? self.planRebalance(catalog, liveness: view, now: now)
        if !commands.isEmpty { self.proposed = (catalog.version, now + RebalanceLimits.retry) }
        return commands
    }

    /// Keeps exactly one status per move, giving a new move a full timeout to report.
    private mutating func syncMoveStatuses(with moves: PartitionMoves, now: Instant) {
        let known = self.statuses
        self.statuses = [:]
        for move in moves.inFlight {
            let status = known[move.partition].flatMap { $0.since == move.since ? $0 : nil }
            self.statuses[move.partition] =
                status ?? MoveStatus(since: move.since, isDone: false, receivedAt: now)
        }
    }

    // MARK: Nodes

    private static func nextMembershipCommand(
        _ catalog: Catalog,
        layout: ClusterLayout,
        liveness view: NodeLiveness
    ) -> RingCommand? {
        if layout.version > catalog.nodeList.layoutVersion {
            let members = layout.members.filter { $0.region == catalog.region }
            return .adoptLayout(
                members.map { .init($0.ringMember, $0.state) },
                layout: layout.version
            )
        }
        let entries = catalog.nodeList.entries
        let silent = entries.filter { $0.phase == .filling && view.absent.contains($0.node) }
        guard silent.isEmpty else { return .revertToJoining(silent.map(\.node)) }
        let ready = entries.filter { $0.phase == .joining && view.present.contains($0.node) }
        return ready.isEmpty || Self.awaitsJoiningNodes(catalog, liveness: view)
            ? nil : .admit(ready.map(\.node))
    }

    /// Whether to wait for more joining nodes, because admitting them separately would move data
    /// twice.
    private static func awaitsJoiningNodes(_ catalog: Catalog, liveness view: NodeLiveness) -> Bool
    {
        catalog.nodeList.entries.contains {
            $0.phase == .joining && !view.present.contains($0.node)
                && !view.absent.contains($0.node)
        }
    }

    // MARK: Partitions

    private func planRebalance(_ catalog: Catalog, liveness view: NodeLiveness, now: Instant)
        -> [RingCommand]
    {
        guard !catalog.nodeList.isBalanced else { return [] }
        var commands: [RingCommand] = []
        var room = RebalanceLimits.arrivalsMax
        for move in catalog.moves.inFlight {
            guard let status = self.statuses[move.partition] else { continue }
            let isStuck = move.target.contains { view.absent.contains($0.node) }
            if status.isDone {
                commands.append(.finishMove(move.partition, since: move.since))
            } else if let other = Self.alternativeMoveTarget(
                of: move,
                catalog: catalog,
                liveness: view
            ) {
                commands.append(.setMoveTarget(move.partition, at: other, since: move.since))
            } else if !isStuck, now.since(status.receivedAt) <= RebalanceLimits.timeout {
                room -= max(1, move.arriving.count)
            }
        }
        guard room > 0, !Self.awaitsJoiningNodes(catalog, liveness: view) else { return commands }
        let misplaced = catalog.misplacedPartitions
        for (partition, wanted) in misplaced where room > 0 && catalog.moves[partition.id] == nil {
            let target = Self.chooseTargetNodes(
                for: partition,
                wanted: wanted,
                nodeList: catalog.nodeList,
                liveness: view
            )
            let arrivals = target.count { !partition.isReplicated(on: $0) }
            guard arrivals > 0 || target.count < partition.replicas.count,
                arrivals <= room || room == RebalanceLimits.arrivalsMax
            else { continue }
            commands.append(.setMoveTarget(partition.id, at: target, since: 0))
            room -= max(1, arrivals)
        }
        guard misplaced.isEmpty, catalog.moves.inFlight.isEmpty else { return commands }
        // Preferred leaders are made even; only partitions that serve clients count.
        let serving = catalog.tableAndIndexIDs.flatMap(catalog.partitions(of:))
        let shifts = LeaderBalancer.planTransfers(for: serving, limit: RebalanceLimits.shiftsMax)
        guard shifts.isEmpty else { return [.preferLeaders(shifts)] }
        let hasVoters = view.voters?.sorted() == catalog.nodeList.voters.sorted()
        return hasVoters ? [.finishRebalance(catalog.nodeList.changedAt)] : []
    }

    /// Where a move is to go instead, if it waits for a node that it can do without.
    private static func alternativeMoveTarget(
        of move: PartitionMove,
        catalog: Catalog,
        liveness view: NodeLiveness
    ) -> [NodeID]? {
        let unavailable = move.target.map(\.node).filter {
            view.absent.contains($0) || !catalog.nodeList.isOnRing($0)
        }
        guard !unavailable.isEmpty, let partition = catalog.placement(of: move.partition),
            let home = catalog.tableID(of: move.partition)
        else { return nil }
        let token = PartitionMap.placementToken(table: home, range: partition.range)
        let wanted = catalog.ring.replicas(for: token, count: catalog.nodeList.replicationFactor)
        let other = Self.chooseTargetNodes(
            for: partition,
            wanted: wanted,
            nodeList: catalog.nodeList,
            liveness: view
        )
        return unavailable.allSatisfy(other.contains) ? nil : other
    }

    /// Returns the desired nodes that can take a replica now, padded with current nodes, live ones
    /// first.
    private static func chooseTargetNodes(
        for partition: PlacedPartition,
        wanted: [NodeID],
        nodeList: RegionNodeList,
        liveness view: NodeLiveness
    ) -> [NodeID] {
        let holders = partition.replicas.map(\.node)
        var target = wanted.filter { holders.contains($0) || view.present.contains($0) }
        let others = holders.filter { !wanted.contains($0) }
        let staying =
            others.filter(view.present.contains) + others.filter { !view.present.contains($0) }
        target += staying.prefix(max(0, nodeList.desiredReplicaCount - target.count))
        // Leadership changes hands only where it has to.
        guard let first = target.firstIndex(of: holders[0]) else { return target }
        return Array(target[first...] + target[..<first])
    }
}
