import DNSFailover
import Primitives
import ServiceRouting
import Testing

@Suite("Customers of a router") struct CustomerPopulationTests {
    private let regions = [
        RoutingTargetRegion(name: "a", rank: 0, roundTrips: ["b": 1, "c": 5]),
        RoutingTargetRegion(name: "b", rank: 1, roundTrips: ["a": 1, "c": 3]),
        RoutingTargetRegion(name: "c", rank: 2, roundTrips: ["a": 5, "b": 3]),
    ]

    private func makeRouter(_ policy: RoutingSettings.Policy, weights: [String: Int] = [:])
        -> FailoverRouter
    {
        var settings = RoutingSettings()
        settings.policy = policy
        settings.weights = weights
        return FailoverRouter(
            settings,
            regions: Array(self.regions.prefix(2)),
            seed: 1,
            now: Instant(nanoseconds: 0)
        )
    }

    @Test("customers follow DNS evenly within one TTL", arguments: 1...30 as ClosedRange<UInt64>)
    func followWithinOneTTL(seed: UInt64) {
        var random = SplitMix64(seed: seed)
        var router = self.makeRouter(.failover)
        var customers = CustomerPopulation(count: 100, locations: self.regions, router: router)
        #expect(customers.resolve(0, now: 1).region == "a")
        let change = 1 + random.next(below: .seconds(500))
        router.setRoutingControls(off: ["a"], now: Instant(nanoseconds: change))
        customers.follow(router, now: change)
        for tenth in 0...10 {
            let now = change + .seconds(6 * UInt64(tenth))
            let moved = (0..<100).map { customers.resolve($0, now: now) }.filter {
                $0.region == "b"
            }
            let tolerance = tenth % 10 == 0 ? 0 : 3
            #expect(abs(moved.count - 10 * tenth) <= tolerance)
            #expect(moved.allSatisfy { (change...now).contains($0.routedSince) })
        }
    }

    @Test("every run of connections has the weighted shares", arguments: [10, 25, 50, 90])
    func weights(percent: Int) {
        let router = self.makeRouter(.weighted, weights: ["a": percent, "b": 100 - percent])
        var customers = CustomerPopulation(count: 100, locations: [self.regions[0]], router: router)
        var surplus = 0
        for number in 0..<500 {
            let region = customers.resolve(customers.deal(number), now: 1).region
            surplus += (region == "a" ? 100 : 0) - percent
            #expect(abs(surplus) <= 200)
        }
    }

    @Test("each call of a repeating sequence comes from every location", arguments: 1...6)
    func periodicClients(period: Int) {
        var customers = CustomerPopulation(
            count: 100,
            locations: self.regions,
            router: self.makeRouter(.latency)
        )
        let callers = (0..<30).map { customers.resolve(customers.deal($0 * period), now: 1) }
        // The third location has no copy, so it uses the nearest one.
        #expect(Set(callers.map { "\($0.location)\($0.region)" }) == ["0a", "1b", "2b"])
    }
}
