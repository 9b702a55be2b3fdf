import GlobalReplication
import History
import NodeCore
import PartitionStore
import Primitives

/// Records the nodes' actions in the history.
extension SimulationRun {
    private func checkTTLDelete(_ record: AppliedWriteRecord, in region: RegionID) {
        let (operation, fault) = self.sweeps.checkAppliedVersion(
            record,
            in: region,
            expiries: self.clients.expiries
        )
        if let operation { self.clients.completeTTLDelete(operation, timestamp: record.timestamp) }
        if let fault, self.options.checksInvariants { self.recordFailure(.invariant, fault) }
    }

    func recordAppliedVersions(on machine: SimulatedMachine) {
        guard let process = machine.process else { return }
        let expires = self.scenario.workload.table.timeToLive != nil
        for record in process.loop.node.takeAppliedWriteRecords() {
            self.recordForBackupCheck(record, in: machine.region)
            guard record.table == WorkloadRequestBuilder.table else { continue }
            if expires { self.checkTTLDelete(record, in: machine.region) }
            let decision: ApplyDecision
            switch record.decision {
            case .applied: decision = .applied
            case .older: decision = .older
            case .same: decision = .same
            }
            let application = ReplicaApplyEvent(
                node: self.nodeNames[machine.index],
                region: machine.region.rank,
                partition: record.initialPartition.number,
                sequence: record.index,
                key: self.clients.internKey(stored: record.key),
                write: record.write.map { self.clients.observedValue(writeID: $0) } ?? .unknown,
                isDelete: record.isDelete,
                timestamp: HistoryTimestamp(record.timestamp),
                decision: decision,
                comparedWith: record.previousTimestamp.map { HistoryTimestamp($0) },
                time: self.world.now.nanoseconds
            )
            self.clients.history!.append(.apply(application))
            self.sampleAppliedVersion(application, on: machine)
        }
    }

    func recordTriggerDeliveries(on machine: SimulatedMachine) {
        guard let process = machine.process else { return }
        for record in process.loop.node.takeTriggerDeliveries()
        where record.table == WorkloadRequestBuilder.table {
            let delivery = TriggerDeliveryEvent(
                of: HistoryTimestamp(record.timestamp),
                key: self.clients.internKey(stored: record.key),
                node: self.nodeNames[machine.index],
                region: machine.region.rank,
                time: self.world.now.nanoseconds
            )
            self.clients.history!.append(.delivery(delivery))
        }
    }

    func recordFinalStates() {
        guard self.clients.history != nil else { return }
        for machine in self.world.machines {
            for version in self.world.storedVersions(on: machine) {
                let final = FinalReplicaState(
                    node: self.nodeNames[machine.index],
                    region: machine.region.rank,
                    key: self.clients.internKey(stored: version.key),
                    write: self.clients.observedValue(writeID: version.record.item?.writeID),
                    timestamp: HistoryTimestamp(version.record.timestamp),
                    isDelete: version.record.isTombstone
                )
                self.clients.history!.append(.final(final))
            }
        }
    }
}
