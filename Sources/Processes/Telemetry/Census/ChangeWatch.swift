public import ClusterProcesses
public import CommandKit
import EventLoop
import HTTPClient

/// How long to wait between two rounds of questions.
public enum ListeningPace {
    /// Milliseconds.
    public static let interval: UInt64 = 1_000
    public static let pauseMax: UInt64 = 5_000
    /// Of many tables the answers are long: listening takes a twentieth of the time.
    private static let share: UInt64 = 20

    /// `answering` is how long the slowest answer took; who gave none does not count.
    public static func pause(after answering: UInt64) -> UInt64 {
        min(max(self.interval, answering * self.share), self.pauseMax)
    }
}

/// Asks the nodes how far they are, every second (``Camera``), so that something is known of a
/// region that dies.
@MainLoop public final class ChangeWatch {
    private let loop: EventLoop
    private let http: HTTPClient
    /// By id, also those that are gone.
    public var nodes: [NodeProcess] {
        didSet { self.census.follow(self.nodes.map { $0.isGone ? nil : $0.region }) }
    }
    public private(set) var census: ChangeCensus
    private var news = SuccessionNews()
    /// Is told of each split and merge that has ended.
    public var tell: (String) -> Void = { _ in }

    init(_ nodes: [NodeProcess], _ http: HTTPClient, on loop: EventLoop) {
        self.loop = loop
        self.http = http
        self.nodes = nodes
        self.census = ChangeCensus(regions: nodes.map { $0.isGone ? nil : $0.region })
    }

    /// Asks every node that runs, now.
    ///
    /// - Returns: how long the slowest answer took, in nanoseconds.
    @discardableResult
    public func look() async -> UInt64 {
        let askedAt = self.loop.now
        let answers = await self.http.ask(self.nodes, "/_atoll/changes", timeoutMilliseconds: 1_000)
        let pages = zip(self.nodes, answers).map { $0.onOwnClock($1?.json) }
        self.census.take(pages, askedAt: askedAt, heardAt: self.loop.now)
        for account in self.census.accounts where account.heardAt != nil {
            for text in self.news.take(account.successions, of: account.name) { self.tell(text) }
        }
        return answers.compactMap { $0?.elapsed }.max() ?? 0
    }
}
