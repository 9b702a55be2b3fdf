import CommandKit
import ControlAPI
import UserText

/// Injects and heals faults, and delivers the changes that they let through.
extension ScriptPlayer {
    func isDown(_ region: Int) -> Bool {
        self.faults.contains { $0.isDown && $0.region == region }
    }

    func isCut(_ one: Int, _ other: Int) -> Bool {
        self.faults.contains {
            $0.region == one && $0.cutOff.contains(other)
                || $0.region == other && $0.cutOff.contains(one)
        }
    }

    func inject(_ fault: DemoScript.Fault) async throws(ClusterError) -> [String] {
        var fault = fault
        fault.text = try await self.backend.inject(fault)
        self.faults.append(fault)
        let words = fault.text.split(separator: " ").filter {
            !$0.hasPrefix("--") && $0 != self.script.regions[fault.region]
        }
        var event = DiagramEvent(.fault, region: fault.region, label: words.joined(separator: " "))
        event.cutOff = fault.isDown ? [] : fault.cutOff
        self.tracker.events.append(event)
        return ["atoll fault \(fault.text)"]
    }

    func heal() async throws(ClusterError) -> [String] {
        try await self.backend.healFaults()
        self.faults = []
        self.tracker.events.append(DiagramEvent(.heal, region: 0))
        return ["healed the faults"]
    }

    func deliver(_ delivery: DemoScript.Delivery) async throws(ClusterError) -> [String] {
        let pending = self.script.hasDeliveries ? try await self.listPendingChanges() : []
        let describe = { self.values.describe($0, regions: self.script.regions) }
        let selected = pending.filter { change in
            [nil, change.version.region].contains(delivery.source)
                && [nil, change.destination].contains(delivery.destination)
                && [nil, change.version.request].contains(delivery.request)
                && [nil, self.values.describe(key: change.version.key)].contains(delivery.key)
        }
        if selected.isEmpty, !pending.isEmpty {
            let choices = pending.map(describe).joined(separator: ", or ")
            throw ClusterError(
                "no pending change matches this step",
                hint: "It could " + TextEscaper.escapeForTerminal(choices, max: 400)
            )
        }
        var log: [String] = []
        for change in selected {
            guard !self.isCut(change.version.region, change.destination) else {
                log.append("cannot \(describe(change)) until the heal")
                continue
            }
            let isDelivered = try await self.tracker.deliver(change)
            log.append(
                isDelivered ? describe(change) : "cannot \(describe(change)) without a leader"
            )
        }
        if delivery == DemoScript.Delivery() { log += try await self.deliverWithinRegions() }
        return log.isEmpty ? ["no change is pending"] : log
    }

    private func listPendingChanges() async throws(ClusterError) -> [ReplicaState.Change] {
        // A write can be committed although its client has had no response, or an error.
        for region in self.script.regions.indices where !self.isDown(region) {
            let writers = self.exchanges.keys.filter {
                self.script.requests[$0].region == region && !self.script.requests[$0].isRead
            }
            guard self.script.isSimulated, let last = writers.max() else { continue }
            try await self.tracker.collectWrites(of: last, isRegionUp: true, drawsResult: false)
        }
        // A key's number depends on when a view first saw it, so its name decides the order.
        let rank = { (change: ReplicaState.Change) in
            (
                change.version.request ?? 0, self.values.describe(key: change.version.key),
                change.version.time, change.destination
            )
        }
        return self.tracker.state.pending.sorted { rank($0) < rank($1) }
    }

    /// Delivers the changes that a fault holds back from an index or a stream.
    private func deliverWithinRegions() async throws(ClusterError) -> [String] {
        let kinds = self.faults.filter(\.pausesWithinRegion).map {
            $0.request.kind == .pauseIndex ? PendingChange.Kind.index : .stream
        }
        var log: [String] = []
        for region in self.script.regions.indices where !kinds.isEmpty && !self.isDown(region) {
            let changes = try await self.backend.pendingChanges(from: region)
            for change in changes where kinds.contains(change.kind) {
                try await self.backend.deliver([change.id], from: region)
                let key = self.values.describe(
                    key: self.values.internKey(of: change.key, in: change.table)
                )
                log.append("deliver \(key) to \(change.destination) in \(change.source)")
            }
        }
        return log
    }
}
