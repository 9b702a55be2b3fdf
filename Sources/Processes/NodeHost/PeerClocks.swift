import Primitives

/// How far the wall clocks of the region's other nodes are ahead of this one's, as they told it.
///
/// All processes read one monotonic clock, so the way of a reading adds no error. Those of several
/// hosts agree on one as well as their agents could measure.
struct PeerClocks {
    private static let interval: Nanoseconds = .seconds(1)
    /// An older reading may be of a clock that was set since, or of a former process.
    private static let ageMax: Nanoseconds = .seconds(3)

    private var readings: [NodeID: (offset: Int64, at: Instant)] = [:]
    private var dueAt = Instant.zero

    /// True once in each interval: this node tells its own.
    mutating func isDue(now: Instant) -> Bool {
        guard self.dueAt <= now else { return false }
        self.dueAt = now + Self.interval
        return true
    }

    mutating func take(_ wall: WallTime, at: Instant, of node: NodeID, own: WallTime, now: Instant)
    {
        let offset = Int128(wall.nanoseconds) + Int128(now.since(at)) - Int128(own.nanoseconds)
        self.readings[node] = (Int64(clamping: offset), min(at, now))
    }

    /// In nanoseconds; nil when the node has not told it lately.
    func offset(of node: NodeID, now: Instant) -> Int64? {
        self.readings[node].flatMap { now.since($0.at) < Self.ageMax ? $0.offset : nil }
    }
}
