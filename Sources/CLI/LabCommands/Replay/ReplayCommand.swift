public import CommandKit
import Dashboard
import EventLoop
import Experiments
import LabKit
import Primitives
import RunSets
import Simulation

/// `atoll replay`: plays back a finished run in the dashboard.
public struct ReplayCommand {
    public static let all = CommandSpec.parse(
        """
        replay: play back a finished run or a simulation seed in the dashboard
        [RUN]: such as lose-a-region, or lose-a-region-3 (default: the latest); with --seed: a \
        topology
        --seed N: simulate a cluster under random faults, and show every message
        \(SimOptions.hiddenScenarioHelp)
        (--check WHAT): all (default), or history to continue past a violated invariant
        (--bug NAME): inject this bug into the database core
        --output FILE: save the dashboard and its timeline as one HTML file
        (--worker): print the timeline for a parent process
        $ atoll replay lose-a-region # the latest run of an experiment
        $ atoll replay --seed 17 # a simulated cluster: every message, every replica
        $ atoll replay --seed 17 --output seed-17.html # save a file to share
        """
    )

    let command: ParsedCommand
    let console: Console

    public static func run(_ command: ParsedCommand, _ console: Console) throws -> Int32 {
        try Self(command: command, console: console).run()
    }

    private func run() throws -> Int32 {
        switch try self.resolveSource() {
        case .timeline(let timeline): return try self.serveOrSaveTimeline(timeline)
        case .simulation(let run) where self.command.hasOption("--worker"):
            ParentMonitor.terminateOnParentExit()
            TimelineBuildProcess.runWorker(run, self.console)
            return ExitCode.success
        case .simulation(let run): return try self.serveOrSaveTimeline(self.buildTimeline(of: run))
        }
    }

    // MARK: Source

    /// The flags that select a simulation.
    private static let simulationFlags = [
        "--seed", "--for", "--rate", "--reads", "--shape", "--faults", "--tables", "--requests",
        "--wild", "--splits", "--throttles", "--backups", "--caches", "--strong", "--denials",
        "--disassociations", "--targeted", "--situation", "--bug", "--check", "--vectors",
        "--immediate", "--batching",
    ]

    /// Returns the run that `atoll sim` makes from these arguments, or nil if they name a saved
    /// run.
    private func makeReplayFromSeed() throws(UsageError) -> SimulationReplay? {
        guard Self.simulationFlags.contains(where: self.command.hasOption) else { return nil }
        let options = try SimOptions(self.command)
        let scenario = ScenarioGenerator.makeScenario(
            seed: options.firstSeed,
            overrides: options.overrides
        )
        let title = "seed \(options.firstSeed)" + (options.bug.map { " with \($0.name)" } ?? "")
        return SimulationReplay(scenario, options.simulation, title: title)
    }

    private enum Source {
        case timeline([UInt8])
        case simulation(SimulationReplay)
    }

    private func resolveSource() throws -> Source {
        if let seed = try self.makeReplayFromSeed() { return .simulation(seed) }
        let word = self.command.positional(at: 0)
        if let word, word.hasSuffix(".json") {
            return .simulation(SimulationReplay(try SavedScenario.read(word), title: word))
        }
        let saved = try SavedExperimentRun.load(named: word)
        if let timeline = try saved.loadTimeline() { return .timeline(timeline) }
        guard let simulation = try saved.loadSimulation() else { throw saved.noTimelineError }
        return .simulation(simulation)
    }

    private func buildTimeline(of run: SimulationReplay) -> [UInt8] {
        let progress = RunProgress(self.console, isJSON: true)
        let worker = TimelineBuildProcess(run: run, arguments: self.workerArguments)
        return worker.buildTimeline { progress.log("\(run.title): \($0)") }
    }

    /// The arguments that reproduce the run.
    private var workerArguments: [String] {
        self.command.positionals
            + self.command.options.filter { $0.name != "--output" }.flatMap { [$0.name, $0.value] }
    }

    // MARK: Output

    private func serveOrSaveTimeline(_ timeline: [UInt8]) throws(ClusterError) -> Int32 {
        guard let file = self.command.optionValue("--output") else {
            try ReplayServer.serve(timeline: timeline, console: self.console)
            return ExitCode.success
        }
        do throws(FileError) {
            // Tests and custom viewers need the timeline without the dashboard.
            try Files.write(
                file.hasSuffix(".json") ? timeline : DashboardAssets.makeStandalonePage(timeline),
                to: file
            )
        } catch {
            throw ClusterError(error.description, hint: "Name another file: --output FILE")
        }
        self.console.print("saved  \(file)\n")
        return ExitCode.success
    }
}
