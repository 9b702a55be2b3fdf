import CommandKit
import ControlAPI
public import Primitives

/// What was measured on the way from one node to another: round trips by the sender, from
/// `POST /_atoll/probe`, and what arrived by the receiver, from `GET /_atoll/arrivals`.
public struct LinkProbe: Equatable, Sendable {
    /// Microseconds, one a probe that came back.
    public var roundTrips: [UInt64]
    public var lost: Int
    /// Probes that the receiver counted, which tells a cut there from one back; nil when it did not
    /// say.
    public var arrived: Int?
    /// Nil when no burst was sent to find out.
    public var losses: LossReading?
    /// Nil when no burst was sent to find out.
    public var throughput: ThroughputReading?
    /// How long was waited for what may take longer still; nil when it should have come.
    public var patience: Nanoseconds?
    /// The part of a round trip that the real network takes; nil within a machine.
    public var distance: Nanoseconds?

    public init(roundTrips: [UInt64], lost: Int, arrived: Int?) {
        self.roundTrips = roundTrips
        self.lost = lost
        self.arrived = arrived
    }

    init(_ response: NodeAPI.Probe) {
        self.init(roundTrips: response.roundTripsUs, lost: response.lost, arrived: nil)
        self.distance = response.distanceUs.map { .microseconds(min($0, 1 << 32)) }
    }

    /// The middle one, nanoseconds; nil when none came back.
    public var roundTripMedian: Nanoseconds? {
        guard !self.roundTrips.isEmpty else { return nil }
        return .microseconds(self.roundTrips.sorted()[self.roundTrips.count / 2])
    }

    public var text: String {
        guard let median = self.roundTripMedian else {
            guard let arrived = self.arrived else {
                return "no reply, and no report from the receiver"
            }
            if arrived == 0, let patience = self.patience {
                return "nothing within \(Figures.duration(patience))"
            }
            return arrived > 0
                ? "\(arrived) arrived, no replies" : "nothing arrives (\(self.lost) lost)"
        }
        var parts = ["round trip \(Figures.milliseconds(median))"]
        if let real = self.distance { parts[0] += " (\(Figures.milliseconds(real)) real)" }
        // What is late where all is late is not lost.
        if self.lost > 0 {
            parts[0] += ", \(self.lost) \(self.patience == nil ? "lost" : "delayed")"
        }
        if let losses = self.losses { parts.append(losses.text) }
        if let throughput = self.throughput { parts.append(throughput.text) }
        return parts.joined(separator: ", ")
    }
}

/// How often frames of a burst were lost, among the times that they were sent, as far as it can be
/// told.
public struct LossReading: Equatable, Sendable {
    public var lost: Int
    public var among: Int

    public init(lost: Int, among: Int) {
        self.lost = lost
        self.among = among
    }

    public var text: String {
        guard self.among > 0 else { return "loss unknown: nothing arrived" }
        let perThousand = (self.lost * 1_000 + self.among / 2) / self.among
        return "loss \(perThousand / 10).\(perThousand % 10) % (\(self.lost) of \(self.among))"
    }

    /// Whether chance explains the reading: within four standard deviations of what is expected,
    /// and one for a process that had to wait.
    func fits(perMillion: UInt32) -> Bool {
        guard self.among > 0 else { return false }
        let chance = Double(perMillion) / 1_000_000
        let expected = chance * Double(self.among)
        let deviation = (expected * (1 - chance)).squareRoot()
        return (Double(self.lost) - expected).magnitude <= 4 * deviation + 1
    }
}

/// How fast a burst came through.
public enum ThroughputReading: Equatable, Sendable {
    case bytesPerSecond(UInt64)
    /// Faster than can be told.
    case atOnce
    /// Less than two of its frames arrived in time.
    case nothing

    public var text: String {
        switch self {
        case .bytesPerSecond(let rate): "\(Figures.bytes(rate))/s"
        case .atOnce: "no measurable bandwidth limit"
        case .nothing: "bandwidth probe did not arrive"
        }
    }

    /// A burst may pass a little faster than the link says, by when its first frame was noticed;
    /// slower by what shares the link, or, on a fast one, by the machine.
    func fits(_ limit: UInt64, mayBeSlower: Bool) -> Bool {
        switch self {
        case .nothing: false
        case .atOnce: limit > Self.machineBytesPerSecond
        case .bytesPerSecond(let rate):
            // Not reckoned by the limit, which may be any number.
            rate - rate / 6 <= limit
                && (rate >= limit / 2 || mayBeSlower || limit > Self.machineBytesPerSecond)
        }
    }

    /// Whether a former limit is gone.
    func exceeds(_ limit: UInt64) -> Bool {
        switch self {
        case .nothing: false
        case .atOnce: true
        case .bytesPerSecond(let rate):
            rate - rate / 3 > limit || limit > Self.machineBytesPerSecond
        }
    }

    /// Beyond this a busy machine may be what limits.
    private static let machineBytesPerSecond: UInt64 = 20_000_000
}
