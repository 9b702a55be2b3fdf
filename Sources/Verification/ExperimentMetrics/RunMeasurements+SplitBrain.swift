import Checkers
import History

/// The writes that a region accepts while it is cut off.
extension RunMeasurements {
    /// A fault takes effect within this time of its record.
    private static let faultTimeError: HistoryTime = 250_000_000

    /// Returns the periods in which a region was cut off, shortened by `margin` at both ends.
    private func cutPeriods(of region: RegionRank, margin: HistoryTime) -> IntervalSet {
        IntervalSet(
            self.outages.filter {
                $0.fault.target == .region && $0.fault.shape == .cut
                    && self.affectedRegions(in: $0).contains(region)
            }.map { HistoryInterval($0.from + margin, max($0.until ?? .max, margin) - margin) }
        )
    }

    /// Returns the times at which a region acknowledged its own services' writes while cut off.
    ///
    /// They too would be lost if the region never returned.
    func splitBrainTimes(of region: RegionRank) -> [HistoryTime] {
        let cuts = self.cutPeriods(of: region, margin: 0)
        return self.serviceAttempts.filter {
            $0.region == region && !$0.isRead && $0.outcome == .served
                && cuts.overlaps(HistoryInterval($0.end, $0.end))
        }.map { $0.end }
    }

    /// Whether a region served any request of its own services while it was cut off.
    func servedItselfWhileCut(_ region: RegionRank) -> Bool {
        let cuts = self.cutPeriods(of: region, margin: Self.faultTimeError)
        return self.serviceAttempts.contains {
            $0.region == region && $0.outcome == .served
                && cuts.overlaps(HistoryInterval($0.end, $0.end))
        }
    }

    /// Why losses may be missing: a cut region lost a conflict on an item with unrecorded writes.
    ///
    /// The unanswered requests of outside clients cannot explain such writes.
    var unrecordedSplitBrainReason: String? {
        guard !self.isOpenLoop else { return nil }
        for conflicts in self.conflicts.grouped(by: { [$0.key.number, UInt32($0.loser.region)] }) {
            let (key, region) = (Int(conflicts[0].key.number), conflicts[0].loser.region)
            let cuts = self.cutPeriods(of: region, margin: Self.faultTimeError)
            guard cuts.length > 0 else { continue }
            let isCut = { (time: HistoryTime) in cuts.overlaps(HistoryInterval(time, time)) }
            let versions = self.history.applied[key].map(self.history.replicaApplyRecord).filter {
                $0.region == region && $0.timestamp.region == region && isCut($0.time ?? 0)
            }
            let known = AcknowledgedWrites(key, self.history).known.map { $0.timestamp }
            let unanswered = self.history.operations[key].map(self.history.operationAtRow).count {
                $0.kind.isWrite && $0.outcome == .open && $0.region == region
                    && (self.callers[$0.id] != nil || !isCut($0.invokedAt))
            }
            guard Set(versions.map { $0.timestamp }).subtracting(known).count > unanswered else {
                continue
            }
            return
                "\(self.names.regions[Int(region)]) applied writes while it was cut off "
                + "that match no "
                + "recorded request; to record them, run the writer under services"
        }
        return nil
    }
}
