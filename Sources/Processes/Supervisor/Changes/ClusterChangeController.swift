import ClusterProcesses
import CommandKit
import ControlAPI
import Dashboard
import EventLoop
import Primitives
import Telemetry
import Topology

/// Accepts requests to change the cluster, and allows one change in progress at a time.
@MainLoop final class ClusterChangeController {
    private let editor: MembershipEditor
    private var telemetry: Telemetry { self.editor.telemetry }
    private var processes: ClusterProcessManager { self.editor.processes }
    private var cluster: ClusterContext { self.editor.cluster }
    /// Recent changes, oldest first: a client may poll for one after the next has begun.
    private var changes: [ClusterChange] = []
    /// The change in progress, or else the last one.
    private var change: ClusterChange? { self.changes.last }

    private var heldUntil: UInt64 = 0

    private static let keptMax = 16
    /// How long an upgrade blocks changes after a step, in case its command was interrupted.
    private static let holdDuration: Nanoseconds = .seconds(3)

    init(of editor: MembershipEditor) { self.editor = editor }

    /// The status of the latest change; nil if there has been none since startup.
    var latest: TopologyChangeStatus? { self.change?.status }

    /// Returns the change with an ID, or else the latest.
    func status(of id: String?) throws(APIError) -> TopologyChangeStatus? {
        guard let id else { return self.latest }
        if let change = self.changes.first(where: { "\($0.id)" == id }) { return change.status }
        throw APIError(404, "unknown change \(id): the cluster may have restarted since it began")
    }

    /// Returns the latest change of a region's nodes that is still kept.
    func latestRebalance(of region: String) -> (RegionRebalanceProgress, isInProgress: Bool)? {
        for change in self.changes.reversed() {
            guard let rebalance = change.rebalances.first(where: { $0.region == region }) else {
                continue
            }
            return (rebalance, change.state == .inProgress)
        }
        return nil
    }

    /// The title of the change in progress.
    var activeTitle: String? { self.change.flatMap { $0.isOver ? nil : $0.title } }

    /// Blocks or unblocks changes between two steps of an upgrade.
    func blockChangesForUpgrade(_ isHeld: Bool) {
        self.heldUntil = isHeld ? self.cluster.loop.now + Self.holdDuration : 0
    }

    /// Returns a request's plan, and starts it unless it is a dry run or is rejected.
    func submitChange(_ spec: TopologyChangeSpec, isDryRun: Bool) async throws(APIError)
        -> TopologyChangePreview
    {
        guard self.cluster.phase == .ready, !self.cluster.isStopping else {
            throw APIError(
                409,
                "the cluster is starting or stopping",
                hint: "Try again when it is ready: atoll status"
            )
        }
        var plan: TopologyChangePreview
        do throws(ClusterError) {
            let request = try ClusterChangeRequest(spec, self.cluster.options)
            await self.cluster.changeLock.lock()
            defer { self.cluster.changeLock.unlock() }
            let preview = await ClusterChangeDryRun(request, in: self.telemetry)
            plan = preview.report
            if !isDryRun {
                // Report a running change first: the rejections may not apply once it has finished.
                if !preview.plan.differences.isEmpty {
                    try self.checkNoConcurrentChange(for: request)
                }
                if preview.plan.rejections.isEmpty {
                    try await self.beginChange(request, preview: preview)
                }
            }
            if self.activeTitle != nil, plan.refusals.isEmpty { plan.change = self.latest }
        } catch {
            throw APIError(409, error.message, hint: error.hint)
        }
        guard !isDryRun, let rejection = plan.refusals.first else { return plan }
        throw APIError(409, rejection.reason, details: plan)
    }

    /// Rejects a concurrent request, unless the change is blocked or it removes a joining node.
    private func checkNoConcurrentChange(for request: ClusterChangeRequest) throws(ClusterError) {
        guard self.cluster.loop.now >= self.heldUntil else {
            throw ClusterError(
                "an upgrade is in progress",
                hint: "Try again when it has finished: atoll status"
            )
        }
        guard let change = self.change, !change.isOver, !change.isBlocked else { return }
        if case .remove(let name, false) = request,
            let id = self.cluster.membershipRecord.id(ofNode: name),
            self.cluster.membershipRecord.nodes[id].state == .joining
        {
            return
        }
        throw ClusterError(
            "another change is in progress: \(change.title)",
            hint: "Wait for it to finish: atoll cluster wait"
        )
    }

