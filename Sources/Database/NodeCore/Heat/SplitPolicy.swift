public import Catalog
import DataModel
import Placement
public import Primitives

/// Decides at the leader of the catalog which partitions split and merge by themselves.
///
/// It goes by what nodes have reported of late. All of that may be forgotten: a new leader hears it
/// again, and counts anew for how long a partition has been hot or cold.
public struct SplitPolicy {
    public struct Decision: Equatable, Sendable {
        public var reshaping: Reshaping
        public var cause: Succession.Cause
    }

    /// A partition that is hot.
    public struct Hot: Equatable, Sendable {
        public var since: Instant
        /// Why it is not split although it has been for long enough.
        public var obstacle: SplitPoint.Obstacle?
    }

    private struct Neighbours: Hashable {
        var left: PartitionID
        var right: PartitionID
    }

    /// What the replicas of one partition have said.
    private struct Standing {
        var entries: [(node: NodeID, entry: HeatReport.Entry)] = []

        /// At least: not all may have been heard.
        var heat: Heat { self.entries.reduce(Heat()) { $0 + $1.entry.heat } }
        var bytes: UInt64? { self.entries.compactMap(\.entry.bytes).max() }

        func isWhole(_ partition: PlacedPartition) -> Bool {
            partition.replicas.allSatisfy { replica in
                self.entries.contains { $0.node == replica.node }
            }
        }
    }

    /// What one round goes by.
    private typealias Sight = (
        standings: [PartitionID: Standing], catalog: Catalog, limits: SplitLimits, now: Instant
    )

    /// It begins nothing while a region has so many successions under way: each copies a partition.
    public static let underWayMax = 2
    /// A report counts for so many periods.
    private static let freshPeriods: UInt64 = 3

    private var reports: [(node: NodeID, at: Instant, report: HeatReport)] = []
    public private(set) var hot: [PartitionID: Hot] = [:]
    private var coldSince: [Neighbours: Instant] = [:]

    public init() {}

    public mutating func take(_ report: HeatReport, from node: NodeID, now: Instant) {
        self.reports.removeAll { $0.node == node }
        self.reports.append((node, now, report))
    }

    /// What is to be begun now; to be asked once a period.
    public mutating func round(_ catalog: Catalog, _ limits: SplitLimits, now: Instant)
        -> [Decision]
    {
        self.reports.removeAll { now.since($0.at) > Self.freshPeriods * limits.period }
        var standings: [PartitionID: Standing] = [:]
        for (node, _, report) in self.reports {
            for entry in report.entries where catalog.map.serves(entry.partition) {
                standings[entry.partition, default: Standing()].entries.append((node, entry))
            }
        }
        let sight: Sight = (standings, catalog, limits, now)
        let wanted = self.splits(sight) + self.merges(sight)
        let room = max(0, Self.underWayMax - catalog.lineage.underWay.count)
        return Array(wanted.filter { catalog.refusal(of: $0.reshaping) == nil }.prefix(room))
    }

    private mutating func splits(_ sight: Sight) -> [Decision] {
        let (standings, catalog, limits, now) = sight
        let former = self.hot
        self.hot = [:]
        var decisions: [Decision] = []
        for (id, standing) in standings.sorted(by: { $0.key < $1.key }) {
            if limits.isReached(by: standing.heat) {
                let since = former[id]?.since ?? now
                self.hot[id] = Hot(since: since)
                switch now.since(since) >= limits.splitAfter
                    ? Self.point(of: id, standing, catalog) : nil
                {
                case .at(let boundary):
                    decisions.append(Decision(reshaping: .split(id, at: boundary), cause: .heat))
                    continue
                case .nowhere(let obstacle): self.hot[id]?.obstacle = obstacle
                case nil: break
                }
            }
            guard standing.bytes ?? 0 > limits.bytes,
                let middle = standing.entries.compactMap(\.entry.middle).last
            else { continue }
            decisions.append(Decision(reshaping: .split(id, at: middle), cause: .size))
        }
        return decisions
    }

    private static func point(
        of id: PartitionID,
        _ standing: Standing,
        _ catalog: Catalog
    ) -> SplitPoint {
        let table = catalog.map.table(of: id).flatMap { catalog.table($0) }
        return SplitPoint(
            standing.entries.map { .init($1.keys, weight: $1.heat.reads + $1.heat.writes) },
            keepsCollections: table?.options.locals.isEmpty == false,
            isInTime: true
        )
    }

    /// Takes back splits that are not needed any more; what a table was born with stays.
    ///
    /// Neighbours count as cold from when they were first heard of, so those that a split has just
    /// made, by hand too, are left alone for as long as any others.
    private mutating func merges(_ sight: Sight) -> [Decision] {
        let (standings, catalog, limits, now) = sight
        let former = self.coldSince
        self.coldSince = [:]
        var decisions: [Decision] = []
        for home in Set(standings.keys.compactMap { catalog.map.table(of: $0) }).sorted() {
            guard let table = catalog.table(home) ?? catalog.index(home)?.table else { continue }
            let partitions = catalog.partitions(of: home)
            guard partitions.count > table.partitionCount else { continue }
            let born = Set(KeyRange.splitEvenly(table.partitionCount).map(\.start))
            // One at a time, so that the count above is what the table will have.
            var isBusy = catalog.lineage.underWay.contains { $0.home == home }
            for (left, right) in zip(partitions, partitions.dropFirst())
            where !born.contains(right.range.start) {
                guard let one = standings[left.id], let other = standings[right.id],
                    one.isWhole(left), other.isWhole(right),
                    let oneBytes = one.bytes, let otherBytes = other.bytes,
                    oneBytes + otherBytes < limits.bytes / SplitLimits.coldDivisor,
                    !limits.isReached(by: one.heat + other.heat, divisor: SplitLimits.coldDivisor)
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
    func isReached(by heat: Heat, divisor: UInt64 = 1) -> Bool {
        heat.reads * divisor >= self.readUnits * 1_000
            || heat.writes * divisor >= self.writeUnits * 1_000
    }
}
