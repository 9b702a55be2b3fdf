public import Primitives

/// What came in from one region: how much in all, and the longest that a change of the last second
/// took.
public struct RecentArrivals: Equatable, Sendable {
    private struct Slot: Equatable, Sendable {
        var number: UInt64
        var longest: Nanoseconds
    }

    /// Changes since the node's start.
    public private(set) var count: UInt64 = 0
    /// Ascending by number.
    private var slots: [Slot] = []

    private static let slotLength: Nanoseconds = .milliseconds(250)
    /// A second, and the slot that has just begun.
    private static let slotsMax: UInt64 = 5

    public init() {}

    public mutating func arrived(_ lag: Nanoseconds, at now: Instant) {
        self.count += 1
        let number = now.nanoseconds / Self.slotLength
        if let last = self.slots.indices.last, self.slots[last].number == number {
            self.slots[last].longest = max(self.slots[last].longest, lag)
            return
        }
        self.slots.removeAll { $0.number + Self.slotsMax <= number }
        self.slots.append(Slot(number: number, longest: lag))
    }

    /// Nil when nothing came within the last second.
    public func longest(now: Instant) -> Nanoseconds? {
        let number = now.nanoseconds / Self.slotLength
        return self.slots.lazy.filter { $0.number + Self.slotsMax > number }.map(\.longest).max()
    }
}
