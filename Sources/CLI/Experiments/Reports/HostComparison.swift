import CommandKit
import JSON
import SimCommands

/// The same experiment in virtual time and on real processes, side by side.
///
/// The hosts agree when every expectation has the same result on both. Figures are shown, not
/// judged: a machine that is busy is slower than virtual time.
struct HostComparison {
    let simulated: JSONValue
    let real: JSONValue

    private var lines: [(simulated: JSONValue, real: JSONValue)] {
        self.simulated.list("expectations").compactMap { line in
            self.real.list("expectations").first { $0["text"] == line["text"] }.map { (line, $0) }
        }
    }

    var agrees: Bool {
        self.simulated["verdict"] == self.real["verdict"]
            && self.lines.allSatisfy { $0["result"] == $1["result"] }
    }

    /// Nothing was measured that could be compared.
    var isUndecided: Bool {
        [self.simulated, self.real].contains { $0["verdict"]?.string == "undecided" }
    }

    var exitCode: Int32 {
        self.isUndecided ? ExitCode.undecided : self.agrees ? ExitCode.done : ExitCode.failed
    }

    var json: JSONValue {
        ["agree": .bool(self.agrees), "simulation": self.simulated, "real": self.real]
    }

    func text(_ style: TextStyle) -> String {
        var table = ReportTable(indent: 2, headings: ["", "expected", "simulation", "real"])
        for (simulated, real) in self.lines {
            let cells = [simulated, real].map { line -> TableCell in
                let label = VerdictLabel(json: line["result"]?.string).rawValue
                return .number("\(line["measured"]?.string ?? "") \(label)")
            }
            let isAlike = simulated["result"] == real["result"]
            table.row(
                [isAlike ? .good("=") : .bad("≠"), .plain(simulated["text"]?.string ?? "")] + cells
            )
        }
        let reasons = [self.simulated, self.real].filter { $0["verdict"]?.string == "undecided" }
            .compactMap { $0["reason"]?.string }
        let verdict =
            self.isUndecided
            ? VerdictLabel.inconclusive.text(style) + ": " + (reasons.first ?? "")
            : self.agrees
                ? style.green("the simulated and real runs agree")
                : style.red("the simulated and real runs differ")
        return table.rendered(style) + verdict + "\n"
            + StoryView(json: self.real, style: style).replication
    }
}
