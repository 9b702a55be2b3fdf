import FaultModel
import Faults
import Primitives
import Testing
import Topology

@Suite("Faults on one thing add up, and healing one leaves the others") struct FaultPlanTests {
    private let ab = DirectedLink(from: 0, to: 1)
    private let ba = DirectedLink(from: 1, to: 0)

    private var plan: FaultPlan {
        let link = LinkSettings(latency: .milliseconds(35), bandwidth: 1_000_000)
        let base = (0..<3).map { row in (0..<3).map { row == $0 ? .instant : link } }
        return FaultPlan(
            links: LinkFaultPlan(base: base),
            clocks: [ClockSettings(offsetNanoseconds: 5), ClockSettings.exact, ClockSettings.exact]
        )
    }

    @Test("delays add, losses combine as chances, the narrower bandwidth holds")
    func composition() {
        var plan = self.plan
        plan.links.add(
            fault: 1,
            [
                self.ab: LinkSettings(
                    latency: .milliseconds(10),
                    jitter: 7,
                    lossPerMillion: 500_000,
                    bandwidth: 2_000_000
                )
            ]
        )
        plan.links.add(
            fault: 2,
            [
                self.ab: LinkSettings(
                    latency: .milliseconds(5),
                    jitter: 1,
                    lossPerMillion: 500_000,
                    bandwidth: 500
                )
            ]
        )
        let settings = plan.links.settings(of: self.ab)
        #expect(
            settings
                == LinkSettings(
                    latency: .milliseconds(50),
                    jitter: 8,
                    lossPerMillion: 750_000,
                    bandwidth: 500
                )
        )
        #expect(plan.links.settings(of: self.ba).latency == .milliseconds(35))
    }

    @Test(
        "healing in any order ends where the topology began",
        arguments: [
            [1, 2, 3], [1, 3, 2], [2, 1, 3], [2, 3, 1], [3, 1, 2], [3, 2, 1],
        ]
    )
    func healing(order: [Int]) {
        var plan = self.plan
        let effects: [LinkSettings] = [
            .cut, LinkSettings(latency: 9, lossPerMillion: 10_000), LinkSettings(bandwidth: 10),
        ]
        for (index, effect) in effects.enumerated() {
            plan.links.add(fault: index + 1, [self.ab: effect])
        }
        for (position, fault) in order.enumerated() {
            plan.remove(fault: fault)
            let left = order[(position + 1)...]
            #expect(plan.links.settings(of: self.ab).isCut == left.contains(1))
            #expect(
                plan.links.settings(of: self.ab).bandwidth == (left.contains(3) ? 10 : 1_000_000)
            )
        }
        #expect(plan.faults.isEmpty)
        #expect(
            plan.links.settings(of: self.ab) == self.plan.links.settings(of: self.ab)
        )
    }

    @Test("a cut stops the sending side of its direction only")
    func outboundCuts() {
        var plan = self.plan
        plan.links.add(fault: 1, [self.ab: .cut])
        #expect(plan.links.blockedDestinations(from: 0) == [1])
        #expect(plan.links.blockedDestinations(from: 1) == [])
        #expect(plan.links.inboundLinks(to: 1).map(\.source) == [0, 2])
        #expect(plan.links.inboundLinks(to: 1).map(\.settings.isCut) == [true, false])
        #expect(plan.links.isCut(between: 0, and: 1) && plan.links.isCut(between: 1, and: 0))
        #expect(!plan.links.isCut(between: 0, and: 2) && !plan.links.isCut(between: 0, and: 0))
    }

    @Test("clock offsets and drifts add to the topology's")
    func clocks() {
        var plan = self.plan
        plan.add(fault: 1, clocks: [0: ClockSettings(offsetNanoseconds: -100, driftPPM: 40)])
        plan.add(
            fault: 2,
            clocks: [0: ClockSettings(offsetNanoseconds: 30), 1: ClockSettings(driftPPM: -1)]
        )
        #expect(
            plan.effectiveClockSettings(of: 0)
                == ClockSettings(offsetNanoseconds: -65, driftPPM: 40)
        )
        #expect(plan.effectiveClockSettings(of: 1) == ClockSettings(driftPPM: -1))
        plan.remove(fault: 1)
        #expect(plan.effectiveClockSettings(of: 0) == ClockSettings(offsetNanoseconds: 35))
    }

    @Test("a process is dead or stopped while one fault wants it so; death outweighs a stop")
    func processes() {
        var plan = self.plan
        plan.add(fault: 1, .stopped, nodes: [0])
        plan.add(fault: 2, .killed, nodes: [0, 1])
        plan.add(fault: 3, .killed, nodes: [1])
        #expect((0..<3).map(plan.processEffect) == [.killed, .killed, nil])
        #expect(plan.processFaults(on: 1, effect: .killed) == [2, 3])
        plan.remove(fault: 2)
        #expect((0..<3).map(plan.processEffect) == [.stopped, .killed, nil])
        plan.remove(fault: 3)
        plan.remove(fault: 1)
        #expect(plan.faults.isEmpty)
    }

    @Test("a fault is over when its killed nodes were started by hand, if it did nothing else")
    func forgottenKills() {
        var plan = self.plan
        plan.add(fault: 1, .killed, nodes: [0, 1])
        plan.add(fault: 2, .killed, nodes: [0])
        plan.add(fault: 2, endpoint: 0, EndpointFaultEffect(rejects: true))
        plan.removeKillFaults(of: 0)
        #expect((0..<2).map(plan.processEffect) == [nil, .killed])
        #expect(plan.faults == [1, 2])
        plan.removeKillFaults(of: 1)
        #expect(plan.faults == [2], "the endpoint still refuses")
    }

    @Test("a fault that was refused has left nothing to undo")
    func holds() {
        var plan = self.plan
        plan.add(fault: 1, .killed, nodes: [0])
        #expect(plan.contains(fault: 1) && !plan.contains(fault: 2))
    }

    @Test("a silent endpoint delivers writes only if every silencing fault says so")
    func inFlight() {
        var plan = self.plan
        plan.add(fault: 1, endpoint: 0, EndpointFaultEffect(latency: 1))
        plan.add(fault: 2, endpoint: 0, EndpointFaultEffect(isSilent: true))
        plan.add(fault: 3, endpoint: 0, EndpointFaultEffect(isSilent: true, inFlight: .deliver))
        #expect(plan.endpointEffect(of: 0).inFlight == .drop)
        plan.remove(fault: 2)
        #expect(plan.endpointEffect(of: 0).inFlight == .deliver)
    }

    @Test("each fault with an effect is listed once")
    func faults() {
        var plan = self.plan
        #expect(plan.faults.isEmpty)
        plan.add(fault: 7, .stopped, nodes: [0])
        plan.add(fault: 6, pausing: [RegionPair(from: 0, to: 1)])
        plan.links.add(fault: 6, [self.ab: .cut])
        #expect(plan.faults == [6, 7])
    }

    @Test("replication pauses per direction while one fault holds it")
    func replication() {
        var plan = self.plan
        plan.add(fault: 1, pausing: [RegionPair(from: 0, to: 1), RegionPair(from: 1, to: 0)])
        plan.add(fault: 2, pausing: [RegionPair(from: 0, to: 1), RegionPair(from: 0, to: 2)])
        #expect(plan.pausedDestinations(of: 0) == [1, 2])
        plan.remove(fault: 2)
        #expect(plan.pausedDestinations(of: 0) == [1])
        #expect(plan.pausedDestinations(of: 1) == [0])
        plan.remove(fault: 1)
        #expect(plan.pausedDestinations(of: 0) == [])
    }

    @Test("endpoint faults: delays add, the latest error answers, one refusal is enough")
    func endpoints() {
        var plan = self.plan
        plan.add(fault: 1, endpoint: 2, EndpointFaultEffect(error: "503", latency: 10))
        plan.add(
            fault: 2,
            endpoint: 2,
            EndpointFaultEffect(rejects: true, error: "500", latency: 5)
        )
        #expect(
            plan.endpointEffect(of: 2)
                == EndpointFaultEffect(rejects: true, error: "500", latency: 15)
        )
        plan.remove(fault: 2)
        #expect(plan.endpointEffect(of: 2) == EndpointFaultEffect(error: "503", latency: 10))
        #expect(plan.endpointEffect(of: 1) == .none)
    }
}

