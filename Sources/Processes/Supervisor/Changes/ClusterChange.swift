import ClusterProcesses
import ClusterReports
import CommandKit
import ControlAPI
import Dashboard
import EventLoop
import Faults
import Primitives
import Telemetry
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
    private let editor: MembershipEditor
    private var faults: FaultController { self.editor.faults }
    private var telemetry: Telemetry { self.editor.telemetry }
    private var processes: Processes { self.editor.processes }
    private var cluster: ClusterContext { self.editor.cluster }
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
    private var lastNodes: [ChangeStatus.Node]?

    private static let intervalMilliseconds: UInt64 = 100
    private static let obstaclePatience: Nanoseconds = .seconds(3)

    init(_ id: Int, _ title: String, isResumed: Bool, of editor: MembershipEditor) {
        self.id = id
        self.title = title
        self.isResumed = isResumed
        self.editor = editor
        self.former = editor.cluster.topology
        self.beganAt = editor.cluster.loop.now
    }

    var isOver: Bool { self.state != .underWay && self.state != .proving }
    /// It waits for something that will not pass by itself, or has long stood still.
    var isBlocked: Bool { self.state == .underWay && !self.obstacles.isEmpty }

    /// Counts what moves in further regions, too; where it counts already it goes on.
    func add(_ accounts: [RingAccount], title: String? = nil) {
        self.accounts += accounts.filter { new in
            !self.accounts.contains { $0.region == new.region }
        }
        for place in self.accounts.indices { self.accounts[place].aim(at: self.cluster.charter) }
        self.movesData = self.movesData || self.cluster.charter.isChanging
        if let title { self.title += "; " + title }
    }

    func run() async {
        let newcomers = Newcomers(of: self.faults)
        let standstill = Standstill(of: self.cluster)
        let nodes = NodeMoves(of: self.editor, newcomers, standstill)
        let regions = RegionMoves(editor: self.editor, newcomers: newcomers, standstill: standstill)
        while !self.cluster.isStopping {
            let round = await self.step(nodes, regions)
            for failure in round.failures where !self.failures.contains(failure) {
                self.failures.append(failure)
                self.cluster.note(self.cluster.style.red(failure), .node)
            }
            self.note(round.obstacles)
            self.round = round
            if round.isOver, !self.cluster.charter.isChanging { return await self.prove() }
            await self.cluster.loop.sleep(milliseconds: Self.intervalMilliseconds)
        }
    }

    /// Tells of those that have lasted; an election passes by itself, and is nobody's business.
    private func note(_ obstacles: [String]) {
        let now = self.cluster.loop.now
        let since = obstacles.map { self.obstaclesSince[$0] ?? now }
        self.obstaclesSince = Dictionary(zip(obstacles, since)) { $1 }
        let lasting = zip(obstacles, since).filter { now - $1 > Self.obstaclePatience }.map(\.0)
        for obstacle in lasting where !self.obstacles.contains(obstacle) {
            self.cluster.say("\(self.title): waiting for \(obstacle)")
        }
        self.obstacles = lasting
    }

    private func step(_ nodes: NodeMoves, _ regions: RegionMoves) async -> ChangeRound {
        var round = ChangeRound()
        await self.processes.refreshReadiness()
        self.accounts.removeAll { self.cluster.charter.rank(of: $0.region) == nil }
        do throws(ClusterError) {
            for place in self.accounts.indices {
                let version = self.cluster.charter.version
                let report = await RingReport(of: self.accounts[place].region, in: self.processes)
                self.accounts[place].take(report)
                try await nodes.step(self.accounts[place], report, version: version, into: &round)
            }
            try await regions.step(into: &round)
        } catch {
            round.obstacles.append("\(error.message). \(error.hint)")
        }
        if self.processes.briefing.isGatewayBehind { round.progress.append("updating the gateway") }
        return round
    }

    private func prove() async {
        self.state = .proving
        let proof = ChangeProof(faults: self.faults)
        await self.telemetry.changes.look()
        self.lastNodes = self.nodes
        var measurements = self.accounts.flatMap(proof.balance)
        if self.movesData { measurements += await proof.data() }
        measurements += await proof.linksAndClocks(since: self.former)
        guard !self.cluster.isStopping else { return }
        self.proof = measurements
        self.endedAt = self.cluster.loop.now
        let isProved = measurements.allSatisfy(\.ok)
        self.state = !self.failures.isEmpty ? .failed : isProved ? .done : .unproved
        let text = "\(self.title): " + self.status.outcome(TextStyle(isColored: false))
        self.cluster.note(text, .node)
        await self.processes.remark("note", text)
    }

    // MARK: Telling

    var status: ChangeStatus {
        ChangeStatus {
            ($0.id, $0.title, $0.state) = (self.id, self.title, self.state.rawValue)
            $0.elapsedMs = ((self.endedAt ?? self.cluster.loop.now) - self.beganAt) / 1_000_000
            ($0.progress, $0.waitsFor) = (self.round.progress, self.obstacles)
            ($0.resumed, $0.failures, $0.calledBack) = (
                self.isResumed, self.failures, self.calledBack
            )
            ($0.moves, $0.proof) = (self.accounts.map(\.moves), self.proof)
            $0.nodes = self.lastNodes ?? self.nodes
        }
    }

    private var nodes: [ChangeStatus.Node] {
        self.accounts.flatMap { account in
            self.processes.nodes.filter { node in
                let wasThere =
                    node.index < self.former.nodes.count && !self.former.nodes[node.index].isGone
                return node.region == account.region && (wasThere || !node.isGone)
            }.map { node in
                ChangeStatus.Node {
                    $0.name = self.cluster.charter.nodes[node.index].name
                    $0.standing = self.cluster.standing(of: node).rawValue
                    $0.before = account.replicasBefore(of: node.index)
                    $0.replicas = node.isGone ? nil : account.last.member(node.index)?.replicas
                    $0.leads = node.isGone ? nil : account.last.leads(of: node.index)
                }
            }
        }
    }
}
