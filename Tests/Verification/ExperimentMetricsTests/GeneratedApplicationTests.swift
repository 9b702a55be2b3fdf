import ExperimentMetrics
import GeneratedApplications
import History
import RunReports
import Testing

/// `scripts/check-meters show SEED` explains a failing seed.
@Suite("Generated applications") struct GeneratedApplicationTests {
    /// A debug build runs a sample, which is too small to judge the share of conclusive runs.
    #if DEBUG
        private static let isSample = true
    #else
        private static let isSample = false
    #endif

    @Test func everyPropertyHolds() throws {
        let campaign = try Campaign(seeds: 1...(Self.isSample ? 10 : 250))
        #expect(campaign.violations == [])
        #expect(Self.isSample || campaign.isUseful, "\(campaign)")
    }

    @Test func everyPropertyHoldsBehindARouter() throws {
        let campaign = try Campaign(seeds: 1...(Self.isSample ? 5 : 150), family: .routed)
        #expect(campaign.violations == [])
        #expect(Self.isSample || campaign.isUseful, "\(campaign)")
    }

    @Test func everyPropertyHoldsForEveryFaultAndSpelling() throws {
        let campaign = try Campaign(seeds: 1...(Self.isSample ? 3 : 40), family: .allFaults)
        #expect(campaign.violations == [])
    }

    @Test func answersAreJudgedAndCausesAreFound() throws {
        let campaign = try ShopCampaign(seeds: 1...(Self.isSample ? 10 : 700))
        #expect(campaign.violations == [])
        guard !Self.isSample else { return }
        #expect(campaign.isUseful, "\(campaign)")
        let kinds: Set<FailureCause.Kind> = [
            .checksPassed, .crossRegionCall, .crossRegionDependency, .expiredItem, .indexLag,
            .missingTable,
            .noFailover, .noRequest, .pausedIndex, .repeatedCall, .replicatedWriteConflict,
            .replicationLag, .requestErrors,
            .slowDetection, .slowOperator, .slowRedirection, .staleRead, .stuckConnections,
            .throttling, .transactionConflict, .twoWinners, .undetermined,
        ]
        #expect(kinds.subtracting(campaign.foundKinds) == [])
    }

    /// A port that closes between the requests of a call leaves only the first of them on record.
    @Test func refusedRequestsAreNoWrongAnswers() throws {
        let seeds = (UInt64(1)...).lazy.filter {
            Shop(seed: $0).drawingAWSDefaults().refusesConnections
        }
        // In the last seed, the refused request is one that the step does not usually send.
        for seed in Array(seeds.prefix(Self.isSample ? 3 : 80)) + [1_202_475] {
            #expect(try ShopCampaign(seeds: seed...seed).violations == [])
        }
    }

    /// Each of these seeds has a combination that fewer than one run in 500 draws.
    @Test(arguments: isSample ? [] : [582, 1_076, 1_126, 703_830] as [UInt64])
    func rareShopsGetNoFalseVerdict(seed: UInt64) throws {
        #expect(try ShopCampaign(seeds: seed...seed, isBasic: true).violations == [])
    }

    @Test func everyKindAndShapeOfFaultIsDrawn() {
        let faults = (1...100).map(ScenarioFamily.allFaults.scenario).flatMap { scenario in
            scenario.faults.map { $0.recorded(in: scenario) }
        }
        let missing = Set(RecordedFault.Kind.allCases).subtracting(faults.map { $0.kind })
        // The control period and a surge are measured like faults, but nothing injects them.
        #expect(missing == [.control, .other, .surge])
        #expect(Set(faults.compactMap { $0.shape }) == Set(RecordedFault.Shape.allCases))
    }

    /// Each of these seeds has a combination that fewer than one run in a thousand draws.
    @Test(arguments: [10_774, 14_934, 15_607, 15_687, 17_972, 18_510, 19_396] as [UInt64])
    func rareApplicationsGetNoFalseVerdict(seed: UInt64) throws {
        #expect(try Campaign(seeds: seed...seed, isBasic: true).violations == [])
    }

