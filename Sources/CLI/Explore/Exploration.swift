import CommandKit
import EventLoop
import Glibc
import RequestFaults
import UserText

/// One exploration: baselines, then trials, with each finding confirmed and shrunk.
@MainLoop final class Exploration {
    private static let replayCount = 3
    private static let pairsPerTestMax = 200
    private static let failingTestsMax = 5

    private let options: ExploreOptions
    private let loop: EventLoop
    private let progress: ProgressBar
    private let start: UInt64
    private var jobs: [Job] = []
    /// By test; the whole command's has an empty name.
    private var baselines: [String: Baseline] = [:]
    private var cleanTrials: [Trial] = []
    /// The groups that a job has begun to confirm.
    private var suspects: Set<String> = []
    private var failure: ClusterError?
    private var report: Report

    init(_ options: ExploreOptions, on loop: EventLoop) {
        (self.options, self.loop, self.start) = (options, loop, loop.now)
        self.progress = ProgressBar(on: loop)
        self.report = Report(options)
    }

    /// Explores the command, or repeats one finding.
    func run(replaying finding: Finding?) async -> Report {
        for number in Inheritance.stopSignals {
            _ = try? self.loop.onSignal(number) {
                self.report.isInterrupted = true
                for job in self.jobs { job.interrupt() }
            }
        }
        do throws(ClusterError) {
            self.progress.begin("starting", total: 0)
            while self.jobs.count < (finding == nil ? self.options.jobs : 1),
                !self.report.isInterrupted
            {
                self.jobs.append(try await Job(self.options, on: self.loop))
            }
            if !self.report.isInterrupted { try await self.takeBaselines(only: finding) }
            if let finding { try await self.replay(finding) } else { try await self.explore() }
        } catch {
            if !self.report.isInterrupted { self.report.problem = .init(error) }
        }
        self.progress.end()
        var tolerated: [String] = []
        _ = await MainLoop.map(self.jobs) { tolerated.append(await $0.stop()) }
        Files.write(Array(tolerated.joined().utf8), to: STDERR_FILENO)
        self.report.finish(seconds: Double((self.loop.now - self.start) / 1_000_000) / 1_000)
        return self.report
    }

    private var isOver: Bool {
        self.report.isInterrupted || self.failure != nil
            || self.options.budget.map { self.loop.now - self.start > $0 } ?? false
    }

    /// Shares work among the jobs until time runs out, and returns how many elements were left.
    private func distribute<Element: Sendable>(
        _ elements: [Element],
        as title: String,
        _ work: @escaping @MainLoop (Element, Job) async throws(ClusterError) -> Void
    ) async throws(ClusterError) -> Int {
        var (queue, left) = (elements[...], elements.count)
        self.progress.begin(title, total: elements.count)
        _ = await MainLoop.map(self.jobs) { job in
            while !self.isOver, let element = queue.popFirst() {
                do throws(ClusterError) {
                    try await work(element, job)
                    left -= 1
                } catch {
                    self.failure = self.failure ?? error
                }
                self.progress.advance(findings: self.report.findings.count)
            }
        }
        if let failure = self.failure, !self.report.isInterrupted { throw failure }
        return left
    }

    // MARK: Baselines

    private func takeBaselines(only finding: Finding?) async throws(ClusterError) {
        self.progress.begin("baseline", total: 0)
        switch try await self.jobs[0].discover() {
        case .command(let first):
            try self.check(first, of: "the command", output: self.jobs[0].output)
            let second = try await self.jobs[0].run(nil, timeout: self.options.baselineTimeout)
            if second.hasFailed { self.report.add(Finding(flaky: nil, "It passed only once.")) }
            try self.check(second, of: "the second run of the command", output: self.jobs[0].output)
            self.baselines[""] = Baseline(first, second)
            if !self.options.isWholeCommand,
                self.options.command.contains(where: { $0.hasSuffix("pytest") })
            {
                self.report.skip(
                    1,
                    "command",
                    "test by test, because pytest did not load Atoll's plugin"
                )
            }
        case .tests(let all, let unsupported):
            self.report.isPytest = true
            self.report.skip(unsupported.count, "test", "that use the atoll fixture")
            let tests =
                finding.map { one in all.filter { $0 == one.test } } ?? self.options.share(of: all)
            var failures: [String] = []
            let left = try await self.distribute(tests, as: "baseline") {
                test,
                job throws(ClusterError) in
                guard failures.count < Self.failingTestsMax,
                    let message = try await self.takeBaseline(of: test, among: all, on: job)
                else { return }
                failures.append(Escape.terminal("\(test): \(message)", max: 300))
            }
            self.report.skip(left, "test", self.reasonToStop)
            guard failures.isEmpty else {
                throw ClusterError(
                    (["tests fail without any fault"] + failures).joined(separator: "\n  "),
                    hint: "Fix them, or leave them out with pytest's --deselect."
                )
            }
        }
        let runs = self.baselines.values.map(\.first)
        (self.report.tests, self.report.requests) = (
            runs.count, runs.map(\.exchanges.count).reduce(0, +)
        )
        self.report.skip(
            runs.count(where: \.isTruncated),
            "test",
            "past 5,000 requests or 32 MB, from there on"
        )
    }

