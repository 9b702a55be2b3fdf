public import ClusterReports
import CommandKit
public import ControlAPI
public import Dashboard

/// Detects when a DAX cluster changes its primary, or starts or stops serving stale items.
public struct CacheEventDetector {
    private var primary: String?
    private var isStale = false
    private var reportedAt: UInt64?

    /// The minimum interval between staleness events, because under load the state flips many times
    /// a minute.
    private static let staleEventInterval: UInt64 = 10_000_000_000

    public init() {}

    public mutating func detectEvents(
        in report: CacheReport,
        sample: CacheStalenessSample?,
        now: UInt64
    ) -> [(kind: TimelineEvent.Kind, text: String)] {
        var events: [(kind: TimelineEvent.Kind, text: String)] = []
        let title = "DAX \(report.name) in \(report.region)"
        if let primary = report.primary {
            if let former = self.primary, former != primary {
                events.append(
                    (.node, "\(primary) is the new primary of \(title), replacing \(former)")
                )
            }
            self.primary = primary
        }
        guard let sample, !sample.isInconclusive else { return events }
        if let entry = sample.stale.first {
            guard !self.isStale,
                self.reportedAt.map({ $0 + Self.staleEventInterval <= now }) ?? true
            else {
                return events
            }
            (self.isStale, self.reportedAt) = (true, now)
            let origin = entry.writtenIn.map { ", written in \($0)" } ?? ""
            let end =
                entry.leftNs.map { "for another \(DisplayFormat.duration($0))" } ?? "until evicted"
            let text =
                "\(title) serves \(entry.cached) for \(entry.table) \(entry.key) \(end); "
                + "the table holds \(entry.stored)\(origin)"
            events.append((.cache, text))
        } else if self.isStale, sample.compared == sample.sampled {
            self.isStale = false
            events.append(
                (.heal, "\(title): none of the most recently used items is stale any more")
            )
        }
        return events
    }
}
