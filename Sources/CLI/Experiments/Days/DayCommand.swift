import CommandKit
import Topology
import UserText

/// `atoll run` of an experiment on auto scaling: no cluster, and the same each time.
enum DayCommand {
    /// Nil when the command names another kind of experiment, or none.
    static func run(_ command: ParsedCommand, _ console: Console) throws(UsageError) -> Int32? {
        guard let name = command.positional(0),
            let path = try? ExperimentFiles.standard.path(of: name)
        else { return nil }
        var plan: DayPlan
        let outcome: DayOutcome
        do throws(TopologyError) {
            let bytes = try ExperimentFiles.bytes(of: path)
            guard let read = try DayPlanReader.plan(bytes, path: path) else { return nil }
            plan = read
            outcome = try DayRun.outcome(of: plan, path: path)
        } catch {
            throw UsageError(experiment: error)
        }
        try self.take(command, into: &plan)
        let report = DayReport(plan, outcome)
        let json = report.json
        if command.has("--json") {
            console.print(json)
        } else {
            console.print(report.text(console.style))
            console.printVerbatim(ReportFiles.annotations(json))
        }
        return ReportFiles.exitCode(json)
    }

    /// Takes the options that have a meaning here, and refuses the others.
    private static func take(_ command: ParsedCommand, into plan: inout DayPlan) throws(UsageError)
    {
        let others =
            [
                "--cluster", "--wait", "--repeat", "--seeds", "--both", "--minute", "--region",
                "--immediate", "--replication",
            ] + ProbePlan.options
        if let other = command.program.isEmpty
            ? others.first(where: { command.has($0) }) : "a program"
        {
            throw UsageError(
                "\(plan.name) is a deterministic model in virtual time and does not "
                    + "accept \(other)",
                hint: "Run it alone: atoll run \(Escape.shell(command.positional(0) ?? ""))"
            )
        }
        let texts = command.values("--expect")
        do throws(LineError) {
            if !texts.isEmpty { plan.expectations = try texts.map(DayPlanReader.expectation) }
        } catch {
            throw UsageError(error.message, hint: "For example: --expect 'refused < 1%'")
        }
    }
}
