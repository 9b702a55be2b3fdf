import CommandKit
import EventLoop
import Glibc
import TemporaryClusters
import UserText

/// One exploration: it alternates between first runs of tests and the trials that those allow.
@MainLoop final class Exploration {
    private static let pairsPerTestMax = 50
    /// The time by which trials may get ahead of first runs.
    private static let overdraft: Int64 = 8_000_000_000
    /// The age at which a recording with times is renewed, since a lease in it may have expired.
    private static let recordingAgeMax: UInt64 = 10_000_000_000
    private static let saveInterval: UInt64 = 5_000_000_000

    private let options: ExploreOptions
    /// The folder for replay files and logs.
    private let folder: String
    private let loop: EventLoop
    private let bar: ProgressBar
    private let start: UInt64
    private var jobs: [Job] = []
    private var plan: SuitePlan
    private var progressFile: ProgressFile?
    private var savedAt: UInt64
    /// The time spent on first runs minus that spent on trials, which stays near zero.
    private var timeBalance: Int64 = 0
    private var busyJobCount = 0
    private var cleanTrials: [Trial] = []
    /// The pairs that are left; nil until the single faults have been tried.
    private var pairs: ArraySlice<Trial>?
    private var failure: ClusterError?
    private var report: Report

    init(_ options: ExploreOptions, folder: String, on loop: EventLoop) {
        (self.options, self.folder, self.loop) = (options, folder, loop)
        (self.start, self.savedAt) = (loop.now, loop.now)
        (self.bar, self.report, self.plan) = (
            ProgressBar(on: loop), Report(options), SuitePlan(options)
        )
    }

    /// Explores the command, or repeats one finding.
    func run(replaying finding: Finding?) async -> Report {
        for number in InheritedProcessState.stopSignals {
            _ = try? self.loop.onSignal(number) {
                self.report.isInterrupted = true
                for job in self.jobs { job.interrupt() }
            }
        }
        do throws(ClusterError) {
            if finding == nil { self.progressFile = ProgressFile(in: self.folder, self.options) }
            while self.jobs.count < (finding == nil ? self.options.jobs : 1) {
                self.jobs.append(try await Job(self.options, on: self.loop))
                if self.report.isInterrupted { throw ClusterError("interrupted", hint: "") }
            }
            try await self.discover()
            if let finding { try await self.replay(finding) } else { try await self.explore() }
        } catch {
            if !self.report.isInterrupted { self.report.problem = .init(error) }
        }
        self.bar.end()
        var tolerated: Set<String> = []
        _ = await MainLoop.map(self.jobs) { _ = tolerated.insert(await $0.stop()) }
        Files.write(Array(tolerated.joined().utf8), to: STDERR_FILENO)
        (self.report.tests, self.report.requests) = (self.plan.testCount, self.plan.requestCount)
        self.report.runs = self.jobs.map(\.trialRunCount).reduce(0, +)
        self.report.finish(seconds: Double((self.loop.now - self.start) / 1_000_000) / 1_000)
        return self.report
    }

    private var isOver: Bool {
        self.report.isInterrupted || self.failure != nil
            || self.options.budget.map { self.loop.now - self.start > $0 } ?? false
    }

