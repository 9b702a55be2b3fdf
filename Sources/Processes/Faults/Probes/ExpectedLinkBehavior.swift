import CommandKit
public import Primitives
import Topology

/// The expected result of probing a link in both directions, with its tolerances.
public struct ExpectedLinkBehavior: Equatable, Sendable {
    public var forward: LinkSettings
    var backward: LinkSettings
    /// The forward link's previous settings; nil to skip measuring loss and bandwidth.
    public var former: LinkSettings?

    public init(forward: LinkSettings, backward: LinkSettings, former: LinkSettings? = nil) {
        self.forward = forward
        self.backward = backward
        self.former = former
    }

    public var roundTrip: Nanoseconds { self.forward.latency + self.backward.latency }
    private var jitter: Nanoseconds { self.forward.jitter + self.backward.jitter }

    /// Whether a probe matches, allowing 5% plus 2 ms plus the jitter on the round trip.
    ///
    /// A bandwidth limit or a retransmission can make a probe arbitrarily late, but never early.
    /// Between hosts the real latency is added, with a tolerance of 25%.
    public func matchesProbe(_ probe: LinkProbeResult) -> Bool {
        let fastest = probe.roundTrips.min().map { Nanoseconds.microseconds($0) }
        guard self.matchesRoundTrips(of: probe, measured: fastest) else { return false }
        return self.isCut || self.matchesLossRate(probe) && self.matchesThroughput(probe)
    }

    /// Whether a probe was late although both nodes report the expected settings.
    public func isLateDespiteSettings(_ probe: LinkProbeResult) -> Bool {
        guard !self.isCut, !self.isUnbounded, probe.delayLimit == self.roundTrip + self.jitter,
            let fastest = probe.roundTrips.min()
        else { return false }
        return Nanoseconds.microseconds(fastest)
            > self.maxRoundTrip(realLatency: probe.realLatency ?? 0)
            && self.matchesLossRate(probe) && self.matchesThroughput(probe)
    }

    /// Whether an accepted probe differs from what the link would have shown as `former`.
    public func probeResultDiffers(_ probe: LinkProbeResult, from former: ExpectedLinkBehavior)
        -> Bool
    {
        // The link is now too slow for any reply to arrive in time.
        if probe.roundTrips.isEmpty, !self.isCut { return !former.isCut && !former.mayTimeOut }
        let formerLoss = former.forward.lossPerMillion
        if self.forward.lossPerMillion != formerLoss {
            guard let losses = probe.losses, losses.total > 0,
                !losses.matches(perMillion: formerLoss)
            else { return false }
        }
        if let throughput = probe.throughput {
            // The link is saturated, so only a longer round trip can show the change.
            if throughput == .nothing {
                return !former.matchesRoundTrips(of: probe, measured: probe.roundTripMedian)
            }
            // Without a limit, a burst would have arrived all at once.
            let isOld =
                former.forward.bandwidth.map { throughput.matches($0, mayBeSlower: false) }
                ?? ThroughputReading.atOnce.matches(
                    self.forward.bandwidth ?? .max,
                    mayBeSlower: false
                )
            let isNew =
                self.forward.bandwidth.map { throughput.matches($0, mayBeSlower: true) } ?? true
            guard isNew, !isOld else { return false }
        }
        let hasOtherTimes =
            self.forward.isCut != former.forward.isCut
            || self.backward.isCut != former.backward.isCut
            || self.roundTrip != former.roundTrip || self.jitter != former.jitter
        guard hasOtherTimes else { return probe.losses != nil || probe.throughput != nil }
        return self.roundTripTimesDiffer(probe, from: former)
    }

    private func roundTripTimesDiffer(_ probe: LinkProbeResult, from former: ExpectedLinkBehavior)
        -> Bool
    {
        let fastest = probe.roundTrips.min().map { Nanoseconds.microseconds($0) }
        guard former.matchesRoundTrips(of: probe, measured: fastest) else { return true }
        guard let median = probe.roundTripMedian else { return false }
        // A lossy or narrow link accepts any delay, but most of its probes arrive on time.
        if self.roundTrip > former.maxRoundTrip(realLatency: 0) { return true }
        // Jitter shows in the median, not in the fastest round trip.
        let real = probe.realLatency ?? 0
        if self.jitter > former.jitter { return median > former.maxRoundTrip(realLatency: real) }
        return median + .milliseconds(1) < former.roundTrip + real + former.jitter / 8
    }

    /// The longest round trip that is on time.
    private func maxRoundTrip(realLatency: Nanoseconds) -> Nanoseconds {
        self.roundTrip + self.roundTrip / 20 + .milliseconds(2) + self.jitter + realLatency
            + realLatency / 4
    }

    private var isCut: Bool { self.forward.isCut || self.backward.isCut }

    /// Whether a `measured` round trip matches; it is nil if no probe returned.
    private func matchesRoundTrips(of probe: LinkProbeResult, measured: Nanoseconds?) -> Bool {
        if self.isCut {
            guard measured == nil, let arrived = probe.arrived else { return false }
            return self.forward.isCut ? arrived == 0 : arrived > 0
        }
        guard let measured else { return self.mayTimeOut }
        // The real latency varies, so allow it to be 25% lower.
        let real = probe.realLatency ?? 0
        if measured + .milliseconds(1) < self.roundTrip + real - real / 4 { return false }
        let latest = self.maxRoundTrip(realLatency: real)
        // After a partition heals, queued frames go first and can delay the probes.
        return self.isUnbounded || measured <= latest || self.former?.isCut == true
    }

    private func matchesLossRate(_ probe: LinkProbeResult) -> Bool {
        guard self.lossFrames > 0 else { return true }
        guard let losses = probe.losses, losses.total > 0 else { return self.mayTimeOut }
        return losses.matches(perMillion: self.forward.lossPerMillion)
    }

