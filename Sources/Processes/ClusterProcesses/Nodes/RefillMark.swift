public import ControlAPI

/// The high-water mark of a node's rebuild after a disk loss.
///
/// An in-sync replica lags briefly whenever clients write, and is unreported during an election.
/// Neither lowers the mark. Only a replica that is rebuilt again does.
public struct RefillMark: Equatable, Sendable {
    private var placed = 0
    private var whole = 0
    private var bytesWhole: UInt64 = 0

    public init() {}

    /// Merges the leaders' current report into the mark, and returns the progress to display.
    public mutating func take(_ now: RebuildProgress) -> RebuildProgress {
        // A table was deleted, and which replicas were its own is unknown, so count again.
        if now.placed < self.placed { self = Self() }
        self.placed = now.placed
        let possible = max(now.whole, now.placed - now.refilling)
        if self.whole > possible { self.bytesWhole = 0 }
        self.whole = min(max(self.whole, now.whole), possible)
        self.bytesWhole = min(max(self.bytesWhole, now.bytesWhole), now.bytes)
        var filling = now
        filling.whole = self.whole
        filling.bytesWhole = self.bytesWhole
        return filling
    }
}
