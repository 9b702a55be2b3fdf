public import CommandKit
public import ControlAPI

/// Renders the output of `atoll transactions`.
public struct TransactionView {
    public typealias Report = SupervisorAPI.TransactionStats

    let report: Report
    let style: TextStyle

    public init(_ report: Report, _ style: TextStyle) {
        self.report = report
        self.style = style
    }

    public var text: String {
        let tables = self.report.tables
        let links = self.report.ways
        var text =
            tables.isEmpty
            ? "no transactions recorded\n" : self.renderOutcomeCounts(tables) + self.explanation
        if let since = self.report.countedSinceNs {
            text += self.style.dim(
                "a crash loses a node's last second of counts; latest node start: "
                    + "\(LocalTimeFormat.localTime(since))\n"
            )
        }
        for held in self.report.held { text += self.renderLockedItems(held) }
        if !links.isEmpty {
            text += "\n" + self.renderRegionPairs(links)
            text += self.style.dim(
                """
                partial: how long a region had only some of a recent transaction's writes
                partial reads: single-item reads during that time

                """
            )
        }
        if self.report.forgotten {
            text += "each node tracks the latest 2,048 replicated transactions\n"
        }
        let silent = self.report.silent
        if !silent.isEmpty {
            text +=
                self.style.yellow("not every node of \(silent.joined(separator: ", ")) responds")
                + ": the counts may be incomplete\n"
        }
        return text
    }

    /// Describes items that stay locked until another partition reports their outcome.
    private func renderLockedItems(_ held: Report.PendingIntents) -> String {
        let items = held.items
        let age = held.ageNs.map { ", for \(DisplayFormat.duration($0))" } ?? ""
        let what = "\(items) \(items == 1 ? "item" : "items")"
        let region = held.region
        let location = "partition \(held.partition) of \(region)"
        let home = held.waitsFor
        return self.style.yellow("locked: \(what) in \(location)")
            + "\(age): partition \(home) has not reported the outcome of their transactions\n"
    }

    private var explanation: String {
        self.style.dim(
            """
            committed, cancelled: counted once per table; read transactions only if cancelled
            conflicts: actions and single writes that hit an item locked by a transaction
            recovered: transactions that their partitions resolved after a two-second timeout

            """
        )
    }

    private func renderOutcomeCounts(_ tables: [NodeAPI.TransactionStats.Table]) -> String {
        var table = ReportTable(
            headings: ["table", "committed", "cancelled", "conflicts", "recovered"],
            shrinking: [.drop("recovered"), .drop("cancelled"), .shorten("table", to: 12)]
        )
        for entry in tables {
            let recovered = entry.recovered
            table.addRow([
                .plain(entry.table),
                .number(entry.committed.description),
                .number(entry.cancelled.description),
                .number(entry.conflicts.description),
                recovered > 0 ? .warningNumber("\(recovered)") : .number("0"),
            ])
        }
        return table.rendered(self.style)
    }

    private func renderRegionPairs(_ links: [Report.PartialReplicationDurations]) -> String {
        var table = ReportTable(
            headings: [
                "from", "to", "measured", "partial p50", "p99", "max", "partial reads",
                "still partial",
            ],
            shrinking: [.drop("p99"), .drop("measured"), .drop("still partial")]
        )
        for link in links {
            let times = [link.p50Us, link.p99Us, link.maxUs].map { time in
                TableCell.number(time.map { DisplayFormat.duration($0 * 1_000) } ?? "–")
            }
            let (reads, hasMore, partial, unknown) = (
                link.reads, link.moreReads, link.apart, link.untold
            )
            table.addRow(
                [
                    .plain(link.source), .plain(link.destination),
                    .number(link.count.description),
                ] + times + [
                    reads > 0 || hasMore
                        ? .warningNumber((hasMore ? "≥ " : "") + "\(reads)") : .number("0"),
                    partial > 0
                        ? .warningNumber("\(partial)")
                        : .number(unknown > 0 ? "\(unknown) unknown" : "0"),
                ]
            )
        }
        return table.rendered(self.style)
    }
}
