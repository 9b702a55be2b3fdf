import DataModel
import DynamoAPI
import NodeCore
import PartitionStore
import Primitives
import Raft
import RaftGroups

/// Simulates the functions that triggers call, with delays and failures, and records what they
/// process.
struct SimulatedTriggerFunctions {
    struct Call {
        var id: UInt64
        /// The process that waits for the response.
        var machine: Int
        var processEpoch: UInt32
        var response: TriggerInvocationResult
        fileprivate var changes: [StreamChangeRecord]
        fileprivate var shard: Shard
        /// Whether the calling node cancelled the call or died.
        fileprivate var isAbandoned = false
        fileprivate var isKinesis = false
    }

    /// The stream of one partition in one region, whose changes are identified by log position.
    struct Shard: Hashable {
        var region: String
        var partition: UInt32
    }

    private struct ShardProgress {
        var sequences: Set<UInt64> = []
        /// The term of the latest leader that called the function.
        var term = Term.zero
    }

    /// The name of the function that reports batch item failures.
    static let reportsItemFailures = "careful"

    /// As ``SimulatedTableConfig/Stream/poisonsOneOf``.
    var poisonsOneOf: UInt64?
    /// Whether the mappings are ``TriggerEventFilterFixture``s.
    var isFiltered = false
    var kinesis = SimulatedKinesis()

    private var random: SplitMix64
    private var calls: [Call?] = []
    private var free: [Int] = []
    private var processed: [Shard: ShardProgress] = [:]
    /// Each item's last sequence number by region, which keeps increasing in child partitions.
    private var last: [String: [[UInt8]: UInt64]] = [:]
    /// The first delivery violation, such as a change out of order.
    private(set) var violation: String?

    init(seed: UInt64) { self.random = SplitMix64(seed: seed) }

    /// - Returns: the call's number, and how long it takes.
    mutating func beginCall(_ call: LambdaInvocation, on machine: SimulatedMachine) -> (
        place: Int, delay: Nanoseconds
    ) {
        let changes: [StreamChangeRecord]
        let name: ShardName
        switch call.event {
        case .changes(let batch, let shard, _): (changes, name) = (batch, shard)
        case .abandoned(let batch):
            (changes, name) = ([], batch.shard)
            self.recordDiscardedBatch(batch, call: call)
        case .exported(let batch, _):
            let begun = Call(
                id: call.id,
                machine: machine.index,
                processEpoch: machine.processEpoch,
                response: self.kinesis.makeResponse(to: batch, using: &self.random),
                changes: batch,
                shard: Shard(region: call.source.region, partition: 0),
                isKinesis: true
            )
            return self.scheduleCall(begun)
        }
        if self.isFiltered,
            let wrong = changes.first(where: {
                !TriggerEventFilterFixture.matchesFilter(sequence: $0.sequence)
            })
        {
            self.violation =
                self.violation ?? "a function got change \(wrong.sequence) despite its filter"
        }
        var response = TriggerInvocationResult.done(failures: [], state: nil)
        switch self.random.next(below: 20) {
        case 0: response = .failed("a function fails")
        case 1 where call.function == Self.reportsItemFailures:
            let index = self.random.nextInt(below: changes.count)
            response = .done(failures: [changes[index].sequence], state: nil)
        default: break
        }
        if changes.contains(where: self.isPoisonRecord) { response = .failed("a change is poison") }
        let begun = Call(
            id: call.id,
            machine: machine.index,
            processEpoch: machine.processEpoch,
            response: response,
            changes: changes,
            shard: Shard(region: call.source.region, partition: name.partition)
        )
        if call.function != TriggerEventFilterFixture.destination {
            self.checkLeaderTermOrder(machine, of: begun.shard)
        }
        return self.scheduleCall(begun)
    }

    private mutating func scheduleCall(_ begun: Call) -> (place: Int, delay: Nanoseconds) {
        let index = self.free.popLast() ?? self.calls.count
        if index == self.calls.count { self.calls.append(begun) } else { self.calls[index] = begun }
        let isSlow = self.random.randomBool(1, outOf: 20)
        return (index, self.random.next(below: isSlow ? .seconds(1) : .milliseconds(10)))
    }

    /// Counts the changes in a discarded batch's record as delivered.
    private mutating func recordDiscardedBatch(
        _ batch: DiscardedTriggerBatch,
        call: LambdaInvocation
    ) {
        if call.function != TriggerEventFilterFixture.destination
            || batch.payload.count != batch.count
        {
            self.violation =
                self.violation ?? "\(call.function) got a wrong record of a discarded batch"
        }
        let shard = Shard(region: call.source.region, partition: batch.shard.partition)
        self.processed[shard, default: ShardProgress()].sequences.formUnion(
            batch.payload.map(\.sequence)
        )
    }

