import CommandKit
import Dashboard
import Experiments
import JSON
import Primitives
import SimCommands
import Simulation
import UserText

/// A run of an experiment that can be shown: its cluster's film, or the scenario that it simulated.
struct KeptRun {
    private let directory: RunDirectory
    private let report: JSONValue

    /// Finds `lose-a-region-3`, or the latest `lose-a-region`; without a word the latest of all.
    static func named(_ word: String?) throws(ClusterError) -> KeptRun {
        let runs = RunDirectory.names
        // What was broken by hand has a report and no film.
        let latest = RunDirectory.latest(word) {
            word != nil || Files.exists($0.film) || Files.exists($0.scenario)
        }
        guard let directory = latest ?? RunDirectory.latest(word),
            let report = try directory.readReport()
        else {
            let whatElse = "To replay a simulation seed: atoll replay --seed 17"
            throw ClusterError(
                word.map { "unknown run \($0)" } ?? "no saved runs were found",
                hint: runs.isEmpty
                    ? whatElse : "Available runs: \(runs.joined(separator: ", ")). \(whatElse)"
            )
        }
        return KeptRun(directory: directory, report: report)
    }

    /// What its cluster showed, as the film of a run; nil when it was not filmed.
    func film() throws(ClusterError) -> [UInt8]? {
        guard Files.exists(self.directory.film) else { return nil }
        var film = try RunDirectory.read(self.directory.film)
        guard FilmCopy(film) != nil else {
            throw ClusterError("\(self.directory.film) cannot be read", hint: "Run it again.")
        }
        film["kind"] = "run"
        film["title"] = self.report["title"] ?? .string(self.directory.folder)
        ReportClock(self.report, film)?.align(&film)
        let faultAt = film["faults"]?.array?.first?["from"]
        film["experiment"] = FilmedExperiment.json(self.report, faultAt: faultAt)
        return film.serialized()
    }

    /// What it was in virtual time; nil for a run of real processes.
    func simulation() throws(ClusterError) -> FilmedRun? {
        guard Files.exists(self.directory.scenario) else { return nil }
        let kept = try KeptScenario.read(self.directory.scenario)
        let title = self.report["title"]?.string ?? self.directory.folder
        return FilmedRun(
            kept,
            title: "\(title), seed \(kept.scenario.seed)",
            report: self.report
        )
    }

    var lackOfFilm: ClusterError {
        ClusterError(
            "\(self.directory.folder) has no recorded timeline",
            hint: self.report["kinds"] == nil
                ? "Only atoll run records timelines. See the report: \(self.directory.page)"
                : "Each consistency mode has its own timeline: atoll replay "
                    + Escape.shell(self.directory.name + "-strong")
        )
    }
}

/// What an experiment expected, and how that went, as films have it.
enum FilmedExperiment {
    static func json(_ report: JSONValue, faultAt: JSONValue?) -> JSONValue {
        [
            "title": report["title"] ?? .null, "state": report["verdict"] ?? "undecided",
            "faultAt": faultAt ?? .null, "isServed": .null, "waiting": .null,
            "steps": .array(
                self.steps(report).map { at, text in
                    ["at": .integer(at / 1_000), "text": .string(text)]
                }
            ),
            "expectations": .array(
                report.list("expectations").map { line in
                    [
                        "text": line["text"] ?? .null, "limit": line["limit"] ?? .null,
                        "measured": line["measured"] ?? .null, "previous": .null,
                        "result": line["result"] == "undecided" ? "open" : line["result"] ?? .null,
                    ]
                }
            ),
        ]
    }

    /// What was done, and how long after the program's first request.
    static func steps(_ report: JSONValue?) -> [(at: Nanoseconds, text: String)] {
        (report?.list("steps") ?? []).compactMap { step in
            guard let seconds = step["at"]?.numberText.flatMap({ Double($0) }),
                let text = step["text"]?.string
            else { return nil }
            // Reports have milliseconds.
            return (.milliseconds(UInt64(min(max(0, seconds), 1e9) * 1_000 + 0.5)), text)
        }
    }
}
