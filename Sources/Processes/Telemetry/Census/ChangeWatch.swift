public import ClusterProcesses
public import CommandKit
import ControlAPI
import EventLoop
import HTTPClient

/// The interval between polls of the nodes' change counters.
public enum ListeningPace {
    /// The minimum interval, in milliseconds.
    public static let interval: UInt64 = 1_000
    static let pauseMax: UInt64 = 5_000
    /// Responses grow with the number of tables, so polling may take only 1/20 of the time.
    private static let share: UInt64 = 20

    /// Returns the next interval; `answering` is the slowest response time, ignoring timeouts.
    public static func pause(after answering: UInt64) -> UInt64 {
        min(max(self.interval, answering * self.share), self.pauseMax)
    }
}

/// Polls the nodes' change counters, so that a region's backlog is known after it fails; the
/// timeline's `Camera` calls it every second.
@MainLoop public final class ChangeWatch {
    private let loop: EventLoop
    private let http: HTTPClient
    /// The nodes by ID, including removed ones.
    public var nodes: [NodeProcess] {
        didSet { self.census.follow(self.nodes.map { $0.isGone ? nil : $0.region }) }
    }
    public private(set) var census: ChangeCensus
    private var responses = ResponseCache(NodeAPI.changes)
    private var news = SuccessionNews()
    /// Receives a description of each finished split and merge.
    public var tell: (String) -> Void = { _ in }

    init(_ nodes: [NodeProcess], _ http: HTTPClient, on loop: EventLoop) {
        self.loop = loop
        self.http = http
        self.nodes = nodes
        self.census = ChangeCensus(regions: nodes.map { $0.isGone ? nil : $0.region })
    }

    /// Polls every running node now.
    ///
    /// - Returns: the slowest response time, in nanoseconds.
    @discardableResult
    public func look() async -> UInt64 {
        let askedAt = self.loop.now
        let asked = self.nodes.filter(\.answers)
        var pages = [NodeAPI.Changes?](repeating: nil, count: self.nodes.count)
        let results = await self.http.gather(
            asked.map { NodeAPI.changes.request(port: $0.port, timeoutMilliseconds: 1_000) }
        )
        var slowest: UInt64 = 0
        for (node, result) in zip(asked, results) {
            guard var page = self.responses.response(result, port: node.port) else { continue }
            node.adjust(&page)
            pages[node.index] = page
            slowest = max(slowest, (try? result.get().elapsed) ?? 0)
        }
        self.census.take(pages, askedAt: askedAt, heardAt: self.loop.now)
        for account in self.census.accounts where account.heardAt != nil {
            for text in self.news.take(account.successions, of: account.name) { self.tell(text) }
        }
        return slowest
    }
}

extension NodeProcess {
    /// Converts the monotonic times of a node on another host to the supervisor's clock.
    fileprivate func adjust(_ page: inout NodeAPI.Changes) {
        guard self.agent != nil else { return }
        for (place, replica) in page.replicas.enumerated() {
            for (index, way) in (replica.lead?.ways ?? []).enumerated() {
                page.replicas[place].lead?.ways[index].oldestNs = way.oldestNs.map {
                    self.onOwnClock($0)
                }
            }
        }
    }
}
