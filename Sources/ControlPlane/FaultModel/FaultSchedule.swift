public import ControlAPI
public import Primitives
public import Topology

/// How long a fault lasts, and how often it repeats.
public struct FaultSchedule: Equatable, Sendable {
    /// The length of one occurrence; zero if the fault lasts until it is healed, or is a restart.
    public let duration: Nanoseconds
    /// The time from one start to the next; zero if the fault occurs once.
    public let period: Nanoseconds
    /// The number of occurrences; nil if the fault repeats until it is healed.
    public let count: Int?
    /// Whether only a heal ends the fault.
    public let isEndless: Bool

    private static let millisecondsMax: UInt64 = 366 * 86_400_000
    private static let periodMin: Nanoseconds = .milliseconds(100)
    private static let countMax: UInt64 = 1_000_000

    /// Validates a request's timing, and scales long times as the topology specifies.
    public init(_ timing: FaultRequest.Timing, of fault: Fault, in topology: Topology)
        throws(FaultError)
    {
        let (duration, period, count) = (timing.forMs, timing.everyMs, timing.count)
        guard max(duration, period) <= Self.millisecondsMax else {
            throw FaultError("the duration of a fault must be at most one year")
        }
        guard count <= Self.countMax, count * period <= Self.millisecondsMax else {
            throw FaultError(
                "--count \(count) is too large",
                hint: "A fault can repeat a million times, within one year. Without --count it "
                    + "repeats until it is healed."
            )
        }
        guard period > 0 || count == 0 else {
            throw FaultError("--count requires --every", hint: "For example: --every 5s --count 3")
        }
        let time = timing.isUnscaled ? .real : topology.tables.time
        self.duration =
            fault.hasDuration ? time.scaledDuration(ofUserValue: .milliseconds(duration)) : 0
        self.period = time.scaledDuration(ofUserValue: .milliseconds(period))
        self.count = period == 0 ? 1 : count == 0 ? nil : Int(count)
        self.isEndless = self.count == nil || fault.hasDuration && self.duration == 0
        if period > 0 { try self.checkRepetition(of: fault) }
    }

    private func checkRepetition(of fault: Fault) throws(FaultError) {
        guard !fault.wipes else {
            throw FaultError(
                "--every conflicts with --wipe, because a wiped disk must be rebuilt first",
                hint: "Omit one of them."
            )
        }
        guard self.period >= Self.periodMin else {
            throw FaultError("--every must be at least 100ms")
        }
        guard !fault.hasDuration || (1..<self.period).contains(self.duration) else {
            throw FaultError(
                "--every requires a shorter --for",
                hint: "For 300 ms of every second: --for 300ms --every 1s"
            )
        }
    }

    public var repeats: Bool { self.period > 0 }

    /// The time from the first start to the start of an occurrence, which are numbered from 1.
    public func startOffset(ofOccurrence occurrence: Int) -> Nanoseconds {
        UInt64(occurrence - 1) * self.period
    }

    /// The time from the first start to the last end; nil if only a heal ends the fault.
    public var span: Nanoseconds? {
        guard !self.isEndless, let count = self.count else { return nil }
        return self.startOffset(ofOccurrence: count) + self.duration
    }

    /// The occurrence to run after `previous`, or nil if none is left.
    ///
    /// A supervisor that was suspended skips the occurrences that are already over, and does not
    /// run them back to back. `elapsed` counts from the first start.
    public func nextOccurrence(after previous: Int, elapsed: Nanoseconds) -> Int? {
        guard self.repeats else { return nil }
        let window = self.duration > 0 ? self.duration : self.period / 2
        let over = elapsed < window ? 0 : Int((elapsed - window) / self.period) + 1
        let next = max(previous, over) + 1
        return next <= self.count ?? .max ? next : nil
    }
}
