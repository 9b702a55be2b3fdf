/// Decides how far the clock advances while threads run, and how far it jumps when none does.
public struct ClockPace {
    /// The most by which a wait may end late, so that it shares a jump with other waits.
    public static let slackMax: Int64 = 10_000_000
    /// A wait may end late by this fraction of its length.
    private static let slackDivisor: Int64 = 64

    /// The kernel reports processor time up to one tick late, so this much real time carries over.
    private static let creditMax: Int64 = 10_000_000
    /// After this much real time without processor use or a jump, the clock keeps to real time.
    private static let stallTimeout: Int64 = 1_000_000_000
    /// A longer gap between two steps means that the controller itself was stopped.
    private static let stepMax: Int64 = 100_000_000

    private var lastStep: Int64
    private var lastProgress: Int64
    private var credit: Int64 = 0

    public init(realTime: Int64) { (self.lastStep, self.lastProgress) = (realTime, realTime) }

    /// Returns the virtual time that has passed since the previous call.
    ///
    /// That is the run's processor time, so other work on the machine does not change it. It is at
    /// most the real time, so a run on many processors meets no timeout that it would not meet in
    /// real time.
    public mutating func advance(
        realTime: Int64,
        processorTime: Int64,
        keepsRealTime: Bool
    ) -> Int64 {
        precondition(realTime >= self.lastStep && processorTime >= 0)
        let elapsed = realTime - self.lastStep
        self.lastStep = realTime
        if processorTime > 0 { self.lastProgress = realTime }
        let budget = self.credit + elapsed
        var amount = min(processorTime, budget)
        if keepsRealTime || realTime - self.lastProgress > Self.stallTimeout {
            amount = max(min(amount, elapsed), min(elapsed, Self.stepMax))
        }
        self.credit = min(budget - amount, Self.creditMax)
        return amount
    }

    /// Records that the run is idle and not stalled.
    public mutating func recordIdle() { self.lastProgress = self.lastStep }

    /// Returns the latest deadline that no other wait minds waiting for; nil without deadlines.
    public static func jumpTarget(among deadlines: [ClockDeadline]) -> Int64? {
        var limit = Int64.max
        for deadline in deadlines {
            let slack = min(max(0, deadline.length) / self.slackDivisor, self.slackMax)
            limit = min(limit, min(deadline.time, .max - slack) + slack)
        }
        var target: Int64?
        for deadline in deadlines where deadline.time <= limit {
            target = max(target ?? .min, deadline.time)
        }
        return target
    }
}
