import GlobalReplication
import History
import NodeCore
import PartitionStore
import Primitives

/// Records the nodes' actions in the history.
extension SimulationRun {
    private func checkTTLDelete(_ record: ApplyRecord, in region: RegionID) {
        let (operation, fault) = self.sweeps.checkApplied(record, in: region, expiries: self.clients.expiries)
        if let operation { self.clients.completeTTLDelete(operation, record.timestamp) }
        if let fault, self.options.checksInvariants { self.fail(.invariant, fault) }
    }

    func recordApplied(_ machine: Machine) {
        guard let process = machine.process else { return }
        let expires = self.scenario.workload.table.timeToLive != nil
        for record in process.loop.node.takeApplyRecords() {
            self.recordForBackupCheck(record, in: machine.region)
            guard record.table == WorkloadRequestBuilder.table else { continue }
            if expires { self.checkTTLDelete(record, in: machine.region) }
            let decision: ApplyDecision
            switch record.decision {
            case .applied: decision = .applied
            case .older: decision = .older
            case .same: decision = .same
            }
            let application = ApplyEvent(
                node: self.nodeNames[machine.index],
                region: machine.region.rank,
                partition: record.initialPartition.number,
                sequence: record.index,
                key: self.clients.keyName(stored: record.key),
                write: record.write.map { self.clients.observed($0) } ?? .unknown,
                isDelete: record.isDelete,
                timestamp: HistoryTimestamp(record.timestamp),
                decision: decision,
                against: record.previousTimestamp.map { HistoryTimestamp($0) },
                time: self.world.now.nanoseconds
            )
            self.clients.history!.append(.apply(application))
            self.sampleApplied(application, on: machine)
        }
    }

    func recordDeliveries(_ machine: Machine) {
        guard let process = machine.process else { return }
        for record in process.loop.node.takeDeliveries() where record.table == WorkloadRequestBuilder.table {
            let delivery = TriggerDeliveryEvent(
                of: HistoryTimestamp(record.timestamp),
                key: self.clients.keyName(stored: record.key),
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
            for version in self.world.versions(on: machine) {
                let final = FinalState(
                    node: self.nodeNames[machine.index],
                    region: machine.region.rank,
                    key: self.clients.keyName(stored: version.key),
                    write: self.clients.observed(version.record.item?.writeID),
                    timestamp: HistoryTimestamp(version.record.timestamp),
                    isDelete: version.record.isTombstone
                )
                self.clients.history!.append(.final(final))
            }
        }
    }
}
