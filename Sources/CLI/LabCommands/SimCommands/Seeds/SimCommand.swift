public import CommandKit
import EventLoop
import History
import LabKit
import OperatingSystem
import Primitives
import Simulation

/// `atoll sim`: whole clusters in virtual time, from seeds.
public enum SimCommand {
    public static let all = CommandSpec.parse(
        """
        (sim): test Atoll itself in deterministic simulations of whole clusters
        [TOPOLOGY]: a file, or a built-in name (default: random)
        --seed N: run this seed (default 1)
        --seeds A..B: run these seeds; stop at the first failure
        --jobs N: run N processes in parallel
        \(SimOptions.scenarioHelp)
        --keep-going: continue after a seed fails
        --check WHAT: all (default), history (no invariants), none
        --json: print one JSON object per seed
        --trace: print a line for every event
        --draw: draw a sequence diagram of the run's last messages
        --record FOLDER: record client and replica events for "atoll history check"
        --shrink: reduce a failing seed to a minimal scenario and explain it
        --output FILE: where --shrink writes (default seed-N.json)
        --replay FILE: run a scenario that --shrink wrote
        --bug NAME: inject this bug into the database core
        --zoo: run mutation tests: inject each bug and show which check finds it
        --placement NODES: compare a hash ring's balance and rebalancing with theory
        --scale RxN: measure messages and memory for R regions of N nodes
        --replicas N: with --scale: number of regions that hold the table (default: all)
        --idle N: with --scale: add N idle tables in the first region
        (--stride N): run only every Nth seed
        (--worker): print records for a parent process
        $ atoll sim --seeds 1..100 --jobs 2 # 100 clusters, two at a time
        $ atoll sim three-regions --for 10m --rate 100 # simulate a given topology
        $ atoll sim --seed 17 --trace # every event of one seed
        $ atoll sim --seed 17 --faults crash,freeze # only these faults
        $ atoll sim --seed 17 --shrink --jobs 2 # minimize a failure
        $ atoll sim --zoo # check that injected bugs are found
        """
    )

    /// - Returns: 0 on a pass, 1 on a failure, and 2 if the result is inconclusive.
    public static func run(_ command: ParsedCommand, _ console: Console) throws(UsageError)
        -> Int32
    {
        let options = try SimOptions(command)
        do throws(ClusterError) {
            try options.recording?.checkIsEmpty()
        } catch {
            throw UsageError(error.message, hint: error.hint)
        }
        if options.isWorker { ParentMonitor.terminateOnParentExit() }
        switch options.mode {
        case .seeds:
            if options.jobs > 1, options.lastSeed > options.firstSeed {
                return ParallelSeedRunner(options: options, console: console).run()
            }
            return self.runSeeds(options: options, console: console)
        case .shrink: return ShrinkScenarioCommand.run(options, console)
        case .replay(let file):
            return try self.replayScenario(file: file, options: options, console: console)
        case .placement(let nodes): return RingBalanceCommand.run(nodes: nodes, options, console)
        case .scale(let size): return ScalabilityCommand.run(size, options, console)
        case .mutationTests: return MutationTestCommand.run(options, console)
        }
    }

    // MARK: Seeds

    private static func runSeeds(options: SimOptions, console: Console) -> Int32 {
        var tally = SimulationTotals()
        var seed = options.firstSeed
        if !options.isWorker, !options.isJSON, !options.isTraced {
            console.print(SimulationResult.header + "\n")
        }
        while seed <= options.lastSeed {
            let scenario = ScenarioGenerator.makeScenario(seed: seed, overrides: options.overrides)
            let outcome = self.runScenario(scenario, options: options, console: console)
            if options.isJSON {
                console.print(outcome.json)
            } else {
                console.print(outcome.renderLines(options).joined(separator: "\n") + "\n")
            }
            if options.isWorker { console.printVerbatim("\u{1e}\n") }
            tally.add(outcome)
            if outcome.verdict == .wrong, !options.keepsGoing { break }
            guard seed <= .max - options.stride else { break }
            seed += options.stride
        }
        if !options.isWorker, !options.isJSON, options.firstSeed != options.lastSeed {
            console.print(tally.summary + "\n")
        }
        return tally.exitCode
    }

    static func runScenario(
        _ scenario: Scenario,
        options: SimOptions,
        console: Console
    ) -> SimulationResult {
        var simulation = options.simulation
        if options.isTraced {
            console.print(TraceLine.header + "\n")
            let names = scenario.plan.nodeNames
            // Use buffered C output, because a trace has 100,000 lines per second.
            simulation.trace = { puts($0.rendered(nodeNames: names)) }
        }
        // Safe because a simulation calls its trace only on the thread that runs it.
        nonisolated(unsafe) var diagram = SpaceTimeDiagram(names: scenario.plan.nodeNames)
        if options.isDrawn { simulation.trace = { diagram.addTraceLine($0) } }
        let began = processorSeconds()
        // A progress line would garble the trace.
        var report =
            options.isTraced
            ? Simulator.run(scenario, simulation)
            : SimulationProgressLine.runWithProgress(scenario, options: simulation)
        let took = processorSeconds() - began
        fflush(nil)
        if options.isDrawn { console.print(diagram.rendered().joined(separator: "\n") + "\n\n") }
        if let recording = options.recording, let history = report.history {
            do throws(FileError) {
                try Files.createDirectory(recording.folder)
                try Files.write(history.encoded(), to: recording.simulation)
            } catch {
                console.printError(error.description, hint: "Name another folder: --record FOLDER")
                report.inconclusiveReasons.append("the history could not be written")
            }
        }
        report.history = nil
        return SimulationResult(scenario: scenario, report: report, seconds: took)
    }

    // MARK: Replay

    private static func replayScenario(file: String, options: SimOptions, console: Console)
        throws(UsageError) -> Int32
    {
        let saved: SavedScenario
        do throws(ClusterError) {
            saved = try SavedScenario.read(file)
        } catch {
            throw UsageError(error.message, hint: error.hint)
        }
        var replayed = options
        replayed.bug = replayed.bug ?? saved.bug
        let outcome = self.runScenario(saved.scenario, options: replayed, console: console)
        console.print(
            SimulationResult.header + "\n" + outcome.renderLines(replayed).joined(separator: "\n")
                + "\n"
        )
        return outcome.verdict.exitCode
    }
}
