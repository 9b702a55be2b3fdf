import ClusterProcesses
public import CommandKit
import ControlAPI
import EventLoop
import HTTPClient

/// Collects what the nodes count, and passes each round on to those who keep something of it.
///
/// A node numbers its pages and keeps each until it is told that it has arrived, so a question that
/// fails loses nothing, and no page counts twice. Only a process that ends takes with it what it
/// had counted since the last round.
@MainLoop
public final class UsageDesk {
    /// How far the pages of one process have arrived.
    private struct Bookmark {
        /// When the supervisor started it.
        var startedAt: UInt64
        /// What it calls itself.
        var boot: UInt64
        var through: UInt64 = 0
        var hasEnded = false
    }

    private struct Listing {
        var catalogVersion: UInt64
        var resources: [CapacityResource]
        var places: [UsageSubject: Int]
        /// Long lists are asked for seldom, unless somebody waits for them.
        var restsUntil: UInt64
    }

    /// A round begins so long before a second is over, so that each period has its own.
    public nonisolated static let lead: UInt64 = 150_000_000
    private static let second: UInt64 = 1_000_000_000
    /// In milliseconds.
    private static let timeout: UInt64 = 1_500

    public private(set) var log: UsageLog
    public private(set) var totals = UsageTotals()
    /// The nodes that did not answer in the last round.
    public private(set) var silent: [String] = []
    /// The regions of which some node did.
    public private(set) var heard: Set<String> = []

    private let loop: EventLoop
    private let http: HTTPClient
    private let nodes: () -> [NodeProcess]
    private let gatewayPort: UInt16
    private var gatewayErrors = GatewayErrors()
    private var bookmarks: [Int: Bookmark] = [:]
    private var listings: [String: Listing] = [:]
    private var hooks: [@MainLoop (UsageRound) -> Void] = []
    private var roundAt: UInt64
    private var nodeResponses = ResponseCache(NodeAPI.usage)
    private var gatewayResponses = ResponseCache(GatewayAPI.usage)

    /// The time until the next periodic round.
    static var millisecondsToNextRound: UInt64 {
        (self.second - (TimeText.now + self.lead) % self.second) / 1_000_000 + 2
    }

    /// `nodes` are all by their numbers, also those that are gone.
    init(
        _ http: HTTPClient,
        on loop: EventLoop,
        gatewayPort: UInt16,
        nodes: @escaping () -> [NodeProcess]
    ) {
        self.gatewayPort = gatewayPort
        self.loop = loop
        self.http = http
        self.nodes = nodes
        self.log = UsageLog(since: TimeText.now)
        self.roundAt = loop.now
    }

    /// Has every round told from now on.
    public func observe(_ hook: @escaping @MainLoop (UsageRound) -> Void) {
        self.hooks.append(hook)
    }

    /// Tables and global indexes as the last round saw them; nil while no node there has told.
    public func resources(in region: String) -> [CapacityResource]? {
        self.listings[region]?.resources
    }

    public func resource(_ subject: UsageSubject) -> CapacityResource? {
        let listing = self.listings[subject.region]
        return listing?.places[subject].flatMap { listing?.resources[$0] }
    }

    /// Asks all nodes now: what they had answered before the call is counted after it.
    ///
    /// Keys are dear to tell and to keep: without them they count on until their ten seconds end.
    public func collect(withKeys: Bool = true) async {
        await self.round(withKeys: withKeys, isAwaited: true)
    }

    /// Goes on until the cluster ends.
    ///
    /// Also a quiet cluster is asked every second: a burst is a peak only within its own round.
    public func run(until isOver: @escaping @MainLoop () -> Bool) {
        MainLoop.start {
            var keyedPeriod: UInt64 = 0
            while !isOver() {
                await self.loop.sleep(milliseconds: Self.millisecondsToNextRound)
                let period = (TimeText.now + Self.lead) / UsageLog.sliceLength
                await self.round(withKeys: period != keyedPeriod, isAwaited: false)
                keyedPeriod = period
            }
        }
    }

