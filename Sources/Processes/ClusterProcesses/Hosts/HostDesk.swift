public import CommandKit
public import ControlAPI
import Dashboard
public import EventLoop
public import FaultModel
import Glibc
public import HTTPClient
import Primitives
import Topology

/// Monitors, kills, freezes and starts nodes on other hosts through their agents.
///
/// Nodes also start and exit without the supervisor. A node that has started, or is reachable
/// again, receives the active faults.
@MainLoop public final class HostDesk {
    private static let pollMilliseconds: UInt64 = 250
    private static let startPatience: Nanoseconds = .seconds(8)

    private unowned let processes: Processes
    private var cluster: ClusterContext { self.processes.cluster }
    /// This supervisor's name, which agents report when they reject another.
    public let name: String
    public let shape: String
    public let hosts: [String]
    /// The connections to the agents, by node index.
    public private(set) var links: [AgentLink] = []
    /// Nodes whose fault settings may be out of date.
    private var untold: Set<Int> = []
    /// The KMS keys, which each agent writes to a file for its node.
    public var keys = SavedKeys()
    /// Receives the keys that another supervisor left with an agent.
    public var onNewerKeys: (SavedKeys) -> Void = { _ in }
    private var isDetached = false

    public var loop: EventLoop { self.cluster.loop }
    public var http: HTTPClient { self.cluster.http }

    init(of processes: Processes) {
        self.processes = processes
        var host = [UInt8](repeating: 0, count: 256)
        gethostname(&host, host.count - 1)
        self.name =
            "process \(getpid()) on \(String(decoding: host.prefix { $0 != 0 }, as: UTF8.self)), "
            + "since \(TimeText.moment(TimeText.now))"
        self.shape = AgentReport.shape(of: processes.cluster.file)
        self.hosts = processes.cluster.file.hostNames
        for node in self.processes.nodes {
            let port = UInt16(clamping: Int(node.node.agentPort) + self.cluster.options.portOffset)
            let link = AgentLink(self, node: node.index, host: node.node.host ?? "", port: port)
            self.links.append(link)
            node.agent = link
        }
    }

    // MARK: Polling

    /// Starts polling every agent, each in its own loop.
    public func begin() {
        for link in self.links { self.repeating { await link.tell() } }
        self.repeating { await self.catchUp() }
    }

    private func repeating(_ body: @escaping @MainLoop () async -> Void) {
        MainLoop.start {
            while !self.isDetached {
                await body()
                // All loops wake together, on a multiple of the interval.
                let passed = self.loop.now / 1_000_000 % Self.pollMilliseconds
                await self.loop.sleep(milliseconds: Self.pollMilliseconds - passed)
            }
        }
    }

    /// Updates a node's state from its agent's latest report, and logs the changes.
    public func follow(_ link: AgentLink, formerly former: AgentLink.Contact, isBehind: Bool) {
        guard !self.isDetached else { return }
        let node = self.processes.nodes[link.node]
        let (before, wasAwaited) = (node.farProcess?.id, node.isAwaited)
        switch link.contact {
        case .heard:
            node.follow(link.report, at: self.loop.now)
            for port in [node.port, link.port] { self.http.detours[port] = link.roundTrip }
            if isBehind { self.untold.insert(link.node) }
        case .gone: node.follow(nil, at: self.loop.now)
        case .unasked, .silent, .refusing: break
        }
        guard self.cluster.phase == .ready else { return }
        if let trouble = link.trouble, let rival = link.rival, self.isOutnumbered(by: rival) {
            // Its faults are undone, and it can no longer track the cluster behind its gateway.
            return self.cluster.run.fail(
                ClusterError(self.sentence(link.node, trouble), hint: "This supervisor is exiting.")
            )
        }
        let (style, agent) = (self.cluster.style, "the agent of \(node.name) on \(link.host)")
        if let trouble = link.trouble, former == .heard {
            self.cluster.note(style.red("\(agent) \(trouble)"), .node)
        } else if link.contact == .heard, former != .heard {
            self.cluster.note("\(agent) is reachable again", .node)
        }
        guard link.contact == .heard, node.farProcess?.id != before else { return }
        if node.pid == nil, link.wish != .dead {
            let fate = node.isDamaged ? "\n  it stays down; \(node.wayBack)" : ""
            self.cluster.note(
                style.red("\(node.name) is not running: ") + (node.lastExit ?? "?") + fate,
                .node
            )
        } else if node.pid != nil, !wasAwaited {
            self.cluster.note("\(node.name) was started by its host", .node)
        }
    }

