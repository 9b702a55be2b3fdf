import CommandKit
import RunReports
import UserText

/// Renders a set for a terminal: single rows while it runs, and the whole table at the end.
struct RunSetView {
    private let report: RunSetReport
    private let style: TextStyle
    private let nameWidth: Int
    private let verdictWidth: Int
    private let metricWidths: [Int]
    /// The regions that the table refers to by number; empty while rows are printed one by one.
    private let regions: [String]

    private static let headings = ["RTO", "RPO", "lost", "failed calls", "served", "wrote"]

    private static func cells(of row: RunSetRow, regions: [String]) -> [String] {
        let numbers = { (names: [String]?) -> String in
            guard let names else { return "–" }
            let texts = regions.indices.filter { names.contains(regions[$0]) }.map { "\($0 + 1)" }
            return texts.isEmpty ? "none" : texts.joined(separator: "+")
        }
        return [RunMetric.rto, .rpo, .lost].map(row.text)
            + [
                row.failedCallsText, numbers(row.usedRegions?.served),
                numbers(row.usedRegions?.wrote),
            ]
    }

    /// The columns leave room for later results, so that rows printed one by one line up.
    init(report: RunSetReport, style: TextStyle, isFinal: Bool = true) {
        (self.report, self.style) = (report, style)
        let rows = report.rows
        let used = rows.compactMap(\.usedRegions).flatMap { $0.served + $0.wrote }
        let regions = isFinal ? used.groupedInOrder { $0 }.map { $0[0] } : []
        let lines = [Self.headings] + rows.map { Self.cells(of: $0, regions: regions) }
        self.regions = regions
        self.metricWidths = (regions.isEmpty ? [9, 9, 4, 0] : [7, 7, 4, 0, 0, 0]).enumerated().map {
            column,
            least in
            lines.map { $0[column].count }.reduce(least, max)
        }
        self.verdictWidth =
            isFinal
            ? rows.map(\.verdict.label.count).reduce(7, max) : RunVerdict.inconclusive.label.count
        let room =
            style.pageWidth - self.metricWidths.map { $0 + 2 }.reduce(self.verdictWidth + 13, +)
        let longest = rows.map { TerminalText.displayWidth(of: Self.escape($0.name)) }.max()
        self.nameWidth = max(8, min(longest ?? 16, room))
    }

    private static func escape(_ name: String) -> String { TextEscaper.escapeForTerminal(name) }

    private static func padding(_ text: String, to width: Int) -> String {
        let used = TerminalText.displayWidth(of: TextStyle.plainText(text))
        return String(repeating: " ", count: max(0, width - used))
    }

    /// Pads a name; one that is too long gets its own line, since names may differ only at the end.
    private func nameCell(_ name: String, width: Int) -> String {
        let text = Self.escape(name)
        return TerminalText.displayWidth(of: text) > width
            ? self.style.paragraph(name, indent: 2) + Self.padding("", to: width + 2)
            : "  " + text + Self.padding(text, to: width)
    }

    private func line(name: String, verdict: String, metrics: [String], audit: String) -> String {
        var cells = [
            self.nameCell(name, width: self.nameWidth),
            verdict + Self.padding(verdict, to: self.verdictWidth),
        ]
        cells += zip(metrics, self.metricWidths).map { Self.padding($0, to: $1) + $0 }
        return (cells + [audit]).joined(separator: "  ")
    }

    var header: String {
        let name = self.report.kind.variesSettings ? "setting" : "scenario"
        return self.style.dim(
            self.line(
                name: name,
                verdict: "verdict",
                metrics: Self.headings,
                audit: "audit"
            )
        ) + "\n"
    }

    /// Returns a row without its cause.
    func render(_ row: RunSetRow) -> String {
        let audit = row.audit == .inconclusive ? "unknown" : row.audit?.label ?? "–"
        return self.line(
            name: row.name,
            verdict: self.style.colored(row.verdict.label, as: row.verdict),
            metrics: Self.cells(of: row, regions: self.regions),
            audit: self.style.colored(audit, as: row.audit)
        ) + "\n"
    }

