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
        public var reshaping: RepartitionPlan
        public var cause: Repartition.Cause
    }

    public struct HotPartition: Equatable, Sendable {
        public var since: Instant
        /// The reason why it is not split although it has been hot long enough.
        public var blocker: SplitPoint.Blocker?
    }

    private struct Neighbours: Hashable {
        var left: PartitionID
        var right: PartitionID
    }

    /// The reports from the replicas of one partition.
    private struct ReportedState {
        var entries: [(node: NodeID, entry: PartitionLoadReport.Entry)] = []

        /// A lower bound on the load, since some replicas may not have reported.
        var load: LoadRate { self.entries.reduce(LoadRate()) { $0 + $1.entry.load } }
        var bytes: UInt64? { self.entries.compactMap(\.entry.bytes).max() }

        func isComplete(_ partition: PlacedPartition) -> Bool {
            partition.replicas.allSatisfy { replica in
                self.entries.contains { $0.node == replica.node }
            }
        }
    }

    /// The inputs of one decision round.
    private typealias Inputs = (
        standings: [PartitionID: ReportedState], catalog: Catalog, limits: SplitLimits, now: Instant
    )

    /// The limit on concurrent repartitions per region, each of which copies a partition.
    public static let inFlightMax = 2
    /// The number of periods for which a report stays valid.
    private static let freshPeriods: UInt64 = 3

    private var reports: [(node: NodeID, at: Instant, report: PartitionLoadReport)] = []
    public private(set) var hot: [PartitionID: HotPartition] = [:]
    private var coldSince: [Neighbours: Instant] = [:]

    public init() {}

    public mutating func record(_ report: PartitionLoadReport, from node: NodeID, now: Instant) {
        self.reports.removeAll { $0.node == node }
        self.reports.append((node, now, report))
    }

    /// Returns the splits and merges to start; call it once per period.
    public mutating func decide(_ catalog: Catalog, _ limits: SplitLimits, now: Instant)
        -> [Decision]
    {
        self.reports.removeAll { now.since($0.at) > Self.freshPeriods * limits.period }
        var states: [PartitionID: ReportedState] = [:]
        for (node, _, report) in self.reports {
            for entry in report.entries where catalog.map.serves(entry.partition) {
                states[entry.partition, default: ReportedState()].entries.append((node, entry))
            }
        }
        let inputs: Inputs = (states, catalog, limits, now)
        let wanted = self.splits(inputs) + self.merges(inputs)
        let room = max(0, Self.inFlightMax - catalog.lineage.inFlight.count)
        return Array(wanted.filter { catalog.rejection(of: $0.reshaping) == nil }.prefix(room))
    }

    private mutating func splits(_ inputs: Inputs) -> [Decision] {
        let (states, catalog, limits, now) = inputs
        let former = self.hot
        self.hot = [:]
        var decisions: [Decision] = []
        for (id, state) in states.sorted(by: { $0.key < $1.key }) {
            if limits.isReached(by: state.load) {
                let since = former[id]?.since ?? now
                self.hot[id] = HotPartition(since: since)
                switch now.since(since) >= limits.splitAfter
                    ? Self.splitPoint(of: id, state, catalog) : nil
                {
                case .at(let boundary):
                    decisions.append(Decision(reshaping: .split(id, at: boundary), cause: .heat))
                    continue
                case .blocked(let blocker): self.hot[id]?.blocker = blocker
                case nil: break
                }
            }
            guard state.bytes ?? 0 > limits.bytes,
                let middle = state.entries.compactMap(\.entry.middle).last
            else { continue }
            decisions.append(Decision(reshaping: .split(id, at: middle), cause: .size))
        }
        return decisions
    }

    private static func splitPoint(
        of id: PartitionID,
        _ state: ReportedState,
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
    private mutating func merges(_ inputs: Inputs) -> [Decision] {
        let (states, catalog, limits, now) = inputs
        let former = self.coldSince
        self.coldSince = [:]
        var decisions: [Decision] = []
        for home in Set(states.keys.compactMap { catalog.map.table(of: $0) }).sorted() {
            guard let table = catalog.table(home) ?? catalog.index(home)?.table else { continue }
            let partitions = catalog.partitions(of: home)
            guard partitions.count > table.partitionCount else { continue }
            let initialBoundaries = Set(KeyRange.splitEvenly(table.partitionCount).map(\.start))
            // One at a time, so that the count above is what the table will have.
            var isBusy = catalog.lineage.inFlight.contains { $0.table == home }
            for (left, right) in zip(partitions, partitions.dropFirst())
            where !initialBoundaries.contains(right.range.start) {
                guard let one = states[left.id], let other = states[right.id],
                    one.isComplete(left), other.isComplete(right),
                    let oneBytes = one.bytes, let otherBytes = other.bytes,
                    oneBytes + otherBytes < limits.bytes / SplitLimits.coldDivisor,
                    !limits.isReached(by: one.load + other.load, divisor: SplitLimits.coldDivisor)
                else { continue }
                let pair = Neighbours(left: left.id, right: right.id)
                let since = former[pair] ?? now
                self.coldSince[pair] = since
                guard now.since(since) >= limits.mergeAfter, !isBusy else { continue }
                decisions.append(Decision(reshaping: .merge(left.id, right.id), cause: .cold))
                isBusy = true
            }
        }
        return decisions
    }
}

extension SplitLimits {
    /// Whether reads or writes come to their limit, or to a part of it.
    func isReached(by load: LoadRate, divisor: UInt64 = 1) -> Bool {
        load.reads * divisor >= self.readUnits * 1_000
            || load.writes * divisor >= self.writeUnits * 1_000
    }
}
