import ClusterCommands
import CommandKit
import ExperimentMetrics
import JSON
import SimCommands

/// A report for the end of a command: the verdict, the expectations, and where the rest is.
struct ReportView {
    let json: JSONValue
    let style: TextStyle

    var text: String {
        let story = StoryView(json: self.json, style: self.style)
        let parts = [
            SideBySide.table(of: self.json, self.style), self.headline, self.expectations,
            self.failover, self.figures, self.faultTimes, story.text, story.losses, self.causes,
            story.replication, self.buildWarning,
        ]
        return parts.joined()
    }

    /// A simulation's times are virtual, so the build does not affect them.
    private var buildWarning: String {
        guard self.json["isOptimized"] == false, self.json["host"] != "simulation" else {
            return ""
        }
        return self.style.yellow("  measured on an unoptimized build; run scripts/build first")
            + "\n"
    }

    private var causes: String {
        guard !self.json.list("causes").isEmpty else { return "" }
        // A series shows its worst run; the name is a seed or `run 2`.
        let run = self.json["shownRun"]?.string.map { $0.hasPrefix("run ") ? $0 : "seed \($0)" }
        return "  lost writes by cause\(run.map { " (\($0))" } ?? ""):\n"
            + CauseView.text(self.json, max: 5, indent: 4, self.style)
    }

    private var headline: String {
        let reason = self.json["reason"]?.string ?? ""
        return VerdictLabel(json: self.json["verdict"]?.string).text(self.style) + ": \(reason)\n"
    }

    private var expectations: String {
        let lines = self.json.list("expectations")
        guard !lines.isEmpty else { return "" }
        // Several runs have a median and a worst; one has a moment at which a limit was passed.
        let isSeries = self.json.list("runs").count > 1
        let isBreached = lines.contains { $0["breachedAt"]?.numberText != nil }
        let last = isSeries ? "worst" : isBreached ? "first breach" : ""
        var table = ReportTable(
            indent: 2,
            headings: ["", "expected", isSeries ? "median" : "measured", last, ""],
            conceding: [.drop(last)]
        )
        for line in lines {
            let moment = line["breachedAt"]?.numberText.map { "\(Self.rounded($0)) s" } ?? ""
            table.row([
                VerdictLabel(json: line["result"]?.string).cell, .plain(line["text"]?.string ?? ""),
                .number(line["measured"]?.string ?? ""),
                .number(isSeries ? line["worst"]?.string ?? "" : moment),
                .dim(line["reason"]?.string ?? ""),
            ])
        }
        return table.rendered(self.style)
    }

    /// `failover 5.1 s = detection 2.5 s + …`; medians of several runs are no sum.
    private var failover: String {
        let texts = ([.failover] + Figure.failoverParts).compactMap { figure in
            self.json.list("figures").first { $0["name"]?.string == figure.rawValue }.map {
                "\(figure.rawValue.split(separator: " ").last ?? "") \($0["text"]?.string ?? "")"
            }
        }
        guard let whole = texts.first else { return "" }
        let (sign, between) =
            self.json.list("runs").count > 1 ? ("; medians: ", ", ") : (" = ", " + ")
        return "  " + whole + sign + texts.dropFirst().joined(separator: between) + "\n"
    }

    private static let main =
        ["rpo", "rto", "unavailable", "degraded", "lost", "lag", "converged", "conflicts"]
        + Figure.allCases.filter { $0.isOfTables || $0.isOfCaches || $0.isOfConsistency }.map(
            \.rawValue
        )

    /// Of the main figures those that no expectation is about.
    private var figures: String {
        let asked = self.json.list("expectations").compactMap { $0["figure"]?.string }
        let rest = self.json.list("figures").filter { figure in
            let name = figure["name"]?.string ?? ""
            return Self.main.contains(name) && !asked.contains(name) && figure["value"] != .null
                && figure["scope"]?.string != "writes"
        }
        guard !rest.isEmpty else { return "" }
        let texts = rest.map { figure in
            let name = figure["name"]?.string ?? ""
            return "\(Figure(rawValue: name)?.displayName ?? name) \(figure["text"]?.string ?? "")"
        }
        return self.style.dim("  also measured: " + texts.joined(separator: ", ")) + "\n"
    }

    /// The actual times of the faults on a real cluster, and their largest delay.
    private var faultTimes: String {
        let steps = self.json.list("steps").filter { $0["startDelay"]?.numberText != nil }
        guard !steps.isEmpty else { return "" }
        let spans = steps.map { step in
            let from = step["from"]?.numberText.map(Self.rounded) ?? "?"
            let until = step["until"]?.numberText.map(Self.rounded)
            return until.map { "\(from)–\($0) s" } ?? "from \(from) s"
        }
        let delays = steps.flatMap { [$0["startDelay"], $0["endDelay"]] }.compactMap {
            $0?.numberText.flatMap(Double.init)
        }
        let worst = Figures.duration(UInt64((delays.max() ?? 0) * 1e9))
        let text = "  faults active: \(NameList.text(spans, max: 8)); at most \(worst) late"
        return self.style.dim(text) + "\n"
    }

    /// To a tenth, cut off.
    static func rounded(_ number: String) -> String {
        guard let dot = number.firstIndex(of: ".") else { return number + ".0" }
        return String(number[..<(number.index(dot, offsetBy: 2))])
    }
}
