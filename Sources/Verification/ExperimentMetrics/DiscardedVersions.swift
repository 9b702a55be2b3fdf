import Checkers
import History

/// The acknowledged versions that the final items do not descend from.
///
/// `lost` omits a write that a later put replaced. A program that reads an item and puts it back
/// carries each write into the next one, so it loses every version of the losing branch.
struct DiscardedVersions: Sendable {
    /// The time at which each version was discarded; nil if it vanished with its region.
    let times: [HistoryTime?]
    /// The number of further versions that match no recorded request.
    private let unattributed: Int

    /// `stranded` has the lost writes of a table that clients have left.
    init(_ losses: LostWriteSummary, stranded: [HistoryOperation], since: HistoryTime) {
        let versions = losses.discarded.filter { $0.acknowledgedAt >= since }
        let byTime = Dictionary(grouping: versions, by: \.acknowledgedAt)
        let others = stranded.filter { operation in
            !byTime[operation.returnedAt, default: []].contains { $0.write == operation.write }
        }
        self.times = versions.map(\.winner?.time) + others.map { Optional($0.returnedAt) }
        self.unattributed = losses.unattributedDiscarded.count { $0 >= since }
    }

    /// Returns the number of versions, which is at most as certain as the number of lost writes.
    func reading(lost: MetricReading) -> MetricReading {
        let reading = lost.replacingValue(UInt64(self.times.count))
        guard case .known(let count) = reading, self.unattributed > 0 else { return reading }
        return .atLeast(
            count,
            "\(self.unattributed) more discarded versions match no recorded request"
        )
    }
}
