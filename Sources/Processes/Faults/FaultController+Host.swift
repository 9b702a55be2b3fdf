import ClusterProcesses
import CommandKit
import ControlAPI
import Dashboard
public import FaultModel
import History
import JSON
import Primitives
import Telemetry
import Topology

/// Executes the fault scheduler's plan on the cluster's processes.
extension FaultController: FaultExecutor {
    var processIDs: [Int32?] { self.processes.nodes.map(\.pid) }

    public var isStopping: Bool { self.cluster.isStopping }
    public var targets: FaultTargetResolver {
        var targets = FaultTargetResolver(
            self.cluster.topology,
            dax: self.processes.dax.clusters.map(\.plan)
        )
        targets.serviceCopies = self.processes.application.status?.copies.map(\.name) ?? []
        return targets
    }

    func findLeaderNode(for leader: FaultSpec.LeaderTarget) async throws(FaultError) -> Int {
        try await LeaderLookup(leader: leader, processes: self.processes).findLeaderNode()
    }

    public func prepareInjection(of fault: Fault) async throws(FaultError) -> PreFaultState {
        try await FaultPreconditions(fault: fault, telemetry: self.telemetry).prepareInjection()
    }

    public func checkPreconditions(of fault: Fault) throws(FaultError) {
        try FaultPreconditions(fault: fault, telemetry: self.telemetry).checkCanStart()
    }

    public func updateTimeline(_ occurrence: FaultOccurrence, of fault: ActiveFault) {
        for observer in self.observers { observer(occurrence, fault) }
    }

    func collectProcessMetrics(before fault: Fault) async {
        guard fault.stopsProcesses else { return }
        // Poll concurrently: a hung process delays each poll, and with it the fault.
        let isRestart = !fault.hasDuration
        async let usage: Void = self.telemetry.usage.collectUsageNow(includingHotKeys: isRestart)
        await self.telemetry.replication.poll()
        await self.processes.dax.pollNodes(of: self.processes.dax.clusters)
        await usage
    }

    public func makeProbes(for fault: Fault, change: FaultStartOrEnd) -> [FaultEffectProbe] {
        self.probes.makeProbes(for: fault, change: change, settings: self.settings)
    }

    public func signalProcesses(_ scope: FaultScope) {
        if scope.hasServices { self.processes.application.publishDesiredState() }
        for index in scope.killed.union(scope.stopped) {
            let (node, effect) = (self.processes.nodes[index], self.plan.processEffect(of: index))
            if effect == .killed { node.sendKill() } else { node.setFrozen(effect == .stopped) }
            if scope.killed.contains(index) { node.isDueToStart = effect != .killed }
        }
        for index in scope.wiped { self.processes.nodes[index].isBeingWiped = true }
        guard !scope.dax.isEmpty else { return }
        for node in self.processes.dax.nodes
        where scope.dax.contains(where: { $0.affects(node.node) }) {
            node.cancelBackoff()
        }
        self.processes.dax.reconcile()
    }

    func sendFaultPlan(_ scope: FaultScope) async -> [String] {
        let nodes = self.processes.nodes.filter {
            scope.nodes.contains($0.index) || scope.regions.contains(Int($0.node.region.rank))
        }
        // A node that is still starting cannot confirm anything yet, and does not serve either.
        let listening = Set(nodes.filter(\.isListening).map(\.index))
        let starting = Set(nodes.map(\.index)).subtracting(listening)
        if !starting.isEmpty {
            MainLoop.startTask { await self.settings.sendChanges(toNodes: starting) }
        }
        let signaled = scope.killed.union(scope.stopped).sorted().filter {
            !self.processes.nodes[$0].isDueToStart
                && self.processes.nodes[$0].agent?.contact != .gone
        }
        let application = self.processes.application
        async let linkProblems = application.links.sendChanges()
        var problems = await self.settings.sendChanges(
            toNodes: listening,
            endpoints: scope.endpoints,
            gatewayRules: scope.hasGatewayRule
        )
        problems += await self.processes.hosts?.sendCommand(to: signaled) ?? []
        problems += await linkProblems
        // The copies of a healed region start only now, when its endpoint serves.
        if scope.hasServices || !scope.endpoints.isEmpty, await !application.applyDesiredState() {
            problems.append("the experiment did not confirm the state of its services")
        }
        return problems
    }

