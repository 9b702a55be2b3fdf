import CommandKit
import Dashboard
import EventLoop
import Glibc
import HTTPClient
import Primitives
import Topology

/// The nodes of a supervisor that has started none: it learns of their processes from their
/// agents, and has these kill, freeze and start them.
///
/// Nodes also come and go without it. One that has come, or was out of reach, is told of the
/// faults in force.
@MainLoop final class HostDesk {
    private static let pollMilliseconds: UInt64 = 250
    private static let startPatience: Nanoseconds = .seconds(8)

    private unowned let fleet: Supervisor
    /// What agents call this supervisor when they refuse another.
    let name: String
    let shape: String
    let hosts: [String]
    /// By node.
    private(set) var links: [AgentLink] = []
    /// Nodes that may not know what the plan says of them.
    private var untold: Set<Int> = []
    /// Nodes read them from a file, which their agents write.
    var keys = SavedKeys()
    private var isDetached = false

    var loop: EventLoop { self.fleet.loop }
    var http: HTTPClient { self.fleet.http }

    init(of fleet: Supervisor) {
        self.fleet = fleet
        var host = [UInt8](repeating: 0, count: 256)
        gethostname(&host, host.count - 1)
        self.name =
            "process \(getpid()) on \(String(decoding: host.prefix { $0 != 0 }, as: UTF8.self)), "
            + "since \(TimeText.moment(TimeText.now))"
        self.shape = AgentReport.shape(of: fleet.file)
        self.hosts = fleet.file.hostNames
        for node in fleet.nodes {
            let port = UInt16(clamping: Int(node.node.agentPort) + fleet.options.portOffset)
            let link = AgentLink(self, node: node.index, host: node.node.host ?? "", port: port)
            self.links.append(link)
            node.agent = link
        }
    }

    // MARK: Listening

    /// Asks every agent again and again from now on, each at its own pace.
    func begin() {
        for link in self.links { self.repeating { await link.tell() } }
        self.repeating { await self.catchUp() }
    }

    private func repeating(_ body: @escaping @MainLoop () async -> Void) {
        MainLoop.start {
            while !self.isDetached {
                await body()
                await self.loop.sleep(milliseconds: Self.pollMilliseconds)
            }
        }
    }

    /// Makes what the supervisor thinks of a node what its agent has said.
    func follow(_ link: AgentLink, formerly former: AgentLink.Contact, isBehind: Bool) {
        guard !self.isDetached else { return }
        let node = self.fleet.nodes[link.node]
        let (before, wasAwaited) = (node.farProcess?.id, node.isAwaited)
        switch link.contact {
        case .heard:
            node.follow(link.report, at: self.loop.now)
            for port in [node.port, link.port] { self.http.detours[port] = link.roundTrip }
            if isBehind { self.untold.insert(link.node) }
        case .gone: node.follow(nil, at: self.loop.now)
        case .unasked, .silent, .refusing: break
        }
        guard self.fleet.phase == .ready else { return }
        if let trouble = link.trouble, let rival = link.rival, self.isOutnumbered(by: rival) {
            // Its faults are undone, and its gateway leads to a cluster that it knows nothing of.
            return self.fleet.fail(
                ClusterError(self.sentence(link.node, trouble), hint: "This supervisor is exiting.")
            )
        }
        let (style, agent) = (self.fleet.style, "the agent of \(node.name) on \(link.host)")
        if let trouble = link.trouble, former == .heard {
            self.fleet.note(style.red("\(agent) \(trouble)"), .node)
        } else if link.contact == .heard, former != .heard {
            self.fleet.note("\(agent) is reachable again", .node)
        }
        guard link.contact == .heard, node.farProcess?.id != before else { return }
        if node.pid == nil, link.wish != .dead {
            let fate = node.isDamaged ? "\n  it stays down; \(node.wayBack)" : ""
            self.fleet.note(
                style.red("\(node.name) is not running: ") + (node.lastExit ?? "?") + fate,
                .node
            )
        } else if node.pid != nil, !wasAwaited {
            self.fleet.note("\(node.name) was started by its host", .node)
        }
    }