    private func explore() async throws(ClusterError) {
        if self.options.resumes, let saved = self.progressFile?.load() {
            self.plan.resume(from: saved)
            for finding in saved.findings {
                self.report.add(finding, accepting: self.options.accepted)
            }
        }
        _ = await MainLoop.map(self.jobs) { job in
            while !self.isOver {
                self.busyJobCount += 1
                var hasWorked = true
                do throws(ClusterError) { hasWorked = try await self.work(on: job) } catch {
                    self.failure = self.failure ?? error
                }
                self.busyJobCount -= 1
                self.noteProgress()
                if hasWorked { continue }
                // Another job's run may still add trials.
                guard self.busyJobCount > 0 else { return }
                await self.loop.sleep(milliseconds: 20)
            }
        }
        let reason =
            self.report.isInterrupted
            ? "after the interrupt" : self.failure == nil ? "beyond the budget" : "after the error"
        self.plan.summarize(into: &self.report, reasonToStop: reason)
        let pairsReason =
            self.options.budget == nil ? "(they use what is left of --budget)" : reason
        self.report.skip((self.pairs ?? self.allPairs).count, "pair", "of faults \(pairsReason)")
        if self.isOver, self.report.coverage?.isComplete == false {
            self.report.canResume = self.save()
        } else {
            self.progressFile?.remove()
        }
        if let failure = self.failure { throw failure }
        if !self.isOver || self.report.coverage?.isComplete == true {
            try self.plan.checkHasRequests(notes: self.report.notes)
        }
    }

    /// Does the most useful next step; returns false if there is none.
    private func work(on job: Job) async throws(ClusterError) -> Bool {
        let (start, hasTests) = (self.loop.now, self.plan.hasUnseenTests)
        if !hasTests, self.busyJobCount == 1 { self.plan.finishDiscovery() }
        let required = self.plan.schedule.nextRequired(
            after: job.latestTrialTest,
            mayChangeTest: !hasTests || self.timeBalance >= 0,
            // A slow test waits, because a cheaper one may reach the same call sites.
            costMax: hasTests ? UInt64(max(0, self.timeBalance + Self.overdraft) / 5) : .max
        )
        if required == nil, let test = self.plan.nextUnseenTest() {
            self.record(try await job.firstRun(of: test), of: test)
            self.timeBalance += Int64(self.loop.now - start)
        } else if let candidate = required
            ?? self.plan.schedule.nextRepeat(after: job.latestTrialTest)
        {
            let result = try await self.attempt(candidate.trial, at: candidate.goal.site, on: job)
            self.plan.schedule.finish(candidate, result)
            self.timeBalance -= Int64(self.loop.now - start)
        } else {
            if self.options.budget != nil, self.busyJobCount == 1 {
                self.pairs = self.pairs ?? self.allPairs
            }
            guard let pair = self.pairs?.popFirst() else { return false }
            _ = try await self.attempt(pair, on: job)
        }
        return true
    }

    private var allPairs: ArraySlice<Trial> {
        Schedule.pairs(
            of: self.cleanTrials,
            perTest: Self.pairsPerTestMax,
            seed: self.options.seed
        )[...]
    }

    private func noteProgress() {
        self.bar.status = { [unowned self] in
            let covered = self.plan.schedule.covered.count
            return .init(
                done: covered,
                total: covered + self.plan.schedule.open.count,
                testsLeft: self.plan.unseenTestCount,
                trials: self.report.trials
            )
        }
        if self.loop.now - self.savedAt > Self.saveInterval { self.save() }
    }

    @discardableResult private func save() -> Bool {
        self.savedAt = self.loop.now
        var progress = self.plan.progress
        progress.findings = self.report.findings + self.report.accepted + self.report.notes
        return self.progressFile?.save(progress) ?? false
    }

    // MARK: Runs without faults

    private func discover() async throws(ClusterError) {
        var found = try await Discovery(on: self.jobs[0], self.options)
        try found.select(self.options.tests)
        self.report.runner = found.runner
        self.report.isPytest = found.runner == TestList.pytest
        for job in self.jobs { job.hasSeveralRunners = found.lists.count > 1 }
        for list in found.lists { self.plan.add(list) }
        for notice in self.jobs[0].adapter?.notices ?? [] { self.bar.print("atoll: " + notice) }
        guard let runner = found.runner else {
            return try self.useWholeCommand(found.rest ?? Run())
        }
        let count = DisplayFormat.count(
            self.plan.unseenTestCount,
            self.options.runner.runsFiles ? "file" : "test"
        )
        if !self.report.isPytest {
            self.bar.print("exploring \(count) one by one, through \(runner)")
        }
        // A step that fails can hide further runners.
        if let rest = found.rest, !rest.exchanges.isEmpty || rest.hasFailed {
            self.plan.unlistedStepCount += 1
        }
        if let problem = found.rest?.problem {
            self.report.skip(
                1,
                "command",
                "to its end, because it fails after its runner: \(problem)"
            )
        }
    }

