import DataModel
import NodeCore
import PartitionStore
import Primitives
import RaftGroups

extension TablePlan.Stream {
    var limits: Partition.ShardLimits {
        var limits = Partition.ShardLimits()
        limits.ageMax = self.shardAge
        limits.keptFor = self.keptFor ?? .max
        return limits
    }
}

extension UInt64 {
    /// Every 1,024th turn, and ever more seldom as a run goes on: streams are read from their
    /// beginning, and would else take a time that grows with the square of the run's.
    var isTurnToReadStreams: Bool {
        let doublings = Swift.max(0, Self.bitWidth - self.leadingZeroBitCount - 16)
        return self % (1_024 << Self(doublings)) == 0
    }
}

/// Whether a table's stream tells what happened: each version of an item once, in order, and in the
/// end what the items are.
extension World {
    /// The first thing that is wrong with what the shards on one machine tell.
    func streamFault(_ plan: TablePlan, _ forms: RequestForms, on machine: Machine) -> String? {
        guard let stream = plan.stream, let process = machine.process else { return nil }
        return self.streamFault(in: process.loop.node.writers(of: RequestForms.table), machine) {
            self.fault(of: $0, stream, forms, on: machine, $1)
        }
    }

    /// The same of all tables that have had a name: their streams outlive them.
    func streamFault(ofAll table: String, on machine: Machine) -> String? {
        guard let process = machine.process, !machine.isSyncing else { return nil }
        let partitions = process.loop.node.streamedPartitions(ofAll: table)
        return self.streamFault(in: partitions, machine) { told, _ in
            var retraced = RetracedItems(isWhole: told.isWhole, showsFormer: true)
            for record in told.records {
                if let fault = retraced.take(record) { return fault }
            }
            return nil
        }
    }

    /// The writes that the streams of a region tell of all tables of a name; nil when some of them
    /// may be forgotten.
    func writesTold(ofAll table: String, in region: Int) -> Set<[UInt8]>? {
        var writes: Set<[UInt8]> = []
        for machine in self.machines(in: region) {
            guard let process = machine.process, !machine.disk.isRotten,
                process.loop.node.keepsAllStreams
            else { return nil }
            for partition in process.loop.node.streamedPartitions(ofAll: table) {
                let told = try? process.loop.node.streamed(partition)
                for record in told?.records ?? [] {
                    if let write = record.current?.writeID { writes.insert(write) }
                }
            }
        }
        return writes
    }

    private func streamFault(
        in partitions: [PartitionID],
        _ machine: Machine,
        by judge: (StreamedChanges, PartitionID) -> String?
    ) -> String? {
        guard let process = machine.process, !machine.disk.isRotten else { return nil }
        for partition in partitions {
            let fault: String?
            do throws(StreamReadError) {
                guard let told = try process.loop.node.streamed(partition) else { continue }
                fault = judge(told, partition)
            } catch {
                fault = "cannot be read: \(error)"
            }
            if let fault {
                return "the stream of partition \(partition.number) on "
                    + "\(self.name(machine.index)) \(fault)"
            }
        }
        return nil
    }

    private func fault(
        of told: StreamedChanges,
        _ stream: TablePlan.Stream,
        _ forms: RequestForms,
        on machine: Machine,
        _ partition: PartitionID
    ) -> String? {
        var retraced = RetracedItems(isWhole: told.isWhole, showsFormer: stream.showsFormer)
        for record in told.records {
            guard let fault = retraced.take(record) else { continue }
            let key = forms.keyName(stored: record.key.bytes)
            return "\(fault): \(String(decoding: key, as: UTF8.self))"
        }
        guard !told.isSealed else { return nil }
        var items = retraced.items
        var fault: String?
        self.eachVersion(on: machine, partition) { key, record in
            let item = record.item
            let known = items.removeValue(forKey: key) ?? (told.isWhole ? .some(nil) : nil)
            guard fault == nil, let known, known != item else { return }
            let name = String(decoding: forms.keyName(stored: key), as: UTF8.self)
            fault = "does not end with the current value of \(name)"
        }
        if fault != nil { return fault }
        let left = items.filter { $0.value != nil }.keys.min { $0.lexicographicallyPrecedes($1) }
        return left.map {
            "still contains "
                + "\(String(decoding: forms.keyName(stored: $0), as: UTF8.self)), which was "
                + "deleted"
        }
    }
}

/// What became of items, as a stream tells it.
struct RetracedItems {
    /// The stream begins with the partition.
    let isWhole: Bool
    let showsFormer: Bool
    private(set) var items: [[UInt8]: Item?] = [:]
    private var last = StreamPosition(number: 0)

    init(isWhole: Bool, showsFormer: Bool) {
        self.isWhole = isWhole
        self.showsFormer = showsFormer
    }

    /// - Returns: what is wrong with a record, if anything.
    mutating func take(_ record: StreamRecord) -> String? {
        guard record.position > self.last else { return "contains a change twice" }
        self.last = record.position
        let key = record.key.bytes
        // What was there before the oldest shard that is kept nobody knows.
        let before = self.items[key] ?? (self.isWhole ? .some(nil) : nil)
        self.items[key] = .some(record.current)
        guard let before else { return nil }
        if before == record.current { return "contains a record that changes nothing" }
        if (before == nil) != (record.event == .insert) {
            return "has a \(record.event) record that contradicts earlier records"
        }
        if self.showsFormer, before != record.former {
            return "misses a version before entry \(record.position.entry)"
        }
        return nil
    }
}