    /// Returns the test's failure if it does not pass, either alone or after those of its file.
    private func takeBaseline(of test: String, among all: [String], on job: Job)
        async
        throws(ClusterError) -> String?
    {
        let timeout = self.options.baselineTimeout
        let first = try await job.run(test, timeout: timeout)
        if let message = Self.failure(of: first) {
            let file = test.prefix { $0 != ":" } + "::"
            let earlier = all.prefix { $0 != test }.filter { $0.hasPrefix(file) }
            job.needsRestart = true
            guard !earlier.isEmpty,
                try await !job.run(test, after: earlier, timeout: timeout).hasFailed
            else { return message }
            self.report.add(
                Finding(flaky: test, "It passes only after other tests, so it was not explored.")
            )
            return nil
        }
        guard first.outcome == .passed, !first.exchanges.isEmpty else { return nil }
        let second = try await job.run(test, timeout: timeout)
        if let message = Self.failure(of: second) {
            let what = "It failed when it ran again, so it was not explored: \(message)"
            self.report.add(Finding(flaky: test, Escape.terminal(what, max: 260)))
        } else {
            self.baselines[test] = Baseline(first, second)
        }
        return nil
    }

    private static func failure(of run: Run) -> String? {
        if let obstacle = run.obstacle { return obstacle }
        guard case .failed(let failure) = run.outcome else {
            return run.outcome == .hung ? "it did not end" : nil
        }
        return failure.message
    }

    private func check(_ run: Run, of name: String, output: [String]) throws(ClusterError) {
        guard Self.failure(of: run) != nil else { return }
        let cause =
            run.obstacle.map { [$0] } ?? (run.outcome == .hung ? ["It did not end."] : output)
        throw ClusterError(
            (["\(name) fails without any fault"] + cause).joined(separator: "\n  "),
            hint:
                "It must pass on an empty cluster: atoll exec -- \(self.options.command.shellLine)"
        )
    }

    private var reasonToStop: String {
        self.report.isInterrupted ? "after the interrupt" : "beyond the budget"
    }

    // MARK: Trials

    private func explore() async throws(ClusterError) {
        guard self.report.requests > 0 else {
            guard !self.isOver else {
                throw ClusterError("the budget ended before any trial", hint: "Raise --budget.")
            }
            throw ClusterError(
                self.report.notes.isEmpty
                    ? "the command sent no request on items to the cluster"
                    : "no test that uses DynamoDB can be repeated",
                hint: self.report.notes.isEmpty
                    ? "Its client must use AWS_ENDPOINT_URL_DYNAMODB, or a local port that you "
                        + "pass with --port."
                    : "Start a new process for each trial: --whole-command"
            )
        }
        // Only a transaction can cause a conflict.
        let mayConflict =
            self.options.isExplicit
            || self.baselines.values.contains {
                $0.first.exchanges.contains(where: \.request.isTransaction)
            }
        var planner = Planner(
            effects: self.options.effects.filter {
                mayConflict || $0 != .request(.transactionConflict)
            },
            isExplicit: self.options.isExplicit,
            includesTestCode: self.options.includesTestCode,
            seed: self.options.seed
        )
        for (test, baseline) in self.baselines.sorted(by: { $0.key < $1.key }) {
            planner.add(test: self.report.isPytest ? test : nil, baseline)
        }
        self.report.skip(
            planner.testCodeRequests,
            "request",
            "of fixtures and test code (see --include-test-code)"
        )
        self.report.skip(planner.unstableRequests, "request", "that only one of two runs sent")
        self.report.skip(
            planner.duplicateTrials,
            "trial",
            "that would repeat others at the same call site"
        )
        self.report.skip(
            planner.overtakableWrites,
            "write",
            "arriving after the next write to the item (see --effect late-write)"
        )
        let trials = self.report.isPytest ? planner.trials : self.options.share(of: planner.trials)
        let left = try await self.distribute(trials, as: "trials", self.attempt)
        self.report.skip(left, "trial", self.reasonToStop)
        self.report.trialsLeft = left
        let pairs = planner.pairs(of: self.cleanTrials, perTest: Self.pairsPerTestMax)
        guard self.options.budget != nil else {
            return self.report.skip(
                pairs.count,
                "pair",
                "of faults (they use what is left of --budget)"
            )
        }
        let pairsLeft = try await self.distribute(pairs, as: "pairs", self.attempt)
        self.report.skip(pairsLeft, "pair", "of faults \(self.reasonToStop)")
    }

