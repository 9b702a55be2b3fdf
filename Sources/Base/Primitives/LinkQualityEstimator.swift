/// Estimates a link's loss rate and throughput from a burst of frames.
///
/// A lost frame arrives one retransmission later and delays the frames behind it. A frame is left
/// out of the estimate if that delay would hide its own loss.
public struct LinkQualityEstimator: Sendable {
    public struct FrameArrival: Equatable, Sendable {
        public var sentAt: Instant
        public var arrivedAt: Instant
        /// As the link counts it, so that it can be compared with the link's bandwidth.
        public var bytes: Int

        public init(sentAt: Instant, arrivedAt: Instant, bytes: Int) {
            self.sentAt = sentAt
            self.arrivedAt = arrivedAt
            self.bytes = bytes
        }

        var delay: Nanoseconds { self.arrivedAt.since(self.sentAt) }
    }

    /// In the order of delivery.
    public private(set) var arrivals: [FrameArrival] = []

    public init() {}

    public mutating func recordArrival(_ arrival: FrameArrival) { self.arrivals.append(arrival) }

    public var count: Int { self.arrivals.count }

    /// Returns the lost and total transmissions on a link of known latency.
    ///
    /// Ambiguous frames are excluded. A slow receiver only makes more frames ambiguous.
    public func estimateLosses(latency: Nanoseconds) -> (lost: Int, among: Int) {
        let retransmission = EmulatedLink.retransmissionDelay(latency: latency)
        let late = latency + retransmission
        var lost = 0
        var arrived = 0
        var deliveredAt = Instant.zero
        for arrival in self.arrivals {
            if arrival.sentAt + late > deliveredAt {
                lost += Int((max(arrival.delay, latency) - latency) / retransmission)
                arrived += 1
            }
            deliveredAt = arrival.arrivedAt
        }
        return (lost, lost + arrived)
    }

    /// Bytes a second from the first arrival to the last; nil when they came all at once.
    public var throughput: UInt64? {
        guard let first = self.arrivals.first, let last = self.arrivals.last,
            last.arrivedAt > first.arrivedAt
        else { return nil }
        let bytes = self.arrivals.dropFirst().reduce(UInt64(0)) { $0 + UInt64($1.bytes) }
        return bytes * 1_000_000_000 / last.arrivedAt.since(first.arrivedAt)
    }
}
