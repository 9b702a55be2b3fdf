public import ClusterReports
import CommandKit
public import ControlAPI
public import Dashboard

/// What is worth an event of one cache: another primary, and that it begins or ends to be stale.
public struct CacheNews {
    private var primary: String?
    private var isStale = false
    private var toldAt: UInt64?

    /// Under load entries are stale and fresh again many times a minute.
    private static let pause: UInt64 = 10_000_000_000

    public init() {}

    public mutating func look(
        _ report: CacheReport,
        _ sample: StaleSample?,
        now: UInt64
    ) -> [(kind: FilmEvent.Kind, text: String)] {
        var news: [(kind: FilmEvent.Kind, text: String)] = []
        let title = "DAX \(report.name) in \(report.region)"
        if let primary = report.primary {
            if let former = self.primary, former != primary {
                news.append(
                    (.node, "\(primary) is the new primary of \(title), replacing \(former)")
                )
            }
            self.primary = primary
        }
        guard let sample, !sample.isBlind else { return news }
        if let entry = sample.stale.first {
            guard !self.isStale, self.toldAt.map({ $0 + Self.pause <= now }) ?? true else {
                return news
            }
            (self.isStale, self.toldAt) = (true, now)
            let origin = entry.writtenIn.map { ", written in \($0)" } ?? ""
            let end = entry.leftNs.map { "for another \(Figures.duration($0))" } ?? "until evicted"
            let text =
                "\(title) serves \(entry.cached) for \(entry.table) \(entry.key) \(end); "
                + "the table holds \(entry.stored)\(origin)"
            news.append((.cache, text))
        } else if self.isStale, sample.compared == sample.sampled {
            self.isStale = false
            news.append((.heal, "\(title): none of the most recently used items is stale any more"))
        }
        return news
    }
}
