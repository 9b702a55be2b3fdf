import ClusterProcesses
import CommandKit
import ControlAPI
import Dashboard
public import FaultModel
import Primitives
import Telemetry
import Topology

/// Executes the fault scheduler's plan on the cluster's processes.
extension FaultController: FaultHost {
    var processIDs: [Int32?] { self.processes.nodes.map(\.pid) }

    public var isStopping: Bool { self.cluster.isStopping }
    public var targets: FaultTargets {
        FaultTargets(self.cluster.topology, dax: self.processes.dax.clusters.map(\.plan))
    }

    func node(for leader: FaultSpec.Leader) async throws(FaultError) -> Int {
        try await LeaderLookup(leader: leader, processes: self.processes).node()
    }

    public func prepare(_ fault: Fault) async throws(FaultError) -> FaultPreparation {
        try await FaultPreconditions(fault: fault, telemetry: self.telemetry).prepare()
    }

    public func check(_ fault: Fault) throws(FaultError) {
        try FaultPreconditions(fault: fault, telemetry: self.telemetry).check()
    }

    public func updateTimeline(_ occurrence: FaultOccurrence, of fault: ActiveFault) {
        self.observer(occurrence, fault)
    }

    func collectCounters(before fault: Fault) async {
        guard fault.stopsProcesses else { return }
        await self.telemetry.changes.poll()
        await self.processes.dax.poll(self.processes.dax.clusters)
        if !fault.hasDuration { await self.telemetry.usage.collect() }
    }

    public func probes(of fault: Fault, _ change: PlanChange) -> [Probe] {
        self.probes.probes(of: fault, change, self.settings)
    }

    public func signalProcesses(_ scope: FaultScope) {
        for index in scope.killed.union(scope.stopped) {
            let (node, effect) = (self.processes.nodes[index], self.plan.process(of: index))
            if effect == .killed { node.sendKill() } else { node.setStopped(effect == .stopped) }
            if scope.killed.contains(index) { node.isDueToStart = effect != .killed }
        }
        for index in scope.wiped { self.processes.nodes[index].isBeingWiped = true }
        guard !scope.dax.isEmpty else { return }
        for node in self.processes.dax.nodes
        where scope.dax.contains(where: { $0.covers(node.node) }) {
            node.cancelBackoff()
        }
        self.processes.dax.reconcile()
    }

    func sendPlan(_ scope: FaultScope) async -> [String] {
        let nodes = self.processes.nodes.filter {
            scope.nodes.contains($0.index) || scope.regions.contains(Int($0.node.region.rank))
        }
        // A node that is still starting cannot confirm anything yet, and does not serve either.
        let listening = Set(nodes.filter(\.isListening).map(\.index))
        let starting = Set(nodes.map(\.index)).subtracting(listening)
        if !starting.isEmpty {
            MainLoop.start { await self.settings.sendChanges(toNodes: starting) }
        }
        let signaled = scope.killed.union(scope.stopped).sorted().filter {
            !self.processes.nodes[$0].isDueToStart
                && self.processes.nodes[$0].agent?.contact != .gone
        }
        let problems = await self.settings.sendChanges(
            toNodes: listening,
            endpoints: scope.endpoints,
            gatewayRules: scope.hasGatewayRule
        )
        return problems + (await self.processes.hosts?.sendCommand(to: signaled) ?? [])
    }

    func finishKills(_ scope: FaultScope) async throws(FaultError) {
        defer { for index in scope.wiped { self.processes.nodes[index].isBeingWiped = false } }
        for index in scope.killed { await self.processes.nodes[index].awaitPendingExit() }
        if !scope.dax.isEmpty { await self.processes.dax.waitForExits() }
        if !scope.killed.isEmpty { self.processes.saveState() }
        if !scope.wiped.isEmpty { try await self.erase(scope.wiped) }
    }

    /// Erases the disks of nodes that do not run.
    private func erase(_ nodes: [Int]) async throws(FaultError) {
        try await self.processes.hosts?.erase(nodes)
        let directory = self.cluster.directory
        do throws(FileError) {
            for node in nodes.map({ self.processes.nodes[$0] }) where self.processes.hosts == nil {
                node.markErased()
                try directory.discard(directory.dataDirectory(node.name))
            }
        } catch {
            throw FaultError(error.description)
        }
        MainLoop.start { await self.telemetry.monitorRebuilds(of: nodes) }
    }

    func recoverNodes(_ scope: FaultScope, untilReady: Bool) async throws(FaultError) {
        let resumed = scope.stopped.sorted().filter { self.plan.process(of: $0) == nil }
        let starting = resumed.filter { self.processes.nodes[$0].condition == .starting }
        // The plan may have changed while they were frozen.
        await self.settings.sendChanges(toNodes: Set(resumed))
        try await self.starter.awaitStart(of: starting)
        try await self.starter.startWithRetries(scope.killed.sorted(), untilReady: untilReady)
        for region in scope.endpoints where scope.hasProcesses {
            await self.starter.waitUntilReached(region)
        }
    }

    public func record(_ event: FaultEvent, of active: ActiveFault) async {
        let title = active.fault.title
        switch event {
        case .started(let occurrence):
            let (text, time) = ("\(occurrence.name): \(title)", occurrence.startedAt)
            // A fault that repeats for hours must not fill the log.
            if occurrence.number == 1 {
                self.cluster.logEvent("fault \(text)", at: time, .fault, of: active.name)
            }
            await self.processes.annotateHistory(kind: "fault", text: text, at: time)
        case .ended(let occurrence):
            await self.processes.annotateHistory(
                kind: "heal",
                text: "\(occurrence.name): \(title)",
                at: occurrence.endedAt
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
            let text = "healed \(active.name): \(title) (\(Self.activity(of: active)))"
            self.cluster.logEvent(text, .heal, of: active.name)
        }
    }

    /// Describes how long, or how often, a fault was active.
    private static func activity(of active: ActiveFault) -> String {
        let last = active.occurrence
        guard active.schedule.repeats else {
            let length = (last.endedAt ?? last.startedAt) - last.startedAt
            return "active for \(DisplayFormat.duration(length))"
        }
        let skipped = active.skipped == 0 ? "" : "; \(active.skipped) skipped as too late"
        return DisplayFormat.count(last.number - active.skipped, "occurrence") + skipped
    }
}
