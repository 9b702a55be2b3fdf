import JSON
import Primitives
import RunReports
import Testing

struct OneCopyCheckTests {
    @Test(arguments: 1...UInt64(30))
    func aTrialFailsExactlyIfNoSerialOrderGivesItsResults(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let operations = ModelService.Operation.allCases
        let steps = (0..<Int.random(in: 1...2, using: &random)).map { index in
            ModelService.Step(
                operation: operations.dropLast(index == 0 ? 1 : 0).randomElement(using: &random)
                    ?? .put,
                isShared: Int.random(in: 0..<4, using: &random) > 0
            )
        }
        let service = ModelService(steps)
        let check = service.check()
        #expect(check.problem == nil)
        let planned = TrialPlanner(service.profile).ordered
        try #require(check.trials.map(\.name) == planned.map(\.name))
        for (trial, row) in zip(planned, check.trials) {
            var (play, results) = service.play(trial.script)
            let count = trial.script.customerCount
            var isSerial = service.serialResults(of: play.calls.map(\.plan), customerCount: count)
                .contains(results)
            // A call that was refused without an effect is only a warning.
            results.changes = results.changes.filter { $0.value == 200 }
            play.calls.removeAll { $0.status != 200 }
            isSerial =
                isSerial
                || service.serialResults(of: play.calls.map(\.plan), customerCount: count)
                    .contains(results)
            // A second device that only repeats a call is left to the trials of retries.
            if row.result == .notApplicable, trial.kind == .device, !isSerial { continue }
            #expect(row.result == (isSerial ? .passed : .failed), "\(steps): \(trial.title)")
        }
    }

    @Test func aFindingHasItsNameAndWhatOneCopyGives() throws {
        let claims = try #require(
            ModelService([.init(operation: .claim)]).check().findings.first
        )
        #expect(claims.anomaly == "two winners")
        #expect(claims.trials.prefix(2) == ["rivals-1", "rivals-2"])
        #expect(claims.calls.compactMap(\.oneCopy).contains("409"))
        let sums = try #require(
            ModelService([.init(operation: .increment)]).check().findings.first
        )
        #expect(sums.anomaly == "lost update")
        #expect(sums.calls.contains { $0.difference == "$.value is 1" && $0.oneCopy == "2" })
    }

    @Test func aDeviationThatDoesNotRepeatIsNoFinding() {
        let service = ModelService([.init(operation: .put)])
        service.distort = { call, script in
            if script.onlyRegion == nil, script.wait == .usual, call.plan.step == 0 {
                call.status = 202
            }
        }
        let check = service.check()
        #expect(!check.findings.contains { $0.class == .lasting })
        #expect(check.trials.first?.result == .inconclusive)
    }

    @Test func aCacheInOneTrialDoesNotExcuseAnother() {
        let service = ModelService([.init(operation: .put, isShared: false)])
        service.distort = { call, script in
            guard script.onlyRegion == nil, script.customerCount == 1, call.plan.step == 2,
                script.actions.count == 3, case .call(let first) = script.actions[0],
                call.plan.region != first.region
            else { return }
            // Only the first plain trial recovers when caches expire.
            if first.region == 1 || script.wait != .untilExpiry { call.body["value"] = 0 }
        }
        let check = service.check()
        #expect(check.trials.prefix(2).map(\.result) == [.passed, .failed])
        #expect(check.findings.first?.trials == ["plain-2"])
    }

    @Test(arguments: [0, 1], [10, 40, 70])
    func aLimitThatRefusesEveryoneStopsTheCheck(step: Int, limit: Int) {
        let service = ModelService([.init(operation: .claim)])
        var count = 0
        service.distort = { call, _ in
            guard call.plan.step == step else { return }
            count += 1
            if count > limit { (call.status, call.problem, call.body) = (429, "HTTP 429", .null) }
        }
        let check = service.check()
        #expect(check.problem?.contains("no longer accepts") == true || count <= limit)
        #expect(check.problem != nil || check.findings.first?.anomaly == "two winners")
    }

    @Test func aListInVaryingOrderStopsTheCheckUnlessItIsUnordered() {
        let service = ModelService([.init(operation: .put)])
        var random = SplitMix64(seed: 1)
        service.distort = { call, _ in
            call.body["list"] = .array((0..<9).shuffled(using: &random).map { .integer($0) })
        }
        let check = service.check()
        #expect(check.trials.isEmpty)
        #expect(check.problem?.contains("add unordered: [\"$.list\"]") == true)
        var profile = service.profile
        for index in profile.steps.indices { profile.steps[index].unordered = ["$.list"] }
        #expect(service.check(profile).problem == nil)
    }

    @Test func oneIDTwiceDiffersFromTwoIDs() {
        let service = ModelService([.init(operation: .put, isShared: false)])
        var (serial, last) = (0, "")
        service.distort = { call, script in
            serial += 1
            if call.plan.step == 0, call.plan.customer == 0 { last = "order-\(serial)" }
            let isWrong = script.onlyRegion == nil && call.plan.region == 1 && call.plan.step > 0
            call.body["order"] = .string(isWrong ? "other-\(serial)" : last)
        }
        #expect(service.check().trials.first?.result == .failed)
    }

    @Test func aCheckWithoutTimeCountsTheTrialsThatItLeavesOut() {
        let service = ModelService([.init(operation: .put)])
        let check = OneCopyCheck(service.profile, now: ModelService.now) { service.play($0).play }
        let results = check.run { _ in false }
        #expect(results.trials.count == 1)
        #expect(results.omittedCount == TrialPlanner(service.profile).ordered.count - 1)
        #expect(service.check().omittedCount == 0)
    }

    @Test func aLongJourneyStartsWithEveryKindAndCountsItsUnlistedTrials() {
        var step = JourneyProfile.Step(name: "POST /")
        (step.isChange, step.requestCount, step.writeCount) = (true, 25, 2)
        var profile = JourneyProfile(steps: Array(repeating: step, count: 7), regions: ["a", "b"])
        profile.hasRivals = true
        let planner = TrialPlanner(profile)
        let trials = planner.ordered
        #expect(Set(trials.map(\.name)).count == trials.count)
        #expect(trials.count > TrialPlanner.firstRoundCount && planner.unlistedCount > 0)
        // A limit must not cost a whole kind of trial.
        #expect(
            Set(trials.prefix(TrialPlanner.firstRoundCount).map(\.kind)) == Set(trials.map(\.kind))
        )
    }
}
