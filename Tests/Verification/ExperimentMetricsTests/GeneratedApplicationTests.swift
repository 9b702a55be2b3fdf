import ExperimentMetrics
import GeneratedApplications
import Testing

/// `scripts/check-meters show SEED` explains a failing seed.
@Suite("Generated applications") struct GeneratedApplicationTests {
    @Test func everyPropertyHolds() throws {
        let campaign = try Campaign(seeds: 1...300)
        #expect(campaign.violations == [])
        #expect(campaign.isUseful, "\(campaign)")
    }

    /// These seeds do not find `queueIgnored`; ``DowntimeTests`` has an example that does.
    @Test(arguments: MeterBug.allCases.filter { $0 != .queueIgnored })
    func aPropertyFindsTheInjectedBug(_ bug: MeterBug) throws {
        #expect(try Campaign.firstSeed(thatFinds: bug, in: 1...300) != nil)
    }
}
