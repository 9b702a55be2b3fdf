public import Primitives

/// The times at which customers arrive: evenly at one rate, and faster during surges.
public struct ArrivalSchedule: Codable, Equatable, Sendable {
    public struct Surge: Codable, Equatable, Sendable {
        public var period: Range<Nanoseconds>
        /// The multiple of the usual rate.
        public var factor: Double

        public init(_ period: Range<Nanoseconds>, factor: Double) {
            (self.period, self.factor) = (period, factor)
        }
    }

    /// The arrivals per second outside surges.
    public let usualRate: Int
    public var surges: [Surge]

    public init(rate: Int, surges: [Surge] = []) {
        precondition(rate > 0, "some customers arrive")
        (self.usualRate, self.surges) = (rate, surges)
    }

    /// Returns the multiple of the usual rate at a time; of overlapping surges, the largest counts.
    public func factor(at time: Nanoseconds) -> Double {
        self.surges.reduce(1) { $1.period.contains(time) ? max($0, $1.factor) : $0 }
    }

    /// Returns the time of the arrival that follows the one at `time`.
    public func arrival(after time: Nanoseconds) -> Nanoseconds {
        time + Nanoseconds(1e9 / (Double(self.usualRate) * self.factor(at: time)))
    }
}
