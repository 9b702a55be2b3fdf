public import CommandKit
import Dashboard
import Experiments
import JSON
import LabKit
import Primitives
import RunReports
import Simulation
import UserText

/// A saved experiment run, with its cluster's timeline or its simulated scenario.
public struct SavedExperimentRun {
    private let directory: RunDirectory
    private let report: RunReport

    /// Finds `lose-a-region-3`, the latest `lose-a-region`, or the latest run of all for nil.
    public static func load(named name: String?) throws(ClusterError) -> SavedExperimentRun {
        let runs = RunDirectory.names
        // A run of manual faults has a report but no timeline.
        let latest = RunDirectory.latest(name) {
            name != nil || Files.exists($0.timeline) || Files.exists($0.scenario)
        }
        guard let directory = latest ?? RunDirectory.latest(name) else {
            let whatElse = "To replay a simulation seed: atoll replay --seed 17"
            throw ClusterError(
                name.map { "unknown run \($0)" } ?? "no saved runs were found",
                hint: runs.isEmpty
                    ? whatElse : "Available runs: \(runs.joined(separator: ", ")). \(whatElse)"
            )
        }
        let json = try RunDirectory.readJSON(at: directory.json)
        let stored: StoredReport
        do { stored = try StoredReport(json: json) } catch {
            throw ClusterError("\(directory.json): \(error.message)", hint: error.hint)
        }
        guard case .run(let report) = stored else {
            throw ClusterError(
                "\(directory.folder) is a set, which has no recorded timeline",
                hint: "See its report: \(directory.page)"
            )
        }
        guard report.trials == nil else {
            throw ClusterError(
                "\(directory.folder) is a run of --all-orders, which has no recorded timeline",
                hint: "Its report has a diagram and a command for each finding: \(directory.page)"
            )
        }
        return SavedExperimentRun(directory: directory, report: report)
    }

    /// Returns the cluster's recorded timeline, or nil if there is none.
    public func loadTimeline() throws(ClusterError) -> [UInt8]? {
        guard Files.exists(self.directory.timeline) else { return nil }
        var timeline = try RunDirectory.readJSON(at: self.directory.timeline)
        guard DashboardViewerTimeline(timeline) != nil else {
            throw ClusterError("\(self.directory.timeline) cannot be read", hint: "Run it again.")
        }
        timeline["kind"] = "run"
        timeline["moments"] = .array(timeline.arrayMember("moments").map(TimelineSample.upgrade))
        timeline["title"] = .string(self.report.title)
        ReportTimelineAligner(self.report, timeline)?.alignTimelineToReport(&timeline)
        let faultAt = timeline["faults"]?.array?.first?["from"]
        timeline["experiment"] = ExperimentReportConverter.makeTimelineJSON(
            from: self.report,
            faultAt: faultAt
        )
        return timeline.serialized()
    }

    /// Returns the replay of a simulated run, or nil for a run of real processes.
    public func loadSimulation() throws(ClusterError) -> SimulationReplay? {
        guard Files.exists(self.directory.scenario) else { return nil }
        let kept = try SavedScenario.read(self.directory.scenario)
        return SimulationReplay(
            kept,
            title: "\(self.report.title), seed \(kept.scenario.seed)",
            report: self.report
        )
    }

    public var noTimelineError: ClusterError {
        ClusterError(
            "\(self.directory.folder) has no recorded timeline",
            hint: self.report.kinds == nil
                ? "Only atoll run records timelines. See the report: \(self.directory.page)"
                : "Each consistency mode has its own timeline: atoll replay "
                    + TextEscaper.quoteForShell(self.directory.name + "-strong")
        )
    }
}

/// Converts an experiment's steps and expectations to the timeline's format.
enum ExperimentReportConverter {
    static func makeTimelineJSON(from report: RunReport, faultAt: JSONValue?) -> JSONValue {
        [
            "title": .string(report.title), "state": .string(report.verdict.rawValue),
            "faultAt": faultAt ?? .null, "isServed": .null, "waiting": .null,
            "goodput": JSONValue(encoding: report.load?.goodputChart),
            "steps": .array(
                self.steps(of: report).map { at, text in
                    ["at": .integer(at / 1_000), "text": .string(text)]
                }
            ),
            "expectations": .array(
                report.expectations.map { line in
                    [
                        "text": .string(line.text), "limit": .string(line.limit),
                        "measured": .string(line.measured), "previous": .null,
                        "result": line.result == .inconclusive
                            ? "open" : .string(line.result.rawValue),
                    ]
                }
            ),
        ]
    }

    /// Returns each step with its time after the program's first request.
    static func steps(of report: RunReport?) -> [(at: Nanoseconds, text: String)] {
        (report?.steps ?? []).map {
            (.milliseconds(UInt64(min(max(0, $0.at), 1e9) * 1_000 + 0.5)), $0.text)
        }
    }
}
