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
/// Each pass derives the remaining work from the stored membership and the nodes' reports. A
/// restarted supervisor can therefore resume the change, and loses only the progress counters.
@MainLoop final class ClusterChange {
    enum State: String {
        case inProgress = "underWay", verifying = "proving"
        /// The change finished and passed verification.
        case done
        /// The change finished, but part of the verification failed.
        case unverified = "unproved"
        /// Part of the change was abandoned.
        case failed
    }

    let id: Int
    private(set) var title: String
    private(set) var state = State.inProgress
    private let editor: MembershipEditor
    private var faults: FaultController { self.editor.faults }
    private var telemetry: Telemetry { self.editor.telemetry }
    private var processes: ClusterProcessManager { self.editor.processes }
    private var cluster: ClusterContext { self.editor.cluster }
    /// The topology before the change.
    private let formerTopology: Topology
    private(set) var rebalances: [RegionRebalanceProgress] = []
    /// The IDs of the full members before the change, which a rollback keeps.
    private let formerMembers: [Int]
    /// Whether this change finishes what a timed-out one could not roll back.
    var followsTimeout = false
    /// The progress at the last pass, and since when the change has been blocked at that point.
    private var stall: (progress: [String], since: UInt64)?
    /// Whether an earlier supervisor began the change, so that its counters are incomplete.
    private let isResumed: Bool
    private var lastPass = MembershipReconcileResult()
    /// The blockers of the last pass that have outlasted `blockerGracePeriod`.
    private var blockers: [String] = []
    private var blockedSince: [String: UInt64] = [:]
    private var failures: [String] = []
    /// Joining nodes that a later request removed.
    var cancelledJoins: [String] = []
    private var verification: [FaultEffectMeasurement] = []
    /// Whether nodes or regions joined or left.
    private var movesData = false
    private let beganAt: UInt64
    private var endedAt: UInt64?
    /// The final state of the nodes in the rebalanced regions.
    private var lastNodes: [TopologyChangeStatus.Node]?

    private static let intervalMilliseconds: UInt64 = 100
    private static let blockerGracePeriod: Nanoseconds = .seconds(3)
    /// How long a blocked change may make no progress before it fails.
    private static let timeout: Nanoseconds = .seconds(60)

    init(_ id: Int, _ title: String, isResumed: Bool, of editor: MembershipEditor) {
        self.id = id
        self.title = title
        self.isResumed = isResumed
        self.editor = editor
        self.formerTopology = editor.cluster.topology
        let nodes = editor.cluster.membershipRecord.nodes
        self.formerMembers = nodes.indices.filter { nodes[$0].state == .member }
        self.beganAt = editor.cluster.loop.now
    }

    var isOver: Bool { self.state != .inProgress && self.state != .verifying }
    /// Whether the change has stalled or needs the user's intervention.
    var isBlocked: Bool {
        self.state == .inProgress && (self.followsTimeout || !self.blockers.isEmpty)
    }

    /// Tracks moves in more regions; a region that is already tracked keeps its counters.
    func trackRebalances(_ added: [RegionRebalanceProgress], title: String? = nil) {
        self.rebalances += added.filter { new in
            !self.rebalances.contains { $0.region == new.region }
        }
        for index in self.rebalances.indices {
            self.rebalances[index].setTargetMembership(self.cluster.membershipRecord)
        }
        self.movesData = self.movesData || self.cluster.membershipRecord.isChanging
        if let title { self.title += "; " + title }
    }

    /// Runs the change to its end; `onTimeout` is called at the moment that it times out.
    func run(onTimeout: @MainLoop () -> Void) async {
        let joiningNodes = JoiningNodeManager(of: self.faults)
        let stallDetector = ChangeStallDetector(of: self.cluster)
        let nodes = NodeChangeReconciler(of: self.editor, joiningNodes, stallDetector)
        let regions = RegionChangeReconciler(
            editor: self.editor,
            joiningNodes: joiningNodes,
            stallDetector: stallDetector
        )
        while !self.cluster.isStopping {
            let round = await self.reconcile(nodes: nodes, regions: regions)
            for failure in round.failures where !self.failures.contains(failure) {
                self.failures.append(failure)
                self.cluster.logEvent(self.cluster.style.red(failure), .node)
            }
            self.logPersistentBlockers(round.blockers + round.slowSteps)
            self.lastPass = round
            if round.isComplete, !self.cluster.membershipRecord.isChanging {
                return await self.verifyResult()
            }
            if self.hasTimedOut(after: round) {
                await self.rollBackNodes(blockedBy: round.blockers)
                self.finish(as: .failed)
                onTimeout()
                return await self.processes.annotateHistory(kind: "note", text: self.outcome)
            }
            await self.cluster.loop.sleep(milliseconds: Self.intervalMilliseconds)
        }
    }

    private func hasTimedOut(after round: MembershipReconcileResult) -> Bool {
        let now = self.cluster.loop.now
        let counters = self.rebalances.map(\.bytes) + [self.cluster.membershipRecord.version]
        let progress = round.progress + counters.map { "\($0)" }
        guard !round.blockers.isEmpty, let stall = self.stall, stall.progress == progress else {
            self.stall = (progress, now)
            return false
        }
        return now - stall.since > Self.timeout
    }

