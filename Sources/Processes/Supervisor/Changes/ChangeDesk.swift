import ClusterProcesses
import CommandKit
import ControlAPI
import Dashboard
import EventLoop
import Primitives
import Telemetry
import Topology

/// Accepts requests to change the cluster, and allows one change in progress at a time.
@MainLoop final class ChangeDesk {
    private let editor: MembershipEditor
    private var telemetry: Telemetry { self.editor.telemetry }
    private var processes: Processes { self.editor.processes }
    private var cluster: ClusterContext { self.editor.cluster }
    /// Recent changes, oldest first: a client may poll for one after the next has begun.
    private var changes: [ClusterChange] = []
    /// The change in progress, or else the last one.
    private var change: ClusterChange? { self.changes.last }

    private var heldUntil: UInt64 = 0

    private static let keptMax = 16
    /// How long an upgrade blocks changes after a step, in case its command was interrupted.
    private static let holding: Nanoseconds = .seconds(3)

    init(of editor: MembershipEditor) { self.editor = editor }

    /// The status of the latest change; nil if there has been none since startup.
    var latest: ChangeStatus? { self.change?.status }

    /// Returns the change with an ID, or else the latest.
    func status(of id: String?) throws(APIError) -> ChangeStatus? {
        guard let id else { return self.latest }
        if let change = self.changes.first(where: { "\($0.id)" == id }) { return change.status }
        throw APIError(404, "unknown change \(id): the cluster may have restarted since it began")
    }

    /// The title of the change in progress.
    var underWay: String? { self.change.flatMap { $0.isOver ? nil : $0.title } }

    /// Blocks or unblocks changes between two steps of an upgrade.
    func hold(_ isHeld: Bool) { self.heldUntil = isHeld ? self.cluster.loop.now + Self.holding : 0 }

    /// Returns a request's plan, and starts it unless it is a dry run or is rejected.
    func submit(_ spec: ChangeSpec, isTrial: Bool) async throws(APIError) -> ChangePlan {
        guard self.cluster.phase == .ready, !self.cluster.isStopping else {
            throw APIError(
                409,
                "the cluster is starting or stopping",
                hint: "Try again when it is ready: atoll status"
            )
        }
        var plan: ChangePlan
        do throws(ClusterError) {
            let request = try ChangeRequest(spec, self.cluster.options)
            await self.cluster.changeTurn.enter()
            defer { self.cluster.changeTurn.leave() }
            let trial = await ChangeTrial(request, in: self.telemetry)
            plan = trial.report
            if !isTrial {
                // Report a running change first: the refusals may not apply once it has finished.
                if !trial.plan.differences.isEmpty { try self.checkIsFree(for: request) }
                if trial.plan.refusals.isEmpty { try await self.begin(request, trial) }
            }
            if self.underWay != nil, plan.refusals.isEmpty { plan.change = self.latest }
        } catch {
            throw APIError(409, error.message, hint: error.hint)
        }
        guard !isTrial, let refusal = plan.refusals.first else { return plan }
        throw APIError(409, refusal.reason, details: plan)
    }

    /// Rejects a concurrent request, unless the change is blocked or it removes a joining node.
    private func checkIsFree(for request: ChangeRequest) throws(ClusterError) {
        guard self.cluster.loop.now >= self.heldUntil else {
            throw ClusterError(
                "an upgrade is in progress",
                hint: "Try again when it has finished: atoll status"
            )
        }
        guard let change = self.change, !change.isOver, !change.isBlocked else { return }
        if case .remove(let name, false) = request, let id = self.cluster.charter.id(ofNode: name),
            self.cluster.charter.nodes[id].standing == .joining
        {
            return
        }
        throw ClusterError(
            "another change is in progress: \(change.title)",
            hint: "Wait for it to finish: atoll cluster wait"
        )
    }

