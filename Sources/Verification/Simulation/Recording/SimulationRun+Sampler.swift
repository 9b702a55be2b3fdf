import History
import NodeCore
import PartitionStore
import Primitives
import RaftGroups

/// Reports a run's events to its sampler, if it has one.
extension SimulationRun {
    /// Takes the sample that is due.
    func takeSample() {
        guard let sampler = self.world.sampler else { return }
        for machine in self.world.machines
        where machine.incarnation == 0 && sampler.replicaValues.hasItems(onNode: machine.index) {
            self.sampleStoredItems(machine)
        }
        var sample = self.world.sampleClusterState(paused: self.injector.pausedDestinations(of:))
        sample.endpointFaults = self.clients.endpointFaults
        self.world.nextSampleAt = sampler.addSample(sample)
        if let ending = self.options.sampling?.ending, self.world.now >= ending.at {
            self.recordFailure(.process, ending.text)
        }
    }

    /// Takes a final sample and returns the recording.
    func finishRecording() -> RunRecording? {
        guard let sampler = self.world.sampler else { return nil }
        for machine in self.world.machines where machine.isAlive { self.sampleStoredItems(machine) }
        self.takeSample()
        return sampler.finishedRecording(at: self.world.now)
    }

    func sampleReplicaChanges(on machine: SimulatedMachine) {
        guard let sampler = self.world.sampler else { return }
        let changed = sampler.recordReplicaChanges(on: machine, at: self.world.now)
        // Child partitions and moved replicas gain or lose items without applying a version.
        let replicas =
            machine.process?.loop.node.reporter.servingReplicas(of: WorkloadRequestBuilder.table)
            ?? []
        let served = replicas.filter(\.isOpen).map(\.id)
        let before = sampler.served.updateValue(served, forKey: machine.index)
        if before != served || changed.contains(where: { $0 != .catalog }) {
            self.sampleStoredItems(machine)
        }
    }

    /// Records a disk's items, for changes that did not go through individual applies.
    func sampleStoredItems(_ machine: SimulatedMachine) {
        guard let sampler = self.world.sampler, self.options.keepsHistory else { return }
        let found = self.world.storedVersions(on: machine).map { version in
            let write = self.clients.observedValue(writeID: version.record.item?.writeID).name
            return (key: self.clients.internKey(stored: version.key), write: write)
        }
        sampler.replicaValues.replaceValues(onNode: machine.index, with: found, at: self.world.now)
    }

    func sampleAppliedVersion(_ record: ReplicaApplyEvent, on machine: SimulatedMachine) {
        guard let sampler = self.world.sampler, record.decision == .applied else { return }
        sampler.replicaValues.recordValue(
            of: record.key,
            as: record.isDelete ? nil : record.write.name,
            onNode: machine.index,
            at: self.world.now
        )
    }

    func sampleFault(_ index: Int, isHeal: Bool) {
        guard let sampler = self.world.sampler else { return }
        let now = self.world.now
        guard !isHeal else { return sampler.faultEnded(index, at: now) }
        let planned = self.injector.plan[index]
        let nodes = planned.fault.affectedNodes(in: self.world)
        sampler.faultStarted(
            RunRecording.FaultSpan(
                kind: planned.fault.kind,
                text: planned.fault.describe(in: self.world),
                from: now,
                to: planned.lasts == 0 ? now : nil,
                until: now + planned.lasts,
                regions: Set(planned.fault.affectedRegions(in: self.world)).sorted(),
                nodes: nodes,
                planIndex: index
            )
        )
    }
}

extension Fault {
    /// Returns the affected nodes, including all nodes of an affected region.
    func affectedNodes(in world: SimulatedCluster) -> [Int] {
        guard self.kind != .cache, self.kind != .request else { return [] }
        var touched: Set<Int> = []
        _ = self.renumberingNodesAndRegions(
            node: { node in
                touched.insert(node)
                return node
            },
            region: { region in
                touched.formUnion(world.machines(in: region).map(\.index))
                return region
            }
        )
        return touched.sorted()
    }
}