    /// Cancels the joins and removals of nodes, and records why.
    private func rollBackNodes(blockedBy blockers: [String]) async {
        let span = DisplayFormat.duration(Self.timeout)
        var failures = blockers.map { "timed out after \(span) of waiting for \($0)" }
        do throws(ClusterError) {
            try await self.editor.updateMembership { membership in
                for node in membership.nodes where node.state == .joining {
                    membership.abortJoin(node.name)
                }
                for id in self.formerMembers where membership.nodes[id].state == .leaving {
                    let node = membership.nodes[id]
                    let isReplaced = membership.nodes.contains {
                        $0.stays && $0.ringName == node.ringName
                    }
                    if !isReplaced { membership.setState(of: node.name, to: .member) }
                }
            }
        } catch {
            failures.append("cannot roll back: \(error.message)")
        }
        failures.append(
            self.cluster.membershipRecord.isChanging
                ? "the remaining steps resume when that is fixed; see: atoll cluster wait"
                : "the change was canceled; repeat it when that is fixed"
        )
        self.failures += failures
    }

    private func finish(as state: State) {
        (self.state, self.endedAt) = (state, self.cluster.loop.now)
        self.lastNodes = self.lastNodes ?? self.nodes
        self.cluster.logEvent(self.outcome, .node)
    }

    private var outcome: String {
        "\(self.title): " + self.status.renderOutcome(TextStyle(isColored: false))
    }

    /// Logs the blockers that persist, and ignores transient ones such as an election.
    private func logPersistentBlockers(_ blockers: [String]) {
        let now = self.cluster.loop.now
        let since = blockers.map { self.blockedSince[$0] ?? now }
        self.blockedSince = Dictionary(zip(blockers, since)) { $1 }
        let lasting = zip(blockers, since).filter { now - $1 > Self.blockerGracePeriod }.map(\.0)
        for blocker in lasting where !self.blockers.contains(blocker) {
            self.cluster.logLine("\(self.title): waiting for \(blocker)")
        }
        self.blockers = lasting
    }

    private func reconcile(nodes: NodeChangeReconciler, regions: RegionChangeReconciler) async
        -> MembershipReconcileResult
    {
        var round = MembershipReconcileResult()
        self.rebalances.removeAll {
            self.cluster.membershipRecord.regionIndex(named: $0.region) == nil
        }
        do throws(ClusterError) {
            for index in self.rebalances.indices {
                let version = self.cluster.membershipRecord.version
                let report = await HashRingReport(
                    of: self.rebalances[index].region,
                    in: self.processes
                )
                self.rebalances[index].update(with: report)
                try await nodes.reconcileRegion(
                    self.rebalances[index],
                    report: report,
                    version: version,
                    into: &round
                )
            }
            try await regions.reconcile(into: &round)
        } catch {
            round.blockers.append("\(error.message). \(error.hint)")
        }
        if self.processes.reloader.isGatewayBehind { round.progress.append("updating the gateway") }
        return round
    }

    private func verifyResult() async {
        self.state = .verifying
        let proof = ClusterChangeVerifier(faults: self.faults)
        await self.telemetry.replication.poll()
        self.lastNodes = self.nodes
        var measurements = self.rebalances.flatMap(proof.verifyReplicaPlacement)
        if self.movesData { measurements += await proof.verifyReplicasInSync() }
        measurements += await proof.verifyLinksAndClocks(since: self.formerTopology)
        guard !self.cluster.isStopping else { return }
        self.verification = measurements
        let isProved = measurements.allSatisfy(\.ok)
        self.finish(as: !self.failures.isEmpty ? .failed : isProved ? .done : .unverified)
        await self.processes.annotateHistory(kind: "note", text: self.outcome)
    }

    // MARK: Status

    var status: TopologyChangeStatus {
        TopologyChangeStatus {
            ($0.id, $0.title, $0.state) = (self.id, self.title, self.state.rawValue)
            $0.elapsedMs = ((self.endedAt ?? self.cluster.loop.now) - self.beganAt) / 1_000_000
            ($0.progress, $0.waitsFor) = (self.lastPass.progress, self.blockers)
            ($0.resumed, $0.failures, $0.calledBack) = (
                self.isResumed, self.failures, self.cancelledJoins
            )
            ($0.moves, $0.proof) = (self.rebalances.map(\.moves), self.verification)
            $0.nodes = self.lastNodes ?? self.nodes
        }
    }

    private var nodes: [TopologyChangeStatus.Node] {
        self.rebalances.flatMap { rebalance in
            self.processes.nodes.filter { node in
                let wasThere =
                    node.index < self.formerTopology.nodes.count
                    && !self.formerTopology.nodes[node.index].isGone
                return node.region == rebalance.region && (wasThere || !node.isGone)
            }.map { node in
                TopologyChangeStatus.Node {
                    $0.name = self.cluster.membershipRecord.nodes[node.index].name
                    $0.standing = self.cluster.memberState(of: node).rawValue
                    $0.before = rebalance.initialReplicaCount(of: node.index)
                    $0.replicas =
                        node.isGone
                        ? nil : rebalance.latestReport.member(withID: node.index)?.replicas
                    $0.leads =
                        node.isGone ? nil : rebalance.latestReport.leaderCount(of: node.index)
                }
            }
        }
    }
}