    private func beginChange(_ request: ClusterChangeRequest, preview: ClusterChangeDryRun)
        async throws(ClusterError)
    {
        guard !preview.plan.differences.isEmpty else {
            // The file's text or path may differ even though the plan is empty.
            guard request.file != nil else { return }
            return try await self.editor.commit(preview.plan.membership, file: request.file)
        }
        let next = ClusterChange(
            (self.change?.id ?? 0) + 1,
            request.title,
            isResumed: false,
            of: self.editor
        )
        let cancelledJoins = zip(self.cluster.membershipRecord.nodes, preview.plan.membership.nodes)
            .filter {
                $0.state == .joining && !$1.stays
            }.map(\.0.name)
        try await self.editor.commit(preview.plan.membership, file: request.file)
        let parts = preview.plan.differences.map { request.file == nil ? $0.steps : $0.subject }
        self.cluster.logEvent("\(request.title): " + NameListFormatter.format(parts, max: 4), .node)
        if let change = self.change, change.state == .inProgress {
            change.cancelledJoins += cancelledJoins
            return change.trackRebalances(preview.rebalances, title: request.title)
        }
        self.runChange(next, rebalances: preview.rebalances)
    }

    private func runChange(_ change: ClusterChange, rebalances: [RegionRebalanceProgress]) {
        change.trackRebalances(rebalances)
        self.changes = self.changes.suffix(Self.keptMax - 1) + [change]
        MainLoop.startTask { await change.run { self.runRemainingSteps(of: change) } }
    }

    /// Continues the steps that a timed-out change has left in the membership, as a new change.
    ///
    /// A node or region that holds data cannot be dropped, so it must drain when it is able to.
    private func runRemainingSteps(of failed: ClusterChange) {
        guard self.cluster.membershipRecord.isChanging else { return }
        let next = ClusterChange(
            failed.id + 1,
            self.recordedSteps,
            isResumed: false,
            of: self.editor
        )
        next.followsTimeout = true
        self.runChange(next, rebalances: failed.rebalances)
    }

    /// Lists the nodes and regions that are joining or leaving.
    private var recordedSteps: String {
        let membership = self.cluster.membershipRecord
        let moving = membership.nodes.filter { $0.state == .joining || $0.state == .leaving }
        let steps =
            moving.map { $0.name + ($0.stays ? " joins" : " leaves") }
            + membership.regions.filter { $0.state == .leaving }.map { "\($0.name) leaves" }
            + membership.regions.filter { $0.state == .new || !$0.awaitedTables.isEmpty }
            .map { "\($0.name) joins" }
        return steps.joined(separator: ", ")
    }

    // MARK: Startup

    /// Resumes the change that the membership records, and applies node edits in the topology file.
    func resumeAfterRestart() async {
        await self.cluster.changeLock.lock()
        defer { self.cluster.changeLock.unlock() }
        let request = ClusterChangeRequest.file(
            self.cluster.declaredTopology,
            text: self.cluster.membership.fileText,
            .edited,
            givesReplicas: true
        )
        if self.cluster.membershipRecord.isChanging { await self.resumeRecordedChange() }
        if self.cluster.regionNames.contains(where: {
            self.cluster.declaredTopology.region(named: $0) != nil
                && self.cluster.membershipRecord.hasNodeListChanged(
                    region: $0,
                    in: self.cluster.declaredTopology
                )
        }) {
            await self.applyTopologyFileEdits(request)
        }
        if self.activeTitle != nil {
            self.cluster.logLine(
                "  the change continues in the background; to follow it: atoll cluster wait"
            )
        }
        for mismatch in self.cluster.membershipRecord.mismatches(
            with: self.cluster.declaredTopology
        ) {
            guard let region = mismatch.region,
                !self.cluster.membershipRecord.hasNodeListChanged(
                    region: region,
                    in: self.cluster.declaredTopology
                )
            else { continue }
            self.cluster.logLine(
                "  \(mismatch.key): keeping \(mismatch.stored) from the last run, "
                    + "although the file specifies \(mismatch.requested); see: atoll cluster plan"
            )
        }
    }

    private func resumeRecordedChange() async {
        let membership = self.cluster.membershipRecord
        let moving = membership.nodes.filter { $0.state == .joining || $0.state == .leaving }
        var rebalances: [RegionRebalanceProgress] = []
        for rank in Set(moving.map(\.rank)).sorted() {
            let region = membership.regions[rank].name
            let report = await HashRingReport(of: region, in: self.processes, withGroups: true)
            rebalances.append(RegionRebalanceProgress(region, report, membership))
        }
        let title = self.recordedSteps
        self.cluster.logEvent("in progress: " + title, .node)
        self.runChange(
            ClusterChange(1, title, isResumed: !moving.isEmpty, of: self.editor),
            rebalances: rebalances
        )
    }

    private func applyTopologyFileEdits(_ request: ClusterChangeRequest) async {
        let preview = await ClusterChangeDryRun(request, in: self.telemetry)
        do throws(ClusterError) {
            guard preview.plan.rejections.isEmpty else {
                let path = self.cluster.declaredTopology.path
                throw ClusterError(
                    "the nodes were not changed",
                    preview.plan.rejections,
                    file: path
                )
            }
            try await self.beginChange(request, preview: preview)
        } catch {
            self.cluster.logEvent(self.cluster.style.yellow("warning: ") + error.message)
        }
    }
}
