import Checkers
import History

/// The changes that trigger functions received more than once, or never.
extension RunMeasurements {
    private struct Change: Hashable {
        var key: InternedKey
        var timestamp: HistoryTimestamp
    }

    /// Counts the changes that were processed in several regions, or again in one region.
    ///
    /// A history does not name the trigger of a delivery. A change is therefore repeated within a
    /// region only if it has more deliveries than the table has triggers there. Where the triggers'
    /// filters differ, fewer deliveries may include a repetition too, which raises the upper bound.
    func countDuplicateDeliveries() -> MetricReading {
        let groups = Dictionary(grouping: self.deliveries) {
            Change(key: $0.key, timestamp: $0.timestamp)
        }
        guard !groups.isEmpty else { return .unknown("no trigger function received a change") }
        var (certain, possible) = (UInt64(0), UInt64(0))
        for (change, deliveries) in groups where deliveries.count > 1 {
            let region = deliveries[0].region
            let isLocal = deliveries.allSatisfy { $0.region == region }
            let expected = isLocal ? self.expectedDeliveries(of: change.key, in: region) : 1...1
            if deliveries.count > expected.upperBound { certain += 1 }
            if deliveries.count > expected.lowerBound { possible += 1 }
        }
        if let reason = self.triggerBacklogReason { return .atLeast(certain, reason) }
        let reason = "the history does not show which of a region's triggers processed a change"
        return certain == possible ? .known(certain) : .between(certain, possible, reason)
    }

    /// Returns how many of a region's triggers can accept a change that at least one accepts.
    private func expectedDeliveries(of key: InternedKey, in region: RegionRank) -> ClosedRange<Int>
    {
        let table = self.tableName(of: key)
        let triggers = self.observation.triggers.filter {
            $0.isEnabled && $0.table == table && $0.region == self.names.regions[Int(region)]
        }
        let groups = Dictionary(grouping: triggers, by: \.filters)
        let fewest = groups[[]]?.count ?? groups.map { $0 == nil ? 1 : $1.count }.min() ?? 1
        return fewest...max(1, triggers.count)
    }

    /// Returns the triggers of lost or wiped regions whose records no surviving trigger accepts.
    public func orphanedTriggers(on table: String? = nil) -> [TriggerOutcome] {
        let triggers = self.exercisedTriggers(on: table, includingLost: true).filter(\.isEnabled)
        let survivors = triggers.filter { self.lossTime(of: $0.region) == nil }
        return triggers.filter { lost in
            self.lossTime(of: lost.region) != nil
                && !survivors.contains { $0.table == lost.table && $0.acceptsAllRecords(of: lost) }
        }
    }

    private func lossTime(of region: String) -> HistoryTime? {
        self.wipes.filter { self.names.regions[Int($0.region)] == region }.map(\.time).max()
    }

    /// Counts the surviving changes that no function processed, because their region was lost.
    ///
    /// A change counts if another region stores it and an orphaned trigger had not reached it. The
    /// history has no item images, so a trigger with a filter gives only an upper bound.
    func countUnhandledRecords(_ subject: MetricSelector) -> MetricReading {
        guard !self.exercisedTriggers(on: subject.table, includingLost: true).isEmpty else {
            return .unknown("no table with a trigger was written")
        }
        var (certain, possible) = (Set<Change>(), Set<Change>())
        for trigger in self.orphanedTriggers(on: subject.table) {
            let changes = self.unreachedChanges(of: trigger)
            possible.formUnion(changes)
            if trigger.filters == [] { certain.formUnion(changes) }
        }
        assert(certain.isSubset(of: possible))
        let high = UInt64(possible.count)
        if high > 0, let reason = self.triggerBacklogReason { return .between(0, high, reason) }
        let reason = "the lost trigger's filter may have excluded some of these changes"
        return certain == possible ? .known(high) : .between(UInt64(certain.count), high, reason)
    }

    private func unreachedChanges(of trigger: TriggerOutcome) -> Set<Change> {
        guard let rank = self.names.regions.firstIndex(of: trigger.region),
            let lostAt = self.lossTime(of: trigger.region)
        else { return [] }
        let (region, gone) = (RegionRank(rank), Set(self.wipes.map(\.region)))
        let change = { (event: TriggerDeliveryEvent) in
            Change(key: event.key, timestamp: event.timestamp)
        }
        let applied = self.rawHistory.evidence.applied.filter {
            $0.decision == .applied && $0.time ?? 0 >= self.span.from
                && $0.time ?? 0 <= min(lostAt, trigger.awaitedUntil)
                && self.tableName(of: $0.key) == trigger.table
        }
        var changes = Set(
            applied.filter { !gone.contains($0.region) }
                .map { Change(key: $0.key, timestamp: $0.timestamp) }
        )
        changes.subtract(self.deliveries.map(change))
        // A trigger processes each item's changes in order. It has thus filtered out the changes
        // before one that it processed. Another trigger's progress would prove nothing.
        let isAlone =
            self.observation.triggers.count {
                $0.table == trigger.table && $0.region == trigger.region
            } == 1
        let own = self.deliveries.filter { isAlone && $0.region == region && $0.time <= lostAt }
        let latest = Dictionary(own.map { ($0.key, $0.timestamp) }, uniquingKeysWith: max)
        return changes.filter { change in latest[change.key].map { change.timestamp > $0 } ?? true }
    }
}
