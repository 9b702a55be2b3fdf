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
    let subject: ReplicaTrace.Subject
    /// The core's count of leaderships when the led partitions were last checked.
    var leadershipCount: UInt64?
    /// Fires every second, because a node can also lose a partition without gaining one.
    var timer: LoopTimer?
    private let folder: String
    private let node: String
    private var segment: Int
    private var file: AppendOnlyFile?
    private var segmentBytes = 0
    private var led: [ReplicaTraceRecord.Partition]?

    init(_ subject: ReplicaTrace.Subject, in folder: String, node: String) {
        self.subject = subject
        self.folder = folder
        self.node = node
        self.segment = ReplicaTrace.segments(of: node, among: directoryEntries(folder)).last ?? 0
        self.beginSegment()
    }

    func appendVersions(_ records: [AppliedWriteRecord], now: UInt64) {
        for record in records where record.table == self.subject.table {
            let version = ReplicaTraceRecord.Version(
                time: now,
                key: XXHash64.hash(record.key),
                write: record.write.flatMap { UInt64(String(decoding: $0, as: UTF8.self)) } ?? 0,
                timestamp: HistoryTimestamp(record.timestamp),
                decision: ApplyDecision(record.decision)
            )
            self.append(.version(version))
        }
        self.flush()
    }

    /// Records the partitions that the node leads, if they have changed.
    func updateLedPartitions(_ partitions: [ReplicaTraceRecord.Partition], now: UInt64) {
        guard partitions != self.led else { return }
        self.led = partitions
        self.append(.leads(partitions, time: now))
        self.flush()
    }

    private func append(_ record: ReplicaTraceRecord) {
        self.file?.append { bytes in
            let count = bytes.count
            record.append(to: &bytes)
            self.segmentBytes += bytes.count - count
        }
    }

    private func flush() {
        self.file?.flush()
        if let failure = self.file?.failure { return self.fail(failure) }
        if self.segmentBytes >= ReplicaTrace.segmentBytes { self.beginSegment() }
    }

    private func beginSegment() {
        self.segment += 1
        self.segmentBytes = 0
        unlink(self.path(of: self.segment - ReplicaTrace.segmentsMax))
        do throws(LoopError) {
            self.file = try AppendOnlyFile(self.path(of: self.segment), emptied: true)
        } catch {
            self.fail(error)
        }
    }

    private func fail(_ error: LoopError) {
        log("the trace of \(self.subject.table) ends here: \(error.description)")
        self.file = nil
        for number in ReplicaTrace.segments(of: self.node, among: directoryEntries(self.folder)) {
            unlink(self.path(of: number))
        }
    }

    private func path(of segment: Int) -> String { "\(self.folder)/\(self.node).\(segment)" }
}

extension NodeHost {
    /// Starts or stops the trace, as the supervisor's file requests.
    func reloadReplicaTrace() {
        guard let membership = self.options.membershipFile else { return }
        let folder = siblingPath(ReplicaTrace.folder, of: membership)
        let subject = readFileBytes("\(folder)/\(ReplicaTrace.subjectFile)")
            .flatMap(ReplicaTrace.Subject.init(parsing:))
        guard subject != self.replicaTrace?.subject else { return }
        self.replicaTrace?.timer?.cancel()
        self.replicaTrace = subject.map {
            ReplicaTraceWriter($0, in: folder, node: self.member.name)
        }
        let second = Nanoseconds.seconds(1)
        self.replicaTrace?.timer = self.loop.startTimer(
            afterNanoseconds: second,
            everyNanoseconds: second
        ) { [unowned self] in self.replicaTrace?.leadershipCount = nil }
        self.submitEvent(.settings(self.makeNodeSettings(incarnation: self.core.node.incarnation)))
        // The core may still have records, which nothing would take without a trace.
        if subject == nil, self.applyLog == nil { _ = self.core.node.takeAppliedWriteRecords() }
    }

    /// Logs the versions that a committed turn has applied; call it before the turn's effects.
    func logAppliedWrites() {
        let records = self.core.node.takeAppliedWriteRecords()
        if !records.isEmpty {
            self.applyLog?.appendAppliedWrites(records, now: self.loop.now, node: self.core.node)
            self.replicaTrace?.appendVersions(records, now: self.loop.now)
        }
        guard let trace = self.replicaTrace, trace.leadershipCount != self.core.node.leadershipCount
        else { return }
        trace.leadershipCount = self.core.node.leadershipCount
        let led = self.core.node.reporter.ledPartitions(ofTable: trace.subject.table)
        trace.updateLedPartitions(
            led.map { .init(id: $0.id.number, number: $0.number) },
            now: self.loop.now
        )
    }
}
