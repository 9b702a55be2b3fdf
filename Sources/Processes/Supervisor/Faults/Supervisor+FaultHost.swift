import CommandKit
import Dashboard
import EventLoop
import JSON
import Primitives
import Topology

/// Executes the fault scheduler's plan on the cluster's processes.
extension Supervisor: FaultHost {
    var processIDs: [Int32?] { self.nodes.map(\.pid) }

    func arguments(_ request: JSONValue) -> FaultArguments {
        FaultArguments(topology: self.topology, dax: self.dax.clusters.map(\.plan), json: request)
    }

    func prepare(_ fault: any Fault) async throws(FaultError) -> FaultPreparation {
        try await fault.checkNames(in: self)
        return try await fault.wipe?.prepare(in: self) ?? FaultPreparation()
    }

    func check(_ fault: any Fault) throws(FaultError) { try fault.check(in: self) }

    func collectCounters(before fault: any Fault) async {
        guard fault.stopsProcesses else { return }
        await self.changes.look()
        await self.dax.look(at: self.dax.clusters)
        if !fault.lasts { await self.usage.collect() }
    }

    func probes(of fault: any Fault, _ change: PlanChange) -> [Probe] {
        fault.probes(change, in: self)
    }

    func signal(_ scope: FaultScope) {
        for index in scope.killed.union(scope.stopped) {
            let (node, effect) = (self.nodes[index], self.plan.process(of: index))
            if effect == .killed { node.sendKill() } else { node.setStopped(effect == .stopped) }
            if scope.killed.contains(index) { node.isDueToStart = effect != .killed }
        }
        for index in scope.wipe?.nodes ?? [] { self.nodes[index].isBeingWiped = true }
        guard !scope.dax.isEmpty else { return }
        for node in self.dax.nodes where scope.dax.contains(where: { $0.covers(node.node) }) {
            node.wake()
        }
        self.dax.settle()
    }

    func deliver(_ scope: FaultScope) async -> [String] {
        let nodes = self.nodes.filter {
            scope.nodes.contains($0.index) || scope.replicating.contains(Int($0.node.region.rank))
        }
        // A node that is still starting cannot confirm anything yet, and does not serve either.
        let listening = Set(nodes.filter(\.isListening).map(\.index))
        let starting = Set(nodes.map(\.index)).subtracting(listening)
        if !starting.isEmpty {
            MainLoop.start { await self.settings.sendChanges(toNodes: starting) }
        }
        let signaled = scope.killed.union(scope.stopped).sorted().filter {
            !self.nodes[$0].isDueToStart && self.nodes[$0].agent?.contact != .gone
        }
        let problems = await self.settings.sendChanges(
            toNodes: listening,
            endpoints: scope.endpoints
        )
        return problems + (await self.hosts?.tell(signaled) ?? [])
    }

    func finishKills(_ scope: FaultScope) async throws(FaultError) {
        defer { for index in scope.wipe?.nodes ?? [] { self.nodes[index].isBeingWiped = false } }
        for index in scope.killed { await self.nodes[index].awaitPendingExit() }
        if !scope.dax.isEmpty { await self.dax.waitForEnds() }
        if !scope.killed.isEmpty { self.saveState() }
        try await scope.wipe?.erase(in: self)
    }

    func recover(_ scope: FaultScope, untilReady: Bool) async throws(FaultError) {
        let resumed = scope.stopped.sorted().filter { self.plan.process(of: $0) == nil }
        let starting = resumed.filter { self.nodes[$0].condition == .starting }
        // The plan may have changed while they were frozen.
        await self.settings.sendChanges(toNodes: Set(resumed))
        try await self.awaitStart(of: starting)
        try await self.startWithRetries(scope.killed.sorted(), untilReady: untilReady)
        for region in scope.endpoints where scope.hasProcesses {
            await self.waitUntilReached(region)
        }
    }

    func record(_ event: FaultEvent, of active: ActiveFault) async {
        let title = active.fault.title
        switch event {
        case .started(let occurrence):
            let (text, time) = ("\(occurrence.name): \(title)", occurrence.startedAt)
            // A fault that repeats for hours must not fill the log.
            if occurrence.number == 1 { self.note("fault \(text)", at: time, .fault, of: active) }
            await self.remark("fault", text, at: time)
        case .ended(let occurrence):
            await self.remark("heal", "\(occurrence.name): \(title)", at: occurrence.endedAt)
        case .failed(let text): self.note(self.style.red("error: ") + text)
        case .finished where active.end == .withoutEffect:
            let text = "\(active.name) did not take effect and was rolled back: \(title)"
            if active.first.isRecorded { self.note(text, .heal, of: active) }
            await self.remark("note", text)
        case .finished where active.end == .removed:
            self.note("\(active.name) ended: its target has left the cluster", .heal, of: active)
        case .finished:
            guard active.isListed, active.end != .restarted else { return }
            let text = "healed \(active.name): \(title) (\(Self.activity(of: active)))"
            self.note(text, .heal, of: active)
        }
    }

    /// Describes how long, or how often, a fault was active.
    private static func activity(of active: ActiveFault) -> String {
        let last = active.occurrence
        guard active.schedule.repeats else {
            let length = (last.endedAt ?? last.startedAt) - last.startedAt
            return "active for \(Figures.duration(length))"
        }
        let skipped = active.skipped == 0 ? "" : "; \(active.skipped) skipped as too late"
        return Figures.count(last.number - active.skipped, "occurrence") + skipped
    }
}