    @Test(
        arguments: isSample
            ? []
            : [
                319, 344, 461, 677, 833, 969, 100_464, 100_513, 101_658, 101_915, 102_696, 103_839,
                104_370, 104_482, 200_811, 201_566, 202_202,
            ] as [UInt64]
    )
    func rareRoutedApplicationsGetNoFalseVerdict(seed: UInt64) throws {
        #expect(try Campaign(seeds: seed...seed, family: .routed, isBasic: true).violations == [])
    }

    /// Another region's version loses on arrival, while the winner's predecessor is unreplicated.
    @Test func aLosingVersionReplacesNoWrite() throws {
        #expect(try Campaign(seeds: 900_005...900_005).violations == [])
        #expect(try Campaign(seeds: 900_001...900_001, family: .routed).violations == [])
    }

    @Test(
        arguments: isSample
            ? []
            : [
                910_037, 910_745, 911_127, 913_137, 916_393, 917_061, 918_367, 920_344, 920_369,
                920_850, 922_368, 926_626, 927_339, 928_777, 931_095, 936_743, 937_068,
                940_246, 944_202, 944_543, 944_942, 946_080, 946_337, 950_646,
                955_323, 961_784, 968_122, 968_461, 969_653, 971_265, 973_104, 973_471,
                975_273, 982_406, 993_264, 1_003_550, 1_009_165, 1_013_708, 1_021_549, 1_093_391,
            ] as [UInt64]
    )
    func rareRoutedApplicationsWithLagGetNoFalseVerdict(seed: UInt64) throws {
        #expect(try Campaign(seeds: seed...seed, family: .routed).violations == [])
    }

    /// One rival's read always misses an index; a rival loses twice just after an outage.
    @Test(arguments: isSample ? [] : [910_480, 911_177] as [UInt64])
    func rivalsGetNoFalseVerdict(seed: UInt64) throws {
        #expect(try ShopCampaign(seeds: seed...seed).violations == [])
    }

    /// Each of these seeds draws AWS's lag, and a combination that one run in thousands has.
    @Test(
        arguments: isSample
            ? []
            : [
                912_918, 916_800, 917_885, 918_316, 921_482, 921_940, 922_636, 925_767, 1_030_190,
                1_031_060, 1_032_668, 1_042_877, 1_043_091, 1_044_429, 1_053_644, 1_061_951,
                1_070_270, 1_080_387,
            ] as [UInt64]
    )
    func rareApplicationsWithLagGetNoFalseVerdict(seed: UInt64) throws {
        #expect(try Campaign(seeds: seed...seed).violations == [])
    }

    /// A page that is missing for every tenth call is missing four times in a row.
    @Test func usualRejectionsAreNoOutage() throws {
        #expect(try Campaign(seeds: 815...815, family: .allFaults, isBasic: true).violations == [])
    }

    /// Calls time out while concurrent calls report success for their failed writes.
    @Test func aTimeoutDoesNotHideDroppedWrites() throws {
        let trial = try Trial(ScenarioFamily.routed.basicScenario(seed: 312_986))
        let dropped = try #require(trial.comparisons.first { $0.metric == "dropped" })
        #expect(dropped.truth.low > 0 && dropped.measured.high > 0)
        #expect(trial.violations == [])
    }

    /// A region is lost for good, and its customers are served again until the run ends.
    @Test func theLastSecondCountsIfItWasServed() throws {
        #expect(try Trial(ScenarioFamily.routed.basicScenario(seed: 313_271)).violations == [])
    }

    @Test(arguments: isSample ? [.queueIgnored] : MeterBug.allCases)
    func aPropertyFindsTheInjectedBug(_ bug: MeterBug) throws {
        // About one seed in 2,000 has a queue that falls behind without a failing request, and as
        // few have an index that both lags and is paused.
        let rare: [MeterBug: UInt64] = [.queueIgnored: 3_321, .stalenessExcused: 2_396]
        let seeds = rare[bug].map { $0...$0 } ?? 1...300
        #expect(try Campaign.firstSeed(thatFinds: bug, in: seeds) != nil)
    }
}
