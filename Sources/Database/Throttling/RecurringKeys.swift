public import Primitives

/// Finds the keys that many customers share, in a sample of their requests.
///
/// A request in a sample stands for many. If its key belongs to one customer, those requests have
/// as many different keys, and spread over all partitions. Only a shared key puts them on one
/// partition. One customer uses a key in a few short bursts, whereas a shared key keeps recurring.
public struct RecurringKeys: Sendable {
    private struct Uses {
        var latestBurst: Instant
        var bursts: Int
    }

    private var uses: [UInt64: Uses] = [:]
    private var nextSweep = Instant.zero

    /// Longer than the requests of one call take, and short enough to find a hot key in 2 s.
    private static let burstLength: Nanoseconds = .milliseconds(200)
    /// More than the separate calls that a customer usually makes on one item.
    private static let burstsMin = 8
    /// A key with longer pauses is too rare in the sample to exhaust a partition.
    private static let pauseMax: Nanoseconds = .seconds(10)

    public init() {}

    /// The number of remembered keys, which are at most those of the last 20 s.
    public var count: Int { self.uses.count }

    /// Records a request for the key with this token, and returns whether the key is shared.
    public mutating func recordUse(of token: UInt64, now: Instant) -> Bool {
        if now >= self.nextSweep {
            self.uses = self.uses.filter { now.since($0.value.latestBurst) <= Self.pauseMax }
            self.nextSweep = now + Self.pauseMax
        }
        var uses = self.uses[token] ?? Uses(latestBurst: now, bursts: 1)
        let pause = now.since(uses.latestBurst)
        if pause >= Self.burstLength {
            uses = Uses(latestBurst: now, bursts: pause > Self.pauseMax ? 1 : uses.bursts + 1)
        }
        self.uses[token] = uses
        return uses.bursts >= Self.burstsMin
    }
}
