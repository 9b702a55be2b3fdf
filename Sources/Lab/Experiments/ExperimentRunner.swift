public import CommandKit
import EventLoop
import LabKit
import OperatingSystem
import Primitives
public import RunReports
import Simulation
import SkippingClock
import UserText

/// Runs a plan on real processes or in simulation, and writes its reports.
public struct ExperimentRunner {
    public struct Options {
        /// Returns the command that repeats a run, without its seeds.
        public typealias RepeatCommand = (_ isReal: Bool, _ consistency: String?) -> String

        public var isSimulated = false
        public var seeds: ClosedRange<UInt64> = 1...1
        /// Whether to minimize the scenario of the first seed that fails.
        public var shrinks = true
        /// The number of real runs; at least 1.
        public var repeatCount = 1
        /// The running cluster to use; nil starts a new one for each run.
        public var cluster: String?
        /// The folder for the results; nil creates the next one among the saved runs.
        public var directory: String?
        let version: String
        let commandLine: RepeatCommand

        public init(version: String, commandLine: @escaping RepeatCommand) {
            (self.version, self.commandLine) = (version, commandLine)
        }
    }

    private var plan: ExperimentPlan
    private let options: Options
    private let progress: RunProgress

    /// Call `selectReplicaPolicy` and `selectConsistency` on the plan first.
    public init(_ plan: ExperimentPlan, options: Options, progress: RunProgress) {
        (self.plan, self.options, self.progress) = (plan, options, progress)
        guard let scenario = plan.scenario else { return }
        (self.plan.name, self.plan.title) = ("\(plan.name)-\(scenario.name)", scenario.title)
    }

    private func createDirectory(for kind: TableConsistencyMode? = nil) throws(ClusterError)
        -> RunDirectory
    {
        guard let path = self.options.directory else { return try .createNext(self.plan.name) }
        return try .create(self.plan.name, at: path + (kind.map { "/" + $0.rawValue } ?? ""))
    }

    /// Runs every repetition or seed in each consistency mode, and returns the combined report.
    ///
    /// The caller writes it, after any comparison with a baseline.
    public func run() throws(ClusterError) -> (report: RunReport, directory: RunDirectory) {
        raiseFileDescriptorLimit()
        let (seeds, count) = (self.options.seeds, self.options.repeatCount)
        let directory = try self.createDirectory()
        let report =
            self.plan.comparesConsistencyModes
            ? try self.compareConsistencyModes(seeds: seeds, count: count)
            : try self.runAndReport(seeds: seeds, count: count, in: directory)
        return (report, directory)
    }

    /// Simulates the first seed, then does one real run; nil if the simulation is interrupted.
    public func runSimulatedAndReal() throws(ClusterError) -> (
        simulated: RunReport, real: RunReport
    )? {
        raiseFileDescriptorLimit()
        let seed = self.options.seeds.lowerBound
        let directory = try self.createDirectory()
        let simulated = try self.simulate(seeds: seed...seed, in: directory)[0]
        guard !simulated.isInterrupted else { return nil }
        let real = try self.runRepeatedly(count: 1, in: directory)[0]
        try ReportFiles.write(real, to: directory)
        return (simulated, real)
    }

    private func commandLine(isReal: Bool) -> String {
        self.options.commandLine(isReal, self.plan.consistency?.rawValue)
    }

    private func makeRunMetadata(seed: UInt64? = nil) -> RunMetadata {
        RunMetadata(
            atoll: self.options.version,
            seed: seed,
            startedAt: RunMetadata.isoTime(LocalTimeFormat.now),
            repeatCommands: [
                self.commandLine(isReal: seed == nil)
                    + (seed.map { " --simulate --seeds \($0)" } ?? "")
            ]
        )
    }

    // MARK: Real and simulated runs

