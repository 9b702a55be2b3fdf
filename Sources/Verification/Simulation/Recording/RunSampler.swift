import History
import NodeCore
import Primitives
import Raft
import RaftGroups

/// Records a run without affecting it.
final class RunSampler {
    private let options: RunSamplingOptions
    private var interval: Nanoseconds
    private var recording = RunRecording()
    var messages: MessageLog
    var replicaValues: ReplicaValueLog
    /// By machine and slot.
    private var seen: [[RaftReplicaView?]]
    /// By machine: the partitions of the table that are open there.
    var served: [Int: [PartitionID]] = [:]

    init(_ options: RunSamplingOptions, machines: Int) {
        self.options = options
        self.interval = options.interval
        self.messages = MessageLog(paths: machines * machines)
        self.replicaValues = ReplicaValueLog(nodes: machines)
        self.seen = [[RaftReplicaView?]](repeating: [], count: machines)
    }

    /// - Returns: The time of the next sample.
    func addSample(_ sample: SimulationSample) -> Instant {
        self.recording.samples.append(sample)
        if self.recording.samples.count > RunSamplingOptions.samplesMax {
            let all = self.recording.samples
            self.recording.samples = all.indices.filter { $0 % 2 == 0 }.map { all[$0] }
            self.interval *= 2
        }
        self.options.progress?(sample.at.since(SimulatedCluster.start))
        return sample.at + self.interval
    }

    func recordEvent(_ what: RunRecording.ClusterEvent.Kind, node: Int? = nil, at now: Instant) {
        guard self.recording.incidents.count < RunSamplingOptions.incidentsMax else { return }
        self.recording.incidents.append(.init(at: now, node: node, kind: what))
    }

    // MARK: Faults

    func faultStarted(_ fault: RunRecording.FaultSpan) { self.recording.faults.append(fault) }

    func faultEnded(_ faultIndex: Int, at now: Instant) {
        let span = self.recording.faults.lastIndex { $0.planIndex == faultIndex && $0.to == nil }
        if let span { self.recording.faults[span].to = now }
    }

    // MARK: Groups

    /// Records new leaders after a turn, and returns the partitions whose local copy was replaced.
    func recordReplicaChanges(on machine: SimulatedMachine, at now: Instant) -> [PartitionID] {
        guard let process = machine.process else { return [] }
        var changed: [PartitionID] = []
        while self.seen[machine.index].count < process.loop.node.slotCount {
            self.seen[machine.index].append(nil)
        }
        for slot in process.loop.node.flushedSlots {
            let old = self.seen[machine.index][slot]
            let view = process.loop.node.inspector.raftReplicaView(at: slot)
            self.seen[machine.index][slot] = view
            if let old, old.id != view?.id { changed.append(old.id) }
            guard let view else { continue }
            let isNew = old?.id != view.id || old?.isLeader != true || old?.term != view.term
            if view.isLeader, isNew {
                self.recordEvent(
                    .leads(group: view.id.number, term: view.term.value),
                    node: machine.index,
                    at: now
                )
            }
            let isInstalled = old.map { $0.installs != view.installs || $0.isInstalling } ?? false
            if isInstalled, !view.isInstalling { changed.append(view.id) }
        }
        return changed
    }

    func forgetReplicas(on machine: SimulatedMachine) { self.seen[machine.index] = [] }

    // MARK: In the end

    func finishedRecording(at now: Instant) -> RunRecording {
        var recording = self.recording
        recording.messages = self.messages.messages
        recording.droppedMessages = self.messages.droppedMessages
        recording.replicaValues = self.replicaValues.changes
        recording.end = now
        return recording
    }
}
