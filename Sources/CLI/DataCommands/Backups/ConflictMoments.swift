public import ControlAPI

/// The latest moment at which a region held neither of the two writes of a conflict.
///
/// That is not when the conflict was decided, nor always before the earlier stamp. Backups go by
/// the machine's clock, and a stamp by its writer's, which may be wrong. And a write of another
/// region counts from when it arrives: so a region that wrote without having seen the other held
/// neither until its own write.
public struct ConflictMoments {
    /// Between a write's stamp and its moment where clocks are right.
    private static let margin = 5_000_000
    /// Where one was wrong, only the write's commit is known, which is some time after its moment.
    private static let commitMargin = 100_000_000

    /// The two that wrote, the earlier one first, and a moment before each one's write.
    private let writers: [(region: String, before: UInt64)]
    private let isConcurrent: Bool

    public init(_ conflict: SupervisorAPI.Conflict) {
        let clock = conflict.wrongClock
        self.writers = [conflict.winner, conflict.loser].map { side in
            let (stamp, own) = (Int(side.time) ?? 0, side.leadNs.map { Int($0) })
            let lead = own ?? clock?.leadNs ?? 0
            let error = clock?.region == side.region ? clock?.leadNs ?? 0 : 0
            let ahead = max(lead > 0 ? lead + Self.commitMargin : 0, max(0, error) + Self.margin)
            var before = stamp - ahead
            // The stamp of a clock that is behind is before good writes too. Where no clock is
            // known to be, a stamp long before its commit tells of a slow commit.
            if error < 0, let own {
                let committed = stamp - own - Self.commitMargin
                before = max(before, min(committed, stamp - error - Self.margin))
            }
            return (side.region, UInt64(clamping: before))
        }.sorted { $0.before < $1.before }
        self.isConcurrent = conflict.relation == "concurrent"
    }

    /// Those that wrote; the first has the item as the earlier write found it.
    public var regions: [String] { self.writers.map(\.region) }

    public func moment(in region: String) -> UInt64 {
        let own = self.isConcurrent ? self.writers.first { $0.region == region } : nil
        return (own ?? self.writers[0]).before
    }
}
