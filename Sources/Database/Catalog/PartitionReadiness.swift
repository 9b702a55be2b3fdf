import Placement
import Primitives

/// The readiness reports of partitions whose table or index is being created, backfilled or left.
///
/// Partitions repeat their reports to the catalog's leader. Reports expire, because a partition may
/// since have lost its quorum.
struct PartitionReadiness {
    private struct ReportState {
        var partition: PartitionID
        var receivedAt: Instant?
        /// The start of the uninterrupted polling whose latest check was at `checkedAt`.
        var awaitedSince: Instant
        var checkedAt: Instant
    }

    private struct ReplicaLossReport {
        var partition: PartitionID
        var node: NodeID
        var receivedAt: Instant
    }

    private var statuses: [TableID: [ReportState]] = [:]
    private var losses: [TableID: [ReplicaLossReport]] = [:]

    /// The tables and indexes that have reports.
    var tables: [TableID] { Array(self.statuses.keys) + Array(self.losses.keys) }

    /// Records that a partition is ready for the table or index `id`.
    ///
    /// - Returns: whether there was no fresh report before.
    mutating func recordReady(_ partition: PartitionID, for id: TableID, now: Instant) -> Bool {
        let index = self.findOrAddReportState(of: partition, in: id, now: now)
        let before = self.statuses[id]![index].receivedAt
        self.statuses[id]![index].receivedAt = now
        return !Self.isReportFresh(before, now: now)
    }

    /// Whether all these partitions are ready; without a time, whether each was at some time.
    func isReady(_ id: TableID, partitions: [PlacedPartition], now: Instant?) -> Bool {
        let statuses = self.statuses[id] ?? []
        return partitions.allSatisfy { partition in
            statuses.contains { status in
                status.partition == partition.id && status.receivedAt != nil
                    && now.map { Self.isReportFresh(status.receivedAt, now: $0) } != false
            }
        }
    }

    /// Whether a continuously polled partition has not reported within the timeout, and so has no
    /// leader.
    mutating func hasReportTimedOut(_ id: TableID, partition: PartitionID, now: Instant) -> Bool {
        let index = self.findOrAddReportState(of: partition, in: id, now: now)
        let status = self.statuses[id]![index]
        let hasPaused = !Self.isReportFresh(status.checkedAt, now: now)
        if hasPaused { self.statuses[id]![index].awaitedSince = now }
        self.statuses[id]![index].checkedAt = now
        return !hasPaused && !Self.isReportFresh(status.awaitedSince, now: now)
            && !Self.isReportFresh(status.receivedAt, now: now)
    }

    /// Records a node's report that its replica of a partition cannot yield a leader.
    mutating func recordReplicaLost(
        _ partition: PartitionID,
        of id: TableID,
        by node: NodeID,
        now: Instant
    ) {
        self.losses[id, default: []].removeAll { $0.partition == partition && $0.node == node }
        self.losses[id]!.append(
            ReplicaLossReport(partition: partition, node: node, receivedAt: now)
        )
    }

    /// Whether every replica's node reports the partition as lost.
    ///
    /// A leader would need a majority of a configuration that one of them knows.
    func isPermanentlyLost(_ id: TableID, partition: PlacedPartition, now: Instant) -> Bool {
        guard let losses = self.losses[id] else { return false }
        return partition.replicas.allSatisfy { replica in
            losses.contains {
                $0.partition == partition.id && $0.node == replica.node
                    && Self.isReportFresh($0.receivedAt, now: now)
            }
        }
    }

    mutating func removeTable(_ id: TableID) {
        self.statuses[id] = nil
        self.losses[id] = nil
    }

    /// The lifetime of a report; a partition that is silent for longer has no leader.
    private static let reportTimeout: Nanoseconds = .seconds(2)

    private static func isReportFresh(_ time: Instant?, now: Instant) -> Bool {
        time.map { now.since($0) <= Self.reportTimeout } == true
    }

    private mutating func findOrAddReportState(
        of partition: PartitionID,
        in id: TableID,
        now: Instant
    ) -> Int {
        if let index = self.statuses[id]?.firstIndex(where: { $0.partition == partition }) {
            return index
        }
        let status = ReportState(partition: partition, awaitedSince: now, checkedAt: now)
        self.statuses[id, default: []].append(status)
        return self.statuses[id]!.count - 1
    }
}
