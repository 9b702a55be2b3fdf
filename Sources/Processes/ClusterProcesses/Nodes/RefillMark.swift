public import ControlAPI

/// How far a node has been refilled since its disk was lost.
///
/// A copy that is whole falls behind for a moment whenever clients write, and nobody speaks for one
/// while its group elects a leader: neither is taken back. Only a copy that is made anew is.
public struct RefillMark: Equatable, Sendable {
    private var placed = 0
    private var whole = 0
    private var bytesWhole: UInt64 = 0

    public init() {}

    /// Takes what leaders say now, and gives what is true since then.
    public mutating func take(_ now: RebuildProgress) -> RebuildProgress {
        // Whose copies went with a deleted table is not known: counted anew.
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