    /// Whether this supervisor must yield to a rival that has more agents; names break ties.
    private func isOutnumbered(by rival: String) -> Bool {
        let own = self.links.count { $0.contact == .heard }
        return (own, self.name) < (self.links.count { $0.rival != nil }, rival)
    }

    private func catchUp() async {
        guard self.cluster.phase == .ready else { return }
        await self.learnKeys()
        await self.processes.refreshReadiness()
        guard self.untold.contains(where: { self.processes.nodes[$0].answers }) else { return }
        let due = self.untold.filter { self.processes.nodes[$0].answers }
        guard !self.isDetached else { return }
        self.untold.subtract(due)
        if await self.processes.desiredState?.resendSettings(toNodes: due) == false {
            self.untold.formUnion(due)
        }
    }

    // MARK: Commands

    /// Sends these agents their desired state concurrently.
    ///
    /// - Returns: one sentence for each failure.
    @discardableResult
    public func tell(_ nodes: [Int], _ deed: AgentOrder.Deed? = nil) async -> [String] {
        guard !nodes.isEmpty, !self.isDetached || deed == .detach else { return [] }
        let troubles = await MainLoop.map(nodes) { node -> [String] in
            await self.links[node].tell(deed).map { [self.sentence(node, $0)] } ?? []
        }
        return troubles.flatMap { $0 ?? [] }
    }

    public func sentence(_ node: Int, _ trouble: String) -> String {
        let (name, link) = (self.processes.nodes[node].name, self.links[node])
        return "the agent of \(name) on \(link.host):\(link.port) \(trouble)"
    }

    /// Rejects a process fault that an unreachable agent could neither apply nor heal.
    public func checkAgents(of nodes: [Int]) throws(FaultError) {
        try Self.check(
            nodes.compactMap { node in self.links[node].trouble.map { self.sentence(node, $0) } }
        )
    }

    /// Makes agents start their nodes; an unreachable agent does so when it responds again.
    public func start(_ nodes: [Int]) async throws(FaultError) {
        for node in nodes {
            self.links[node].wish = .running
            self.processes.nodes[node].isAwaited = true
        }
        try Self.check(await self.tell(nodes, .start))
        // A newly started agent first queries the other agents.
        let deadline = self.loop.now + Self.startPatience
        while self.loop.now < deadline, !self.cluster.isStopping,
            nodes.map({ self.processes.nodes[$0] }).contains(where: {
                $0.pid == nil && !$0.isDamaged && $0.agent?.contact == .heard
            })
        {
            await self.loop.sleep(milliseconds: 50)
        }
    }

    /// Makes agents delete the data of stopped nodes.
    public func erase(_ nodes: [Int]) async throws(FaultError) {
        var troubles: [String] = []
        for node in nodes {
            let trouble = await self.tell([node], .erase)
            if trouble.isEmpty { self.processes.nodes[node].erased() }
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
    /// - Returns: the failures; those agents heal their nodes after a timeout.
    func detach() async -> [String] {
        self.isDetached = true
        let known = self.links.filter { $0.heardAt != nil && $0.contact != .gone && !$0.isRefusing }
        return await self.tell(known.map(\.node), .detach)
    }

    // MARK: KMS keys

    /// Fetches newer keys that another supervisor left with an agent.
    func learnKeys() async {
        let link = self.links.first {
            $0.contact == .heard && $0.report?.keysAtNs ?? 0 > self.keys.savedAt
        }
        guard let link, let keys = await self.http.call(AgentAPI.keys, port: link.port),
            keys.savedAt > self.keys.savedAt
        else { return }
        self.onNewerKeys(keys)
    }
}
