import CommandKit
import Dashboard
import EventLoop
import JSON
import Primitives
import Topology

/// One change of a cluster: goes on until nothing in the charter joins or leaves any more, and then
/// proves the outcome.
///
/// What is left to do is found anew in every round, from the charter and from what the nodes say.
/// So nothing here has to outlive the process: only the figures begin again with the next one.
@MainLoop final class ClusterChange {
    enum State: String {
        case underWay, proving
        /// And all was measured to be as it should.
        case done
        /// It is done, and not everything could be shown.
        case unproved
        /// A part of it was given up.
        case failed
    }

    let id: Int
    private(set) var title: String
    private(set) var state = State.underWay
    private unowned let fleet: Supervisor
    /// The cluster before it.
    private let former: Topology
    private var accounts: [RingAccount] = []
    /// It was begun by an earlier process, whose figures are lost.
    private let isResumed: Bool
    private var round = ChangeRound()
    /// Those of the last round that have lasted.
    private var obstacles: [String] = []
    private var obstaclesSince: [String: UInt64] = [:]
    private var failures: [String] = []
    /// Nodes that were to join, and that a later request has taken away.
    var calledBack: [String] = []
    private var proof: [Measurement] = []
    /// Nodes or regions came or went.
    private var movesData = false
    private let beganAt: UInt64
    private var endedAt: UInt64?
    /// The nodes of the regions in which replicas moved, as they were at the end.
    private var lastNodes: JSONValue?

    private static let intervalMilliseconds: UInt64 = 100
    private static let obstaclePatience: Nanoseconds = .seconds(3)

    init(_ id: Int, _ title: String, isResumed: Bool, of fleet: Supervisor) {
        self.id = id
        self.title = title
        self.isResumed = isResumed
        self.fleet = fleet
        self.former = fleet.topology
        self.beganAt = fleet.loop.now
    }

    var isOver: Bool { self.state != .underWay && self.state != .proving }
    /// It waits for something that will not pass by itself, or has long stood still.
    var isBlocked: Bool { self.state == .underWay && !self.obstacles.isEmpty }

    /// Counts what moves in further regions, too; where it counts already it goes on.
    func add(_ accounts: [RingAccount], title: String? = nil) {
        self.accounts += accounts.filter { new in
            !self.accounts.contains { $0.region == new.region }
        }
        for place in self.accounts.indices { self.accounts[place].aim(at: self.fleet.charter) }
        self.movesData = self.movesData || self.fleet.charter.isChanging
        if let title { self.title += "; " + title }
    }

    func run() async {
        let fleet = self.fleet
        let newcomers = Newcomers(of: fleet)
        let standstill = Standstill(of: fleet)
        let nodes = NodeMoves(of: fleet, newcomers, standstill)
        let regions = RegionMoves(fleet: fleet, newcomers: newcomers, standstill: standstill)
        while !fleet.isStopping {
            let round = await self.step(nodes, regions)
            for failure in round.failures where !self.failures.contains(failure) {
                self.failures.append(failure)
                fleet.note(fleet.style.red(failure), .node)
            }
            self.note(round.obstacles)
            self.round = round
            if round.isOver, !fleet.charter.isChanging { return await self.prove() }
            await fleet.loop.sleep(milliseconds: Self.intervalMilliseconds)
        }
    }

    /// Tells of those that have lasted; an election passes by itself, and is nobody's business.
    private func note(_ obstacles: [String]) {
        let now = self.fleet.loop.now
        let since = obstacles.map { self.obstaclesSince[$0] ?? now }
        self.obstaclesSince = Dictionary(zip(obstacles, since)) { $1 }
        let lasting = zip(obstacles, since).filter { now - $1 > Self.obstaclePatience }.map(\.0)
        for obstacle in lasting where !self.obstacles.contains(obstacle) {
            self.fleet.say("\(self.title): waiting for \(obstacle)")
        }
        self.obstacles = lasting
    }

    private func step(_ nodes: NodeMoves, _ regions: RegionMoves) async -> ChangeRound {
        let fleet = self.fleet
        var round = ChangeRound()
        await fleet.refreshReadiness()
        self.accounts.removeAll { fleet.charter.rank(of: $0.region) == nil }
        do throws(ClusterError) {
            for place in self.accounts.indices {
                let version = fleet.charter.version
                let report = await RingReport(of: self.accounts[place].region, in: fleet)
                self.accounts[place].take(report)
                try await nodes.step(self.accounts[place], report, version: version, into: &round)
            }
            try await regions.step(into: &round)
        } catch {
            round.obstacles.append("\(error.message). \(error.hint)")
        }
        if fleet.briefing.isGatewayBehind { round.progress.append("updating the gateway") }
        return round
    }

    private func prove() async {
        let fleet = self.fleet
        self.state = .proving
        let proof = ChangeProof(fleet: fleet)
        await fleet.changes.look()
        self.lastNodes = self.nodes
        var measurements = self.accounts.flatMap(proof.balance)
        if self.movesData { measurements += await proof.data() }
        measurements += await proof.linksAndClocks(since: self.former)
        guard !fleet.isStopping else { return }
        self.proof = measurements
        self.endedAt = fleet.loop.now
        let isProved = measurements.allSatisfy(\.isAsExpected)
        self.state = !self.failures.isEmpty ? .failed : isProved ? .done : .unproved
        let text =
            "\(self.title): "
            + ChangeView(json: self.json, style: TextStyle(isColored: false)).outcome
        fleet.note(text, .node)
        await fleet.remark("note", text)
    }

    // MARK: Telling

    var json: JSONValue {
        let elapsed = (self.endedAt ?? self.fleet.loop.now) - self.beganAt
        return [
            "id": .integer(self.id), "title": .string(self.title),
            "state": .string(self.state.rawValue), "resumed": .bool(self.isResumed),
            "elapsedMs": .integer(elapsed / 1_000_000),
            "progress": .array(self.round.progress.map { .string($0) }),
            "waitsFor": .array(self.obstacles.map { .string($0) }),
            "failures": .array(self.failures.map { .string($0) }),
            "calledBack": .array(self.calledBack.map { .string($0) }),
            "moves": .array(self.accounts.map(\.json)), "nodes": self.lastNodes ?? self.nodes,
            "proof": .array(self.proof.map(\.json)),
        ]
    }

    private var nodes: JSONValue {
        let rows = self.accounts.flatMap { account in
            self.fleet.nodes.filter { node in
                let wasThere =
                    node.index < self.former.nodes.count && !self.former.nodes[node.index].isGone
                return node.region == account.region && (wasThere || !node.isGone)
            }.map { node -> JSONValue in
                let leads = node.isGone ? nil : account.last.leads(of: node.index)
                let replicas = account.last.member(node.index)?.replicas
                return [
                    "name": .string(self.fleet.charter.nodes[node.index].name),
                    "standing": .string(self.fleet.standing(of: node).rawValue),
                    "before": account.replicasBefore(of: node.index).map { .integer($0) } ?? .null,
                    "replicas": node.isGone ? .null : replicas.map { .integer($0) } ?? .null,
                    "leads": leads.map { .integer($0) } ?? .null,
                ]
            }
        }
        return .array(rows)
    }
}
