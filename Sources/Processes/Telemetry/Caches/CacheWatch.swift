public import ClusterReports
public import CommandKit
public import ControlAPI
public import Dashboard
import EventLoop
import HTTPClient

/// Looks at the clusters of DAX every second: what they count, and which of their items are stale.
///
/// It has a pace of its own, so that a node of a cache that hangs holds up no other figure.
@MainLoop public final class CacheWatch {
    public struct Sight {
        public var report: CacheReport
        /// Nil when no node of the cache has told its entries.
        public var sample: StaleSample?
    }

    private static let sampleSize = 100
    private static let examplesMax = 3

    private let loop: EventLoop
    private let http: HTTPClient
    private let clusters: () async -> [CacheReport]
    private let nodePorts: (_ region: String) -> [UInt16]
    private let tell: (FilmEvent.Kind, String) -> Void
    private var ledger = CacheLedger()
    private var news: [String: CacheNews] = [:]
    public private(set) var latest: [Sight] = []

    /// `nodePorts` are those of a region's database nodes that may answer.
    init(
        on loop: EventLoop,
        clusters: @escaping () async -> [CacheReport],
        nodePorts: @escaping (String) -> [UInt16],
        tell: @escaping (FilmEvent.Kind, String) -> Void
    ) {
        self.loop = loop
        self.http = HTTPClient(loop, keepsConnections: true)
        self.clusters = clusters
        self.nodePorts = nodePorts
        self.tell = tell
    }

    /// Goes on until the cluster ends.
    public func run(until isOver: @escaping @MainLoop () -> Bool) {
        MainLoop.start {
            while !isOver() {
                self.latest = await self.look()
                if !isOver() { self.announce() }
                // Without a cache, it shares the wake-up of the usage poll.
                await self.loop.sleep(
                    milliseconds: self.latest.isEmpty
                        ? UsageDesk.millisecondsToNextRound : ListeningPace.interval
                )
            }
        }
    }

    private func announce() {
        let before = self.news
        self.news = [:]
        for sight in self.latest {
            var news = before[sight.report.id] ?? CacheNews()
            for (kind, text) in news.look(sight.report, sight.sample, now: self.loop.now) {
                self.tell(kind, text)
            }
            self.news[sight.report.id] = news
        }
    }

    // MARK: Looking

    /// Asks all nodes now: what they had answered before the call is counted after it.
    @discardableResult
    public func count() async -> [CacheReport] {
        let reports = await self.clusters()
        self.ledger.take(reports, now: self.loop.now)
        return reports
    }

    func takeSavings() -> (savings: [CacheLedger.Saving], ended: [String]) {
        self.ledger.takeSavings()
    }

    public func look(in region: String? = nil) async -> [Sight] {
        var sights: [Sight] = []
        for report in await self.count() where region == nil || report.region == region {
            sights.append(Sight(report: report, sample: await self.sample(report)))
        }
        return sights
    }

    private func sample(_ report: CacheReport) async -> StaleSample? {
        let busiest = self.ledger.busiest(report)
        guard let port = report.nodes.first(where: { $0.name == busiest })?.port,
            let entries = await self.entries(at: port, limit: Self.sampleSize)
        else { return nil }
        let stored = await self.stored(entries, in: report.region)
        let differ = zip(entries, stored).contains { entry, stored in
            stored.flatMap { StaleSample.differs(entry, $0) } == true
        }
        // Others have been used meanwhile.
        let again = differ ? await self.entries(at: port, limit: 2 * Self.sampleSize) : []
        return again.map { StaleSample(entries, stored: stored, again: $0) }
    }

    private func entries(at port: UInt16, limit: Int) async -> [DaxNodeAPI.Entry]? {
        let request = DaxNodeAPI.EntriesRequest { $0.limit = limit }
        return await self.http.call(
            DaxNodeAPI.entries,
            request,
            port: port,
            timeoutMilliseconds: 1_000
        )?.entries
    }

    /// Each node tells of the partitions that it leads; an older one knows no such page.
    private func stored(_ entries: [DaxNodeAPI.Entry], in region: String) async -> [NodeAPI.Peek
        .Item?]
    {
        guard !entries.isEmpty else { return [] }
        var body = NodeAPI.PeekRequest()
        body.items = entries.map { entry in
            .init { ($0.table, $0.key, $0.stamp) = (entry.table, entry.key, entry.stamp) }
        }
        let results = await self.http.gather(
            self.nodePorts(region).map {
                NodeAPI.peek.request(body, port: $0, timeoutMilliseconds: 1_000)
            }
        )
        let answers = results.compactMap { NodeAPI.peek.response($0)?.items }
            .filter { $0.count == entries.count }
        return entries.indices.map { place in answers.compactMap { $0[place] }.first }
    }

    // MARK: Showing

    /// The latest look, for a film of these regions.
    public func figures(_ regions: [String]) -> [Moment.Cache] {
        self.latest.compactMap { sight in
            let report = sight.report
            guard let region = regions.firstIndex(of: report.region) else { return nil }
            var cache = Moment.Cache(report.name, region: region)
            cache.nodes = report.nodes.map { Moment.Cache.Node($0.name, state: $0.role) }
            let recent = self.ledger.recent(report)
            (cache.hits, cache.misses) = (recent?.hits, recent?.misses)
            guard let sample = sight.sample, !sample.isBlind else { return cache }
            (cache.compared, cache.stale) = (UInt64(sample.compared), UInt64(sample.stale.count))
            cache.left = sample.longestLeft.map { $0 / 1_000 }
            cache.examples = sample.stale.prefix(Self.examplesMax).map(\.filmed)
            return cache
        }
    }
}