    /// Of two that have some agents each, one must give way.
    private func isOutnumbered(by rival: String) -> Bool {
        let own = self.links.count { $0.contact == .heard }
        return (own, self.name) < (self.links.count { $0.rival != nil }, rival)
    }

    private func catchUp() async {
        guard self.fleet.phase == .ready else { return }
        await self.learnKeys()
        await self.fleet.refreshReadiness()
        guard self.untold.contains(where: { self.fleet.nodes[$0].answers }) else { return }
        let due = self.untold.filter { self.fleet.nodes[$0].answers }
        guard !self.isDetached else { return }
        self.untold.subtract(due)
        if await !self.fleet.settings.sendAll(toNodes: due).isEmpty { self.untold.formUnion(due) }
    }

    // MARK: Orders

    /// Tells these agents their wishes at the same instant.
    ///
    /// - Returns: what went wrong, a sentence for each.
    @discardableResult
    func tell(_ nodes: [Int], _ deed: AgentOrder.Deed? = nil) async -> [String] {
        guard !nodes.isEmpty, !self.isDetached || deed == .detach else { return [] }
        var troubles: [Int: String?] = [:]
        await withCheckedContinuation { done in
            for node in Set(nodes) {
                MainLoop.start {
                    troubles[node] = .some(await self.links[node].tell(deed))
                    if troubles.count == Set(nodes).count { done.resume() }
                }
            }
        }
        return nodes.compactMap { node in troubles[node]?.map { self.sentence(node, $0) } }
    }

    func sentence(_ node: Int, _ trouble: String) -> String {
        let (name, link) = (self.fleet.nodes[node].name, self.links[node])
        return "the agent of \(name) on \(link.host):\(link.port) \(trouble)"
    }

    /// Refuses a fault on processes that could not be brought about, nor undone.
    func checkAgents(of nodes: [Int]) throws(FaultError) {
        try Self.check(
            nodes.compactMap { node in self.links[node].trouble.map { self.sentence(node, $0) } }
        )
    }

    /// Has agents start their nodes; one that cannot be told now is told when it answers.
    func start(_ nodes: [Int]) async throws(FaultError) {
        for node in nodes {
            self.links[node].wish = .running
            self.fleet.nodes[node].isAwaited = true
        }
        try Self.check(await self.tell(nodes, .start))
        // An agent that has just been started asks the others first.
        let deadline = self.loop.now + Self.startPatience
        while self.loop.now < deadline, !self.fleet.isStopping,
            nodes.map({ self.fleet.nodes[$0] }).contains(where: {
                $0.pid == nil && !$0.isDamaged && $0.agent?.contact == .heard
            })
        {
            await self.loop.sleep(milliseconds: 50)
        }
    }

    /// Has agents delete the data of nodes that do not run.
    func erase(_ nodes: [Int]) async throws(FaultError) {
        var troubles: [String] = []
        for node in nodes {
            let trouble = await self.tell([node], .erase)
            if trouble.isEmpty { self.fleet.nodes[node].erased() }
            troubles += trouble.map { $0 + "; its data may or may not have been deleted" }
        }
        try Self.check(troubles)
    }

    private static func check(_ troubles: [String]) throws(FaultError) {
        guard !troubles.isEmpty else { return }
        throw FaultError(NameList.text(troubles, max: 3), hint: "\"atoll status\" shows the hosts.")
    }

    /// Leaves the nodes running, without faults.
    ///
    /// - Returns: the agents that could not be told; they heal by themselves in time.
    func detach() async -> [String] {
        self.isDetached = true
        let known = self.links.filter { $0.heardAt != nil && $0.contact != .gone && !$0.isRefusing }
        return await self.tell(known.map(\.node), .detach)
    }

    // MARK: Keys of KMS

    /// Takes those that another supervisor has left with an agent.
    func learnKeys() async {
        let host = self.fleet.services.keys
        let link = self.links.first {
            $0.contact == .heard && $0.report?.keysAt ?? 0 > self.keys.savedAt
        }
        guard let link else { return }
        let result = await self.http.send(.init("GET", SavedKeys.path, port: link.port))
        guard let json = try? result.get().json, SavedKeys(json).savedAt > self.keys.savedAt else {
            return
        }
        host?.adopt(SavedKeys(json))
    }
}
