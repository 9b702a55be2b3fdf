import CommandKit
import ControlAPI
import JSON

/// `atoll backup` with `on`, `off` and `delete`, and `atoll backups`.
struct BackupCommand {
    /// Nanoseconds; windows that come later are shown as they were last seen.
    private static let refreshTimeMax: UInt64 = 5_000_000_000

    let errand: Errand

    private var command: ParsedCommand { self.errand.command }
    private var voice: Voice { self.errand.voice }

    func create() throws(ClusterError) {
        let table = try self.errand.table(self.command.positionals[0])
        let name =
            self.command.value("--name")
            ?? table.name.prefix(230) + "-" + TimeText.fileName(TimeText.now)
        let watch = Stopwatch()
        let answer = try self.errand.ask(
            "CreateBackup",
            ["TableName": .string(table.name), "BackupName": .string(name)],
            in: table.region
        )
        let arn = answer["BackupDetails"]?.text("BackupArn") ?? ""
        _ = try self.errand.finish(arn, "backing up \(table.name)")
        let backup = try self.errand.backup(arn)
        // Several may have one name.
        let word = (try? self.errand.backup(name)) != nil ? name : backup.id
        self.voice.say(
            "\(self.voice.style.bold(name)): \(table.name) in \(table.region) as of "
                + "\(BackupsView.time(backup.momentNs)), "
                + BackupsView.amount(items: backup.items, bytes: backup.bytes)
                + ", \(watch.text())\n  to restore it: "
                + self.errand.line("backup", "restore", "--from", word)
        )
        self.voice.result(JSONValue(encoding: backup).adding(["elapsedMs": watch.milliseconds]))
    }

    func setContinuous(_ isOn: Bool) throws(ClusterError) {
        let days = self.command.value("--days").map { Int($0) ?? 0 }
        guard 1...35 ~= days ?? 1 else {
            throw ClusterError("--days must be from 1 to 35", hint: "For example: --days 7")
        }
        let table = try self.errand.table(self.command.positionals[0])
        let regions = self.command.has("--region") ? [table.region] : table.regions
        let former = try Window.all(of: table.name, self.errand)
        var failures: [ClusterError] = []
        for region in regions {
            let was = former.first { $0.region == region }
            do throws(ClusterError) {
                guard !Interrupt.hasCome else {
                    throw ClusterError("interrupted before \(region)", hint: "")
                }
                let kept = isOn ? days ?? was?.days : nil
                try Window.set(isOn, days: kept, table.name, in: region, self.errand)
                let outcome = isOn ? try self.opened(table.name, in: region) : Self.closed(was)
                self.voice.say("\(table.name) in \(region): \(outcome)")
            } catch {
                failures.append(error)
            }
        }
        if let first = failures.first {
            throw ClusterError(failures.map(\.message).joined(separator: "; "), hint: first.hint)
        }
        if isOn {
            self.voice.say(
                "  to restore: " + self.errand.line("backup", "restore", table.name, "--to", "TIME")
            )
        }
        let windows = try self.errand.overview(table: table.name).windows
        self.voice.result(["windows": JSONValue(encoding: windows)])
    }

    private func opened(_ table: String, in region: String) throws(ClusterError) -> String {
        guard let window = try Window.opened(of: table, in: region, self.errand),
            let earliest = window.earliestNs
        else {
            throw ClusterError(
                "interrupted; PITR is enabled in \(region) and becomes usable when its base copy "
                    + "is complete",
                hint: "Check its progress: \(self.errand.line("backups", table))"
            )
        }
        return "PITR is enabled; earliest restore time \(Window.text(earliest: earliest)), "
            + "retention "
            + Figures.count(window.days, "day")
    }

    private static func closed(_ window: Window?) -> String {
        guard let window else { return "PITR was already disabled" }
        return "PITR is disabled"
            + (window.earliestNs.map { "; recovery data since \(TimeText.moment($0)) was deleted" }
                ?? "")
    }

    func delete() throws(ClusterError) {
        let backup = try self.errand.backup(self.command.positionals[0])
        guard self.errand.regions.contains(backup.region) else {
            throw ClusterError(
                "\(backup.region) was removed, and a backup can be deleted only in its "
                    + "own region",
                hint: "You can still restore it with --target-region REGION."
            )
        }
        try self.errand.ask(
            "DeleteBackup",
            ["BackupArn": .string(backup.arn)],
            in: backup.region,
            hints: ["BackupInUseException": "See what uses it: \(self.errand.line("backups"))"]
        )
        self.voice.say(
            "deleted \(backup.name): \(backup.table) in \(backup.region) "
                + "as of \(BackupsView.time(backup.momentNs))"
        )
        self.voice.result(["deleted": JSONValue(encoding: backup)])
    }

    /// The supervisor knows a window as of its last look, and looks when a client asks.
    private func refresh(_ windows: [Window]) {
        let watch = Stopwatch()
        var silent: Set<String> = []
        for window in windows where watch.elapsed < Self.refreshTimeMax && !Interrupt.hasCome {
            let region = window.region
            guard !silent.contains(region) else { continue }
            let body: JSONValue = ["TableName": .string(window.table)]
            let answer = self.errand.send(
                "DescribeContinuousBackups",
                body,
                in: region,
                patience: 3_000
            )
            if case .failure(let denial) = answer, denial.name.isEmpty { silent.insert(region) }
        }
    }

    func list() throws(ClusterError) {
        let table = self.command.positional(0)
        let request = BackupList.Request {
            ($0.table, $0.region) = (table, self.command.value("--region"))
        }
        let client = ControlClient(cluster: self.errand.cluster)
        self.refresh(try client.call(SupervisorAPI.backups, request).value.windows)
        let reply = try client.call(SupervisorAPI.backups, request)
        let view = BackupsView(reply.value, self.voice.style)
        let name = table ?? "TABLE"
        self.voice.say(
            view.text.isEmpty
                ? "no backups\(table.map { " of " + $0 } ?? "")\n  enable PITR:     "
                    + "\(self.errand.line("backup", "on", name))\n"
                    + "  create a backup: \(self.errand.line("backup", "create", name))"
                : view.text
        )
        self.voice.result(reply.json)
    }
}
