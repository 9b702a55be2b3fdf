public import ControlAPI

/// Computes the latest restore time at which a region had neither write of a conflict.
///
/// This is not the time of resolution, nor always before the earlier timestamp. Backups use the
/// machine's clock, while a timestamp uses its writer's, which may be skewed. A remote write counts
/// from its arrival, so a region that wrote concurrently had neither write until its own.
public struct PreConflictRestoreTimes {
    /// The margin between a write's timestamp and its backup time, when clocks are correct.
    private static let margin = 5_000_000
    /// The margin with clock skew, when only the later commit time is known.
    private static let commitMargin = 100_000_000

    /// The two writing regions, earlier first, each with a time just before its write.
    private let writers: [(region: String, before: UInt64)]
    private let isConcurrent: Bool

    public init(_ conflict: SupervisorAPI.WriteConflictInfo) {
        let clock = conflict.wrongClock
        self.writers = [conflict.winner, conflict.loser].map { side in
            let (timestamp, own) = (Int(side.time) ?? 0, side.leadNs.map { Int($0) })
            let lead = own ?? clock?.leadNs ?? 0
            let error = clock?.region == side.region ? clock?.leadNs ?? 0 : 0
            let ahead = max(lead > 0 ? lead + Self.commitMargin : 0, max(0, error) + Self.margin)
            var before = timestamp - ahead
            // A slow clock's timestamp also precedes valid writes. Without known skew, a timestamp
            // long before its commit only indicates a slow commit.
            if error < 0, let own {
                let committed = timestamp - own - Self.commitMargin
                before = max(before, min(committed, timestamp - error - Self.margin))
            }
            return (side.region, UInt64(clamping: before))
        }.sorted { $0.before < $1.before }
        self.isConcurrent = conflict.relation == "concurrent"
    }

    /// The writing regions; the first has the item as it was before the earlier write.
    public var regions: [String] { self.writers.map(\.region) }

    public func restoreTime(in region: String) -> UInt64 {
        let own = self.isConcurrent ? self.writers.first { $0.region == region } : nil
        return (own ?? self.writers[0]).before
    }
}
