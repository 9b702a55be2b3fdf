import CommandKit
import ControlAPI
import JSON

/// `atoll backup` with `on`, `off` and `delete`, and `atoll backups`.
struct BackupCommand {
    /// The time limit for refreshing PITR windows, in nanoseconds; the rest show their last state.
    private static let refreshTimeMax: UInt64 = 5_000_000_000

    let context: DataCommandContext

    private var command: ParsedCommand { self.context.command }
    private var reporter: CommandReporter { self.context.reporter }

    func createBackup() throws(ClusterError) {
        let table = try self.context.findTable(self.command.positionals[0])
        let name =
            self.command.optionValue("--name")
            ?? table.name.prefix(230) + "-" + LocalTimeFormat.fileNameTimestamp(LocalTimeFormat.now)
        let stopwatch = Stopwatch()
        let response = try self.context.callOperation(
            "CreateBackup",
            ["TableName": .string(table.name), "BackupName": .string(name)],
            in: table.region
        )
        let arn = response["BackupDetails"]?.stringMember("BackupArn") ?? ""
        let job = try self.context.awaitJobSuccess(arn, activity: "backing up \(table.name)")
        for text in job.warnings { self.reporter.printText(self.reporter.style.yellow(text)) }
        let backup = try self.context.findBackup(arn)
        // Backup names are not unique.
        let word = (try? self.context.findBackup(name)) != nil ? name : backup.id
        self.reporter.printText(
            "\(self.reporter.style.bold(name)): \(table.name) in \(table.region) as of "
                + "\(BackupsView.formatTime(backup.momentNs)), "
                + BackupsView.formatSize(items: backup.items, bytes: backup.bytes)
                + ", \(stopwatch.formatElapsed())\n  to restore it: "
                + self.context.formatAtollCommand("backup", "restore", "--from", word)
        )
        self.reporter.printResult(
            JSONValue(encoding: backup).addingMembers(["elapsedMs": stopwatch.milliseconds])
        )
    }

    func setPITR(enabled isOn: Bool) throws(ClusterError) {
        let days = self.command.optionValue("--days").map { Int($0) ?? 0 }
        guard 1...35 ~= days ?? 1 else {
            throw ClusterError("--days must be from 1 to 35", hint: "For example: --days 7")
        }
        let table = try self.context.findTable(self.command.positionals[0])
        let regions = self.command.hasOption("--region") ? [table.region] : table.regions
        let former = try PITRWindow.fetchAll(table: table.name, context: self.context)
        var failures: [ClusterError] = []
        for region in regions {
            let was = former.first { $0.region == region }
            do throws(ClusterError) {
                guard !InterruptSignal.wasReceived else {
                    throw ClusterError("interrupted before \(region)", hint: "")
                }
                let kept = isOn ? days ?? was?.days : nil
                try PITRWindow.setPITREnabled(
                    isOn,
                    days: kept,
                    table: table.name,
                    in: region,
                    context: self.context
                )
                let outcome =
                    isOn
                    ? try self.waitUntilPITREnabled(table.name, in: region)
                    : Self.pitrDisabledMessage(was)
                self.reporter.printText("\(table.name) in \(region): \(outcome)")
            } catch {
                failures.append(error)
            }
        }
        if let first = failures.first {
            throw ClusterError(failures.map(\.message).joined(separator: "; "), hint: first.hint)
        }
        if isOn {
            self.reporter.printText(
                "  to restore: "
                    + self.context.formatAtollCommand(
                        "backup",
                        "restore",
                        table.name,
                        "--to",
                        "TIME"
                    )
            )
        }
        let windows = try self.context.fetchBackupList(table: table.name).windows
        self.reporter.printResult(["windows": JSONValue(encoding: windows)])
    }

    private func waitUntilPITREnabled(_ table: String, in region: String) throws(ClusterError)
        -> String
    {
        guard
            let window = try PITRWindow.waitForBaseSnapshot(
                of: table,
                in: region,
                context: self.context
            ),
            let earliest = window.earliestNs
        else {
            throw ClusterError(
                "interrupted; PITR is enabled in \(region) and becomes usable when its base copy "
                    + "is complete",
                hint: "Check its progress: \(self.context.formatAtollCommand("backups", table))"
            )
        }
        return
            "PITR is enabled; earliest restore time "
            + "\(PITRWindow.formatRestoreTime(earliest: earliest)), retention "
            + DisplayFormat.pluralize(window.days, "day")
    }

    private static func pitrDisabledMessage(_ window: PITRWindow?) -> String {
        guard let window else { return "PITR was already disabled" }
        return "PITR is disabled"
            + (window.earliestNs.map {
                "; recovery data since \(LocalTimeFormat.localTime($0)) was deleted"
            }
                ?? "")
    }

    func deleteBackup() throws(ClusterError) {
        let backup = try self.context.findBackup(self.command.positionals[0])
        if self.context.regions.contains(backup.region) {
            try self.context.callOperation(
                "DeleteBackup",
                ["BackupArn": .string(backup.arn)],
                in: backup.region,
                hints: [
                    "BackupInUseException":
                        "See what uses it: \(self.context.formatAtollCommand("backups"))"
                ]
            )
        } else {
            _ = try ControlClient(cluster: self.context.cluster)
                .callRoute(SupervisorAPI.deleteBackup, .init { $0.arn = backup.arn })
        }
        self.reporter.printText(
            "deleted \(backup.name): \(backup.table) in \(backup.region) "
                + "as of \(BackupsView.formatTime(backup.momentNs))"
        )
        self.reporter.printResult(["deleted": JSONValue(encoding: backup)])
    }

    /// Describes each table's backups, which makes the supervisor refresh its PITR window.
    private func refreshPITRWindows(_ windows: [PITRWindow]) {
        let stopwatch = Stopwatch()
        var silent: Set<String> = []
        for window in windows
        where stopwatch.elapsed < Self.refreshTimeMax && !InterruptSignal.wasReceived {
            let region = window.region
            guard !silent.contains(region) else { continue }
            let body: JSONValue = ["TableName": .string(window.table)]
            let response = self.context.send(
                "DescribeContinuousBackups",
                body,
                in: region,
                timeout: 3_000
            )
            if case .failure(let denial) = response, !denial.hasResponse { silent.insert(region) }
        }
    }

    func listBackups() throws(ClusterError) {
        let table = self.command.positional(at: 0)
        let request = BackupList.Request {
            ($0.table, $0.region) = (table, self.command.optionValue("--region"))
        }
        let client = ControlClient(cluster: self.context.cluster)
        self.refreshPITRWindows(try client.callRoute(SupervisorAPI.backups, request).value.windows)
        let reply = try client.callRoute(SupervisorAPI.backups, request)
        let view = BackupsView(reply.value, self.reporter.style)
        let name = table ?? "TABLE"
        self.reporter.printText(
            view.text.isEmpty
                ? "no backups\(table.map { " of " + $0 } ?? "")\n  enable PITR:     "
                    + "\(self.context.formatAtollCommand("backup", "on", name))\n"
                    + "  create a backup: "
                    + "\(self.context.formatAtollCommand("backup", "create", name))"
                : view.text
        )
        self.reporter.printResult(reply.json)
    }
}
