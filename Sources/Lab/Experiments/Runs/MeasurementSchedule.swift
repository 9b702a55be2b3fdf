import Primitives

/// Decides when the dashboard's metrics are computed again.
///
/// A measurement reads the whole history, so a fixed interval would take quadratic time. The
/// interval is instead a tenth of the time since the run last changed. The measurements of one
/// phase then cost about ten times as much as its last one.
struct MeasurementSchedule {
    private struct Transition: Hashable { let from, to: [String] }

    /// The inverse of the share of time that measuring may take.
    private let share: Nanoseconds
    /// Whether the interval grows, which it must not while a user injects faults by hand.
    private let backsOff: Bool
    private var phase = 0
    private var unserved: [String] = []
    /// The changes of the failing regions in this phase; a repetition does not count as a change.
    private var transitions: Set<Transition> = []
    private var changedAt: Nanoseconds?
    var measuredAt: Nanoseconds?

    private static let backoffDivisor: Nanoseconds = 10

    init(share: Nanoseconds, backsOff: Bool) { (self.share, self.backsOff) = (share, backsOff) }

    /// Takes the run's state; `phase` changes whenever a step begins or ends.
    mutating func observe(phase: Int, unserved: [String], at now: Nanoseconds) {
        if phase != self.phase { (self.phase, self.transitions, self.changedAt) = (phase, [], now) }
        if unserved != self.unserved,
            self.transitions.insert(Transition(from: self.unserved, to: unserved)).inserted
        {
            self.changedAt = now
        }
        self.unserved = unserved
    }

    /// Whether to measure now, if the previous measurement took `cost`.
    func isDue(at now: Nanoseconds, cost: Nanoseconds) -> Bool {
        guard let measuredAt = self.measuredAt else { return true }
        let age = self.backsOff ? now - (self.changedAt ?? now) : 0
        return now > measuredAt + max(self.share * cost, age / Self.backoffDivisor)
    }
}
