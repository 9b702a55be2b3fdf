import EventLoop
import History
import NodeCore
import OperatingSystem
import PartitionStore
import Primitives
import Topology

/// Writes this node's segments of a ``ReplicaTrace``.
///
/// After an error it removes them, so that the supervisor does not take the trace for complete.
final class ReplicaTraceWriter {
    /// A node can also lose a partition without gaining one, which the core does not count.
    private static let leadershipIntervalMax = Nanoseconds.seconds(1)
    /// The pause for each listed partition, which bounds the cost of creating thousands of tables.
    private static let pausePerPartition: Nanoseconds = 20_000

    private let folder: String
    private let node: String
    private var segment: Int
    private var file: AppendOnlyFile?
    private var segmentBytes = 0
    private var led: [ReplicaTraceRecord.Partition] = []
    /// The latest check of the led partitions, with the core's count of leaderships then.
    private var checked: (at: UInt64, count: UInt64) = (0, 0)
    /// The table of the latest version, because most versions follow one of the same table.
    private var table: (id: TableID, hash: UInt64)?

    init(in folder: String, node: String, now: UInt64) {
        self.folder = folder
        self.node = node
        self.segment = ReplicaTrace.segments(of: node, among: directoryEntries(folder)).last ?? 0
        self.beginSegment(now: now)
    }

    func appendVersions(_ records: [AppliedWriteRecord], now: UInt64) {
        for index in records.indices {
            if self.table?.id != records[index].tableID {
                self.table = (records[index].tableID, Self.hash(table: records[index].table))
            }
            var version = ReplicaTraceRecord.Version(
                time: now,
                key: XXHash64.hash(records[index].key, seed: self.table?.hash ?? 0),
                proposedAt: records[index].isLocalLoss
                    ? now : records[index].proposedAt?.nanoseconds,
                timestamp: HistoryTimestamp(records[index].timestamp),
                decision: ApplyDecision(records[index].decision)
            )
            version.isDelete = records[index].isDelete
            self.append(.version(version))
        }
        self.flush(now: now)
    }

    /// Whether the partitions that the node leads may have changed since their last check.
    func isLeadershipCheckDue(count: UInt64, now: UInt64) -> Bool {
        let pause =
            count == self.checked.count
            ? Self.leadershipIntervalMax : Self.pausePerPartition * UInt64(self.led.count)
        return now >= self.checked.at + pause
    }

    /// Records the partitions that the node leads, if they have changed.
    func updateLedPartitions(
        _ led: [(table: String, id: PartitionID, number: Int)],
        count: UInt64,
        now: UInt64
    ) {
        self.checked = (now, count)
        let partitions = led.map {
            ReplicaTraceRecord.Partition(
                table: Self.hash(table: $0.table),
                id: $0.id.number,
                number: $0.number
            )
        }
        guard partitions != self.led else { return }
        self.led = partitions
        self.append(.leads(partitions, time: now))
        self.flush(now: now)
    }

    private static func hash(table: String) -> UInt64 { XXHash64.hash(Array(table.utf8)) }

    private func append(_ record: ReplicaTraceRecord) {
        self.file?.append { bytes in
            let count = bytes.count
            record.append(to: &bytes)
            self.segmentBytes += bytes.count - count
        }
    }

    private func flush(now: UInt64) {
        self.file?.flush()
        if let failure = self.file?.failure { return self.fail(failure) }
        if self.segmentBytes >= ReplicaTrace.segmentBytes { self.beginSegment(now: now) }
    }

    private func beginSegment(now: UInt64) {
        self.segment += 1
        unlink(self.path(of: self.segment - ReplicaTrace.segmentsMax))
        do throws(LoopError) {
            self.file = try AppendOnlyFile(self.path(of: self.segment), emptied: true)
        } catch {
            self.segmentBytes = 0
            return self.fail(error)
        }
        self.append(.leads(self.led, time: now))
        self.segmentBytes = 0
        self.flush(now: now)
    }

    private func fail(_ error: LoopError) {
        log("outages can no longer be measured: \(error.description)")
        self.file = nil
        for number in ReplicaTrace.segments(of: self.node, among: directoryEntries(self.folder)) {
            unlink(self.path(of: number))
        }
    }

    private func path(of segment: Int) -> String { "\(self.folder)/\(self.node).\(segment)" }
}

extension NodeHost {
    /// Starts the trace, if the supervisor has created its folder.
    func startReplicaTrace() {
        guard let membership = self.options.membershipFile else { return }
        let folder = siblingPath(ReplicaTrace.folder, of: membership)
        guard access(folder, W_OK) == 0 else { return }
        self.replicaTrace = .init(in: folder, node: self.member.name, now: self.loop.now)
        self.submitEvent(.settings(self.makeNodeSettings(incarnation: self.core.node.incarnation)))
    }

    /// Logs the versions that a turn has applied, once it is in the journal and before its effects.
    func logAppliedWrites(now: UInt64) {
        guard self.applyLog != nil || self.replicaTrace != nil else { return }
        let records = self.core.node.takeAppliedWriteRecords()
        if !records.isEmpty {
            self.applyLog?.appendAppliedWrites(records, now: now, node: self.core.node)
            self.replicaTrace?.appendVersions(records, now: now)
        }
        let count = self.core.node.leadershipCount
        guard let trace = self.replicaTrace, trace.isLeadershipCheckDue(count: count, now: now)
        else { return }
        trace.updateLedPartitions(self.core.node.reporter.ledPartitions(), count: count, now: now)
    }
}
