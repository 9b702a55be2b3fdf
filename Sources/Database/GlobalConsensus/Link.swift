import Primitives
import Raft

/// What a voter knows of one of the other two.
///
/// All of it decides only who is spoken to and when elections begin: no answer rests on a clock.
struct Link {
    let region: RegionID
    private(set) var epoch: UInt64 = 0
    /// Where that region's voter was last.
    private(set) var node: NodeID?
    private(set) var beat: QuorumMessage.Beat?
    /// Until it is heard for the first time, too.
    var isLost = true
    private var heardAt: Instant?
    private var heardDirectlyAt: Instant?
    private var promptSince: Instant?
    /// What it has said to be committed, and when that was all, or more than before.
    var commit = LogIndex.zero
    var progressedAt = Instant.zero

    init(_ region: RegionID) { self.region = region }

    mutating func heard(_ message: QuorumMessage, now: Instant) {
        if message.epoch > self.epoch || self.isLost { self.promptSince = nil }
        self.epoch = message.epoch
        self.node = message.node
        self.heardAt = now
        if !message.isDetoured { self.heardDirectlyAt = now }
        guard case .beat(let beat) = message.body else { return }
        // Beats that go both ways overtake each other.
        if message.isDetoured, self.isHeardDirectly(now: now) { return }
        self.beat = beat
        let isPrompt = now.since(beat.echo) < QuorumLimits.prompt && self.isDirect(now: now)
        self.promptSince = isPrompt ? self.promptSince ?? now : nil
    }

    func isHeard(now: Instant) -> Bool { Self.isWithin(QuorumLimits.silence, self.heardAt, now) }

    func isHeardDirectly(now: Instant) -> Bool {
        Self.isWithin(QuorumLimits.detourAfter, self.heardDirectlyAt, now)
    }

    /// Whether what is sent there directly is known to arrive.
    func isDirect(now: Instant) -> Bool {
        self.beat?.hearsDirectly == true
            && Self.isWithin(QuorumLimits.detourAfter, self.heardAt, now)
    }

    /// Whether it would be a good leader.
    func isSteady(now: Instant) -> Bool {
        guard let since = self.promptSince, self.isDirect(now: now) else { return false }
        return now.since(since) >= QuorumLimits.returnDelay
    }

    /// It has to be steady anew before it is offered the lead once more.
    mutating func doubt() { self.promptSince = nil }

    private static func isWithin(_ span: Nanoseconds, _ time: Instant?, _ now: Instant) -> Bool {
        time.map { now.since($0) <= span } == true
    }
}
