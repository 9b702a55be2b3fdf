public import Primitives

/// Bounds how soon a region can have collected a tombstone, under every time scale so far.
public struct TombstoneRetention: Equatable, Sendable {
    public var scale = TimeScale.real
    /// The largest of the earlier time scales.
    public var formerScale = TimeScale.real
    /// The wall-clock time before which earlier time scales may have collected tombstones.
    public var collectedBefore: UInt64 = 0

    public init() {}

    /// Whether a tombstone from `written` or later can have been collected by `time`.
    ///
    /// It allows for timestamps and clocks that lag by ``TimeScale/timestampLagMax``.
    func allowsCollection(of written: UInt64, by time: UInt64) -> Bool {
        func isOld(at scale: TimeScale) -> Bool {
            time - min(time, written)
                >= scale.scaledDuration(of: .tombstoneAge) - scale.timestampLagMax
        }
        return isOld(at: self.scale)
            || written < self.collectedBefore && isOld(at: self.formerScale)
    }
}
