import History
import NodeCore
import PartitionStore
import Primitives

/// The steps of a run that drive its ``BackupWorkload``.
extension SimulationRun {
    func setUpBackups() {
        guard let backups = self.backups, !self.hasFailed else { return }
        backups.enableInitialBackups()
        self.require(within: .seconds(30), or: "the table has no base snapshot after setup") {
            backups.isReady
        }
    }

    /// Waits for backups and restores after the final heal, and checks them.
    func verifyBackups() {
        guard let backups = self.backups, !self.hasFailed else { return }
        backups.beginFinalReads()
        _ = self.wait(self.scenario.livenessTimeout, every: .milliseconds(200)) {
            backups.backlog == nil
        }
        guard !self.hasFailed else { return }
        let late = self.options.keepsHistory ? backups.checker.finalViolation : nil
        if let text = late ?? backups.backlog { self.fail(.restore, text) }
    }

    /// Reports an applied version to the backup checker, before any client gets a response.
    func recordForBackupCheck(_ record: ApplyRecord, in region: RegionID) {
        guard let backups = self.backups else { return }
        backups.checker.oracle.ingest(self.clients.history!, world: self.world)
        var names: (key: KeyName, write: WriteName?)?
        if record.table == WorkloadRequestBuilder.table {
            names = (
                self.clients.keyName(stored: record.key), self.clients.observed(record.write).name
            )
        }
        let time = self.world.exactTime
        backups.checker.oracle.recordApplied(record, in: region, names: names, at: time)
    }
}