    private func begin(_ request: ChangeRequest, _ trial: ChangeTrial) async throws(ClusterError) {
        guard !trial.plan.differences.isEmpty else {
            // The file's text or path may differ even though the plan is empty.
            guard request.file != nil else { return }
            return try await self.editor.adopt(trial.plan.charter, file: request.file)
        }
        let next = ClusterChange(
            (self.change?.id ?? 0) + 1,
            request.title,
            isResumed: false,
            of: self.editor
        )
        let calledBack = zip(self.cluster.charter.nodes, trial.plan.charter.nodes).filter {
            $0.standing == .joining && !$1.stays
        }.map(\.0.name)
        try await self.editor.adopt(trial.plan.charter, file: request.file)
        let parts = trial.plan.differences.map { request.file == nil ? $0.steps : $0.subject }
        self.cluster.note("\(request.title): " + NameList.text(parts, max: 4), .node)
        if let change = self.change, change.state == .underWay {
            change.calledBack += calledBack
            return change.add(trial.accounts, title: request.title)
        }
        self.run(next, trial.accounts)
    }

    private func run(_ change: ClusterChange, _ accounts: [RingAccount]) {
        change.add(accounts)
        self.changes = self.changes.suffix(Self.keptMax - 1) + [change]
        MainLoop.start { await change.run() }
    }

    // MARK: Startup

    /// Resumes the change that the charter records, and applies node edits in the topology file.
    func resume() async {
        await self.cluster.changeTurn.enter()
        defer { self.cluster.changeTurn.leave() }
        let request = ChangeRequest.file(
            self.cluster.file,
            text: self.cluster.membership.fileText,
            .edited,
            givesReplicas: true
        )
        if self.cluster.charter.isChanging { await self.takeOver() }
        if self.cluster.regionNames.contains(where: {
            self.cluster.file.region(named: $0) != nil
                && self.cluster.charter.isEdited($0, in: self.cluster.file)
        }) {
            await self.beginEdits(request)
        }
        if self.underWay != nil {
            self.cluster.say(
                "  the change continues in the background; to follow it: atoll cluster wait"
            )
        }
        for mismatch in self.cluster.charter.mismatches(with: self.cluster.file) {
            guard let region = mismatch.region,
                !self.cluster.charter.isEdited(region, in: self.cluster.file)
            else { continue }
            self.cluster.say(
                "  \(mismatch.key): keeping \(mismatch.made) from the last run, although the file "
                    + "specifies \(mismatch.asked); see: atoll cluster plan"
            )
        }
    }

    private func takeOver() async {
        let charter = self.cluster.charter
        let moving = charter.nodes.filter { $0.standing == .joining || $0.standing == .leaving }
        var accounts: [RingAccount] = []
        for rank in Set(moving.map(\.rank)).sorted() {
            let region = charter.regions[rank].name
            let report = await RingReport(of: region, in: self.processes, withGroups: true)
            accounts.append(RingAccount(region, report, charter))
        }
        let steps =
            moving.map { $0.name + ($0.stays ? " joins" : " leaves") }
            + charter.regions.filter { $0.standing == .leaving }.map { "\($0.name) leaves" }
            + charter.regions.filter { $0.standing == .new || !$0.awaitedTables.isEmpty }
            .map { "\($0.name) joins" }
        let title = steps.joined(separator: ", ")
        self.cluster.note("in progress: " + title, .node)
        self.run(ClusterChange(1, title, isResumed: !moving.isEmpty, of: self.editor), accounts)
    }

    private func beginEdits(_ request: ChangeRequest) async {
        let trial = await ChangeTrial(request, in: self.telemetry)
        do throws(ClusterError) {
            guard trial.plan.refusals.isEmpty else {
                let path = self.cluster.file.path
                throw ClusterError("the nodes were not changed", trial.plan.refusals, file: path)
            }
            try await self.begin(request, trial)
        } catch {
            self.cluster.note(self.cluster.style.yellow("warning: ") + error.message)
        }
    }
}
