public import Primitives

/// The total count of changes from one region, and their maximum lag in the last second.
public struct RecentReplicationLag: Equatable, Sendable {
    private struct Slot: Equatable, Sendable {
        var number: UInt64
        var longest: Nanoseconds
    }

    /// Changes since the node's start.
    public private(set) var count: UInt64 = 0
    /// Ascending by number.
    private var slots: [Slot] = []

    private static let slotLength: Nanoseconds = .milliseconds(250)
    /// Enough slots for one second plus the current slot.
    private static let slotsMax: UInt64 = 5

    public init() {}

    public mutating func record(lag: Nanoseconds, at now: Instant) {
        self.count += 1
        let number = now.nanoseconds / Self.slotLength
        if let last = self.slots.indices.last, self.slots[last].number == number {
            self.slots[last].longest = max(self.slots[last].longest, lag)
            return
        }
        self.slots.removeAll { $0.number + Self.slotsMax <= number }
        self.slots.append(Slot(number: number, longest: lag))
    }

    /// Returns the maximum lag in the last second, or nil if nothing arrived.
    public func maxLag(now: Instant) -> Nanoseconds? {
        let number = now.nanoseconds / Self.slotLength
        return self.slots.lazy.filter { $0.number + Self.slotsMax > number }.map(\.longest).max()
    }
}
