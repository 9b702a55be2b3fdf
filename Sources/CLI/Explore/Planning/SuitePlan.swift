import CommandKit
import Primitives
import UserText

/// What is known about the tests so far, and the schedule that follows from it.
struct SuitePlan {
    static let flakyReason = "because the test is flaky"
    static let truncationReason = "because the test exceeds 5,000 requests or 32 MB"

    private let options: ExploreOptions
    var schedule = Schedule()
    var readiness = Readiness()
    private var rivals = RivalPool()
    /// The passing runs that sent requests on items, by test; nil is the whole command.
    private(set) var firstRuns: [String?: Run] = [:]
    private(set) var baselines: [String?: Baseline] = [:]
    /// The level of the code under test, the lowest in the whole suite; nil includes all code.
    private(set) var level: Int?
    private(set) var testCount = 0
    private(set) var requestCount = 0

    private var brokenFileCount = 0
    private var unsupportedCount = 0
    /// The parts of the command that may be tests, but that no runner can run singly.
    var unlistedStepCount = 0
    private var queue: ArraySlice<String> = []
    private var unseenTests: Set<String> = []
    /// The runs without a request of the program; their tests are the program if no test has one.
    private var deferred: [(test: String?, run: Run)] = []
    private var hasProgram = false
    /// The passing tests that sent no request on items.
    private var idleTests: [String] = []
    private var truncatedTests: Set<String?> = []
    private var hungCount = 0
    private var failedCount = 0
    private var earlier = SavedProgress()

    init(_ options: ExploreOptions) {
        (self.options, self.level) = (options, options.includesTestCode ? nil : 0)
        // Another shard may have the transactions.
        self.schedule.allowsConflicts = options.isExplicit || options.shard.count > 1
    }

    var hasUnseenTests: Bool { !self.queue.isEmpty }
    var unseenTestCount: Int { self.unseenTests.count }

    /// Queues the tests so that each file and function is reached early.
    mutating func add(_ list: TestList) {
        self.brokenFileCount += list.brokenFiles
        self.unsupportedCount += list.unsupported.count
        let tests = Set(list.tests).subtracting(self.unseenTests)
        if list.followsOtherTests || tests.count < Set(list.tests).count {
            self.unlistedStepCount += 1
        }
        var (counts, random) = ([Substring: Int](), SplitMix64(seed: self.options.seed))
        let ranked = self.options.share(of: tests.sorted()).map { test in
            let names = [test.prefix { $0 != "[" }, test.prefix { $0 != ":" }]
            for name in names { counts[name, default: 0] += 1 }
            return (test: test, rank: (counts[names[0]] ?? 0, counts[names[1]] ?? 0, random.next()))
        }
        self.queue += ranked.sorted { $0.rank < $1.rank }.map(\.test)
        self.unseenTests = Set(self.queue)
    }

    mutating func nextUnseenTest() -> String? { self.queue.popFirst() }

    mutating func add(_ first: Run, of test: String?) {
        if let test { self.unseenTests.remove(test) }
        if first.outcome == .hung {
            self.hungCount += 1
        } else if first.problem != nil {
            self.failedCount += 1
        }
        let usesTable = first.exchanges.contains { $0.error != "ResourceNotFoundException" }
        guard usesTable || first.hasFailed && !first.exchanges.isEmpty, first.outcome != .skipped
        else {
            if let test, first.problem == nil { self.idleTests.append(test) }
            return
        }
        if first.problem == nil {
            self.firstRuns[test] = first
            self.testCount += 1
            self.requestCount += first.exchanges.count
        }
        if first.isTruncated { self.truncatedTests.insert(test) }
        if first.hasTransactions, !self.schedule.allowsConflicts {
            self.schedule.allowsConflicts = true
            // The tests that an earlier run has finished now have more goals.
            self.queue += self.earlier.finishedTests
            self.unseenTests.formUnion(self.earlier.finishedTests)
            self.earlier.finishedTests = []
        }
        if first.exchanges.contains(where: { $0.isOfProgram(at: self.level) }) {
            self.hasProgram = true
            self.plan(first, of: test)
        } else {
            self.deferred.append((test, first))
        }
    }

    mutating func add(second: Run, of test: String?) {
        if second.problem == nil, let first = self.firstRuns[test] {
            self.baselines[test] = Baseline(first, second)
        } else {
            self.firstRuns[test] = nil
            self.schedule.remove(test, reason: Self.flakyReason)
        }
    }

    /// Replaces a test's first run by a newer one that has sent the same requests.
    mutating func renew(_ run: Run, of test: String?) {
        guard let old = self.baselines[test], run.problem == nil,
            run.exchanges.map(\.id) == old.first.exchanges.map(\.id)
        else { return }
        self.baselines[test] = Baseline(run, old.second)
    }

    /// Decides what the program is, once every test has run.
    mutating func finishDiscovery() {
        if !self.hasProgram,
            let lowest = self.deferred.flatMap(\.run.exchanges).filter({ $0.phase == .call })
                .compactMap(\.site?.level).min()
        {
            (self.level, self.hasProgram) = (lowest, true)
        }
        for (test, run) in self.deferred { self.plan(run, of: test) }
        self.deferred = []
    }

