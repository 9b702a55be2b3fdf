import GlobalReplication
import History
import NodeCore
import PartitionStore
import Primitives

/// What nodes did, for the history.
extension Run {
    private func watch(_ record: ApplyRecord, _ region: RegionID) {
        let (operation, fault) = self.sweeps.applied(record, in: region, self.clients.expiries)
        if let operation { self.clients.endSweep(operation, record.stamp) }
        if let fault, self.options.checksInvariants { self.fail(.invariant, fault) }
    }

    func recordApplied(_ machine: Machine) {
        guard let process = machine.process else { return }
        let expires = self.scenario.workload.table.timeToLive != nil
        for record in process.loop.node.takeApplied() {
            self.chronicle(record, in: machine.region)
            guard record.table == RequestForms.table else { continue }
            if expires { self.watch(record, machine.region) }
            let decision: ApplyDecision
            switch record.decision {
            case .applied: decision = .applied
            case .older: decision = .older
            case .same: decision = .same
            }
            let application = Application(
                node: self.nodeNames[machine.index],
                region: machine.region.rank,
                partition: record.founder.number,
                sequence: record.index,
                key: self.clients.keyName(stored: record.key),
                write: record.write.map { self.clients.observed($0) } ?? .unknown,
                isDelete: record.isDelete,
                stamp: HistoryStamp(record.stamp),
                decision: decision,
                against: record.against.map { HistoryStamp($0) },
                time: self.world.now.nanoseconds
            )
            self.clients.history!.append(.apply(application))
            self.showApplied(application, on: machine)
        }
    }

    func recordDeliveries(_ machine: Machine) {
        guard let process = machine.process else { return }
        for record in process.loop.node.takeDeliveries() where record.table == RequestForms.table {
            let delivery = Delivery(
                of: HistoryStamp(record.stamp),
                key: self.clients.keyName(stored: record.key),
                node: self.nodeNames[machine.index],
                region: machine.region.rank,
                time: self.world.now.nanoseconds
            )
            self.clients.history!.append(.delivery(delivery))
        }
    }

    func recordFinals() {
        guard self.clients.history != nil else { return }
        for machine in self.world.machines {
            for version in self.world.versions(on: machine) {
                let final = FinalState(
                    node: self.nodeNames[machine.index],
                    region: machine.region.rank,
                    key: self.clients.keyName(stored: version.key),
                    write: self.clients.observed(version.record.item?.writeID),
                    stamp: HistoryStamp(version.record.stamp),
                    isDelete: version.record.isTombstone
                )
                self.clients.history!.append(.final(final))
            }
        }
    }
}
