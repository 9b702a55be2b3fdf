public import CommandKit
public import JSON

/// `atoll backups` for people.
public struct BackupsView {
    /// Of those that have ended.
    private static let jobsMax = 10

    private let json: JSONValue
    private let style: TextStyle

    public init(_ json: JSONValue, _ style: TextStyle) {
        self.json = json
        self.style = style
    }

    /// Empty where there is nothing.
    public var text: String {
        [self.windows, self.backups, self.jobs].filter { !$0.isEmpty }.joined(separator: "\n")
    }

    private var windows: String {
        let windows = self.json.list("windows")
        guard !windows.isEmpty else { return "" }
        var table = ReportTable(
            headings: ["PITR", "region", "from", "to", "copies", "size", "retention"],
            conceding: [.drop("copies")]
        )
        for window in windows {
            // The end is as of the last look, which a region in trouble may not have had since.
            let isStale = window["trouble"]?.string != nil && window["latestNs"]?.uint64 != nil
            let end = Self.time(window["latestNs"]) + (isStale ? " or later" : "")
            table.row([
                .plain(window.text("table")), .plain(window.text("region")),
                .plain(window["earliestNs"]?.uint64.map(Window.text) ?? "not yet"),
                .plain(end), Self.count(window["copies"]),
                Self.size(window["bytes"]), self.retention(window),
            ])
        }
        return table.rendered(self.style)
    }

    private func retention(_ window: JSONValue) -> TableCell {
        let days = Figures.count(window["days"]?.int ?? 0, "day")
        if let trouble = window["trouble"]?.string { return .bad(CellText.line(trouble)) }
        switch window.text("limitedBy") {
        case "bytes":
            let limit = Figures.bytes(self.json["limitBytes"]?.uint64 ?? 0)
            return .warning("less than \(days): backup-limit is \(limit)")
        case "gap": return .warning("less than \(days): the earlier log has a gap")
        default: return .plain(days)
        }
    }

    private var backups: String {
        let backups = self.json.list("backups")
        guard !backups.isEmpty else { return "" }
        var table = ReportTable(
            headings: ["backup", "table", "region", "as of", "items", "size", "id", ""],
            conceding: [.drop("id")]
        )
        for backup in backups {
            let expiry = backup["expiresNs"]?.uint64.map {
                "until " + TimeText.moment($0).prefix(10)
            }
            table.row([
                .plain(backup.text("name")), .plain(backup.text("table")),
                .plain(backup.text("region")), .plain(Self.time(backup["momentNs"])),
                Self.count(backup["items"]), Self.size(backup["bytes"]), .dim(Self.id(of: backup)),
                backup.text("status") == "AVAILABLE"
                    ? .plain(expiry ?? "") : .warning("creating"),
            ])
        }
        return table.rendered(self.style)
    }

    private var jobs: String {
        // A backup that was made is in the list above.
        let all = self.json.list("jobs").filter {
            $0.text("kind") != "backup" || $0.text("status") != "done"
        }
        let ended = all.filter { !Self.isUnderWay($0) }
        guard !all.isEmpty else { return "" }
        var table = ReportTable(headings: ["job", "table", "region", "started", "took", ""])
        for job in ended.suffix(Self.jobsMax) + all.filter(Self.isUnderWay) {
            let start = job["startedNs"]?.uint64 ?? 0
            table.row([
                .plain(job.text("kind") == "bulk" ? "bulk put" : job.text("kind")),
                .plain(job.text("table")), .plain(job.text("region")),
                .plain(TimeText.moment(start)),
                .number(job["endedNs"]?.uint64.map { Figures.duration($0 - min($0, start)) } ?? ""),
                Self.outcome(job),
            ])
        }
        let more = ended.count - Self.jobsMax
        return table.rendered(self.style)
            + (more > 0 ? self.style.dim("\(more) earlier not shown; --json lists all") + "\n" : "")
    }

    private static func outcome(_ job: JSONValue) -> TableCell {
        guard !self.isUnderWay(job) else { return .warning(self.progress(job)) }
        guard job.text("status") != "cancelled" else { return .warning("cancelled") }
        guard self.isDone(job) else { return .bad("failed: " + self.failure(job)) }
        let (items, refused) = self.counts(job)
        let text = "done" + (items.map { ": " + Figures.count($0, "item") } ?? "")
        guard refused > 0 else { return .good(text) }
        let first = job["result"]?.list("refusals").first?["message"]?.string
        return .warning(
            "\(text), \(refused) rejected" + (first.map { ": " + CellText.line($0) } ?? "")
        )
    }

    // MARK: Parts that commands tell too

    static func isUnderWay(_ job: JSONValue) -> Bool {
        ["waiting", "running"].contains(job.text("status"))
    }

    /// The service calls an import failed that has refused an item, and keeps its table.
    static func isDone(_ job: JSONValue) -> Bool {
        job.text("status") == "done" || job["result"]?["FailureCode"] == "ItemValidationError"
    }

    /// What a job that has ended has carried and refused.
    static func counts(_ job: JSONValue) -> (items: Int?, refused: Int) {
        let result = job["result"] ?? .null
        let refused = (result["ErrorCount"] ?? result["FailedItemCount"])?.int ?? 0
        let items = result["items"] ?? result["ItemCount"] ?? result["ImportedItemCount"]
        return (items?.int ?? result["ProcessedItemCount"]?.int.map { $0 - refused }, refused)
    }

    static func progress(_ job: JSONValue) -> String {
        let attempts = job["attempts"]?.int ?? 0
        let again = attempts > 1 ? ", attempt \(attempts)" : ""
        guard let progress = job["progress"], let items = progress["items"]?.int else {
            return job.text("status") + again
        }
        var text = Figures.count(items, "item")
        if let total = progress["total"]?.int, total > 0, let bytes = progress["bytes"]?.int {
            text += ", \(min(100, bytes * 100 / total)) %"
        } else if let part = progress["part"]?.int, let parts = progress["parts"]?.int {
            text += ", part \(part) of \(parts)"
        }
        return text + again
    }

    static func failure(_ job: JSONValue) -> String {
        guard let failure = job["failure"], failure != .null else { return job.text("status") }
        return CellText.line("\(failure.text("message")) (\(failure.text("code")))")
    }

    static func id(of backup: JSONValue) -> String {
        String(backup.text("arn").split(separator: "/").last ?? "")
    }

    static func time(_ json: JSONValue?) -> String {
        json?.uint64.map { TimeText.moment($0) } ?? "?"
    }

    /// `3 items, 1.2 kB`.
    static func amount(_ json: JSONValue?) -> String {
        (json?["items"]?.int.map { Figures.count($0, "item") } ?? "? items") + ", "
            + self.size(json?["bytes"]).text
    }

    private static func count(_ json: JSONValue?) -> TableCell { .number(json?.numberText ?? "?") }

    private static func size(_ json: JSONValue?) -> TableCell {
        .number(json?.uint64.map(Figures.bytes) ?? "?")
    }
}