    private mutating func plan(_ run: Run, of test: String?) {
        let planner = Planner(effects: self.options.effects, isExplicit: self.options.isExplicit)
        var candidates = planner.candidates(in: run, of: test, level: self.level)
        if test == nil {
            // Shards must agree, although each may see the requests in another order.
            func key(_ candidate: Candidate) -> String {
                candidate.goal.site + candidate.goal.effect.name
            }
            let own = Set(self.options.share(of: Set(candidates.map(key)).sorted()))
            candidates.removeAll { !own.contains(key($0)) }
        }
        self.schedule.add(candidates, of: test, cost: run.nanoseconds)
        if run.problem != nil {
            self.schedule.remove(test, reason: "because the test fails without a fault")
            return
        }
        for request in run.exchanges
        where run.scheduledFailure != nil && request.isOfProgram(at: self.level) {
            self.schedule.addGap(
                Goal(site: request.place, effect: .interleaving, detail: test ?? ""),
                of: test,
                reason: "because the test fails when its threads take turns"
            )
        }
        let races = RacePlanner(run, of: test, level: self.level)
        self.readiness.add(races)
        guard self.options.effects.contains(.race) else { return }
        for candidate in self.rivals.add(races) { self.schedule.append(candidate) }
    }

    // MARK: Progress

    var progress: SavedProgress {
        let withoutProgram = self.hasProgram ? self.deferred.compactMap(\.test) : []
        let finished =
            self.earlier.finishedTests + self.idleTests + withoutProgram
            + self.schedule.finishedTests
        return SavedProgress(
            covered: self.schedule.covered,
            finishedTests: finished.filter {
                !self.truncatedTests.contains($0) && !self.rivals.tests.contains($0)
            },
            hasTransactions: self.schedule.allowsConflicts,
            level: self.hasProgram ? self.level ?? 0 : nil,
            readiness: self.readiness
        )
    }

    mutating func resume(from progress: SavedProgress) {
        (self.earlier, self.readiness) = (progress, progress.readiness)
        self.schedule.markCovered(progress.covered)
        if progress.hasTransactions { self.schedule.allowsConflicts = true }
        if let level = progress.level {
            (self.level, self.hasProgram) = (self.level.map { _ in level }, true)
        }
        self.unseenTests.subtract(progress.finishedTests)
        self.queue = self.queue.filter(self.unseenTests.contains)[...]
    }

    // MARK: Results

    func summarize(into report: inout Report, reasonToStop: String) {
        var coverage = Coverage(self.schedule, reasonToStop: reasonToStop)
        let unplanned = self.unseenTests.count + (self.hasProgram ? 0 : self.deferred.count)
        coverage.testsLeft = unplanned + self.truncatedTests.count + self.brokenFileCount
        // A few failing tests are skipped, but a suite that mostly fails proves little.
        let isMostlyFailing = self.failedCount > self.testCount + self.earlier.finishedTests.count
        coverage.testsLeft += self.hungCount + (isMostlyFailing ? self.failedCount : 0)
        coverage.testsLeft += self.unlistedStepCount
        report.skip(
            self.unlistedStepCount,
            "step",
            "of the command outside its runners, or with repeated test names (see --whole-command)"
        )
        coverage.faultsFromEarlierRuns = self.earlier.covered.count
        report.coverage = coverage
        report.readiness = self.readiness.table(open: self.schedule.open.keys)
        report.trialsLeft = self.schedule.open.values.count { $0 == nil }
        report.skip(unplanned, "test", reasonToStop)
        report.skip(report.trialsLeft, "trial", reasonToStop)
        report.skip(self.brokenFileCount, "test file", "that the runner could not load")
        report.skip(self.unsupportedCount, "test", "that use the atoll fixture")
        report.skip(
            self.truncatedTests.count,
            "test",
            "past 5,000 requests or 32 MB, from there on"
        )
        let ofTests = self.firstRuns.values.flatMap(\.exchanges).count {
            !$0.isOfProgram(at: self.level)
        }
        report.skip(ofTests, "request", "of fixtures and test code (see --include-test-code)")
        report.skip(
            self.schedule.repeatCount,
            "trial",
            "that would repeat others at the same call site"
        )
    }

    /// Throws if the suite has nothing to explore.
    func checkHasRequests(notes: [Finding]) throws(ClusterError) {
        guard self.earlier.covered.isEmpty, self.firstRuns.isEmpty || !self.hasProgram else {
            return
        }
        let failing = notes.filter { $0.class == .failingTest }.prefix(5)
            .map { Escape.terminal("\($0.test ?? ""): \($0.what)", max: 300) }
        if !failing.isEmpty {
            throw ClusterError(
                (["tests fail without any fault"] + failing).joined(separator: "\n  "),
                hint:
                    "If they were written for another emulator, add --like moto or dynamodb-local."
                    + "\n  If they depend on each other, add --unit file or --whole-command."
            )
        } else if !notes.isEmpty {
            throw ClusterError(
                "no test that uses DynamoDB can be repeated",
                hint: "Start a new process for each trial: --whole-command"
            )
        } else if !self.firstRuns.isEmpty {
            throw ClusterError(
                "only fixtures send requests on items",
                hint: "Add --include-test-code."
            )
        }
        throw ClusterError(
            "the command sent no request on items to the cluster",
            hint: "Its tables must exist. "
                + "Its client must use AWS_ENDPOINT_URL_DYNAMODB, or a local port that you "
                + "pass with --port."
        )
    }
}
