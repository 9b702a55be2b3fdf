import CommandKit
import ControlAPI
public import Primitives

/// The measurements of one directed link: round trips from the sender's `POST /_atoll/probe`, and
/// arrivals from the receiver's `GET /_atoll/arrivals`.
public struct LinkProbeResult: Equatable, Sendable {
    /// The round trip of each probe that returned, in microseconds.
    public var roundTrips: [UInt64]
    public var lost: Int
    /// The number of probes that the receiver counted, which shows the direction of a cut; nil if
    /// it did not respond.
    public var arrived: Int?
    /// The measured loss; nil if no burst was sent for it.
    public var losses: PacketLossReading?
    /// The measured throughput; nil if no burst was sent for it.
    public var throughput: ThroughputReading?
    /// The timeout, if the link may be slower than it; nil if replies should have arrived.
    public var timeout: Nanoseconds?
    /// The real network's share of a round trip; nil on a single machine.
    public var realLatency: Nanoseconds?
    /// The longest round trip that the settings in the two nodes can cause; nil if unknown.
    public var delayLimit: Nanoseconds?

    public init(roundTrips: [UInt64], lost: Int, arrived: Int?) {
        self.roundTrips = roundTrips
        self.lost = lost
        self.arrived = arrived
    }

    init(_ response: NodeAPI.LatencyProbeResult) {
        self.init(roundTrips: response.roundTripsUs, lost: response.lost, arrived: nil)
        self.realLatency = response.distanceUs.map { .microseconds(min($0, 1 << 32)) }
    }

    /// The median round trip; nil if no probe returned.
    public var roundTripMedian: Nanoseconds? {
        guard !self.roundTrips.isEmpty else { return nil }
        return .microseconds(self.roundTrips.sorted()[self.roundTrips.count / 2])
    }

    public var text: String {
        guard let median = self.roundTripMedian else {
            guard let arrived = self.arrived else {
                return "no reply, and no report from the receiver"
            }
            if arrived == 0, let timeout = self.timeout {
                return "nothing within \(DisplayFormat.duration(timeout))"
            }
            return arrived > 0
                ? "\(arrived) arrived, no replies" : "nothing arrives (\(self.lost) lost)"
        }
        var parts = ["round trip \(DisplayFormat.milliseconds(median))"]
        if let real = self.realLatency { parts[0] += " (\(DisplayFormat.milliseconds(real)) real)" }
        // On a link slower than the timeout, a missing reply is delayed rather than lost.
        if self.lost > 0 {
            parts[0] += ", \(self.lost) \(self.timeout == nil ? "lost" : "delayed")"
        }
        if let losses = self.losses { parts.append(losses.text) }
        if let throughput = self.throughput { parts.append(throughput.text) }
        return parts.joined(separator: ", ")
    }
}

/// The number of lost transmissions in a burst, among the transmissions whose outcome the receiver
/// could determine.
public struct PacketLossReading: Equatable, Sendable {
    public var lost: Int
    public var total: Int

    public init(lost: Int, total: Int) {
        self.lost = lost
        self.total = total
    }

    public var text: String {
        guard self.total > 0 else { return "loss unknown: nothing arrived" }
        let perThousand = (self.lost * 1_000 + self.total / 2) / self.total
        return "loss \(perThousand / 10).\(perThousand % 10) % (\(self.lost) of \(self.total))"
    }

    /// Whether the losses are within four standard deviations of the expected count, plus one for a
    /// descheduled process.
    func matches(perMillion: UInt32) -> Bool {
        guard self.total > 0 else { return false }
        let chance = Double(perMillion) / 1_000_000
        let expected = chance * Double(self.total)
        let deviation = (expected * (1 - chance)).squareRoot()
        return (Double(self.lost) - expected).magnitude <= 4 * deviation + 1
    }
}

/// The measured throughput of a burst.
public enum ThroughputReading: Equatable, Sendable {
    case bytesPerSecond(UInt64)
    /// The burst arrived too fast to measure.
    case atOnce
    /// Fewer than two frames arrived in time.
    case nothing

    public var text: String {
        switch self {
        case .bytesPerSecond(let rate): "\(DisplayFormat.bytes(rate))/s"
        case .atOnce: "no measurable bandwidth limit"
        case .nothing: "bandwidth probe did not arrive"
        }
    }

    /// Whether the reading matches a limit, allowing for a late timestamp on the first frame and
    /// for slowdowns from other traffic or, on a fast link, from the machine.
    func matches(_ limit: UInt64, mayBeSlower: Bool) -> Bool {
        switch self {
        case .nothing: false
        case .atOnce: limit > Self.machineBytesPerSecond
        case .bytesPerSecond(let rate):
            // Scale the rate instead of the limit, which could overflow.
            rate - rate / 6 <= limit
                && (rate >= limit / 2 || mayBeSlower || limit > Self.machineBytesPerSecond)
        }
    }

    /// Whether the reading shows that a former limit is gone.
    func exceeds(_ limit: UInt64) -> Bool {
        switch self {
        case .nothing: false
        case .atOnce: true
        case .bytesPerSecond(let rate):
            rate - rate / 3 > limit || limit > Self.machineBytesPerSecond
        }
    }

    /// The rate above which a busy machine may be the bottleneck.
    private static let machineBytesPerSecond: UInt64 = 20_000_000
}
