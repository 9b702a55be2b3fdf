import DataModel
import NodeCore
import PartitionStore
import Primitives
import RaftGroups

extension SimulatedTableConfig.Stream {
    var limits: Partition.ShardLimits {
        var limits = Partition.ShardLimits()
        limits.ageMax = self.shardAge
        limits.keptFor = self.keptFor ?? .max
        return limits
    }
}

extension UInt64 {
    /// Whether to check streams on this turn: every 1,024th at first, then ever less often.
    ///
    /// Streams are read from the start, so a fixed interval would take quadratic time.
    var isTurnToReadStreams: Bool {
        let doublings = Swift.max(0, Self.bitWidth - self.leadingZeroBitCount - 16)
        return self % (1_024 << Self(doublings)) == 0
    }
}

/// Checks that a stream has each version once, in order, and ends with the current items.
extension SimulatedCluster {
    /// Returns the first violation in the shards on one machine.
    func findStreamViolation(
        plan: SimulatedTableConfig,
        builder: WorkloadRequestBuilder,
        on machine: SimulatedMachine
    ) -> String? {
        guard let stream = plan.stream, let process = machine.process else { return nil }
        var shards = ShardChecks(now: self.exactTime, retention: stream.keptFor)
        return self.findStreamViolation(
            in: process.loop.node.reporter.partitionsWithWrites(of: WorkloadRequestBuilder.table),
            on: machine
        ) {
            self.checkStreamReplay(
                in: $0,
                stream: stream,
                builder: builder,
                on: machine,
                partition: $1
            ) ?? shards.findViolation(in: $0, of: $1)
        }
    }

    /// Checks the streams of every table that has had this name, since streams outlive tables.
    func findStreamViolation(inTablesNamed table: String, on machine: SimulatedMachine) -> String? {
        guard let process = machine.process, !machine.isSyncing else { return nil }
        let partitions = process.loop.node.reporter.streamPartitions(ofTablesNamed: table)
        return self.findStreamViolation(in: partitions, on: machine) { changes, _ in
            var replay = StreamReplayState(isComplete: changes.isComplete, hasOldImages: true)
            for record in changes.records {
                if let violation = replay.replayRecord(record) { return violation }
            }
            return nil
        }
    }

    /// Returns the writes in a region's streams for a table name, or nil if some may have been
    /// dropped.
    func writesInStreams(ofTablesNamed table: String, in region: Int) -> Set<[UInt8]>? {
        var writes: Set<[UInt8]> = []
        for machine in self.machines(in: region) {
            guard let process = machine.process, !machine.disk.isCorrupt,
                process.loop.node.reporter.keepsAllStreams
            else { return nil }
            for partition in process.loop.node.reporter.streamPartitions(ofTablesNamed: table) {
                let changes = try? process.loop.node.inspector.streamedChanges(partition)
                for record in changes?.records ?? [] {
                    if let write = record.newImage?.writeID { writes.insert(write) }
                }
            }
        }
        return writes
    }

    private func findStreamViolation(
        in partitions: [PartitionID],
        on machine: SimulatedMachine,
        using check: (ReplicaStreamRecords, PartitionID) -> String?
    ) -> String? {
        guard let process = machine.process, !machine.disk.isCorrupt else { return nil }
        for partition in partitions {
            let violation: String?
            do throws(StreamReadError) {
                guard let changes = try process.loop.node.inspector.streamedChanges(partition)
                else { continue }
                violation = check(changes, partition)
            } catch {
                violation = "cannot be read: \(error)"
            }
            if let violation {
                return "the stream of partition \(partition.number) on "
                    + "\(self.nodeName(machine.index)) \(violation)"
            }
        }
        return nil
    }

    private func checkStreamReplay(
        in changes: ReplicaStreamRecords,
        stream: SimulatedTableConfig.Stream,
        builder: WorkloadRequestBuilder,
        on machine: SimulatedMachine,
        partition: PartitionID
    ) -> String? {
        var replay = StreamReplayState(
            isComplete: changes.isComplete,
            hasOldImages: stream.hasOldImages
        )
        for record in changes.records {
            guard let violation = replay.replayRecord(record) else { continue }
            let key = builder.keyTextForHistory(stored: record.key.bytes)
            return "\(violation): \(String(decoding: key, as: UTF8.self))"
        }
        guard !changes.isSealed else { return nil }
        var items = replay.items
        var violation: String?
        self.forEachStoredVersion(on: machine, in: partition) { key, record in
            let item = record.item
            let known = items.removeValue(forKey: key) ?? (changes.isComplete ? .some(nil) : nil)
            guard violation == nil, let known, known != item else { return }
            let name = String(decoding: builder.keyTextForHistory(stored: key), as: UTF8.self)
            violation = "does not end with the current value of \(name)"
        }
        if violation != nil { return violation }
        let left = items.filter { $0.value != nil }.keys.min { $0.lexicographicallyPrecedes($1) }
        return left.map {
            "still contains "
                + "\(String(decoding: builder.keyTextForHistory(stored: $0), as: UTF8.self)), "
                + "which was deleted"
        }
    }
}

/// The items that result from replaying a stream.
struct StreamReplayState {
    /// Whether the stream goes back to the partition's creation.
    let isComplete: Bool
    let hasOldImages: Bool
    private(set) var items: [[UInt8]: Item?] = [:]
    private var last = StreamPosition(number: 0)

    init(isComplete: Bool, hasOldImages: Bool) {
        self.isComplete = isComplete
        self.hasOldImages = hasOldImages
    }

    /// - Returns: The record's violation, if any.
    mutating func replayRecord(_ record: StreamRecord) -> String? {
        guard record.position > self.last else { return "contains a change twice" }
        self.last = record.position
        let key = record.key.bytes
        // The state before the oldest retained shard is unknown.
        let before = self.items[key] ?? (self.isComplete ? .some(nil) : nil)
        self.items[key] = .some(record.newImage)
        guard let before else { return nil }
        if before == record.newImage { return "contains a record that changes nothing" }
        if (before == nil) != (record.event == .insert) {
            return "has a \(record.event) record that contradicts earlier records"
        }
        if self.hasOldImages, before != record.oldImage {
            return "misses a version before entry \(record.position.entry)"
        }
        return nil
    }
}
