import CommandKit
import ControlAPI

/// The source of a restore: a backup, or a time in one region's PITR window.
struct RestorePoint {
    var table: String
    var region: String
    /// The time to restore to; nil for the latest restorable time.
    var restoreTime: UInt64?
    var backup: BackupList.Backup?
    var conflict: SupervisorAPI.WriteConflictInfo?

    /// Resolves the restore point that the command line specifies.
    init(_ context: DataCommandContext) throws(ClusterError) {
        guard !context.cluster.isAttached else {
            throw ClusterError(
                "a restore needs a disk that all nodes share, and the nodes run on other hosts",
                hint: "Stop all agents and restore copies of their data directories."
            )
        }
        let command = context.command
        let options = ["--to", "--before-conflict", "--from"]
        guard options.count(where: command.hasOption) == 1 else {
            throw ClusterError(
                "restore takes one of --to TIME, --before-conflict ID and --from BACKUP",
                hint: "List the backups: \(context.formatAtollCommand("backups"))"
            )
        }
        if let word = command.optionValue("--from") {
            let backup = try context.findBackup(word, of: command.positional(at: 0))
            (self.table, self.region) = (backup.table, backup.region)
            (self.restoreTime, self.backup) = (backup.momentNs, backup)
        } else if let id = command.optionValue("--before-conflict") {
            let conflict = try ControlClient(cluster: context.cluster)
                .callRoute(SupervisorAPI.conflict, .init { $0.id = id }).value
            // The user may restore a different table to the same time.
            self.table = command.positional(at: 0) ?? conflict.table
            let times = PreConflictRestoreTimes(conflict)
            self.region = try Self.chooseRegion(
                for: self.table,
                preferring: times.regions,
                context: context,
                restoreTime: times.restoreTime
            )
            (self.restoreTime, self.conflict) = (times.restoreTime(in: self.region), conflict)
        } else {
            guard let table = command.positional(at: 0),
                let restoreTime = try context.parsePastTime(option: "--to")
            else {
                throw ClusterError(
                    "--to needs a table",
                    hint: "Usage: atoll backup restore TABLE --to TIME"
                )
            }
            self.table = table
            self.region = try Self.chooseRegion(
                for: table,
                preferring: command.optionValues("--target-region"),
                context: context
            ) { _ in
                restoreTime
            }
            self.restoreTime =
                ["now", "latest"].contains(command.optionValue("--to")) ? nil : restoreTime
        }
    }

    /// Returns a region whose window covers its restore time, favoring available and preferred
    /// ones.
    static func chooseRegion(
        for table: String,
        preferring preferred: [String],
        context: DataCommandContext,
        restoreTime: (String) -> UInt64
    ) throws(ClusterError) -> String {
        let windows = try PITRWindow.fetchAll(table: table, context: context)
        let requested = context.command.optionValue("--region")
        let regions = requested.map { [$0] } ?? preferred + context.regions
        let candidates = regions.flatMap { region in windows.filter { $0.region == region } }
        var able: [String] = []
        for window in candidates where window.earliestNs ?? .max <= restoreTime(window.region) {
            if !able.contains(window.region) { able.append(window.region) }
        }
        if let first = able.first {
            return able.count == 1 ? first : able.first(where: context.isRegionAvailable) ?? first
        }
        var options = windows.map(\.text)
        if let backup = try context.fetchBackupList(table: table).backups.last {
            options.append(
                "its latest backup is from \(BackupsView.formatTime(backup.momentNs)): "
                    + context.formatAtollCommand("backup", "restore", "--from", backup.id)
            )
        }
        let hint = "Available: " + options.joined(separator: "; ")
        if let window = candidates.first {
            let time = LocalTimeFormat.localTime(restoreTime(window.region))
            throw ClusterError(
                "\(time) is before the earliest restore time of \(table)",
                hint: hint
            )
        }
        if options.isEmpty { _ = try context.findTable(table) }
        throw ClusterError(
            "point-in-time recovery (PITR) is not enabled for \(table)"
                + (requested.map { " in \($0)" } ?? ""),
            hint: options.isEmpty
                ? "Earlier states cannot be restored. Enable PITR for the future: "
                    + "\(context.formatAtollCommand("backup", "on", table))"
                : hint
        )
    }

    var text: String {
        let time =
            self.restoreTime.map { LocalTimeFormat.localTime($0) } ?? "the latest restorable time"
        return "\(self.table) in \(self.region) as of \(time)"
            + (self.backup.map { " (\($0.name))" } ?? "")
            + (self.conflict.map { ", before both writes of \($0.id)" } ?? "")
    }
}
