import CommandKit
import LabKit
import RunReports
import UserText

/// Renders the report of `atoll test` for a terminal; the verdict comes last, where the eye is.
struct SignOffView {
    let style: TextStyle

    func render(_ signOff: SignOff, of report: RunSetReport) -> String {
        let findings = signOff.findings.map(self.render).joined(separator: "\n")
        let tested = signOff.tested.map { self.item($0) }.joined()
        let gaps = signOff.notTested.map { gap in
            self.item(gap.text)
                + (gap.advice.map { self.style.dim(self.style.paragraph($0, indent: 6)) } ?? "")
        }.joined()
        let warnings =
            self.style.notices(warnings: report.warnings, assumptions: [])
            + report.notes.map(self.item).joined()
        let sections = [
            ("Tested", tested), ("Not tested", gaps), ("Warnings", warnings),
            ("Findings", findings),
            ("Objectives", self.table(of: signOff.objectives)),
        ]
        let blocks = sections.filter { !$1.isEmpty }.map { self.style.bold($0) + "\n" + $1 }
        return (blocks + [self.style.headline(report.verdict, reason: report.reason)])
            .joined(separator: "\n")
    }

    func render(_ finding: SignOff.Finding) -> String {
        let label = "  " + RunVerdict.failed.label
        let title = "\(finding.name) (\(finding.rows.joined(separator: ", ")))"
        let lines = finding.details + (finding.fix.map { ["Fix: " + $0] } ?? [])
        return self.style.red(label)
            + self.style.paragraph(title, indent: label.count + 2).dropFirst(label.count)
            + lines.map { self.style.paragraph($0, indent: 6) }.joined()
            + self.style.commandLines(finding.command, indent: 6)
    }

    private func item(_ text: String) -> String {
        "  -" + self.style.paragraph(text, indent: 4).dropFirst(3)
    }

    private func table(of objectives: [SignOff.Objective]) -> String {
        var table = ReportTable(indent: 2)
        let escape = { (text: String) in TextEscaper.escapeForTerminal(text, max: 300) }
        for objective in objectives {
            table.addRow([
                objective.result.cell,
                .plain(escape(objective.text) + (objective.isAssumed ? " (assumed)" : "")),
                .plain(escape(objective.worst + (objective.row.map { ", in " + $0 } ?? ""))),
            ])
        }
        return table.rendered(
            TextStyle(isColored: self.style.isColored, width: self.style.pageWidth)
        )
    }
}