    private func useWholeCommand(_ first: Run) throws(ClusterError) {
        try self.check(first, of: "the command")
        self.record(first, of: nil)
        guard !self.options.isWholeCommand else { return }
        if self.options.command.contains(where: { $0.hasSuffix("pytest") }) {
            self.report.skip(
                1,
                "command",
                "test by test, because pytest did not load Atoll's plugin"
            )
        } else if let name = self.options.adapter?.rawValue {
            let reason =
                self.jobs[0].adapter?.notices.first
                ?? "it found no runner that it knows (see --list-tests)"
            self.report.skip(
                1,
                "command",
                "test by test, because the \(name) adapter did not attach: \(reason)"
            )
        }
    }

    private func record(_ first: Run, of test: String?) {
        self.progressFile?.watchFiles(of: first)
        self.plan.add(first, of: test)
        if let failure = first.scheduledFailure {
            let text = "It fails when its threads take turns: \(failure.problem)"
            self.publish(Finding(.flaky, of: test, text), log: failure.log)
        }
        guard let problem = first.problem else { return }
        self.publish(Finding(.failingTest, of: test, problem), log: first.log)
    }

    /// Runs a test a second time before its first trial; returns nil if it cannot be repeated.
    private func runner(for trial: Trial, on job: Job) async throws(ClusterError) -> TrialRunner? {
        let test = trial.test
        job.latestTrialTest = test
        if self.plan.baselines[test] == nil, let first = self.plan.firstRuns[test] {
            let second = try await job.secondRun(of: test, first: first, level: self.plan.level)
            self.plan.add(second: second, of: test)
            if let problem = second.problem {
                self.publish(
                    Finding(.flaky, of: test, "It passed only once: \(problem)"),
                    log: second.log
                )
                if test == nil { try self.check(second, of: "the second run of the command") }
            }
        }
        if let first = self.plan.baselines[test]?.first,
            let script = RivalScript(trial.injections[0], in: first),
            self.loop.now - first.endedAt > Self.recordingAgeMax + 3 * first.nanoseconds,
            script.requests.contains(where: { $0.body.pieces.contains(where: \.isTime) })
        {
            let settings = Interceptor.Settings(like: first, level: self.plan.level)
            self.plan.renew(
                try await job.run(test, settings, timeout: self.options.baselineTimeout),
                of: test
            )
        }
        return self.plan.baselines[test].map {
            TrialRunner(job: job, baseline: $0, options: self.options, level: self.plan.level)
        }
    }

    private func check(_ run: Run, of name: String) throws(ClusterError) {
        guard run.problem != nil else { return }
        let cause =
            run.blocker.map { [$0] }
            ?? (run.outcome == .hung ? ["It did not end."] : run.log.lastLines(20))
        throw ClusterError(
            (["\(name) fails without any fault"] + cause).joined(separator: "\n  "),
            hint:
                "It must pass on an empty cluster: atoll exec -- \(self.options.command.shellLine)"
        )
    }

    // MARK: Trials