@Suite("A probe proves a link's state or refutes it") struct LinkExpectationTests {
    private func probe(_ roundTrips: [UInt64], arrived: Int?) -> LinkProbeResult {
        LinkProbeResult(roundTrips: roundTrips, lost: 5 - roundTrips.count, arrived: arrived)
    }

    private let plain = LinkSettings(latency: .milliseconds(50))
    private let cut = LinkSettings(latency: .milliseconds(50), isCut: true)

    @Test(
        "a round trip may be off by 5 % and 2 ms",
        arguments: [
            (98_000, false), (99_100, true), (100_000, true), (106_900, true), (107_200, false),
        ]
    )
    func tolerance(microseconds: UInt64, isAccepted: Bool) {
        let expectation = ExpectedLinkBehavior(forward: self.plain, backward: self.plain)
        #expect(expectation.matchesProbe(self.probe([microseconds], arrived: 1)) == isAccepted)
    }

    @Test("the receiver's count distinguishes a forward cut, a reverse cut and no cut")
    func cuts() {
        let nothing = self.probe([], arrived: 0)
        let oneWay = self.probe([], arrived: 5)
        let untold = self.probe([], arrived: nil)
        let both = self.probe([100_000], arrived: 5)
        let probes = [nothing, oneWay, untold, both]
        let there = ExpectedLinkBehavior(forward: self.cut, backward: self.plain)
        let back = ExpectedLinkBehavior(forward: self.plain, backward: self.cut)
        let twice = ExpectedLinkBehavior(forward: self.cut, backward: self.cut)
        let none = ExpectedLinkBehavior(forward: self.plain, backward: self.plain)
        #expect(probes.map(there.matchesProbe) == [true, false, false, false])
        #expect(probes.map(back.matchesProbe) == [false, true, false, false])
        #expect(probes.map(twice.matchesProbe) == [true, false, false, false])
        #expect(probes.map(none.matchesProbe) == [false, false, false, true])
    }

