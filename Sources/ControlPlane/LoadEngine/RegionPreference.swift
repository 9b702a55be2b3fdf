/// Chooses the region of a client that prefers its home region and falls back to the nearest one.
///
/// The client leaves a region after two failures in a row. It returns after two successful health
/// checks in a row. If it has left every region, it uses the first again.
public struct RegionPreference: Sendable {
    private struct Health {
        /// The results in a row that contradict ``isUsable``.
        var streak = 0
        var isUsable = true
        /// When ``isUsable`` last changed.
        var since: UInt64 = 0
    }

    private static let threshold = 2

    /// The regions, the most preferred first; never empty.
    public private(set) var order: [String]
    private var health: [String: Health] = [:]

    public init(order: [String]) {
        precondition(!order.isEmpty, "a client has a region")
        self.order = order
    }

    /// The region that gets the next request.
    public var current: String { self.order.first(where: self.isUsable) ?? self.order[0] }

    /// The regions that the client has left, and must check.
    public var avoided: [String] { self.order.filter { !self.isUsable($0) } }

    /// Replaces the regions, and keeps the health of those that remain.
    public mutating func setOrder(_ order: [String]) {
        precondition(!order.isEmpty, "a client has a region")
        self.order = order
        self.health = self.health.filter { order.contains($0.key) }
    }

    /// Records the result of a request or a health check that started at `start`.
    public mutating func record(isSuccess: Bool, in region: String, start: UInt64, now: UInt64) {
        var health = self.health[region] ?? Health()
        // Requests from before a change can still time out, or be served, after it.
        guard start >= health.since else { return }
        health.streak = isSuccess == health.isUsable ? 0 : health.streak + 1
        if health.streak == Self.threshold { health = Health(isUsable: isSuccess, since: now) }
        self.health[region] = health
    }

    private func isUsable(_ region: String) -> Bool { self.health[region]?.isUsable ?? true }
}
