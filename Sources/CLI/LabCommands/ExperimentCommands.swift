public import CommandKit
import Experiments
import Redaction
import TableTemplates

/// The commands that run experiments, and show their reports.
public enum ExperimentCommands {
    /// The experiments that are found by a name.
    public static var names: [String] { ExperimentFiles.standard.names }

    public static let all = CommandSpec.parse(
        """
        test: test an application in every order of calls and every failure, and write a sign-off
        [FILE]: the application's experiment (default: atoll.yaml)
        --baseline FILE: fail only on regressions from this baseline.json or report.json
        --set NAME=VALUE: set one of the file's parameters; may be repeated
        --output DIR: write the results to this folder
        --consistency KIND: use eventual (MREC) or strong (MRSC) tables instead of the file's
        --jobs N: how many runs go at a time (default: two per processor)
        --verbose: also print the metrics of each scenario
        --json: print the report as JSON
        $ atoll test # after atoll init
        $ atoll test --baseline baseline.json # in CI, with known findings
        = PASS: every objective was met
        = FAIL: the test has a finding
        = INCONCLUSIVE: a run had no result; or an invalid file or option

        run: inject faults while a program runs, measure RPO and RTO, and give a verdict
        [EXPERIMENT]: a file, an AWS FIS template, or a built-in name \
        (with only a program or a probe: the busiest region of atoll.yaml or three-regions goes \
        silent)
        -- PROGRAM …: the program to test; replaces the file's program
        --scenarios LIST: run once per fault scenario: standard, random, names, files or folders
        --expect LIMIT: replace the file's limits, such as "rto < 5s"; may be repeated
        --probe URL: measure RTO, availability and latency by calling this URL or command
        --all-orders: try a customer's calls in every order and region, and report anomalies
        --clock KIND: real (default), or skip: leave out the time in which everything waits
        --check: validate the experiment and its tables, and start nothing
        --headroom: find the highest rate of production at which the experiment passes
        --trial NAME: with --all-orders: play only this case of the report, such as rivals-1
        --cluster NAME: use a cluster started with --record (default: start a new one)
        --vary NAME=A,B: one run for each value of a parameter or setting; may be repeated
        --replication DELAY: added lag: aws-tail (default), aws, none, 400ms or 400ms+300ms
        --capacity LIMITS: throttling: real (default), off, or a fraction such as x0.01
        --probe-method METHOD: HTTP method (default: GET, or POST with a body)
        --probe-body TEXT: request body; {n} becomes the number of the call
        --probe-header HEADER: such as "Accept: text/plain"; may be repeated
        --probe-status LIST: statuses that count as success, such as 200,404 (default: 2xx)
        --probe-match TEXT: text that the response body must contain
        --probe-rate RATE: calls per second (default: 20/s, or 5/s for a command)
        --probe-timeout DURATION: a slower call fails (default: 1s)
        --probe-wait DURATION: time for the service to start (default: 60s)
        --wait: wait for the program to exit after all faults are healed
        --set NAME=VALUE: set one of the file's parameters; may be repeated
        --tables FILE: create the tables of this file first; may be repeated
        --parameter NAME=VALUE: set a CloudFormation parameter; may be repeated
        --hold: after the steps, keep everything running until Ctrl-C, then report
        --keep: keep the cluster's data, and print the commands that start it again
        --keep-credentials: let commands use your AWS credentials and reach AWS
        --immediate: immediate mode: no table waiters, no stale reads within a region
        --minute DURATION: FIS templates: length of one template minute, such as 2s
        --region REGION: FIS templates: region to start in (default: from its ARNs)
        --time FACTOR: speed up long timeouts, such as x1000; overrides the file
        --consistency KIND: eventual (MREC), strong (MRSC), or both side by side
        \(ReplicaPolicy.optionHelp)
        --repeat N: run N times and report the median and the worst
        --scenario NAME: replace the steps with one standard scenario or scenario file
        --jobs N: with several runs: how many at a time (default: two per processor)
        --timeout DURATION: with several runs: time limit beyond the steps of each (default: 15m)
        --baseline FILE: fail only on regressions from this baseline.json or report.json
        --ray [ADDRESS]: with several runs: use Ray at HOST:PORT, local, or auto (default)
        --include PATH: with --ray: also send this file or folder; may be repeated
        --budget DURATION: time for --all-orders or --scenarios random (default: 10m)
        --seed N: with --scenarios random: seed of the schedules
        --output DIR: write the results to this folder
        --simulate: run in virtual time; needs an experiment with a load
        --seeds A..B: simulate these seeds and shrink the first that fails
        --no-shrink: with --seeds: do not shrink
        (--both): compare a simulated run with a real one
        --verbose: also print the other metrics, the phases and the lost writes
        --json: print the report as JSON
        $ atoll run # list the built-in experiments
        $ atoll run -- npm test # test against an outage of the busiest region
        $ atoll run app.yaml --scenarios standard # which failures does it survive?
        $ atoll run --probe http://localhost:8080/ -- npm start # measure a service's downtime
        $ atoll run app.yaml --all-orders # is it safe in two regions?
        $ atoll run app.yaml --clock skip # real timeouts, without the waiting
        $ atoll run app.yaml --headroom --clock skip # how much load can the standby carry?
        $ atoll run lose-a-region -- python3 shop.py # a built-in experiment
        $ atoll run template.json --minute 2s # an AWS FIS template, sped up
        $ atoll run nightly.yaml --repeat 5 # your own experiment, five times
        $ atoll run app.yaml --vary ttl=1s,5s --repeat 3 # which setting is best?
        $ atoll run lose-a-region --seeds 1..200 # 200 runs in virtual time
        $ atoll run strong-or-fast --consistency both # compare MREC and MRSC tables
        $ atoll run step-in-load # throttling until auto scaling catches up
        = PASS: every expectation was met
        = FAIL: an expectation was not met
        = INCONCLUSIVE: not enough data for a verdict; or an invalid file or option, or a run \
        that could not start

        report: show or compare reports, or measure faults that you injected manually
        [RUN]: such as lose-a-region, or lose-a-region-3 (default: the latest)
        [OTHER]: a later run, set or report file to compare with RUN
        --since TIME: measure the running cluster for the last 10m, or since a time such as 14:05
        --expect LIMIT: with --since: such as "rpo < 1s"; may be repeated
        \(CommonOptions.cluster)
        --verbose: also print the other metrics, the phases and the lost writes
        --json: print the report as JSON
        $ atoll report # the latest run
        $ atoll report shop-1 shop-2 # what got better and worse
        $ atoll report --since 10m --expect "lost = 0" # check the last ten minutes
        = PASS: every expectation was met
        = FAIL: an expectation was not met
        = INCONCLUSIVE: not enough data for a verdict

        \(ExecCommand.specification)
        """
    )

