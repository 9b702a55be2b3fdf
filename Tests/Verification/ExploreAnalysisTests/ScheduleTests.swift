import ExploreAnalysis
import JSON
import Testing

@Suite("Scheduling trials and counting coverage") struct ScheduleTests {
    private let write = putItem("cart")

    /// Schedules tests that are named by their positions; later ones are cheaper.
    private func schedule(_ effects: [TrialFault], _ tests: [Step]...) -> TrialScheduler {
        var schedule = TrialScheduler()
        for (index, steps) in tests.enumerated() {
            let candidates = FaultTrialPlanner(effects: effects, hasExplicitEffects: false)
                .planTrials(for: RecordedTestRun(steps), of: "\(index)", level: 0)
            schedule.addCandidates(candidates, of: "\(index)", cost: UInt64(100 - index))
        }
        return schedule
    }

    /// Gives every trial this result, and returns their tests and effects.
    private func drain(_ schedule: inout TrialScheduler, _ result: TrialScheduler.Result = .covered)
        -> [String]
    {
        var trials: [String] = []
        while let next = schedule.nextRequiredTrial(after: nil)
            ?? schedule.nextTrialForCoveredGoal(after: nil)
        {
            trials.append("\(next.trial.test ?? "") \(next.goal.effect.name)")
            schedule.recordResult(of: next, result)
        }
        return trials
    }

    @Test("the cheapest test meets each goal, and only productive effects are repeated")
    func order() {
        var schedule = self.schedule([.lostResponse, .throttle], [self.write], [self.write])
        check(FaultCoverage(schedule, reasonToStop: "late").gaps.map(\.reason), is: ["late"])
        check(schedule.nextRequiredTrial(after: nil, costMax: 98)?.goal, is: nil)
        check(self.drain(&schedule), is: ["1 lost-response", "1 throttle", "0 lost-response"])
        check(FaultCoverage(schedule, reasonToStop: "").isComplete, is: true)
        check(schedule.openGoalsByTest.filter(\.value.isEmpty).keys.sorted(), is: ["0", "1"])
    }

    @Test("every site gets a likely effect before any gets an unlikely one") func rounds() {
        var schedule = self.schedule(
            [.throttle, .lostResponse],
            [self.write.line(2)],
            [self.write]
        )
        check(
            self.drain(&schedule),
            is: ["1 lost-response", "0 lost-response", "1 throttle", "0 throttle"]
        )
    }

    @Test("trials wait for unseen tests only if those fit into the budget") func pacing() {
        var schedule = self.schedule([.lostResponse, .throttle], [self.write])
        var pacer = DiscoveryPacer(budget: 900)
        pacer.recordFirstRun(nanoseconds: 100, testCount: 1)
        func next(unseen: Int) -> TrialFault? {
            pacer.nextTrial(from: &schedule, after: nil, unseenCount: unseen, elapsed: 100)?.goal
                .effect
        }
        check(next(unseen: 5), is: nil)
        check(next(unseen: 6), is: .lostResponse)
        check(next(unseen: 6), is: nil)
        pacer.isResumed = true
        check(next(unseen: 6), is: .throttle)
    }

    @Test("a test is slow only in comparison with the others") func slowTests() {
        func limit(budget: UInt64?, after seconds: [UInt64]) -> UInt64? {
            let second: UInt64 = 1_000_000_000
            var pacer = DiscoveryPacer(budget: budget.map { $0 * second })
            for time in seconds { pacer.recordFirstRun(nanoseconds: time * second, testCount: 1) }
            return pacer.slowTestLimit.map { $0 / second }
        }
        check(limit(budget: nil, after: [1]), is: nil)
        check(limit(budget: 300, after: []), is: nil)
        check(limit(budget: 300, after: [1, 10, 1]), is: 10)
        check(limit(budget: 300, after: [1, 10, 10]), is: 41)
        check(limit(budget: 300, after: [30, 1, 1]), is: 34)
    }

    @Test("each prefix of test names is reached early") func variety() {
        check(
            DiscoveryPacer.orderByVariety(["get", "get_all", "get_any", "put", "put_all", "scan"]),
            is: ["get", "put", "scan", "get_all", "put_all", "get_any"]
        )
    }

    @Test("a rejected retry without damage is tried in one more test") func followUp() throws {
        let write = self.write.conditional
        for (retry, isDamage, expected) in [
            (write.rejected, false, ["1"]), (write.rejected, true, []), (write, false, []),
        ] {
            var schedule = self.schedule([.lostResponse], [write], [write], [write])
            let required = schedule.nextRequiredTrial(after: nil)
            let first = try #require(required)
            let run = RecordedTestRun([write.lost, retry.retry])
            schedule.recordRetry(of: first.trial, in: run, isDamage: isDamage)
            schedule.recordResult(of: first, .covered)
            var tests: [String] = []
            while let next = schedule.nextFollowUpTrial() {
                tests.append(next.trial.test ?? "")
                schedule.recordResult(of: next, .covered)
            }
            check(tests, is: expected)
        }
    }

    @Test("a missed fault leaves a gap, and an impossible one is no coverage") func misses() {
        for (result, gaps) in [
            (TrialScheduler.Result.missed(reason: "x"), ["x"]), (.impossible, []),
        ] {
            var schedule = self.schedule([.throttle], [self.write], [self.write])
            check(self.drain(&schedule, result).count, is: 2)
            let coverage = FaultCoverage(schedule, reasonToStop: "")
            check(coverage.gaps.map(\.reason), is: gaps)
            check(coverage.faultsCovered, is: 0)
        }
    }

    @Test("a failing test leaves a gap only where no other test reaches") func failingTest() {
        var schedule = self.schedule([.throttle], [self.write], [self.write, self.write.line(2)])
        schedule.removeTest("1", reason: "red")
        check(self.drain(&schedule), is: ["0 throttle"])
        check(FaultCoverage(schedule, reasonToStop: "").gaps.map(\.site), is: ["shop.py:2 PutItem"])
    }

    @Test("conflicts wait for a transaction") func conflicts() {
        var schedule = self.schedule([.transactionConflict], [self.write])
        check(self.drain(&schedule), is: [])
        schedule.allowsConflicts = true
        check(self.drain(&schedule), is: ["0 transaction-conflict"])
    }

    @Test("a pair has single-region faults on two requests of one test") func pairs() {
        let planner = FaultTrialPlanner(
            effects: [.lostResponse, .staleRead, .throttle, .delay, .failover],
            hasExplicitEffects: false
        )
        let trials =
            (planner.planTrials(
                for: RecordedTestRun([self.write, getItem("cart")]),
                of: "a",
                level: 0
            )
            + planner.planTrials(for: RecordedTestRun([deleteItem("cart")]), of: "b", level: 0))
            .map(\.trial)
        let pairs = TrialScheduler.makeTwoFaultTrials(from: trials, perTest: 100, seed: 1).map {
            $0.injections.map(\.effect.name).sorted().joined(separator: " ")
        }
        let expected = [
            "lost-response stale-read", "lost-response throttle", "stale-read throttle",
            "throttle throttle",
        ]
        check(pairs.sorted(), is: expected)
    }
}
