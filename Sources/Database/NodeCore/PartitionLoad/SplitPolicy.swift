public import Catalog
import DataModel
import Placement
public import Primitives

/// Decides on the catalog leader which partitions to split or merge automatically.
///
/// It uses only recent reports and persists nothing. A new leader collects reports again and
/// restarts the hot and cold timers.
public struct SplitPolicy {
    public struct Decision: Equatable, Sendable {
        public var plan: RepartitionPlan
        public var cause: Repartition.Cause
    }

    public struct HotPartition: Equatable, Sendable {
        public var since: Instant
        /// The reason why it is not split although it has been hot long enough.
        public var blocker: SplitPoint.UnsplittableReason?
    }

    private struct AdjacentPartitions: Hashable {
        var left: PartitionID
        var right: PartitionID
    }

    /// The reports from the replicas of one partition.
    private struct ReportedLoad {
        var entries: [(node: NodeID, entry: PartitionLoadReport.Entry)] = []

        /// A lower bound on the load, since some replicas may not have reported.
        var load: LoadRate { self.entries.reduce(LoadRate()) { $0 + $1.entry.load } }
        var bytes: UInt64? { self.entries.compactMap(\.entry.bytes).max() }

        func coversAllReplicas(of partition: PlacedPartition) -> Bool {
            partition.replicas.allSatisfy { replica in
                self.entries.contains { $0.node == replica.node }
            }
        }
    }

    /// The inputs of one decision round.
    private typealias DecisionInputs = (
        standings: [PartitionID: ReportedLoad], catalog: Catalog, limits: PartitionSplitLimits,
        now: Instant
    )

    /// The limit on concurrent repartitions per region, each of which copies a partition.
    public static let inFlightMax = 2
    /// The number of periods for which a report stays valid.
    private static let freshPeriods: UInt64 = 3

    private var reports: [(node: NodeID, at: Instant, report: PartitionLoadReport)] = []
    public private(set) var hotPartitions: [PartitionID: HotPartition] = [:]
    private var coldSince: [AdjacentPartitions: Instant] = [:]

    public init() {}

    public mutating func recordLoadReport(
        _ report: PartitionLoadReport,
        from node: NodeID,
        now: Instant
    ) {
        self.reports.removeAll { $0.node == node }
        self.reports.append((node, now, report))
    }

    /// Returns the splits and merges to start; call it once per period.
    public mutating func planRepartitions(
        _ catalog: Catalog,
        _ limits: PartitionSplitLimits,
        now: Instant
    )
        -> [Decision]
    {
        self.reports.removeAll { now.since($0.at) > Self.freshPeriods * limits.period }
        var states: [PartitionID: ReportedLoad] = [:]
        for (node, _, report) in self.reports {
            for entry in report.entries where catalog.map.isServing(entry.partition) {
                states[entry.partition, default: ReportedLoad()].entries.append((node, entry))
            }
        }
        let inputs: DecisionInputs = (states, catalog, limits, now)
        let wanted = self.planSplits(inputs) + self.planMerges(inputs)
        let room = max(0, Self.inFlightMax - catalog.lineage.inFlight.count)
        return Array(
            wanted.filter { catalog.repartitionRejection(for: $0.plan) == nil }.prefix(room)
        )
    }

    private mutating func planSplits(_ inputs: DecisionInputs) -> [Decision] {
        let (states, catalog, limits, now) = inputs
        let former = self.hotPartitions
        self.hotPartitions = [:]
        var decisions: [Decision] = []
        for (id, state) in states.sorted(by: { $0.key < $1.key }) {
            if limits.isReached(by: state.load) {
                let since = former[id]?.since ?? now
                self.hotPartitions[id] = HotPartition(since: since)
                switch now.since(since) >= limits.splitAfter
                    ? Self.chooseSplitPoint(of: id, state, catalog) : nil
                {
                case .at(let boundary):
                    decisions.append(Decision(plan: .split(id, at: boundary), cause: .heat))
                    continue
                case .blocked(let blocker): self.hotPartitions[id]?.blocker = blocker
                case nil: break
                }
            }
            guard state.bytes ?? 0 > limits.bytes,
                let middle = state.entries.compactMap(\.entry.midpoint).last
            else { continue }
            decisions.append(Decision(plan: .split(id, at: middle), cause: .size))
        }
        return decisions
    }

    private static func chooseSplitPoint(
        of id: PartitionID,
        _ state: ReportedLoad,
        _ catalog: Catalog
    ) -> SplitPoint {
        let table = catalog.map.table(of: id).flatMap { catalog.table($0) }
        return SplitPoint(
            state.entries.map { .init($1.keys, weight: $1.load.reads + $1.load.writes) },
            keepsCollections: table?.options.locals.isEmpty == false,
            isChronological: true
        )
    }

    /// Returns merges that undo unneeded splits, keeping the table's initial boundaries.
    ///
    /// The cold timer starts no earlier than the first report, so the children of a recent split,
    /// including a manual one, wait the full period.
    private mutating func planMerges(_ inputs: DecisionInputs) -> [Decision] {
        let (states, catalog, limits, now) = inputs
        let former = self.coldSince
        self.coldSince = [:]
        var decisions: [Decision] = []
        for home in Set(states.keys.compactMap { catalog.map.table(of: $0) }).sorted() {
            guard let table = catalog.table(home) ?? catalog.findGlobalIndex(home)?.table else {
                continue
            }
            let partitions = catalog.partitions(of: home)
            guard partitions.count > table.partitionCount else { continue }
            let initialBoundaries = Set(KeyRange.splitEvenly(table.partitionCount).map(\.start))
            // One at a time, so that the count above is what the table will have.
            var isBusy = catalog.lineage.inFlight.contains { $0.table == home }
            for (left, right) in zip(partitions, partitions.dropFirst())
            where !initialBoundaries.contains(right.range.start) {
                guard let one = states[left.id], let other = states[right.id],
                    one.coversAllReplicas(of: left), other.coversAllReplicas(of: right),
                    let oneBytes = one.bytes, let otherBytes = other.bytes,
                    oneBytes + otherBytes < limits.bytes / PartitionSplitLimits.coldDivisor,
                    !limits.isReached(
                        by: one.load + other.load,
                        divisor: PartitionSplitLimits.coldDivisor
                    )
                else { continue }
                let pair = AdjacentPartitions(left: left.id, right: right.id)
                let since = former[pair] ?? now
                self.coldSince[pair] = since
                guard now.since(since) >= limits.mergeAfter, !isBusy else { continue }
                decisions.append(Decision(plan: .merge(left.id, right.id), cause: .cold))
                isBusy = true
            }
        }
        return decisions
    }
}

extension PartitionSplitLimits {
    /// Returns whether reads or writes reach their limit divided by `divisor`.
    func isReached(by load: LoadRate, divisor: UInt64 = 1) -> Bool {
        load.reads * divisor >= self.readUnits * 1_000
            || load.writes * divisor >= self.writeUnits * 1_000
    }
}
