public import CommandKit
public import ControlAPI
import JSON
import UserText

/// Renders the output of `atoll backups`.
public struct BackupsView {
    /// The maximum number of finished jobs to show.
    private static let jobsMax = 10

    private let list: BackupList
    private let style: TextStyle

    public init(_ list: BackupList, _ style: TextStyle) {
        self.list = list
        self.style = style
    }

    /// The full output; empty if there is nothing to list.
    public var text: String {
        [self.windows, self.backups, self.jobs].filter { !$0.isEmpty }.joined(separator: "\n")
    }

    private var windows: String {
        let windows = self.list.windows
        guard !windows.isEmpty else { return "" }
        var table = ReportTable(
            headings: ["PITR", "region", "from", "to", "copies", "size", "retention"],
            shrinking: [.drop("copies")]
        )
        for window in windows {
            // The end time is from the last check, which may be stale for a failing region.
            let isStale = window.trouble != nil && window.latestNs != nil
            let end = Self.formatTime(window.latestNs) + (isStale ? " or later" : "")
            table.addRow([
                .plain(window.table), .plain(window.region),
                .plain(window.earliestNs.map(PITRWindow.formatRestoreTime) ?? "not yet"),
                .plain(end), Self.countCell(window.copies),
                Self.sizeCell(window.bytes), self.retentionCell(for: window),
            ])
        }
        return table.rendered(self.style)
    }

    private func retentionCell(for window: PITRWindow) -> TableCell {
        let days = DisplayFormat.pluralize(window.days, "day")
        if let problem = window.trouble {
            return .bad(TextEscaper.escapeForTerminal(problem, max: .max))
        }
        switch window.limitedBy {
        case "bytes":
            let limit = DisplayFormat.bytes(self.list.limitBytes)
            return .warning("less than \(days): backup-limit is \(limit)")
        case "gap": return .warning("less than \(days): the earlier log has a gap")
        default: return .plain(days)
        }
    }

    private var backups: String {
        let backups = self.list.backups
        guard !backups.isEmpty else { return "" }
        var table = ReportTable(
            headings: ["backup", "table", "region", "as of", "items", "size", "id", ""],
            shrinking: [.drop("id")]
        )
        for backup in backups {
            let expiry = backup.expiresNs.map {
                "until " + LocalTimeFormat.localTime($0).prefix(10)
            }
            table.addRow([
                .plain(backup.name), .plain(backup.table),
                .plain(backup.region), .plain(Self.formatTime(backup.momentNs)),
                Self.countCell(backup.items), Self.sizeCell(backup.bytes), .dim(backup.id),
                backup.status == "AVAILABLE"
                    ? .plain(expiry ?? "") : .warning("creating"),
            ])
        }
        var text = table.rendered(self.style)
        for backup in backups {
            for warning in backup.warnings ?? [] {
                let line = "\(backup.name) in \(backup.region): \(warning)"
                text += self.style.yellow(TextEscaper.escapeForTerminal(line, max: .max)) + "\n"
            }
        }
        return text
    }

    private var jobs: String {
        // A backup that was made is in the list above.
        let all = self.list.jobs.filter {
            $0.kind != "backup" || $0.status != "done"
        }
        let ended = all.filter { !$0.isInFlight }
        guard !all.isEmpty else { return "" }
        var table = ReportTable(headings: ["job", "table", "region", "started", "took", ""])
        for job in ended.suffix(Self.jobsMax) + all.filter(\.isInFlight) {
            let start = job.startedNs ?? 0
            table.addRow([
                .plain(job.kind == "bulk" ? "bulk put" : job.kind),
                .plain(job.table), .plain(job.region),
                .plain(LocalTimeFormat.localTime(start)),
                .number(job.endedNs.map { DisplayFormat.duration($0 - min($0, start)) } ?? ""),
                Self.outcomeCell(for: job),
            ])
        }
        let more = ended.count - Self.jobsMax
        return table.rendered(self.style)
            + (more > 0 ? self.style.dim("\(more) earlier not shown; --json lists all") + "\n" : "")
    }

    private static func outcomeCell(for job: BackupList.Job) -> TableCell {
        guard !job.isInFlight else { return .warning(job.progressText) }
        guard job.status != "cancelled" else { return .warning("cancelled") }
        guard job.isDone else { return .bad("failed: " + job.failureText) }
        let (items, rejected) = job.counts
        let text = "done" + (items.map { ": " + DisplayFormat.pluralize($0, "item") } ?? "")
        guard job.warnings.isEmpty else {
            return .warning("\(text), but " + job.warnings.joined(separator: "; "))
        }
        guard rejected > 0 else { return .good(text) }
        let first = job.result?.arrayMember("refusals").first?["message"]?.string
        return .warning(
            "\(text), \(rejected) rejected"
                + (first.map { ": " + TextEscaper.escapeForTerminal($0, max: .max) } ?? "")
        )
    }

    static func formatTime(_ nanoseconds: UInt64?) -> String {
        nanoseconds.map { LocalTimeFormat.localTime($0) } ?? "?"
    }

    /// `3 items, 1.2 kB`.
    static func formatSize(items: Int?, bytes: UInt64?) -> String {
        (items.map { DisplayFormat.pluralize($0, "item") } ?? "? items") + ", "
            + self.sizeCell(bytes).text
    }

    private static func countCell(_ count: Int?) -> TableCell { .number(count?.description ?? "?") }

    private static func sizeCell(_ bytes: UInt64?) -> TableCell {
        .number(bytes.map(DisplayFormat.bytes) ?? "?")
    }
}

extension BackupList.Backup {
    var id: String { String(self.arn.split(separator: "/").last ?? "") }
}

extension BackupList.Job {
    var isInFlight: Bool { ["waiting", "running"].contains(self.status) }

    /// An import that rejected an item has failed, as on AWS, but it keeps its table.
    var isDone: Bool {
        self.status == "done" || self.result?["FailureCode"] == "ItemValidationError"
    }

    /// The items that a finished job has transferred and rejected.
    var counts: (items: Int?, refused: Int) {
        let result = self.result ?? .null
        let rejected = (result["ErrorCount"] ?? result["FailedItemCount"])?.int ?? 0
        let items = result["items"] ?? result["ItemCount"] ?? result["ImportedItemCount"]
        return (items?.int ?? result["ProcessedItemCount"]?.int.map { $0 - rejected }, rejected)
    }

    /// The warnings in the job's result, escaped for a terminal.
    var warnings: [String] {
        (self.result?.arrayMember("warnings") ?? []).compactMap(\.string)
            .map { TextEscaper.escapeForTerminal($0, max: .max) }
    }

    var progressText: String {
        let again = self.attempts > 1 ? ", attempt \(self.attempts)" : ""
        guard let progress = self.progress, let items = progress["items"]?.int else {
            return self.status + again
        }
        var text = DisplayFormat.pluralize(items, "item")
        if let total = progress["total"]?.int, total > 0, let bytes = progress["bytes"]?.int {
            text += ", \(min(100, bytes * 100 / total)) %"
        } else if let part = progress["part"]?.int, let parts = progress["parts"]?.int {
            text += ", part \(part) of \(parts)"
        }
        return text + again
    }

    var failureText: String {
        self.failure.map { TextEscaper.escapeForTerminal("\($0.message) (\($0.code))", max: .max) }
            ?? self.status
    }
}