    /// Runs a trial; the finding is nil if the program has coped, or if no fault took place.
    private func judge(_ trial: Trial, on job: Job, isControlRun: Bool = false)
        async
        throws(ClusterError) -> (run: Run, finding: Finding?)
    {
        guard let baseline = self.baselines[trial.test ?? ""] else {
            preconditionFailure("a trial has no baseline")
        }
        let settings = Interceptor.Settings(
            injections: trial.injections,
            isControlRun: isControlRun
        )
        let run = try await job.run(
            trial.test,
            settings,
            timeout: self.options.timeout(for: baseline)
        )
        self.report.runs += 1
        let verdict =
            run.obstacle == nil ? Judge(baseline: baseline, run: run).verdict(on: trial) : nil
        return (run, verdict.map { Finding($0, of: trial, baseline) })
    }

    private func attempt(_ trial: Trial, on job: Job) async throws(ClusterError) {
        var (run, finding) = try await self.judge(trial, on: job)
        if run.hasFailed, run.hits.isEmpty, run.obstacle == nil {
            // An earlier trial may have left the process in a bad state.
            job.needsRestart = true
            (run, finding) = try await self.judge(trial, on: job)
        }
        if let obstacle = run.obstacle {
            return self.report.skip(1, "trial", "because a table cannot be global: \(obstacle)")
        }
        guard !run.hits.isEmpty else {
            return self.report.skip(1, "trial", "whose fault could not take place")
        }
        self.report.trials += 1
        guard let finding else {
            if trial.injections.count == 1 { self.cleanTrials.append(trial) }
            return
        }
        guard finding.class.isFinding, self.suspects.insert(finding.group).inserted else {
            // Another job that confirms this group adds it.
            return self.report.add(finding, onlyIfKnown: finding.class.isFinding)
        }
        if try await !self.confirm(finding, trial, on: job) { self.suspects.remove(finding.group) }
    }

    /// Reports a finding if the test passes without the faults, and every replay shows it again.
    private func confirm(_ finding: Finding, _ trial: Trial, on job: Job) async throws(ClusterError)
        -> Bool
    {
        var control = try await self.judge(trial, on: job, isControlRun: true).run
        if control.hasFailed {
            job.needsRestart = true
            control = try await self.judge(trial, on: job, isControlRun: true).run
        }
        var count = 0
        while !control.hasFailed, count < Self.replayCount,
            try await self.judge(trial, on: job).finding?.group == finding.group
        {
            count += 1
        }
        guard count == Self.replayCount else {
            var note = finding
            (note.class, note.why, note.fix) = (.flaky, nil, nil)
            note.fingerprint = "flaky " + finding.fingerprint
            note.what +=
                control.hasFailed
                ? " It also fails without the fault." : " A replay did not repeat this."
            self.report.add(note)
            return false
        }
        for injection in trial.injections where trial.injections.count > 1 {
            let smaller = Trial(test: trial.test, injections: [injection])
            guard let same = try await self.judge(smaller, on: job).finding,
                same.group == finding.group
            else { continue }
            self.report.add(same)
            return true
        }
        self.report.add(finding)
        return true
    }

    private func replay(_ finding: Finding) async throws(ClusterError) {
        guard !self.report.isInterrupted else { return }
        let hint = "Explore it again: atoll explore -- \(self.options.command.shellLine)"
        guard var trial = finding.trial, let baseline = self.baselines[finding.test ?? ""] else {
            throw ClusterError("the finding's test is gone, or cannot be repeated", hint: hint)
        }
        // A fix may have changed the expressions of a request.
        func current(_ id: RequestID) -> RequestID {
            let alike = baseline.first.exchanges.map(\.id).filter {
                $0.operation == id.operation && $0.occurrence == id.occurrence
            }
            return alike.count == 1 ? alike[0] : id
        }
        for index in trial.injections.indices {
            trial.injections[index].target = current(trial.injections[index].target)
            trial.injections[index].heldFrom = trial.injections[index].heldFrom.map(current)
        }
        let (run, result) = try await self.judge(trial, on: self.jobs[0])
        if let obstacle = run.obstacle { throw ClusterError(obstacle, hint: "") }
        guard run.hits.count == trial.injections.count else {
            throw ClusterError("the fault no longer applies to any request of the test", hint: hint)
        }
        self.report.trials = 1
        if let result { self.report.add(result) }
    }
}