    private func round(withKeys: Bool, isAwaited: Bool) async {
        let nodes = self.nodes()
        let asked = nodes.filter(\.answers).map { (node: $0, startedAt: $0.startedAt) }
        let at = TimeText.now
        let results = await self.http.gather(
            asked.map { self.question($0.node, withKeys) }
                + [
                    GatewayAPI.usage.request(
                        port: self.gatewayPort,
                        timeoutMilliseconds: Self.timeout
                    )
                ]
        )
        var answers: [Int: NodeAPI.Usage] = [:]
        for (question, result) in zip(asked, results)
        where question.node.startedAt == question.startedAt {
            let node = question.node
            answers[node.index] = self.nodeResponses.response(result, port: node.port)
        }
        let changed = await self.followCatalogs(nodes, answers, isAwaited: isAwaited)

        // Nothing is awaited from here on: a round that has overtaken this one is passed on whole.
        var round = UsageRound(at: at, span: self.loop.now - self.roundAt)
        self.roundAt = self.loop.now
        let regions = Set(nodes.filter { !$0.isGone }.map(\.region))
        let removed = self.listings.keys.filter { !regions.contains($0) }
        for region in removed { self.listings[region] = nil }
        round.changed = changed.union(removed)
        for node in nodes { self.take(answers[node.index], of: node, into: &round) }
        if let result = results.last,
            let errors = self.gatewayResponses.response(result, port: self.gatewayPort)
        {
            self.gatewayErrors.take(errors, into: &round)
        }
        (self.silent, self.heard) = (round.silent, round.heard)
        self.log.add(round)
        self.totals.add(round) { self.resource($0) != nil }
        for hook in self.hooks { hook(round) }
    }

    private func question(_ node: NodeProcess, _ withKeys: Bool) -> HTTPClient.Request {
        let mark = self.bookmarks[node.index]
        let request = NodeAPI.UsageRequest {
            ($0.keys, $0.boot, $0.through) = (withKeys, mark?.boot, mark?.through)
        }
        return NodeAPI.usage.request(request, port: node.port, timeoutMilliseconds: Self.timeout)
    }

    private func take(_ answer: NodeAPI.Usage?, of node: NodeProcess, into round: inout UsageRound)
    {
        var mark = self.bookmarks[node.index]
        var hasLost = false
        defer {
            if hasLost { round.lost.append(node.name) }
            if hasLost || round.silent.last == node.name { round.incomplete.insert(node.region) }
            self.bookmarks[node.index] = mark
        }
        guard let answer else {
            if mark?.hasEnded == false, node.pid == nil || node.startedAt != mark?.startedAt {
                mark?.hasEnded = true
                // One that was removed has been asked just before.
                hasLost = !node.isGone
            }
            // One that does not listen yet has had no request.
            let hasServed = node.pid != nil && (mark?.hasEnded == false || node.condition == .ready)
            if hasServed || node.isOutOfReach {
                round.silent.append(node.name)
            }
            return
        }
        let boot = answer.boot
        // The answer of a process whose successor has spoken meanwhile.
        guard boot >= mark?.boot ?? 0 else { return }
        if mark?.boot != boot {
            hasLost = mark?.hasEnded == false
            mark = Bookmark(startedAt: node.startedAt, boot: boot)
        }
        round.heard.insert(node.region)
        round.add(backfills: answer.backfills, of: node.region)
        for page in answer.pages where page.number > mark?.through ?? 0 {
            mark?.through = page.number
            round.add(page: page, of: node.region)
            if page.hasGap { hasLost = true }
        }
    }

    /// Has the node with the latest catalog list its tables, in each region where that is new.
    private func followCatalogs(
        _ nodes: [NodeProcess],
        _ answers: [Int: NodeAPI.Usage],
        isAwaited: Bool
    )
        async -> Set<String>
    {
        var latest: [String: (node: NodeProcess, version: UInt64)] = [:]
        for node in nodes {
            guard let version = answers[node.index]?.catalogVersion,
                version > latest[node.region]?.version ?? 0
            else { continue }
            latest[node.region] = (node, version)
        }
        let asked = latest.values.filter { node, version in
            guard let listing = self.listings[node.region] else { return true }
            return version != listing.catalogVersion
                && (isAwaited || listing.restsUntil < self.loop.now)
        }.map { $0.node }
        let results = await self.http.gather(
            asked.map {
                NodeAPI.resources.request(port: $0.port, timeoutMilliseconds: Self.timeout)
            }
        )
        var changed: Set<String> = []
        for (node, result) in zip(asked, results) {
            guard let list = NodeAPI.resources.response(result) else { continue }
            let resources = list.resources.map { CapacityResource($0, in: node.region) }
            self.listings[node.region] = Listing(
                catalogVersion: list.catalogVersion,
                resources: resources,
                places: Dictionary(zip(resources.map(\.subject), 0...)) { first, _ in first },
                restsUntil: self.loop.now + UInt64(resources.count) * 2_000_000
            )
            changed.insert(node.region)
        }
        return changed
    }
}
