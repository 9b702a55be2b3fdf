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

/// Reconciles a membership change until nothing is joining or leaving, and then verifies it.
///
/// Each pass derives the remaining work from the charter and the nodes' reports. A restarted
/// supervisor can therefore resume the change, and loses only the progress counters.
@MainLoop final class ClusterChange {
    enum State: String {
        case underWay, proving
        /// The change finished and passed verification.
        case done
        /// The change finished, but part of the verification failed.
        case unproved
        /// Part of the change was abandoned.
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
    /// The topology before the change.
    private let former: Topology
    private var accounts: [RingAccount] = []
    /// Whether an earlier supervisor began the change, so that its counters are incomplete.
    private let isResumed: Bool
    private var round = ChangeRound()
    /// The obstacles of the last pass that have outlasted `obstaclePatience`.
    private var obstacles: [String] = []
    private var obstaclesSince: [String: UInt64] = [:]
    private var failures: [String] = []
    /// Joining nodes that a later request removed.
    var calledBack: [String] = []
    private var proof: [Measurement] = []
    /// Whether nodes or regions joined or left.
    private var movesData = false
    private let beganAt: UInt64
    private var endedAt: UInt64?
    /// The final state of the nodes in the rebalanced regions.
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
    /// Whether the change has stalled or needs the user's intervention.
    var isBlocked: Bool { self.state == .underWay && !self.obstacles.isEmpty }

    /// Tracks moves in more regions; a region that is already tracked keeps its counters.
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

    /// Logs the obstacles that persist, and ignores transient ones such as an election.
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

    // MARK: Status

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
