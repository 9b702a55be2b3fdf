import CommandKit
import JSON
import RunReports

/// Compares a simulated and a real run of the same experiment.
///
/// They agree if every expectation has the same result. Metrics are only displayed, because a busy
/// machine is slower than virtual time.
struct SimulatedRealComparison {
    let simulated: RunReport
    let real: RunReport

    private var checks: [(simulated: RunReport.Check, real: RunReport.Check)] {
        self.simulated.expectations.compactMap { check in
            self.real.expectations.first { $0.text == check.text }.map { (check, $0) }
        }
    }

    private var agrees: Bool {
        self.simulated.verdict == self.real.verdict
            && self.checks.allSatisfy { $0.result == $1.result }
    }

    private var inconclusiveReason: String? {
        [self.simulated, self.real].first { $0.verdict == .inconclusive }?.reason
    }

    var verdict: RunVerdict {
        self.inconclusiveReason != nil ? .inconclusive : self.agrees ? .passed : .failed
    }

    var json: JSONValue {
        ["agree": .bool(self.agrees), "simulation": self.simulated.json, "real": self.real.json]
    }

    func render(_ style: TextStyle) -> String {
        var table = ReportTable(indent: 2, headings: ["", "expected", "simulation", "real"])
        for (simulated, real) in self.checks {
            let cells = [simulated, real].map {
                TableCell.number("\($0.measured) \($0.result.label)")
            }
            let sign: TableCell = simulated.result == real.result ? .good("=") : .bad("≠")
            table.addRow([sign, .plain(simulated.text)] + cells)
        }
        let agreement = "the simulated and real runs " + (self.agrees ? "agree" : "differ")
        let headline =
            self.inconclusiveReason.map { style.headline(.inconclusive, reason: $0) }
            ?? style.colored(agreement, as: self.verdict) + "\n"
        return table.rendered(style) + headline
            + style.notices(
                warnings: self.real.warnings.map(\.text),
                assumptions: self.real.assumptions.map(\.text)
            )
    }
}