    public static func run(_ command: ParsedCommand, _ console: Console, version: String) throws
        -> Int32
    {
        if command.spec.name == "exec" { return try ExecCommand.run(command, console) }
        if command.spec.name == "test" { return try self.test(command, console, version: version) }
        guard command.spec.name == "run" else {
            return try ReportCommand(command: command, console: console, version: version).run()
        }
        try CommandRedaction.rejectPlaceholder(in: command)
        if ListExperimentsCommand.isRequested(by: command) {
            return ListExperimentsCommand.run(command, console)
        }
        return try AllOrdersCommand.run(command, console, version: version)
            ?? ScalingModelCommand.run(command, console)
            ?? RunSetCommand.run(command, console, version: version)
            ?? RunCommand.run(command, console, version: version)
    }

    /// Runs `atoll test` as a set of `atoll run`, whose options have the same meanings.
    private static func test(_ command: ParsedCommand, _ console: Console, version: String)
        throws(UsageError) -> Int32
    {
        guard command.positional(at: 0) != nil || Files.exists(ProjectFile.fileName) else {
            throw UsageError(
                "there is no \(ProjectFile.fileName) in this folder",
                hint: "Write one with atoll init, or name your file: atoll test FILE"
            )
        }
        guard let spec = self.all.first(where: { $0.name == "run" }) else {
            preconditionFailure("the specification has the command run")
        }
        var run = command
        (run.spec, run.positionals) = (spec, [command.positional(at: 0) ?? ProjectFile.fileName])
        run.options.append(("--scenarios", "standard"))
        try CommandRedaction.rejectPlaceholder(in: run)
        return try RunSetCommand.run(run, console, version: version, isTest: true)
            ?? ExitCode.inconclusive
    }
}
