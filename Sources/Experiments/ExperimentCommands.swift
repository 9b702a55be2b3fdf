public import CommandKit

/// The commands that run experiments, and show their reports.
public enum ExperimentCommands {
    /// The experiments that are found by a name.
    public static var names: [String] { ExperimentFiles.standard.names }

    public static let all = CommandSpec.all(
        in: """
            run: break a cluster while a program uses it, measure, and give a verdict
            [EXPERIMENT]: a file, a template of AWS FIS, or a name under scripts/experiments/ \
            (default: a region falls silent for 30 s)
            -- PROGRAM …: what uses the cluster, in place of the file's program
            --cluster NAME: a cluster that runs with --record (default: one of its own)
            --expect LIMIT: in place of the file's: such as "unavailable < 5s"; may be repeated
            --wait: let the program end by itself, also after everything is healed
            --minute DURATION: of a template: how long its minutes take, such as 2s
            --region REGION: of a template: where it is started (default: as its ARNs say)
            --time FACTOR: in place of the file's: long rules run so much faster, such as x1000
            --consistency KIND: of its tables: eventual, strong, or both side by side
            --repeat N: so many runs, to tell habit from luck
            --simulate: in virtual time; for experiments with a load
            --seeds A..B: simulated runs with these seeds; the first that fails is made small
            --no-shrink: with --seeds: it is not
            --both: simulated and real, side by side
            --json: print the report as JSON for programs
            $ atoll run -- npm test # what if the region that it uses most fell silent?
            $ atoll run lose-a-region -- python3 shop.py # an experiment that Atoll brings
            $ atoll run template.json --minute 2s # a template of AWS FIS, in a hurry
            $ atoll run nightly.yaml --repeat 5 # one of your own, five times
            $ atoll run lose-a-region --seeds 1..200 # two hundred times, in virtual time
            $ atoll run strong-or-fast --consistency both # what strong tables buy, and cost
            $ atoll run step-in-load # what a step in load costs until auto scaling follows
            = every expectation held
            = one did not
            = undecided: nothing was measured that could tell

            report: a run's report again, or one of a cluster that was broken by hand
            [RUN]: such as lose-a-region, or lose-a-region-3 (default: the latest)
            --since DURATION: of the running cluster: what happened within this time
            --expect LIMIT: with --since: such as "lost = 0"; may be repeated
            \(CommonOptions.cluster)
            --json: print the report as JSON for programs
            $ atoll report # the latest run
            $ atoll report --since 10m --expect "lost = 0" # what did I just do to it?
            = every expectation held
            = one did not
            = undecided
            """
    )

    public static func run(_ command: ParsedCommand, _ console: Console, version: String) throws
        -> Int32
    {
        guard command.spec.name == "run" else {
            return try ReportCommand(command: command, console: console, version: version).run()
        }
        return try DayCommand.run(command, console)
            ?? RunCommand.run(command, console, version: version)
    }
}