    /// Returns the table, the causes, the charts, the best setting and the verdict.
    ///
    /// Unless `isVerbose` is set, the rows that share a cause share its explanation.
    func render(isVerbose: Bool) -> String {
        var table = self.header + self.report.rows.map(self.render).joined()
        let legend = self.regions.enumerated().map { "\($0 + 1) = \($1)" }.joined(separator: ", ")
        if !legend.isEmpty { table += self.style.paragraph("Regions: " + legend, indent: 2) }
        if let signOff = self.report.signOff {
            let view = SignOffView(style: self.style)
            return (isVerbose ? table + "\n" : "") + view.render(signOff, of: self.report)
        }
        let verdict =
            self.style.headline(self.report.verdict, reason: self.report.reason)
            + self.style.notices(
                warnings: self.report.warnings,
                assumptions: self.report.assumptions
            )
            + self.report.tableNotes.map { self.style.paragraph($0, indent: 2) }.joined()
        if let headroom = self.report.headroom, !isVerbose {
            let failure = self.report.rows.first {
                $0.values["production"] == headroom.failsAt.map { "\($0)/s" }
            }
            return (failure.map { self.renderCause(of: [$0]) + "\n" } ?? "") + verdict
        }
        let groups = self.report.rowsByCause
        var blocks = [self.style.paragraph(self.report.title, indent: 0) + table]
        blocks += (isVerbose ? groups.joined().map { [$0] } : groups).map(self.renderCause)
        blocks += SettingChart.charts(of: self.report).map(self.renderChart)
        if let ranking = SettingRanking(self.report) {
            blocks.append(
                self.style.paragraph(ranking.answer, indent: 0)
                    + ranking.details.map { self.style.paragraph($0, indent: 2) }.joined()
            )
        }
        return (blocks + [verdict]).joined(separator: "\n")
    }

    private func renderCause(of rows: [RunSetRow]) -> String {
        let row = rows[0]
        let label = "  " + row.verdict.label
        let names = self.style.paragraph(
            rows.map(\.name).joined(separator: ", "),
            indent: label.count + 2
        )
        var text = self.style.colored(label, as: row.verdict) + names.dropFirst(label.count)
        text += self.style.paragraph(RunSetRow.explain(rows), indent: 6)
        if let remedy = row.remedy { text += self.style.paragraph(remedy, indent: 6) }
        if let audit = row.decidingRun?.otherAuditFailure {
            text += self.style.paragraph(audit, indent: 6)
        }
        if row.verdict != .notApplicable, !row.command.isEmpty {
            text += self.style.commandLines(row.command, indent: 6)
        }
        if let directory = row.decidingRun?.directory, Files.exists(directory + "/report.html") {
            let path = String(directory.trimmingPrefix(Files.currentDirectory + "/"))
            text += "      \(self.style.dim(TerminalText.sanitizedLine(path) + "/report.html"))\n"
        }
        return text
    }

    /// Draws each bar solid up to the lowest value, and shaded from there to the highest.
    private func renderChart(_ chart: SettingChart) -> String {
        let labels = chart.bars.map { TerminalText.displayWidth(of: Self.escape($0.label)) }
        let width = min(labels.max() ?? 0, self.style.pageWidth / 3)
        let texts = chart.bars.map {
            $0.text + ($0.verdict == .passed ? "" : "  " + $0.verdict.label)
        }
        let room = self.style.pageWidth - width - texts.map(\.count).reduce(0, max) - 6
        let length = Double(min(max(room, 8), 40))
        let lines = zip(chart.bars, texts).map { bar, text in
            let cells = { (share: Double) in share > 0 ? max(1, Int(share * length + 0.5)) : 0 }
            let extent = bar.extent ?? 0...0
            let (low, high) = (cells(extent.lowerBound), cells(extent.upperBound))
            let marks =
                String(repeating: "█", count: low) + String(repeating: "░", count: high - low)
            return self.nameCell(bar.label, width: width)
                + "  │\(self.style.colored(marks, as: bar.verdict)) \(text)\n"
        }
        return self.style.bold(chart.title) + "\n" + lines.joined()
    }
}
