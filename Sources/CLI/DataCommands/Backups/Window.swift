import CommandKit
import ControlAPI
import JSON

typealias Window = BackupList.Window

extension Window {
    /// Of all regions that have continuous backups of a table, in the cluster's order.
    ///
    /// The supervisor is asked, since a region that is down has its backups all the same.
    static func all(of table: String, _ errand: Errand) throws(ClusterError) -> [Window] {
        let windows = try errand.overview(table: table).windows
        return errand.regions.flatMap { region in windows.filter { $0.region == region } }
    }

    /// Asks for continuous backups or for their end; `days` nil leaves them to the region.
    static func set(
        _ isOn: Bool,
        days: Int? = nil,
        _ table: String,
        in region: String,
        _ errand: Errand
    ) throws(ClusterError) {
        var wish: JSONValue = ["PointInTimeRecoveryEnabled": .bool(isOn)]
        wish["RecoveryPeriodInDays"] = days.map { .integer($0) }
        try errand.ask(
            "UpdateContinuousBackups",
            ["TableName": .string(table), "PointInTimeRecoverySpecification": wish],
            in: region,
            hints: ["ContinuousBackupsUnavailableException": "Try again when the table is active."]
        )
    }

    /// Waits until the first copy is made; nil after Ctrl-C.
    static func opened(
        of table: String,
        in region: String,
        _ errand: Errand
    ) throws(ClusterError) -> Window? {
        try errand.wait { () throws(ClusterError) -> Window? in
            guard let window = try errand.overview(table: table, region: region).windows.first
            else {
                throw ClusterError(
                    "PITR for \(table) in \(region) was disabled while this command was waiting",
                    hint: "See \(errand.line("backups", table))"
                )
            }
            errand.voice.progress(
                "base copy of \(table) in \(region): "
                    + (window.trouble ?? "in progress")
            )
            return window.earliestNs == nil ? nil : window
        }
    }

    /// The beginning as it can be typed: the next whole millisecond.
    static func text(earliest: UInt64) -> String { TimeText.moment(earliest + 999_999) }

    var text: String {
        self.earliestNs.map { "\(self.region) can restore from \(Self.text(earliest: $0))" }
            ?? "\(self.region) is creating its base copy"
    }
}

extension Errand {
    /// The time that an option names, which has passed; nil without the option.
    func moment(_ option: String) throws(ClusterError) -> UInt64? {
        guard let text = self.command.value(option) else { return nil }
        let now = TimeText.now
        guard let moment = Moment.read(text, now: now) else {
            throw ClusterError("\(option) \(text) is not a valid time", hint: Moment.forms)
        }
        guard moment <= now else {
            throw ClusterError(
                "\(option) \(TimeText.moment(moment)) is in the future",
                hint: "The local time is \(TimeText.moment(now)). Append Z to a time for UTC."
            )
        }
        return moment
    }

    /// The backup that a name, an id or an ARN stands for.
    func backup(_ word: String, of table: String? = nil) throws(ClusterError) -> BackupList.Backup {
        let found = try self.overview(table: table, region: self.command.value("--region"))
            .backups.filter {
                [$0.name, $0.arn, $0.id].contains(word)
            }
        if found.count == 1 { return found[0] }
        guard !found.isEmpty else {
            throw ClusterError(
                "there is no backup \(word)" + (table.map { " of \($0)" } ?? ""),
                hint: "\(self.line("backups")) lists them."
            )
        }
        let choices = found.suffix(10).map {
            "\n    \($0.id)  \($0.table) in \($0.region), "
                + BackupsView.time($0.momentNs)
        }
        throw ClusterError(
            "\(found.count) backups are called \(word)",
            hint: "Specify one by ID:" + choices.joined()
        )
    }
}
