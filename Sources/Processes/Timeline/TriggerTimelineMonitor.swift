import CommandKit
import ControlAPI
public import Dashboard
public import Telemetry

/// Samples trigger progress for the timeline, and reports when a failing function blocks its shard.
public struct TriggerTimelineMonitor {
    private struct TriggerPartition: Hashable {
        var trigger: String
        var partition: UInt64
    }

    /// A period in which a trigger's function keeps failing.
    private struct FailurePeriod {
        /// The period's start, on the loop's clock.
        var since: UInt64
        /// The number of changes that were discarded before the period.
        var abandoned: UInt64
    }

    /// The timeline's region names.
    var regions: [String]
    private var taken: [TriggerPartition: (rate: RateMeter, count: UInt64)] = [:]
    private var blockages: [String: FailurePeriod] = [:]

    /// The consecutive failures that count as blocked; the immediate retry after one usually
    /// succeeds.
    private static let failuresMin = 2
    private static let errorMax = 200

    public init(_ timeline: ClusterTimeline) { self.regions = timeline.regions.map(\.name) }

    /// Returns each trigger's metrics and any new events; `now` is on the loop's clock.
    public mutating func sampleTriggers(
        _ summary: ClusterReplicationSummary,
        now: UInt64
    ) -> (metrics: [TimelineSample.TriggerState], events: [TimelineEvent]) {
        let heardAt = summary.regionStates.compactMap(\.lastResponseAt).max() ?? now
        let (before, known) = (self.taken, summary.triggers.sorted)
        self.taken = [:]
        var metrics: [TimelineSample.TriggerState] = []
        var events: [TimelineEvent] = []
        for trigger in known {
            let (id, definition) = (trigger.definition.id, trigger.definition)
            guard let region = self.regions.firstIndex(of: trigger.region) else { continue }
            var metric = TimelineSample.TriggerState(
                id,
                region: region,
                table: definition.table,
                function: Self.displayName(definition.function)
            )
            let isOver = definition.ended && trigger.oldestAge == nil
            metric.isEnabled = definition.enabled && !isOver
            if trigger.isComplete { metric.oldest = (trigger.oldestAge ?? 0) / 1_000 }
            if trigger.failures ?? 0 >= Self.failuresMin {
                metric.error = Self.formatErrorLine(trigger.lastError)
            }
            var rates: [UInt64?] = []
            for (partition, reader) in trigger.readers {
                let part = TriggerPartition(trigger: id, partition: partition)
                let count = reader.taken
                // A new leader may report a lower count, which leaves the recent rate unknown.
                var rate = before[part].flatMap { $0.count <= count ? $0.rate : nil } ?? RateMeter()
                rates.append(rate.recordReading(count, at: heardAt))
                self.taken[part] = (rate, count)
            }
            if trigger.isComplete, !rates.contains(nil) {
                metric.processed = rates.reduce(0) { $0 + ($1 ?? 0) }
            }
            metrics.append(metric)
            if let event = self.blockedOrResumedEvent(for: metric, trigger: trigger, now: now) {
                events.append(event)
            }
        }
        self.blockages = self.blockages.filter { id, _ in known.contains { $0.definition.id == id }
        }
        return (metrics, events)
    }

    /// Returns an event if the trigger has become blocked or has resumed.
    private mutating func blockedOrResumedEvent(
        for metric: TimelineSample.TriggerState,
        trigger: ClusterTriggerSummary.Trigger,
        now: UInt64
    ) -> TimelineEvent? {
        guard metric.isEnabled else {
            self.blockages[metric.id] = nil
            return nil
        }
        let abandoned = trigger.sumOverPartitions(\.abandoned) ?? 0
        guard let blockage = self.blockages[metric.id] else {
            guard let error = metric.error else { return nil }
            self.blockages[metric.id] = FailurePeriod(since: now, abandoned: abandoned)
            return TimelineEvent(
                at: 0,
                .trigger,
                "\(metric.name) is blocked in \(trigger.region): \(error)"
            )
        }
        // A new leader starts without failures, so the blockage ends only when no change from
        // before it is still waiting.
        let held = now - min(now, blockage.since)
        guard metric.error == nil, let oldest = metric.oldest, oldest * 1_000 < held else {
            return nil
        }
        self.blockages[metric.id] = nil
        let lost = abandoned - min(abandoned, blockage.abandoned)
        let price = lost > 0 ? "; \(DisplayFormat.pluralize(Int(lost), "change")) discarded" : ""
        return TimelineEvent(
            at: 0,
            .heal,
            "\(metric.name) resumed in \(trigger.region) "
                + "after \(DisplayFormat.duration(held))\(price)"
        )
    }

    /// Shortens an ARN to its last component, and a URL by its scheme.
    private static func displayName(_ function: String) -> String {
        if function.hasPrefix("arn:") {
            return String(function.split { $0 == ":" || $0 == "/" }.last ?? "")
        }
        return function.firstRange(of: "://").map { String(function[$0.upperBound...]) } ?? function
    }

    /// Formats an error as one truncated line.
    private static func formatErrorLine(_ error: String?) -> String {
        let line = (error ?? "the function failed").split(whereSeparator: \.isNewline).joined(
            separator: " "
        )
        return line.count > Self.errorMax ? line.prefix(Self.errorMax) + "…" : line
    }
}
