public import Primitives

/// When a process that ended by itself is started again: at once, and later and later while it does
/// not last.
public struct RestartPolicy: Equatable, Sendable {
    /// A process that lived for so long was well.
    public static let lastingLife: Nanoseconds = .seconds(10)
    /// Before the second start in a row; doubled for each one after it.
    public static let firstPause: Nanoseconds = .milliseconds(100)
    public static let pauseMax: Nanoseconds = .seconds(10)

    /// Ends in a row of processes that did not last, the first of them included.
    public private(set) var endsInARow = 0

    public init() {}

    /// A process ended after a life of this length; returns how long to wait before the next start.
    public mutating func ended(after life: Nanoseconds) -> Nanoseconds {
        if life >= Self.lastingLife { self.endsInARow = 0 }
        self.endsInARow += 1
        guard self.endsInARow > 1 else { return 0 }
        let doublings = min(self.endsInARow - 2, 16)
        return min(Self.firstPause << UInt64(doublings), Self.pauseMax)
    }
}
