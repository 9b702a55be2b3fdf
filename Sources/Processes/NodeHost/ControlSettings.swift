public import ControlAPI
public import Primitives
public import Topology

/// Limits on the settings in a node's control requests.
///
/// They exceed the limits of a topology or a single fault, because faults add up, but stay low
/// enough to prevent arithmetic overflow.
public enum ControlRequestLimits {
    public static let delayMax: Nanoseconds = .seconds(600)
    /// The highest loss rate; at a full million, no frame would ever arrive.
    public static let lossPerMillionMax: Int64 = 999_999
    public static let clockOffsetMax: Nanoseconds = .seconds(366 * 86_400)
    /// The drift at which a clock stands still or runs twice as fast.
    public static let driftPPMMax: Int64 = 1_000_000
    /// The node serves no control request while it waits for its disk.
    static let diskLatencyMax: Nanoseconds = .seconds(60)
    /// The most pauses or rules of one kind, and the most changes in a list or a delivery by ID.
    static let listMax = 1_000
}

extension LinkSettings {
    public init(_ link: NodeAPI.InboundLinkFault) throws(APIError) {
        let delays = 0...ControlRequestLimits.delayMax / 1_000
        let losses = 0...UInt64(ControlRequestLimits.lossPerMillionMax)
        let bandwidth = try validateRange(
            of: link.bandwidth,
            named: "bandwidth",
            in: 0...UInt64(Int64.max)
        )
        self.init(
            latency: .microseconds(
                try validateRange(of: link.latencyUs, named: "latencyUs", in: delays)
            ),
            jitter: .microseconds(
                try validateRange(of: link.jitterUs, named: "jitterUs", in: delays)
            ),
            lossPerMillion: UInt32(
                try validateRange(of: link.lossPpm, named: "lossPpm", in: losses)
            ),
            bandwidth: bandwidth == 0 ? nil : bandwidth,
            isCut: link.cut ?? false
        )
    }
}

extension ClockSettings {
    public init(_ clock: NodeAPI.ClockSkewRequest) throws(APIError) {
        let offsetMax = Int64(ControlRequestLimits.clockOffsetMax)
        let driftMax = ControlRequestLimits.driftPPMMax
        self.init(
            offsetNanoseconds: try validateRange(
                of: clock.offsetNs,
                named: "offsetNs",
                in: -offsetMax...offsetMax
            ),
            driftPPM: Int32(
                try validateRange(of: clock.driftPpm, named: "driftPpm", in: -driftMax...driftMax)
            )
        )
    }
}

/// Returns a request's member, or zero if it is absent.
func validateRange<Number: BinaryInteger>(
    of number: Number?,
    named name: String,
    in range: ClosedRange<Number>
) throws(APIError) -> Number {
    guard range.contains(number ?? 0) else {
        let bounds = "from \(range.lowerBound) to \(range.upperBound)"
        throw APIError(400, "\"\(name)\" must be a whole number \(bounds)")
    }
    return number ?? 0
}