    /// `site` is the call site that the fault is meant for.
    private func attempt(_ trial: Trial, at site: String? = nil, on job: Job)
        async throws(ClusterError) -> Schedule.Result
    {
        guard let runner = try await self.runner(for: trial, on: job) else {
            return .missed(reason: SuitePlan.flakyReason)
        }
        let (run, finding) = try await runner.attempt(trial)
        if let blocker = run.blocker {
            let reason = "because a table cannot be global: \(blocker)"
            self.report.skip(1, "trial", reason)
            return self.options.assumesGlobalTables ? .missed(reason: reason) : .impossible
        }
        let (injection, usual) = (trial.injections[0], runner.baseline.first)
        let target = run.index(of: injection.target).map { run.exchanges[$0] }
        // Without call sites, the place has a key pattern, which generated keys can change.
        let isOnTarget =
            injection.rival != nil || injection.preemptions != nil
            ? !run.hits.isEmpty : target.map { $0.site == nil || $0.place == site } ?? false
        let strayed = Schedule.Result.missed(reason: "because reruns send other requests")
        guard !run.hits.isEmpty else {
            self.report.skip(1, "trial", "whose fault could not take place")
            if let rival = injection.rival, let error = run.race.rivalError {
                return rival.isSameCall
                    ? .missed(reason: "because a recorded write cannot be repeated: \(error)")
                    : .impossible
            }
            let usualError = usual.index(of: injection.target).flatMap { usual.exchanges[$0].error }
            return isOnTarget && target?.error == usualError && injection.heldFrom == nil
                ? .impossible : strayed
        }
        let result =
            run.isTruncated
            ? .missed(reason: SuitePlan.truncationReason) : isOnTarget ? .covered : strayed
        self.report.trials += 1
        if run.outcome == .hung {
            self.plan.schedule.stopRepeating(injection.effect, in: trial.test)
        }
        if run.isFork { self.report.forkedTrials += 1 }
        guard var finding else {
            if trial.injections.count == 1 { self.cleanTrials.append(trial) }
            if result == .covered { self.plan.readiness.add(injection, nil, usual: usual) }
            return result
        }
        let known = self.report.representative(of: finding, accepting: self.options.accepted)
        if self.report.fails(finding), known.map(finding.outranks) != false {
            finding = try await runner.confirm(finding, trial, isHang: run.outcome == .hung)
            // Another trial has already confirmed this group.
            if finding.class == .flaky, let known { finding = known }
        }
        self.publish(finding, log: run.log)
        if trial.injections.count == 1 { self.plan.readiness.add(injection, finding, usual: usual) }
        return finding.class == .flaky ? .missed(reason: SuitePlan.flakyReason) : result
    }

    /// Adds a finding or note to the report, writes the files of its group, and prints a new one.
    private func publish(_ finding: Finding, log: String) {
        let accepted = self.options.accepted
        let known = self.report.representative(of: finding, accepting: accepted)
        guard known.map(finding.outranks) != false else {
            return self.report.add(finding, accepting: accepted)
        }
        var finding = finding
        do throws(FileError) {
            try FindingFiles.write(&finding, log: log, self.options, in: self.folder)
        } catch {
            self.failure = ClusterError(error)
        }
        self.report.add(finding, accepting: accepted)
        guard known == nil, self.report.fails(finding), self.progressFile != nil else { return }
        if !finding.isAccepted(by: accepted) {
            self.bar.print("found  \(finding.class.rawValue)  \(finding.location)")
        } else if !finding.isAccepted(by: accepted.filter { !$0.hasSuffix(Finding.anySiteSuffix) })
        {
            self.bar.print(
                "atoll: a line without a call site accepts \(finding.location)\n"
                    + "  It also hides new call sites. Delete it, and run with --accept."
            )
        }
    }

    private func replay(_ finding: Finding) async throws(ClusterError) {
        let (job, hint) = (
            self.jobs[0], "Explore it again: atoll explore -- \(self.options.command.shellLine)"
        )
        if let test = finding.test, self.report.runner != nil {
            self.record(try await job.firstRun(of: test), of: test)
        }
        self.plan.finishDiscovery()
        guard let trial = finding.trial,
            let runner = try await self.runner(for: trial, on: job)
        else {
            throw ClusterError("the finding's test is gone, or cannot be repeated", hint: hint)
        }
        let (run, result) = try await runner.replay(trial, hint: hint)
        self.report.trials = 1
        if let result { self.publish(result, log: run.log) }
    }
}
