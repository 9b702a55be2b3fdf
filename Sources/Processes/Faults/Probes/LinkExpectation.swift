import CommandKit
public import Primitives
import Topology

/// What a probe should see on a pair of links, and whether it did.
public struct LinkExpectation: Equatable, Sendable {
    public var forward: LinkSettings
    var backward: LinkSettings
    /// What the link there was before; nil when loss and bandwidth are not to be measured.
    public var former: LinkSettings?

    public init(forward: LinkSettings, backward: LinkSettings, former: LinkSettings? = nil) {
        self.forward = forward
        self.backward = backward
        self.former = former
    }

    public var roundTrip: Nanoseconds { self.forward.latency + self.backward.latency }
    private var jitter: Nanoseconds { self.forward.jitter + self.backward.jitter }

    /// A round trip may be off by 5 % and 2 ms, and by the jitter; what waits for bandwidth or for
    /// a retransmission may be late by any time, but never early.
    ///
    /// Between hosts the real distance comes on top, give or take a quarter.
    public func accepts(_ probe: LinkProbe) -> Bool {
        let fastest = probe.roundTrips.min().map { Nanoseconds.microseconds($0) }
        guard self.acceptsRoundTrips(probe, fastest) else { return false }
        return self.isCut || self.acceptsLoss(probe) && self.acceptsThroughput(probe)
    }

    /// Whether an accepted probe differs from what the link would have shown as `former`.
    public func tells(_ probe: LinkProbe, after former: LinkExpectation) -> Bool {
        // The link is now too slow for any reply to arrive in time.
        if probe.roundTrips.isEmpty, !self.isCut { return !former.isCut && !former.mayOutlast }
        let formerLoss = former.forward.lossPerMillion
        if self.forward.lossPerMillion != formerLoss {
            guard let losses = probe.losses, losses.among > 0, !losses.fits(perMillion: formerLoss)
            else { return false }
        }
        if let throughput = probe.throughput {
            // The link is full: what came took longer than before.
            if throughput == .nothing {
                return !former.acceptsRoundTrips(probe, probe.roundTripMedian)
            }
            // Where there was no limit, a burst came at once.
            let isOld =
                former.forward.bandwidth.map { throughput.fits($0, mayBeSlower: false) }
                ?? ThroughputReading.atOnce.fits(self.forward.bandwidth ?? .max, mayBeSlower: false)
            let isNew =
                self.forward.bandwidth.map { throughput.fits($0, mayBeSlower: true) } ?? true
            guard isNew, !isOld else { return false }
        }
        let hasOtherTimes =
            self.forward.isCut != former.forward.isCut
            || self.backward.isCut != former.backward.isCut
            || self.roundTrip != former.roundTrip || self.jitter != former.jitter
        guard hasOtherTimes else { return probe.losses != nil || probe.throughput != nil }
        return self.tellsByRoundTrips(probe, after: former)
    }

    private func tellsByRoundTrips(_ probe: LinkProbe, after former: LinkExpectation) -> Bool {
        let fastest = probe.roundTrips.min().map { Nanoseconds.microseconds($0) }
        guard former.acceptsRoundTrips(probe, fastest) else { return true }
        guard let median = probe.roundTripMedian else { return false }
        // A lossy or narrow link accepts any delay, but most of its probes arrive on time.
        if self.roundTrip > former.latest(distance: 0) { return true }
        // Jitter shows in the median, not in the fastest round trip.
        let real = probe.distance ?? 0
        if self.jitter > former.jitter { return median > former.latest(distance: real) }
        return median + .milliseconds(1) < former.roundTrip + real + former.jitter / 8
    }

    /// The longest round trip that is on time.
    private func latest(distance: Nanoseconds) -> Nanoseconds {
        self.roundTrip + self.roundTrip / 20 + .milliseconds(2) + self.jitter + distance
            + distance / 4
    }

    private var isCut: Bool { self.forward.isCut || self.backward.isCut }

    /// By one of its round trips, which is nil when none came back.
    private func acceptsRoundTrips(_ probe: LinkProbe, _ measured: Nanoseconds?) -> Bool {
        if self.isCut {
            guard measured == nil, let arrived = probe.arrived else { return false }
            return self.forward.isCut ? arrived == 0 : arrived > 0
        }
        guard let measured else { return self.mayOutlast }
        // A real network is seldom as fast as at its best.
        let real = probe.distance ?? 0
        if measured + .milliseconds(1) < self.roundTrip + real - real / 4 { return false }
        let latest = self.latest(distance: real)
        // Behind a cut that ends comes first what had to wait: the link is back, and busy.
        return self.isUnbounded || measured <= latest || self.former?.isCut == true
    }

    private func acceptsLoss(_ probe: LinkProbe) -> Bool {
        guard self.lossFrames > 0 else { return true }
        guard let losses = probe.losses, losses.among > 0 else { return self.mayOutlast }
        return losses.fits(perMillion: self.forward.lossPerMillion)
    }