    private func matchesThroughput(_ probe: LinkProbeResult) -> Bool {
        guard self.bandwidthFrameBytes > 0 else { return true }
        guard let limit = self.forward.bandwidth else {
            return probe.throughput?.exceeds(self.former?.bandwidth ?? 0) ?? false
        }
        guard let throughput = probe.throughput, throughput != .nothing else {
            return self.mayTimeOut
        }
        // A real network has its own limit, and TCP needs several round trips to reach it.
        let mayBeSlower = limit < Self.idleBytesPerSecond || probe.realLatency != nil
        // Frames that queued behind a lost one arrive all at once.
        return self.forward.lossPerMillion > 0
            || throughput.matches(limit, mayBeSlower: mayBeSlower)
    }

    private var isUnbounded: Bool {
        self.forward.lossPerMillion > 0 || self.backward.lossPerMillion > 0
            || self.forward.bandwidth != nil || self.backward.bandwidth != nil
    }

    // MARK: Bursts

    /// The burst length that should show about 24 losses at the higher of the old and new rates.
    ///
    /// It is zero if the rate did not change, or if jitter would look like loss.
    public var lossFrames: Int {
        guard let former = self.former, !self.forward.isCut,
            former.lossPerMillion != self.forward.lossPerMillion,
            self.forward.jitter < EmulatedLink.retransmissionDelay(latency: self.forward.latency)
        else { return 0 }
        let chance = max(self.forward.lossPerMillion, former.lossPerMillion)
        let frames = min(max(24 * 1_000_000 / Int(chance), Self.lossFramesMin), Self.lossFramesMax)
        // Queued frames look lost, so send only half of what the link can carry meanwhile.
        let room = (self.forward.bandwidth ?? .max) / 64
        return Int(min(UInt64(frames), max(room, 1)))
    }

    private static let lossFramesMin = 500
    private static let lossFramesMax = 8_000

    /// The frame size at which ``bandwidthFrames`` take a third of a second at the lower of the old
    /// and new limits; zero if the limit did not change.
    public var bandwidthFrameBytes: Int {
        guard let former = self.former, !self.forward.isCut,
            former.bandwidth != self.forward.bandwidth,
            let limit = [self.forward.bandwidth, former.bandwidth].compactMap({ $0 }).min()
        else { return 0 }
        return Int(min(max(limit / UInt64(3 * Self.bandwidthFrames), 1), 128 << 10))
    }

    public static let bandwidthFrames = 16

    // MARK: Timeouts

    /// The longest wait for a probe; a slower link is verified by the absence of replies.
    public static let timeoutMax: Nanoseconds = .seconds(10)
    /// The approximate background traffic between two nodes, which can saturate a slower link.
    private static let idleBytesPerSecond: UInt64 = 2_000

    /// Whether probes may still be in flight at the timeout.
    var mayTimeOut: Bool {
        let limits = [self.forward.bandwidth, self.backward.bandwidth].compactMap { $0 }
        return self.longestTrip > Self.timeoutMax
            || limits.contains { $0 < Self.idleBytesPerSecond }
    }

    private var longestTrip: Nanoseconds {
        Self.worstDelay(on: self.forward) + Self.worstDelay(on: self.backward)
    }

    /// Returns the 99.99th percentile of the delay of a small frame.
    private static func worstDelay(on link: LinkSettings) -> Nanoseconds {
        var losses: UInt64 = 0
        var chance = link.lossPerMillion > 0 ? 1.0 : 0
        while chance > 0.000_1, losses < 1_000 {
            chance *= Double(link.lossPerMillion) / 1_000_000
            losses += 1
        }
        return link.latency + link.jitter + losses
            * EmulatedLink.retransmissionDelay(latency: link.latency)
    }

    /// How long a probe waits for its reply.
    public var timeoutMilliseconds: UInt64 {
        // A cut link needs no allowance for retransmissions.
        let longest = self.isCut ? self.roundTrip + self.jitter : self.longestTrip
        let trip = longest + longest / 2
        let congestion: Nanoseconds = .milliseconds(self.isUnbounded ? 1_800 : 300)
        return min(trip + congestion, Self.timeoutMax) / 1_000_000
    }

    /// How long to wait before polling for a burst, allowing one retransmission on a lossy link.
    var burstDelay: Nanoseconds {
        let latency = self.forward.latency
        let isLossy = self.forward.lossPerMillion > 0
        let lossy = isLossy ? EmulatedLink.retransmissionDelay(latency: latency) : 0
        return min(latency + self.forward.jitter + lossy, Self.timeoutMax)
    }

    /// How long the last frame of a burst may take to arrive after it is sent.
    public var burstTimeout: Nanoseconds {
        var delay = Self.worstDelay(on: self.forward)
        if let limit = self.forward.bandwidth {
            let bytes = Self.bandwidthFrames * (self.bandwidthFrameBytes + 20)
            delay += UInt64(bytes) * 1_000_000_000 / limit
        }
        return min(2 * delay, Self.timeoutMax) + .seconds(1)
    }

    public var text: String {
        if self.forward.isCut { return "nothing arrives" }
        if self.backward.isCut { return "probes arrive, no replies" }
        var parts = ["round trip \(DisplayFormat.milliseconds(self.roundTrip))"]
        if self.lossFrames > 0 {
            parts.append(
                "loss \(UnitValueParser.format(partsPerMillion: self.forward.lossPerMillion))"
            )
        }
        if self.bandwidthFrameBytes > 0 {
            let limit = self.forward.bandwidth.map { "\(DisplayFormat.bytes($0))/s" }
            parts.append(limit ?? "no limit")
        }
        return parts.joined(separator: ", ")
    }
}
