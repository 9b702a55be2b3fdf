import CommandKit
import ControlAPI

/// What a restore is made of: a backup, or a moment of one region's continuous backups.
struct RestorePoint {
    var table: String
    var region: String
    /// Nil for the latest one.
    var moment: UInt64?
    var backup: BackupList.Backup?
    var conflict: SupervisorAPI.Conflict?

    /// What the command line asks for.
    init(_ errand: Errand) throws(ClusterError) {
        let command = errand.command
        let ways = ["--to", "--before-conflict", "--from"]
        guard ways.count(where: command.has) == 1 else {
            throw ClusterError(
                "restore takes one of --to TIME, --before-conflict ID and --from BACKUP",
                hint: "List the backups: \(errand.line("backups"))"
            )
        }
        if let word = command.value("--from") {
            let backup = try errand.backup(word, of: command.positional(0))
            (self.table, self.region) = (backup.table, backup.region)
            (self.moment, self.backup) = (backup.momentNs, backup)
        } else if let id = command.value("--before-conflict") {
            let conflict = try ControlClient(cluster: errand.cluster)
                .call(SupervisorAPI.conflict, .init { $0.id = id }).value
            // Another table may be wanted as it was then, too.
            self.table = command.positional(0) ?? conflict.table
            let moments = ConflictMoments(conflict)
            self.region = try Self.region(self.table, moments.regions, errand, moments.moment)
            (self.moment, self.conflict) = (moments.moment(in: self.region), conflict)
        } else {
            guard let table = command.positional(0), let moment = try errand.moment("--to") else {
                throw ClusterError(
                    "--to needs a table",
                    hint: "Usage: atoll backup restore TABLE --to TIME"
                )
            }
            self.table = table
            self.region = try Self.region(table, command.values("--target-region"), errand) { _ in
                moment
            }
            self.moment = ["now", "latest"].contains(command.value("--to")) ? nil : moment
        }
    }

    /// The first region whose window has its moment, the preferred ones before others, and
    /// those that serve before those that are down.
    static func region(
        _ table: String,
        _ preferred: [String],
        _ errand: Errand,
        _ moment: (String) -> UInt64
    ) throws(ClusterError) -> String {
        let windows = try Window.all(of: table, errand)
        let asked = errand.command.value("--region")
        let regions = asked.map { [$0] } ?? preferred + errand.regions
        let candidates = regions.flatMap { region in windows.filter { $0.region == region } }
        var able: [String] = []
        for window in candidates where window.earliestNs ?? .max <= moment(window.region) {
            if !able.contains(window.region) { able.append(window.region) }
        }
        if let first = able.first {
            return able.count == 1 ? first : able.first(where: errand.serves) ?? first
        }
        var ways = windows.map(\.text)
        if let backup = try errand.overview(table: table).backups.last {
            ways.append(
                "its latest backup is from \(BackupsView.time(backup.momentNs)): "
                    + errand.line("backup", "restore", "--from", backup.id)
            )
        }
        let hint = "Available: " + ways.joined(separator: "; ")
        if let window = candidates.first {
            let time = TimeText.moment(moment(window.region))
            throw ClusterError(
                "\(time) is before the earliest restore time of \(table)",
                hint: hint
            )
        }
        if ways.isEmpty { _ = try errand.table(table) }
        throw ClusterError(
            "point-in-time recovery (PITR) is not enabled for \(table)"
                + (asked.map { " in \($0)" } ?? ""),
            hint: ways.isEmpty
                ? "Earlier states cannot be restored. Enable PITR for the future: "
                    + "\(errand.line("backup", "on", table))"
                : hint
        )
    }

    var text: String {
        let time = self.moment.map { TimeText.moment($0) } ?? "the latest restorable time"
        return "\(self.table) in \(self.region) as of \(time)"
            + (self.backup.map { " (\($0.name))" } ?? "")
            + (self.conflict.map { ", before both writes of \($0.id)" } ?? "")
    }
}
