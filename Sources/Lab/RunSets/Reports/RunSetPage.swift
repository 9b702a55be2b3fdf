import Primitives
import RunReports
import UserText

/// Renders a set as one HTML page that has no script and fetches nothing.
struct RunSetPage {
    let report: RunSetReport
    /// Returns the path of a run's own page, if it has one.
    let link: (RunSummary) -> String?

    func escape(_ text: String) -> String { TextEscaper.escapeForXML(text) }

    var html: String {
        let title = self.escape(self.report.title)
        let verdict = self.report.baseline?.verdict ?? self.report.verdict
        let reason = self.report.baseline?.headline ?? self.report.reason
        let signOff = self.report.signOff.map(self.render)
        return """
            <!doctype html>
            <html lang="en">
            <head>
            <meta charset="utf-8">
            <meta http-equiv="Content-Security-Policy"
              content="default-src 'none'; style-src 'unsafe-inline'">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>\(verdict.label): \(title)</title>
            <style>\(Self.styleSheet)</style>
            </head>
            <body><main>
            <header class="\(verdict.rawValue)">
            <p>\(title)</p>
            <h1>\(self.label(verdict)): \(self.escape(reason))</h1>
            <code>\(self.escape(self.report.command))</code>
            </header>
            \(self.comparison)\(signOff ?? self.ranking)
            <section class="results runs" tabindex="0" aria-label="Results"><table>
            <thead><tr><th>\(self.report.kind.variesSettings ? "Setting" : "Scenario")</th>
            <th>Verdict</th><th class="number">RTO</th><th class="number">RPO</th>
            <th class="number">Lost writes</th><th class="number">Failed calls</th>
            <th>Served</th><th>Wrote</th><th>Audit</th><th>Runs</th></tr></thead>
            \(self.report.rows.map(self.render).joined())</table></section>
            \(signOff == nil ? self.causes + self.warnings + self.assumptions : "")\
            \(self.paragraphs(self.report.tableNotes))
            <small>RTO is the longest time without service. RPO is the age of the oldest write that
            was not replicated when its region failed. The audit is the verify command.</small>
            </main></body>
            </html>

            """
    }

    func label(_ verdict: RunVerdict) -> String {
        "<b class=\"\(verdict.rawValue)\">\(verdict.label)</b>"
    }

    func paragraphs(_ texts: [String]) -> String {
        texts.map { "<p>\(self.escape($0))</p>\n" }.joined()
    }

    private var comparison: String {
        guard let baseline = self.report.baseline else { return "" }
        let changes = baseline.rows.flatMap { row in
            row.regressions.map { "\(row.name): \($0.text)" }
        }
        return self.paragraphs(changes + baseline.notes)
            + "<p>Without the baseline: \(self.label(self.report.verdict)): "
            + "\(self.escape(self.report.reason))</p>\n"
    }

    var warnings: String {
        self.report.warnings.map {
            "<p><b class=\"undecided\">Warning:</b> \(self.escape($0))</p>\n"
        }.joined()
    }

    private var assumptions: String {
        self.paragraphs(self.report.assumptions.map { "Assumed: " + $0 })
    }

    private var causes: String {
        let blocks = self.report.rowsByCause.map { rows in
            let first = rows[0]
            let names = self.escape(rows.map(\.name).joined(separator: ", "))
            let command = first.verdict == .notApplicable ? "" : self.escape(first.command)
            return "<div class=\"cause\"><div class=\"\(first.verdict.rawValue)\">"
                + "<p>\(self.label(first.verdict)) <b>\(names)</b></p>"
                + self.paragraphs([RunSetRow.explain(rows), first.remedy].compactMap { $0 })
                + "<code>\(command)</code></div></div>\n"
        }
        return blocks.isEmpty ? "" : "<h2>Causes</h2>\n" + blocks.joined()
    }

    // MARK: Table

    private func render(_ row: RunSetRow) -> String {
        let metrics = [RunMetric.rto, .rpo, .lost].map {
            "<td class=\"number\">\(row.text(of: $0))</td>"
        }
        let regions = [row.usedRegions?.served, row.usedRegions?.wrote].map { names in
            "<td><small>\(names?.map(self.escape).joined(separator: "<br>") ?? "–")</small></td>"
        }
        let title = [row.name, self.report.title].contains(row.title) ? "" : row.title
        return """
            <tbody><tr><th scope="row">\(self.escape(row.name))
            <small>\(self.escape(title))</small></th>
            <td>\(self.label(row.verdict))</td>
            \(metrics.joined())<td class="number">\(row.failedCallsText)</td>\(regions.joined())
            <td>\(row.audit.map(self.label) ?? "–")</td>
            <td>\(self.links(of: row))</td></tr></tbody>

            """
    }

    private func links(of row: RunSetRow) -> String {
        row.runs.enumerated().compactMap { index, run in
            guard let path = self.link(run) else { return nil }
            let text = row.runs.count == 1 ? "report" : "\(index + 1)"
            let tone = row.runs.count == 1 ? "" : run.verdict.rawValue
            return "<a href=\"\(Self.encodePath(path))\" class=\"\(tone)\" "
                + "title=\"\(self.escape(row.name)): \(run.verdict.label)\">\(text)</a>"
        }.joined(separator: " ")
    }

    private static func encodePath(_ path: String) -> String {
        path.utf8.map { byte in
            let character = Character(Unicode.Scalar(byte))
            let isPlain = character.isLetter || character.isNumber || "/-_.".contains(character)
            return character.isASCII && isPlain
                ? String(character) : "%" + Hex.encode([byte])
        }.joined()
    }

    // MARK: Charts

    private var ranking: String {
        guard let ranking = SettingRanking(self.report) else { return "" }
        let charts = SettingChart.charts(of: self.report).map { chart in
            "<figure><figcaption>\(chart.title)</figcaption><div class=\"bars\">\n"
                + chart.bars.map(self.render).joined() + "</div></figure>\n"
        }
        return """
            <h2>Which setting is best?</h2>
            <p><b>\(self.escape(ranking.answer))</b></p>
            \(self.paragraphs(ranking.details))<div class="charts">\(charts.joined())</div>
            """
    }

    private func render(_ bar: SettingChart.Bar) -> String {
        let parts = bar.extent.map { [$0.lowerBound, $0.upperBound - $0.lowerBound] } ?? []
        let marks = parts.map { "<i style=\"width:\(($0 * 1_000).rounded() / 10)%\"></i>" }
        let verdict = bar.verdict == .passed ? "" : " " + self.label(bar.verdict)
        return "<span>\(self.escape(bar.label))\(verdict)</span>"
            + "<span class=\"bar \(bar.verdict.rawValue)\">\(marks.joined())</span>"
            + "<span class=\"number\">\(bar.text)</span>\n"
    }
}
