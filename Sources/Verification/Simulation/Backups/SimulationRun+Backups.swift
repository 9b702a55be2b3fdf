import History
import NodeCore
import PartitionStore
import Primitives

/// The steps of a run that drive its ``BackupWorkload``.
extension SimulationRun {
    func setUpBackups() {
        guard let backups = self.backups, !self.hasFailed else { return }
        backups.enableInitialBackups()
        self.waitOrFail(within: .seconds(30), message: "the table has no base snapshot after setup")
        {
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
        if let text = late ?? backups.backlog { self.recordFailure(.restore, text) }
    }

    /// Reports an applied version to the backup checker, before any client gets a response.
    func recordForBackupCheck(_ record: AppliedWriteRecord, in region: RegionID) {
        guard let backups = self.backups else { return }
        backups.checker.oracle.ingestNewEvents(self.clients.history!, world: self.world)
        var names: (key: InternedKey, write: InternedWriteID?)?
        if record.table == WorkloadRequestBuilder.table {
            names = (
                self.clients.internKey(stored: record.key),
                self.clients.observedValue(writeID: record.write).name
            )
        }
        let time = self.world.exactTime
        backups.checker.oracle.recordApplied(record, in: region, names: names, at: time)
    }
}
