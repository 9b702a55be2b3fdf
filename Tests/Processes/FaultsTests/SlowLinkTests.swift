import FaultModel
import Faults
import Primitives
import Testing

/// The links between two nodes, probed in the way of the supervisor.
private struct Pair {
    var there: EmulatedLink
    var back: EmulatedLink
    var now = Instant(nanoseconds: .seconds(1))

    private static let frameBytes = 20

    init(_ settings: LinkSettings, seed: UInt64) {
        self.there = EmulatedLink(settings, seed: 2 * seed)
        self.back = EmulatedLink(settings, seed: 2 * seed + 1)
    }

    mutating func change(to settings: LinkSettings) {
        self.there.updateSettings(settings, now: self.now)
        self.back.updateSettings(settings, now: self.now)
    }

    mutating func probe(_ expectation: ExpectedLinkBehavior) -> LinkProbeResult {
        let end = self.now + .milliseconds(expectation.timeoutMilliseconds)
        var probe = LinkProbeResult(roundTrips: [], lost: 0, arrived: 0)
        for number in 0..<5 {
            let sentAt = self.now + .milliseconds(5 * UInt64(number))
            guard let arrivedAt = self.there.deliveryTime(sentAt: sentAt, size: Self.frameBytes),
                let returnedAt = self.back.deliveryTime(sentAt: arrivedAt, size: Self.frameBytes)
            else { continue }
            if arrivedAt <= end { probe.arrived = (probe.arrived ?? 0) + 1 }
            guard returnedAt <= end else { continue }
            probe.roundTrips.append(returnedAt.since(sentAt) / 1_000)
        }
        self.now = end
        guard !probe.roundTrips.isEmpty else { return probe }
        let bytes = expectation.bandwidthFrameBytes
        if bytes > 0 {
            let frames = ExpectedLinkBehavior.bandwidthFrames + 1
            let meter = self.burst(expectation, frames, size: bytes + Self.frameBytes, span: 0)
            let rate = meter.throughput.map { ThroughputReading.bytesPerSecond($0) } ?? .atOnce
            probe.throughput = meter.count < 2 ? .nothing : rate
        }
        if expectation.lossFrames > 0 {
            let frames = expectation.lossFrames
            let span = Nanoseconds.milliseconds(700)
            let meter = self.burst(expectation, frames, size: Self.frameBytes, span: span)
            let (lost, among) = meter.estimateLosses(latency: expectation.forward.latency)
            probe.losses = PacketLossReading(lost: lost, total: among)
        }
        return probe
    }

    /// The part of a burst that arrives before the timeout.
    private mutating func burst(
        _ expectation: ExpectedLinkBehavior,
        _ frames: Int,
        size: Int,
        span: Nanoseconds
    ) -> LinkQualityEstimator {
        var meter = LinkQualityEstimator()
        let end = self.now + span + expectation.burstTimeout
        for number in 0..<frames {
            let sentAt = self.now + span * UInt64(number) / UInt64(frames)
            guard let at = self.there.deliveryTime(sentAt: sentAt, size: size), at <= end else {
                continue
            }
            meter.recordArrival(.init(sentAt: sentAt, arrivedAt: at, bytes: size))
        }
        self.now = end
        return meter
    }
}

@Suite("Whatever slowness is allowed can be injected, and healed") struct SlowLinkTests {
    struct Case: Sendable, CustomTestStringConvertible {
        var testDescription: String
        var effect: LinkSettings
        /// Whether probes can show it.
        var isShown = true

        init(_ name: String, _ effect: LinkSettings, isShown: Bool = true) {
            self.testDescription = name
            self.effect = effect
            self.isShown = isShown
        }
    }

    static let cases = [
        Case("20 s", LinkSettings(latency: .seconds(20))),
        Case("a minute, and jitter", LinkSettings(latency: .seconds(60), jitter: .seconds(60))),
        Case("1 kbit", LinkSettings(bandwidth: 125)),
        Case("16 kbit", LinkSettings(bandwidth: 2_000)),
        Case("1 Mbit with loss", LinkSettings(lossPerMillion: 50_000, bandwidth: 125_000)),
        Case(
            "1 kbit with loss",
            LinkSettings(lossPerMillion: 50_000, bandwidth: 125),
            isShown: false
        ),
        Case("half is lost", LinkSettings(lossPerMillion: 500_000)),
        Case("90 % is lost", LinkSettings(lossPerMillion: 900_000)),
        Case("800 ms and 20 %", LinkSettings(latency: .milliseconds(800), lossPerMillion: 200_000)),
        Case("20 s and 90 %", LinkSettings(latency: .seconds(20), lossPerMillion: 900_000)),
        Case(
            "jitter that looks like loss",
            LinkSettings(jitter: .milliseconds(500), lossPerMillion: 10_000),
            isShown: false
        ),
    ]

    @Test("probes match a slow link's settings in at least 48 of 50 runs", arguments: cases)
    func slow(_ slow: Case) {
        let plain = LinkSettings(latency: .milliseconds(35))
        let effect = plain.applyingFault(slow.effect)
        let former = ExpectedLinkBehavior(forward: plain, backward: plain)
        let injected = ExpectedLinkBehavior(forward: effect, backward: effect, former: plain)
        let healed = ExpectedLinkBehavior(forward: plain, backward: plain, former: effect)
        var (accepted, told) = (0, 0)
        for seed in 0..<50 as Range<UInt64> {
            var pair = Pair(plain, seed: seed)
            _ = pair.probe(former)
            pair.change(to: effect)
            let start = pair.now
            let after = pair.probe(injected)
            #expect(pair.now.since(start) <= .seconds(35), "a command waits for it")
            accepted += injected.matchesProbe(after) ? 1 : 0
            told += injected.probeResultDiffers(after, from: former) ? 1 : 0
            pair.change(to: plain)
            let end = pair.probe(healed)
            #expect(healed.matchesProbe(end), "seed \(seed): \(end.text)")
        }
        #expect(accepted >= 48, "of 50")
        #expect(slow.isShown ? told >= 30 : told <= 20, "\(told) of 50")
    }

    @Test("probes that exceed the maximum timeout are not reported as lost")
    func text() {
        var probe = LinkProbeResult(roundTrips: [], lost: 5, arrived: 0)
        #expect(probe.text == "nothing arrives (5 lost)")
        probe.timeout = ExpectedLinkBehavior.timeoutMax
        #expect(probe.text == "nothing within 10.0 s")
        probe.roundTrips = [4_000_000, 4_100_000]
        #expect(probe.text == "round trip 4100.0 ms, 5 delayed")
    }
}