    func awaitExitsAndWipeDisks(_ scope: FaultScope) async throws(FaultError) {
        defer { for index in scope.wiped { self.processes.nodes[index].isBeingWiped = false } }
        for index in scope.killed { await self.processes.nodes[index].awaitPendingExit() }
        if !scope.dax.isEmpty { await self.processes.dax.waitForExits() }
        if !scope.killed.isEmpty { self.processes.saveStateOrWarn() }
        if !scope.wiped.isEmpty { try await self.eraseDisks(of: scope.wiped) }
    }

    /// Erases the disks of nodes that do not run.
    private func eraseDisks(of nodes: [Int]) async throws(FaultError) {
        try await self.processes.hosts?.eraseNodeData(nodes)
        let directory = self.cluster.directory
        do throws(FileError) {
            for node in nodes.map({ self.processes.nodes[$0] }) where self.processes.hosts == nil {
                node.markDiskErased()
                try directory.removeAtomically(directory.dataDirectory(node.name))
            }
        } catch {
            throw FaultError(error.description)
        }
        MainLoop.startTask { await self.telemetry.monitorRebuilds(of: nodes) }
    }

    func recoverNodes(_ scope: FaultScope, untilReady: Bool) async throws(FaultError) {
        let resumed = scope.stopped.sorted().filter { self.plan.processEffect(of: $0) == nil }
        let starting = resumed.filter { self.processes.nodes[$0].condition == .starting }
        // The plan may have changed while they were frozen.
        await self.settings.sendChanges(toNodes: Set(resumed))
        try await self.starter.awaitStart(of: starting)
        try await self.starter.startWithRetries(scope.killed.sorted(), untilReady: untilReady)
        for region in scope.endpoints where scope.hasProcesses {
            await self.starter.waitUntilGatewayReaches(region)
        }
    }

    public func recordEvent(_ event: FaultEvent, of active: ActiveFault) async {
        let title = active.fault.title
        switch event {
        case .started(let occurrence):
            let (text, time) = ("\(occurrence.name): \(title)", occurrence.startedAt)
            // A fault that repeats for hours must not fill the log.
            if occurrence.number == 1 {
                self.cluster.logEvent("fault \(text)", at: time, .fault, of: active.name)
            }
            await self.processes.annotateHistory(
                kind: "fault",
                text: text,
                at: time,
                faultID: occurrence.name,
                injected: JSONValue(encoding: active.fault.recorded)
            )
        case .ended(let occurrence):
            await self.processes.annotateHistory(
                kind: "heal",
                text: "\(occurrence.name): \(title)",
                at: occurrence.endedAt,
                faultID: occurrence.name
            )
        case .failed(let text): self.cluster.logEvent(self.cluster.style.red("error: ") + text)
        case .finished where active.end == .withoutEffect:
            let text = "\(active.name) did not take effect and was rolled back: \(title)"
            if active.first.isRecorded { self.cluster.logEvent(text, .heal, of: active.name) }
            await self.processes.annotateHistory(kind: "note", text: text)
        case .finished where active.end == .removed:
            self.cluster.logEvent(
                "\(active.name) ended: its target has left the cluster",
                .heal,
                of: active.name
            )
        case .finished:
            if active.fault.rule != nil {
                self.endedRules = self.endedRules.suffix(Self.endedRulesMax - 1) + [active]
            }
            guard active.isListed, active.end != .restarted else { return }
            let text = "healed \(active.name): \(title) (\(Self.describeActiveTime(of: active)))"
            self.cluster.logEvent(text, .heal, of: active.name)
        }
    }

    /// Describes how long, or how often, a fault was active.
    private static func describeActiveTime(of active: ActiveFault) -> String {
        let last = active.occurrence
        guard active.schedule.repeats else {
            let length = (last.endedAt ?? last.startedAt) - last.startedAt
            return "active for \(DisplayFormat.duration(length))"
        }
        let skipped = active.skipped == 0 ? "" : "; \(active.skipped) skipped as too late"
        return DisplayFormat.pluralize(last.number - active.skipped, "occurrence") + skipped
    }
}
