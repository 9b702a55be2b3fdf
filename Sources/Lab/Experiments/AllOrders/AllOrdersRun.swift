import ClusterFiles
public import CommandKit
import ControlAPI
import EventLoop
import Journeys
import LabKit
import OperatingSystem
public import Primitives
public import RunReports
import Services
import UserText

/// `atoll run --all-orders`: starts the application, and compares its trials with one copy.
public struct AllOrdersRun: Sendable {
    public struct Options: Sendable {
        /// The only trial to play; nil for all.
        public var trial: String?
        /// The folder for the results; nil creates the next one among the saved runs.
        public var directory: String?
        /// The time after which no further trial starts.
        public var budget = SearchBudget.defaultTime
        let version: String
        /// The command line that repeats the run, without `--trial`.
        let command: String

        public init(version: String, command: String) {
            (self.version, self.command) = (version, command)
        }
    }

    private let plan: ExperimentPlan
    private let options: Options
    private let progress: RunProgress

    private static let progressInterval: Nanoseconds = .seconds(5)

    /// Call `prepareForTrials` on the plan first.
    public init(_ plan: ExperimentPlan, options: Options, progress: RunProgress) {
        (self.plan, self.options, self.progress) = (plan, options, progress)
    }

    /// Whether a text has the form of a trial's name, such as `rivals-1`.
    public static func isTrialName(_ text: String) -> Bool {
        let parts = text.split(separator: "-", omittingEmptySubsequences: false).map(String.init)
        return parts.count == 2 && RunReport.Trial.Kind(rawValue: parts[0]) != nil
            && UInt(parts[1]) ?? 0 > 0
    }

    public func run() throws(ClusterError) -> (report: RunReport, directory: RunDirectory) {
        raiseFileDescriptorLimit()
        let name = self.plan.name + "-orders"
        let directory: RunDirectory
        if let path = self.options.directory {
            directory = try .create(name, at: path)
        } else {
            directory = try .createNext(name)
        }
        defer { directory.cleanUp(redactor: self.plan.redactor) }
        let report = try MainLoop.run { loop async -> Result<RunReport, ClusterError> in
            do throws(ClusterError) {
                return .success(try await self.run(in: directory, on: loop))
            } catch {
                return .failure(error)
            }
        }.get()
        return (self.plan.redact(report, inFolder: directory.path).report, directory)
    }

    @MainLoop private func run(in directory: RunDirectory, on loop: EventLoop)
        async throws(ClusterError) -> RunReport
    {
        var builder = TrialReportBuilder(plan: self.plan, options: self.options, at: loop.now)
        var plan = self.plan
        // A crash is a finding, and later trials need the copy again.
        for index in plan.services.indices { plan.services[index].restartsOnExit = true }
        let cluster = try await RealClusterRun(plan: plan, progress: self.progress, cluster: nil)
            .startCluster(in: directory, on: loop)
        let run = ExperimentRun(plan, directory, cluster, self.progress, on: loop)
        let signals = run.handleSignals()
        defer { for signal in signals { signal.cancel() } }
        var failure: ClusterError?
        do throws(ClusterError) {
            try await run.prepareCluster()
            try await run.startApplication()
            try await self.playTrials(in: run, builder: &builder)
        } catch {
            failure = error
        }
        await run.stopApplication()
        await run.stopSetups()
        await run.recordUnprovidedCalls()
        let exits = run.unplannedExits
        await cluster.stop()
        if let failure { throw exits.error ?? failure }
        if let reason = run.harmHiddenFromTrials ?? run.events.unappliedSettings.problem {
            builder.stop(because: reason)
        }
        var report = builder.build(events: run.events, trial: self.options.trial)
        report.withdrawVerdict(after: exits)
        return report
    }