    @Test("a probe of a healed link may be slower than configured, but not faster")
    func healedCut() {
        let healed = ExpectedLinkBehavior(
            forward: self.plain,
            backward: self.plain,
            former: self.cut
        )
        #expect(healed.matchesProbe(self.probe([350_000], arrived: 1)))
        #expect(!healed.matchesProbe(self.probe([50_000], arrived: 1)))
        #expect(!healed.matchesProbe(self.probe([], arrived: 0)))
    }

    @Test(
        "a loss is proved by its share of a burst, and refuted by another",
        arguments: [
            (0, 500, false), (1, 500, false), (25, 500, true), (50, 500, true), (75, 500, true),
            (90, 500, false), (0, 0, false),
        ]
    )
    func loss(lost: Int, among: Int, isAccepted: Bool) {
        let lossy = LinkSettings(latency: .milliseconds(50), lossPerMillion: 100_000)
        var probe = self.probe([100_000], arrived: 5)
        let injected = ExpectedLinkBehavior(
            forward: lossy,
            backward: self.plain,
            former: self.plain
        )
        #expect(!injected.matchesProbe(probe), "not measured")
        #expect(injected.lossFrames == 500)
        probe.losses = PacketLossReading(lost: lost, total: among)
        #expect(injected.matchesProbe(probe) == isAccepted)
        let healed = ExpectedLinkBehavior(forward: self.plain, backward: self.plain, former: lossy)
        #expect(healed.matchesProbe(probe) == (lost <= 1 && among > 0))
    }

    @Test("a rare loss is looked for in more frames, and never in more than a burst may have")
    func lossFrames() {
        let chances: [UInt32] = [0, 1, 1_000, 10_000, 500_000]
        let frames = chances.map { chance in
            let lossy = LinkSettings(lossPerMillion: chance)
            return ExpectedLinkBehavior(forward: lossy, backward: .instant, former: .instant)
                .lossFrames
        }
        #expect(frames == [0, 8_000, 8_000, 2_400, 500])
    }

    @Test("a bandwidth is proved by a burst that takes its time, and refuted by a faster one")
    func throughput() {
        let narrow = LinkSettings(latency: .milliseconds(50), bandwidth: 1_000_000)
        let injected = ExpectedLinkBehavior(
            forward: narrow,
            backward: self.plain,
            former: self.plain
        )
        let healed = ExpectedLinkBehavior(forward: self.plain, backward: self.plain, former: narrow)
        let readings: [ThroughputReading] = [
            .nothing, .atOnce, .bytesPerSecond(400_000), .bytesPerSecond(900_000),
            .bytesPerSecond(1_100_000), .bytesPerSecond(2_000_000),
        ]
        func accepted(_ expectation: ExpectedLinkBehavior) -> [Bool] {
            readings.map { reading in
                var probe = self.probe([100_000], arrived: 5)
                probe.throughput = reading
                return expectation.matchesProbe(probe)
            }
        }
        #expect(accepted(injected) == [false, false, false, true, true, false])
        #expect(accepted(healed) == [false, true, false, false, false, true])
        #expect(!injected.matchesProbe(self.probe([100_000], arrived: 5)), "not measured")
        let bytes = injected.bandwidthFrameBytes * ExpectedLinkBehavior.bandwidthFrames
        #expect((300_000...340_000).contains(bytes))
    }

    @Test("a clock is proved by its offset and by what it gains between two readings")
    func clocks() {
        let expected = ClockSettings(offsetNanoseconds: 120_000_000, driftPPM: 400)
        func reading(_ first: Int64, _ second: Int64, _ settings: ClockSettings) -> ClockReading {
            ClockReading(
                error: second,
                at: 1_500_000_000,
                earlier: (first, 1_000_000_000),
                settings: settings
            )
        }
        let good = reading(120_000_000, 120_200_000, expected)
        #expect(good.driftPPM == 400)
        #expect(good.matches(expected))
        #expect(good.text == "+120.2 ms, drift 400 ppm")
        #expect(!reading(120_000_000, 120_000_000, expected).matches(expected), "it stands still")
        #expect(!reading(20_000_000, 20_200_000, expected).matches(expected), "the offset is wrong")
        #expect(!reading(120_000_000, 120_200_000, .exact).matches(expected), "not its own")
        let right = ClockSettings.exact
        #expect(reading(-3_000, 1_000, right).matches(right))
        #expect(!reading(0, 100_000, right).matches(right), "it drifts, whatever it says")
    }

    @Test("with loss or a narrow link a probe may be late but never early")
    func unbounded() {
        let lossy = LinkSettings(latency: .milliseconds(50), lossPerMillion: 1)
        let expectation = ExpectedLinkBehavior(forward: lossy, backward: self.plain)
        #expect(expectation.matchesProbe(self.probe([900_000], arrived: 1)))
        #expect(!expectation.matchesProbe(self.probe([90_000], arrived: 1)))
    }
}
