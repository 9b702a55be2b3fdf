import CommandKit
import ExperimentMetrics
import History
import Primitives

/// The sentences that tell what a run did, and what that cost.
extension RunRecord {
    /// Such as `us-east-1 was down (silent) for 12.0 s, which cost 1.2 s without service and …`.
    func summary(totalDowntime: HistoryTime) -> String? {
        self.action.map {
            "\($0), which cost \(self.downtimeCost(total: totalDowntime)) and "
                + "\(self.lossCost)\(self.discardedCost)."
        }
    }

    private var action: String? {
        let outages = self.measures.outages
        // Several faults that take a region down together have no single duration.
        let regional = outages.filter { $0.fault.downRegions.count == 1 }
        guard let first = outages.first, !first.isControl else { return nil }
        if regional.count == 1 {
            let others = DisplayFormat.pluralize(outages.count - 1, "other fault")
            return self.describeRegionOutage(regional[0])
                + (outages.count > 1 ? " among \(others)" : "")
        }
        let length = DisplayFormat.duration(self.measures.faultSpan.length)
        let regions = self.measures.names.regions.filter { region in
            outages.contains { $0.fault.regions.contains(region) }
        }
        let target = regions.isEmpty ? "the cluster" : NameListFormatter.format(regions, max: 3)
        if outages.count > 1 { return "\(outages.count) faults hit \(target) within \(length)" }
        if first.fault.kind == .surge { return "The customers surged for \(length)" }
        return first.isEvacuation
            ? "\(target) was evacuated for \(length)"
            : "The fault \"\(first.text)\" lasted \(length)"
    }

    private func describeRegionOutage(_ outage: Outage) -> String {
        let region = outage.fault.downRegions[0]
        if outage.until == nil, self.measures.observation.lostRegions.contains(region) {
            return "\(region) was permanently lost"
        }
        let span = HistoryInterval(outage.from, outage.until ?? self.measures.watchedSpan.until)
        let shape = outage.fault.shape ?? .dead
        let state = shape == .slow ? "slow" : shape == .dead ? "down" : "down (\(shape.rawValue))"
        return "\(region) was \(state) for \(outage.until == nil ? "at least " : "")"
            + DisplayFormat.duration(span.length)
    }

    private func downtimeCost(total: HistoryTime) -> String {
        let text = { (value: UInt64) in RunMetricFormat.format(value, unit: .time) }
        switch self.measures.measureMetric(MetricSelector(.rto)) {
        case .known(0): return "no downtime"
        case .known(let longest):
            guard total > longest + longest / 10 else { return "\(text(longest)) without service" }
            return "\(text(total)) without service (at most \(text(longest)) at a time)"
        case .between(let low, let high, _): return "\(text(low)) to \(text(high)) without service"
        case .never: return "an outage that never ended"
        case .atLeast(0, _), .unknown: return "an unknown downtime"
        case .atLeast(let low, _): return "at least \(text(low)) without service"
        }
    }

    private var lossCost: String {
        let reading = self.measures.measureMetric(MetricSelector(.lost))
        guard reading != .known(0) else { return "no lost writes" }
        let hasWritten = self.measures.attempts.contains { !$0.kind.isRead }
        guard hasWritten || reading.value ?? 0 > 0 else { return "no writes (none was sent)" }
        guard let count = reading.value, count > 0 else {
            return "an unknown number of lost writes"
        }
        return (reading.caveat == nil ? "" : "at least ")
            + DisplayFormat.pluralize(Int(count), "lost write")
    }

    /// The discarded versions in parentheses, if they outnumber the lost writes.
    private var discardedCost: String {
        let lost = self.measures.measureMetric(MetricSelector(.lost)).value ?? 0
        let reading = self.measures.measureMetric(MetricSelector(.discarded))
        guard let count = reading.value, count > lost else { return "" }
        let versions = DisplayFormat.pluralize(Int(count), "discarded version")
        return " (\(reading.caveat == nil ? "" : "at least ")\(versions))"
    }

    /// Relates the one count of lost writes to the number of conflicts; nil if both are zero.
    var lossSummary: String? {
        let count = { Int(self.measures.measureMetric(MetricSelector($0)).value ?? 0) }
        let (lost, overwritten, conflicts) = (count(.lost), count(.overwritten), count(.conflicts))
        let pairs = DisplayFormat.pluralize(conflicts, "conflict")
        guard lost > 0 else {
            if conflicts > 0, let caveat = self.measures.measureMetric(MetricSelector(.lost)).caveat
            {
                return "\(pairs) may have lost acknowledged writes: \(caveat)."
            }
            return conflicts == 0
                ? nil
                : "\(pairs) lost no acknowledged write: the losing versions were never "
                    + "acknowledged, or had been replaced\(self.discardedCost)."
        }
        let parts = [
            (overwritten, conflicts > 0 ? "overwritten in \(pairs)" : "overwritten"),
            (lost - overwritten, "missing without a conflict"),
        ].filter { $0.0 > 0 }
        let causes = parts.map { parts.count == 1 ? $1 : "\($0) \($1)" }.joined(separator: ", ")
        let relation =
            overwritten == conflicts || conflicts == 0
            ? ""
            : overwritten > conflicts
                ? " When a version loses, the earlier updates that it was built on are lost too."
                : " A conflict is a pair of concurrent versions; it loses no write if the losing "
                    + "version was replaced anyway, or lost to another version too."
        let discarded =
            count(.discarded) > lost
            ? " \(count(.discarded)) versions were discarded: if the program reads an item and "
                + "puts it back, each one is a lost update." : ""
        let evidence = self.measures.weighLosses(MetricSelector(.lost))
        return "\(DisplayFormat.pluralize(lost, "acknowledged write")) lost (\(evidence.text)): "
            + "\(causes).\(relation)\(discarded)"
    }

}