    @MainLoop private func playTrials(in run: ExperimentRun, builder: inout TrialReportBuilder)
        async throws(ClusterError)
    {
        guard let journey = self.plan.journey else { preconditionFailure("trials need a journey") }
        let restarting = self.plan.services.filter(\.restartsOnExit).map(\.name)
        let stage = TrialStage(run, journey: journey, restartingServices: restarting)
        let profile: JourneyProfile
        do throws(CheckStopped) {
            try stage.checkContinuation()
            let names = TextEscaper.escapeForTerminal(journey.stepNames.joined(separator: ", "))
            self.progress.log("rehearsing the journey: \(names)")
            try await stage.cluster.takeControl()
            profile = try await TrialRehearsal(stage: stage).run()
        } catch {
            return builder.stop(because: error.reason)
        }
        let planned = TrialPlanner(profile).ordered
        let trial = try self.selectTrial(among: planned)
        self.progress.log(trial.map { "playing \($0.name)" } ?? "playing the trials")
        var (loggedAt, shown) = (run.loop.now, Set<String>())
        let deadline = run.loop.now + self.options.budget
        let check = await CheckThread().run(profile, only: trial, until: deadline, on: run.loop) {
            [builder] (script, results) async throws(CheckStopped) in
            let new = results.findings.filter {
                $0.class == .lasting && shown.insert($0.trial).inserted
            }
            for finding in new { self.progress.log("✗ \(finding.anomaly), in \(finding.trial)") }
            if !new.isEmpty {
                self.saveEarlyReport(builder, adding: results, of: profile, on: stage)
            }
            if run.loop.now > loggedAt + Self.progressInterval, !results.trials.isEmpty {
                loggedAt = run.loop.now
                let count = results.trials.count
                self.progress.log("\(count) of \(count + results.omittedCount) done")
            }
            return try await stage.play(script)
        }
        builder.add(check, of: profile, on: stage)
        guard self.plan.isHeld, let trial, check.problem == nil else { return }
        do throws(CheckStopped) {
            try await self.hold(trial, of: profile, on: stage)
        } catch {
            self.progress.log("✗ cannot hold the trial: \(error.reason)")
        }
    }

    /// Writes the findings so far, which `atoll test` shows while the search goes on.
    @MainLoop private func saveEarlyReport(
        _ builder: TrialReportBuilder,
        adding results: OneCopyCheck.Results,
        of profile: JourneyProfile,
        on stage: TrialStage
    ) {
        var builder = builder
        builder.stop(because: "the search had not ended")
        builder.add(results, of: profile, on: stage)
        let report = builder.build(events: stage.run.events, trial: self.options.trial)
        let directory = stage.run.directory
        // The final report has the same findings, and its failure is an error.
        try? ReportFiles.write(
            self.plan.redact(report, inFolder: directory.path).report,
            to: directory
        )
    }

    private func selectTrial(among planned: [Trial]) throws(ClusterError) -> Trial? {
        guard let name = self.options.trial else { return nil }
        if let trial = planned.first(where: { $0.name == name }) { return trial }
        let ranges = Trial.Kind.allCases.compactMap { kind -> String? in
            let count = planned.count { $0.kind == kind }
            let first = "\(kind.rawValue)-1"
            return count == 0 ? nil : count == 1 ? first : "\(first) to \(kind.rawValue)-\(count)"
        }
        throw ClusterError(
            "this journey has no trial \(name)",
            hint: "Its trials are \(ranges.joined(separator: ", "))."
        )
    }

    /// Plays a trial's calls again, and waits for Ctrl-C before its last changes are delivered.
    @MainLoop private func hold(_ trial: Trial, of profile: JourneyProfile, on stage: TrialStage)
        async throws(CheckStopped)
    {
        let performance = ScriptPerformance(trial.script, on: stage)
        try await performance.playCalls()
        self.progress.log("\(trial.name): \(trial.title)")
        for call in performance.record.calls {
            let line =
                "  \(profile.name(ofCaller: call.plan.customer)) in "
                + "\(stage.regions[call.plan.region]): \(call.request): "
                + (call.status.map { "\($0) \(call.excerpt)" } ?? "no response")
            self.progress.log(TextEscaper.escapeForTerminal(line, max: 300))
        }
        let prefix = stage.run.directory.clusterVariable
        self.progress.log("the changes that wait:  \(prefix) atoll pending")
        self.progress.log("let them through:  \(prefix) atoll deliver --all")
        await stage.run.holdUntilInterrupt()
    }
}
