import Checkers
import History

/// The acknowledged versions that the final items do not descend from.
///
/// `lost` omits a write that a later put replaced. A program that reads an item and puts it back
/// carries each write into the next one, so it loses every version of the losing branch.
struct DiscardedVersions: Sendable {
    /// An item that lost a version; `time` is nil if the version vanished with its region.
    typealias Loss = (key: InternedKey, acknowledgedAt: HistoryTime, time: HistoryTime?)

    let losses: [Loss]
    /// The number of further versions that match no recorded request.
    let unattributed: Int

    /// `stranded` has the lost writes of a table that clients have left.
    init(_ losses: LostWriteSummary, stranded: [HistoryOperation], since: HistoryTime) {
        let versions = losses.discarded.filter { $0.acknowledgedAt >= since }
        let byTime = Dictionary(grouping: versions, by: \.acknowledgedAt)
        let others = stranded.filter { operation in
            !byTime[operation.returnedAt, default: []].contains { $0.write == operation.write }
        }
        self.losses =
            versions.map { ($0.key, $0.acknowledgedAt, $0.winner?.time) }
            + others.map { ($0.key, $0.returnedAt, $0.returnedAt) }
        self.unattributed = losses.unattributedDiscarded.count { $0 >= since }
    }
}