    private func runAndReport(seeds: ClosedRange<UInt64>, count: Int, in directory: RunDirectory)
        throws(ClusterError) -> RunReport
    {
        let reports =
            self.options.isSimulated
            ? try self.simulate(seeds: seeds, in: directory)
            : try self.runRepeatedly(count: count, in: directory)
        return RunReport(series: reports)
    }

    /// Runs each consistency mode separately, so that each can be replayed and priced.
    private func compareConsistencyModes(seeds: ClosedRange<UInt64>, count: Int)
        throws(ClusterError)
        -> RunReport
    {
        var reports: [RunReport] = []
        for kind in TableConsistencyMode.allCases {
            self.progress.log("on \(kind.rawValue) tables")
            var one = self
            one.plan = self.plan.with(consistency: kind)
            one.plan.name += "-\(kind.rawValue)"
            let directory = try one.createDirectory(for: kind)
            let report = try one.runAndReport(seeds: seeds, count: count, in: directory)
            try ReportFiles.write(report, to: directory)
            // An interrupt cancels the remaining runs.
            if report.isInterrupted { return report }
            reports.append(report)
        }
        let host =
            self.options.isSimulated ? " --seeds \(seeds.lowerBound)..\(seeds.upperBound)" : ""
        let line = self.commandLine(isReal: !self.options.isSimulated) + host
        return RunReport(modes: reports, name: self.plan.name, command: line)
    }

    private func runRepeatedly(
        count: Int,
        in directory: RunDirectory
    ) throws(ClusterError) -> [RunReport] {
        let run = RealClusterRun(
            plan: self.plan,
            progress: self.progress,
            cluster: self.options.cluster
        )
        var reports: [RunReport] = []
        var directory = directory
        for number in 1...count {
            directory.repetition = number
            if number > 1 { SharedClock.current?.addLeftovers([directory.logs, directory.files]) }
            if count > 1 { self.progress.log("run \(number) of \(count)") }
            let outcome: RealClusterRun.Outcome
            do throws(ClusterError) {
                outcome = try run.runAndReport(in: directory, identity: self.makeRunMetadata())
            } catch {
                guard !reports.isEmpty else { throw error }
                let series = RunReport(series: reports, stoppedBy: error.message)
                // The run's error matters more than one in writing.
                try? ReportFiles.write(series, to: directory)
                throw error
            }
            let (report, kept) = outcome
            reports.append(report)
            // Keep the timeline and traffic of the run that the report shows.
            if RunReport.indexOfWorst(in: reports) == number - 1 { kept.write(to: directory) }
            // An interrupt cancels the remaining runs.
            if report.isInterrupted { break }
        }
        return reports
    }

    private func simulate(
        seeds: ClosedRange<UInt64>,
        in directory: RunDirectory
    ) throws(ClusterError) -> [RunReport] {
        let progress = self.progress
        let series = MultiSeedSimulation(run: try SimulatedRun(self.plan)) { progress.log($0) }
        let reports = try series.runSeeds(seeds) { self.makeRunMetadata(seed: $0) }
            .map { self.plan.redact($0, inFolder: directory.path).report }
        let worst = RunReport.indexOfWorst(in: reports)
        let seed = seeds.lowerBound + UInt64(worst)
        try? SavedScenario(scenario: series.run.makeScenario(seed: seed)).write(
            to: directory.scenario
        )
        // An overload needs all its requests, so it has no smaller scenario.
        guard reports[worst].verdict == .failed, !reports[worst].isInterrupted,
            self.options.shrinks,
            !self.plan.modelsLoad
        else { return reports }
        self.progress.log("shrinking seed \(seed)")
        guard let scenario = series.shrinkFailingScenario(seed: seed) else { return reports }
        let path = "\(directory.path)/seed-\(seed).json"
        try? SavedScenario(scenario: scenario).write(to: path)
        self.progress.log(
            "smallest scenario with the same failure: "
                + "atoll sim --replay \(TextEscaper.quoteForShell(path)) --draw"
        )
        return reports
    }

}