    private func acceptsThroughput(_ probe: LinkProbe) -> Bool {
        guard self.bandwidthFrameBytes > 0 else { return true }
        guard let limit = self.forward.bandwidth else {
            return probe.throughput?.exceeds(self.former?.bandwidth ?? 0) ?? false
        }
        guard let throughput = probe.throughput, throughput != .nothing else {
            return self.mayOutlast
        }
        // A real line has a limit of its own, and TCP needs round trips to reach it.
        let mayBeSlower = limit < Self.idleBytesPerSecond || probe.distance != nil
        // What waited for a lost frame comes all at once.
        return self.forward.lossPerMillion > 0 || throughput.fits(limit, mayBeSlower: mayBeSlower)
    }

    private var isUnbounded: Bool {
        self.forward.lossPerMillion > 0 || self.backward.lossPerMillion > 0
            || self.forward.bandwidth != nil || self.backward.bandwidth != nil
    }

    // MARK: Bursts

    /// Frames of a burst that show the loss there, now or before, two dozen times; zero when there
    /// is no change to measure, or when jitter looks like loss.
    public var lossFrames: Int {
        guard let former = self.former, !self.forward.isCut,
            former.lossPerMillion != self.forward.lossPerMillion,
            self.forward.jitter < Link.retransmission(latency: self.forward.latency)
        else { return 0 }
        let chance = max(self.forward.lossPerMillion, former.lossPerMillion)
        let frames = min(max(24 * 1_000_000 / Int(chance), Self.lossFramesMin), Self.lossFramesMax)
        // What waits for room looks lost: half of what passes while they are sent.
        let room = (self.forward.bandwidth ?? .max) / 64
        return Int(min(UInt64(frames), max(room, 1)))
    }

    private static let lossFramesMin = 500
    private static let lossFramesMax = 8_000

    /// The size of each of ``bandwidthFrames`` that take a third of a second at the limit, now or
    /// before; zero when there is no change to measure.
    public var bandwidthFrameBytes: Int {
        guard let former = self.former, !self.forward.isCut,
            former.bandwidth != self.forward.bandwidth,
            let limit = [self.forward.bandwidth, former.bandwidth].compactMap({ $0 }).min()
        else { return 0 }
        return Int(min(max(limit / UInt64(3 * Self.bandwidthFrames), 1), 128 << 10))
    }

    public static let bandwidthFrames = 16

    // MARK: Patience

    /// Nothing is waited for longer: a link that may take its time is told by what does not come.
    public static let patienceMax: Nanoseconds = .seconds(10)
    /// Bytes a second that two nodes always have to tell each other, about; a link that is narrower
    /// may never be free.
    private static let idleBytesPerSecond: UInt64 = 2_000

    /// Whether probes may still be under way when patience ends.
    var mayOutlast: Bool {
        let limits = [self.forward.bandwidth, self.backward.bandwidth].compactMap { $0 }
        return self.longestTrip > Self.patienceMax
            || limits.contains { $0 < Self.idleBytesPerSecond }
    }

    private var longestTrip: Nanoseconds {
        Self.longest(on: self.forward) + Self.longest(on: self.backward)
    }

    /// What all but one in ten thousand small frames take at most.
    private static func longest(on link: LinkSettings) -> Nanoseconds {
        var losses: UInt64 = 0
        var chance = link.lossPerMillion > 0 ? 1.0 : 0
        while chance > 0.000_1, losses < 1_000 {
            chance *= Double(link.lossPerMillion) / 1_000_000
            losses += 1
        }
        return link.latency + link.jitter + losses * Link.retransmission(latency: link.latency)
    }

    /// How long a probe has to wait for its answer.
    public var timeoutMilliseconds: UInt64 {
        // What does not come over a cut link need not be waited for as long as what may be lost.
        let longest = self.isCut ? self.roundTrip + self.jitter : self.longestTrip
        let trip = longest + longest / 2
        let congestion: Nanoseconds = .milliseconds(self.isUnbounded ? 1_800 : 300)
        return min(trip + congestion, Self.patienceMax) / 1_000_000
    }

    /// How soon a burst may have arrived, if a frame of it was lost.
    var burstDelay: Nanoseconds {
        let latency = self.forward.latency
        let isLossy = self.forward.lossPerMillion > 0
        let lossy = isLossy ? Link.retransmission(latency: latency) : 0
        return min(latency + self.forward.jitter + lossy, Self.patienceMax)
    }

    /// How long the last frame of a burst may take beyond its sending.
    public var burstPatience: Nanoseconds {
        var delay = Self.longest(on: self.forward)
        if let limit = self.forward.bandwidth {
            let bytes = Self.bandwidthFrames * (self.bandwidthFrameBytes + 20)
            delay += UInt64(bytes) * 1_000_000_000 / limit
        }
        return min(2 * delay, Self.patienceMax) + .seconds(1)
    }

    public var text: String {
        if self.forward.isCut { return "nothing arrives" }
        if self.backward.isCut { return "probes arrive, no replies" }
        var parts = ["round trip \(Figures.milliseconds(self.roundTrip))"]
        if self.lossFrames > 0 {
            parts.append("loss \(Quantity.text(partsPerMillion: self.forward.lossPerMillion))")
        }
        if self.bandwidthFrameBytes > 0 {
            let limit = self.forward.bandwidth.map { "\(Figures.bytes($0))/s" }
            parts.append(limit ?? "no limit")
        }
        return parts.joined(separator: ", ")
    }
}