    /// Checks that leaders call in term order, on which the order of redelivered changes depends.
    private mutating func checkLeaderTermOrder(_ machine: SimulatedMachine, of shard: Shard) {
        let group = machine.process?.loop.node.reporter.groupViews.first {
            UInt32(truncatingIfNeeded: $0.id.number) == shard.partition
        }
        guard let term = group?.term else { return }
        let latest = self.processed[shard]?.term ?? .zero
        if term >= latest {
            self.processed[shard, default: ShardProgress()].term = term
        } else if self.violation == nil {
            self.violation =
                "the stream's function in \(shard.region) is called by the leader of term "
                + "\(term.value) after that of term \(latest.value)"
        }
    }

    private func isPoisonRecord(_ change: StreamChangeRecord) -> Bool {
        guard let share = self.poisonsOneOf else { return false }
        var random = SplitMix64(seed: change.sequence)
        return random.randomBool(1, outOf: share)
    }

    /// Marks one call, or all of a machine's calls, as abandoned while the function keeps running.
    mutating func abandonCalls(_ id: UInt64? = nil, on machine: Int) {
        for index in self.calls.indices {
            guard let call = self.calls[index], call.machine == machine, id ?? call.id == call.id
            else { continue }
            self.calls[index]?.isAbandoned = true
        }
    }

    mutating func finishCall(_ index: Int) -> Call {
        guard let call = self.calls[index] else { preconditionFailure("a call ends once") }
        self.calls[index] = nil
        self.free.append(index)
        if call.isKinesis {
            self.kinesis.recordResponse(
                call.response,
                to: call.changes,
                isAwaited: !call.isAbandoned
            )
        } else if case .done(let failures, _) = call.response {
            self.recordProcessed(call.changes.prefix { !failures.contains($0.sequence) }, of: call)
        }
        return call
    }

    private mutating func recordProcessed(_ changes: ArraySlice<StreamChangeRecord>, of call: Call)
    {
        for change in changes {
            let isNew = self.processed[call.shard, default: ShardProgress()].sequences
                .insert(change.sequence).inserted
            // The next leader cannot wait for an abandoned call. It redelivers the changes first,
            // unless their shard has expired.
            guard isNew, !call.isAbandoned else { continue }
            let last = self.last[call.shard.region, default: [:]].updateValue(
                change.sequence,
                forKey: change.key.bytes
            )
            guard let last, last > change.sequence, self.violation == nil else { continue }
            self.violation =
                "a function of \(call.shard.region) got change \(change.sequence) of an item after "
                + "\(last)"
        }
    }

    /// Whether a change was processed, or needs no processing because no filter selects it.
    func hasProcessed(_ sequence: UInt64, of shard: Shard) -> Bool {
        self.isFiltered && !TriggerEventFilterFixture.matchesFilter(sequence: sequence)
            || self.processed[shard]?.sequences.contains(sequence) == true
    }
}

extension SimulatedCluster {
    /// Reports a stream record that the trigger's function has not processed.
    func findTriggerViolation(builder forms: WorkloadRequestBuilder, on machine: SimulatedMachine)
        -> String?
    {
        if let fault = self.functions.violation { return fault }
        guard let process = machine.process, !machine.disk.isCorrupt,
            process.loop.node.reporter.hasTriggers(WorkloadRequestBuilder.table)
        else { return nil }
        // This also covers records that the stream has already trimmed.
        guard !process.loop.node.hasWaitingTriggers else {
            return "a trigger of \(self.nodeName(machine.index)) never becomes idle"
        }
        let tags = process.loop.node.reporter.knownTriggers.map(\.description.trigger.settings.tags)
        if self.functions.isFiltered, !tags.contains(TriggerEventFilterFixture.tags) {
            return "\(self.nodeName(machine.index)) has lost the tags of its mapping"
        }
        let region = process.loop.node.settings.regionName
        for partition in process.loop.node.reporter.partitionsWithWrites(
            of: WorkloadRequestBuilder.table
        ) {
            guard let streamed = try? process.loop.node.inspector.streamedChanges(partition) else {
                continue
            }
            let shard = SimulatedTriggerFunctions.Shard(
                region: region,
                partition: UInt32(truncatingIfNeeded: partition.number)
            )
            let missed = streamed.records.first {
                !self.functions.hasProcessed($0.position.number, of: shard)
            }
            guard let missed else { continue }
            let name = forms.keyTextForHistory(stored: missed.key.bytes)
            return "the stream's function in \(region) did not receive "
                + "\(String(decoding: name, as: UTF8.self)) of \(missed.position.number)"
        }
        return nil
    }
}
