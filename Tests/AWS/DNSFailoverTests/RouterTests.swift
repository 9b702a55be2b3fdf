// Tier: quick

import DNSFailover
import Primitives
import Testing

/// Three regions in a row: `a` is nearer to `b` than to `c`, and `c` nearer to `b` than to `a`.
func makeRouter(_ change: (inout RoutingSettings) -> Void = { _ in }) -> FailoverRouter {
    var settings = RoutingSettings()
    change(&settings)
    let regions = [
        RoutingTargetRegion(name: "a", rank: 0, roundTrips: ["b": 70, "c": 150]),
        RoutingTargetRegion(name: "b", rank: 1, roundTrips: ["a": 70, "c": 90]),
        RoutingTargetRegion(name: "c", rank: 2, roundTrips: ["a": 150, "b": 90]),
    ]
    return FailoverRouter(settings, regions: regions, seed: 1, now: .zero)
}

private func second(_ count: UInt64) -> Instant { Instant(nanoseconds: .seconds(count)) }

extension FailoverRouter {
    fileprivate mutating func fail(_ regions: String...) {
        for region in regions {
            for _ in 0..<self.settings.threshold {
                self.recordHealthCheck(region, passed: false, now: .zero)
            }
        }
    }

    /// What clients in `a`, `b` and `c` are told; a dash is an empty answer.
    fileprivate var told: String {
        var router = self
        return ["a", "b", "c"].map { router.resolve(.global, from: $0) ?? "-" }.joined()
    }
}

@Suite("Router") struct RouterTests {
    @Test("a region's health changes only after consecutive checks agree")
    func threshold() {
        var router = makeRouter()
        let checks = [false, false, true, false, false, false, true, true, false, true, true, true]
        let told = checks.map { passed in
            router.recordHealthCheck("a", passed: passed, now: .zero)
            return router.told.prefix(1)
        }
        #expect(told.joined() == "aaaaabbbbbba")
    }

    @Test("the events tell detection, decision and redirection apart")
    func events() {
        var router = makeRouter()
        var sent = [router.chooseRegion(from: "c", connectedTo: nil, now: second(70))]
        for time: UInt64 in [30, 60, 90] {
            router.recordHealthCheck("a", passed: false, now: second(time))
        }
        for time: UInt64 in [129, 130, 131] {
            sent.append(router.chooseRegion(from: "c", connectedTo: "a", now: second(time)))
        }
        #expect(sent == ["a", "a", "b", "b"])
        let expected = [
            RouteEvent(at: second(30), .checkFailed, "a"),
            RouteEvent(at: second(90), .unhealthy, "a"),
            RouteEvent(at: second(90), .responseChanged, "b"),
            RouteEvent(at: second(130), .redirected, "b", origin: "c"),
        ]
        #expect(router.events == expected)
    }

    @Test("failover follows its order, then the ranks, and fails open")
    func failover() {
        var router = makeRouter { $0.order = ["c"] }
        #expect(router.told == "ccc")
        router.fail("c")
        #expect(router.told == "aaa")
        router.fail("a", "b")
        #expect(router.told == "ccc")
    }

    @Test("latency chooses the nearest healthy region")
    func latency() {
        var router = makeRouter { $0.policy = .latency }
        #expect(router.told == "abc")
        router.fail("c")
        #expect(router.told == "abb")
        #expect(router.events.last == RouteEvent(at: .zero, .responseChanged, "b", origin: "c"))
    }

    @Test("weights are shares, and a weight of zero is for when no other region is healthy")
    func weighted() {
        var router = makeRouter {
            $0.policy = .weighted
            $0.weights = ["a": 3, "c": 0]
            $0.timeToLive = 0
        }
        let drawn = (0..<4_000).map { _ in
            router.chooseRegion(from: "a", connectedTo: nil, now: .zero)
        }
        let share = drawn.count { $0 == "a" }
        #expect((2_850...3_150).contains(share))
        #expect(!drawn.contains("c"))
        #expect(router.events.isEmpty)
        router.fail("a", "b")
        #expect(router.told == "ccc")
    }

    @Test("a region that is switched off is not chosen, even if it alone is healthy")
    func switches() {
        var router = makeRouter()
        router.setRoutingControl("a", isOn: false, now: .zero)
        router.fail("b", "c")
        #expect(router.told == "bbb")
        #expect(router.resolve(.regional("a"), from: "b") == "a")
    }

    @Test("an empty DNS record fails checks and new connections until its negative TTL expires")
    func emptyRecord() {
        var router = makeRouter { $0.negativeTimeToLive = .seconds(100) }
        func route(_ time: UInt64, on connection: String? = nil) -> String {
            router.chooseRegion(from: "a", connectedTo: connection, now: second(time)) ?? "-"
        }
        #expect(route(0) == "a")
        router.setDNSRecord(of: "a", isEmpty: true, now: second(1))
        #expect([route(59), route(60), route(60, on: "a")] == ["a", "-", "a"])
        router.recordHealthCheck("a", passed: true, now: second(61))
        #expect(router.events.last?.kind == .checkFailed)
        router.setDNSRecord(of: "a", isEmpty: false, now: second(62))
        #expect([route(159), route(160)] == ["-", "a"])
    }

    @Test("removing a region invalidates cached DNS responses that point to it")
    func leaving() {
        var router = makeRouter()
        router.fail("b")
        #expect(router.chooseRegion(from: "c", connectedTo: nil, now: .zero) == "a")
        router.reconfigure(router.settings, regions: Array(router.regions.dropFirst()), now: .zero)
        #expect(router.chooseRegion(from: "c", connectedTo: nil, now: .zero) == "c")
    }

    @Test func onlyTheLatestEventsAreKept() {
        var router = makeRouter()
        for time: UInt64 in 0..<999 {
            router.setRoutingControl("c", isOn: time % 2 == 1, now: second(time))
        }
        #expect(router.events.count == FailoverRouter.eventsMax)
        #expect(router.events.last?.at == second(998))
    }

    @Test("the safety rule checks the final routing control states and can be overridden")
    func safetyRule() throws {
        var controls = RoutingControls(off: ["b"])
        #expect(throws: RoutingControls.UpdateError.noneWouldBeOn) {
            try controls.setStates([("a", false)], among: ["a", "b"], overridesRule: false)
        }
        try controls.setStates(
            [("a", false), ("b", true)],
            among: ["a", "b"],
            overridesRule: false
        )
        #expect(controls.off == ["a"])
        try controls.setStates([("b", false)], among: ["a", "b"], overridesRule: true)
        #expect(controls.off == ["a", "b"])
    }
}
