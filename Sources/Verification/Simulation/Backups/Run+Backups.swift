import History
import NodeCore
import PartitionStore
import Primitives

/// The part of a run that concerns its ``Archivist``.
extension Run {
    func openArchives() {
        guard let archivist = self.archivist, !self.isBroken else { return }
        archivist.open()
        self.demand(within: .seconds(30), or: "the table has no base snapshot after setup") {
            archivist.isOpen
        }
    }

    /// Everything is healed.
    func closeArchives() {
        guard let archivist = self.archivist, !self.isBroken else { return }
        archivist.close()
        _ = self.wait(self.scenario.patience, every: .milliseconds(200)) {
            archivist.backlog == nil
        }
        guard !self.isBroken else { return }
        let late = self.options.keepsHistory ? archivist.judge.lateFault : nil
        if let text = late ?? archivist.backlog { self.fail(.restore, text) }
    }

    /// Tells the judge of restores what a replica has applied, before any client hears of it.
    func chronicle(_ record: ApplyRecord, in region: RegionID) {
        guard let archivist = self.archivist else { return }
        archivist.judge.chronicle.read(self.clients.history!, self.world)
        var names: (key: KeyName, write: WriteName?)?
        if record.table == RequestForms.table {
            names = (
                self.clients.keyName(stored: record.key), self.clients.observed(record.write).name
            )
        }
        let time = self.world.exactTime
        archivist.judge.chronicle.applied(record, in: region, names: names, at: time)
    }
}
