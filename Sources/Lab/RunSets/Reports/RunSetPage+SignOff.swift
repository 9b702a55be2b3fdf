import RunReports

/// The sections that precede the table of runs in the report of `atoll test`.
extension RunSetPage {
    func render(_ signOff: SignOff) -> String {
        let findings = signOff.findings.enumerated().map { self.render($1, number: $0 + 1) }
        let gaps = signOff.notTested.map { gap in
            self.escape(gap.text) + (gap.advice.map { "<br><code>\(self.escape($0))</code>" } ?? "")
        }
        return """
            <h2>Objectives</h2>
            <section class="results" tabindex="0" aria-label="Objectives"><table>
            <thead><tr><th>Objective</th><th>Verdict</th><th>Worst result</th>
            <th>In</th></tr></thead>
            \(signOff.objectives.map(self.render).joined())</table></section>
            <h2>Findings</h2>
            \(findings.isEmpty ? "<p>None.</p>" : findings.joined())\(self.warnings)
            <h2>What was tested</h2>
            \(self.list(signOff.tested.map(self.escape)))
            <h2>What was not tested</h2>
            \(gaps.isEmpty ? "<p>Atoll knows of no gap in this file.</p>" : self.list(gaps))
            <h2>Runs</h2>
            """
    }

    private func list(_ items: [String]) -> String {
        "<ul>\n" + items.map { "<li>\($0)</li>\n" }.joined() + "</ul>"
    }

    private func render(_ objective: SignOff.Objective) -> String {
        let origin = objective.isAssumed ? "<small>assumed by Atoll</small>" : ""
        return """
            <tbody><tr><th scope="row">\(self.escape(objective.text))\(origin)</th>
            <td>\(self.label(objective.result))</td><td>\(self.escape(objective.worst))</td>
            <td>\(self.escape(objective.row ?? "–"))</td></tr></tbody>

            """
    }

    private func render(_ finding: SignOff.Finding, number: Int) -> String {
        let fix = finding.fix.map { "<p><b>Fix:</b> \(self.escape($0))</p>\n" } ?? ""
        return """
            <div class="cause"><div class="broken">
            <h3>\(number). \(self.escape(finding.name))</h3>
            <small>Failed: \(self.escape(finding.rows.joined(separator: ", ")))</small>
            \(self.paragraphs(finding.details))\(fix)\
            <code>\(self.escape(finding.command))</code></div></div>

            """
    }
}
