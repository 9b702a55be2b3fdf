public import History
public import Primitives

/// A readable description of one run: its cluster, then its requests and faults in time order.
///
/// It suits small runs. If the failure names keys, it covers only those, and shows when their
/// writes reached other regions.
public struct FailedRunDescription {
    private let scenario: Scenario
    private let history: History
    private let linesMax: Int
    private let end: HistoryTime
    /// The line of each operation in flight.
    private var open: [UInt64: (line: Int, began: HistoryTime, isRead: Bool)] = [:]
    private var events: [String] = []
    /// The keys and writes that the failure involves.
    private let keys: Set<InternedKey>
    private let writes: Set<InternedWriteID>
    /// The last of the events that shows one of those writes; later ones are irrelevant.
    private var lastRelevant: Int?
    /// Operations on other keys.
    private var others = 0
    /// The versions that each region has received from other regions.
    private var replicated: [RegionRank: [HistoryTimestamp]] = [:]

    /// Describes the events that explain `failure`.
    ///
    /// Events that begin after `end` are omitted, and only the last `linesMax` lines are kept.
    public init(
        _ scenario: Scenario,
        _ history: History,
        of failure: SimulationFailure? = nil,
        until end: Instant? = nil,
        linesMax: Int = 100
    ) {
        self.scenario = scenario
        self.history = history
        self.end = end?.nanoseconds ?? .max
        self.linesMax = linesMax
        let subjects = failure.map { FailureSubjects(of: $0, in: history, nodeNames: []) }
        self.keys = subjects?.keys ?? []
        self.writes = subjects?.writes ?? []
        for event in history.events { self.addEvent(event) }
    }

    public var lines: [String] {
        var lines = self.cluster
        let events = self.lastRelevant.map { self.events[...$0] } ?? self.events[...]
        let left = events.count - self.linesMax
        if left > 0 { lines.append("  (\(left) earlier lines omitted)") }
        lines += events.suffix(self.linesMax)
        guard self.others > 0 else { return lines }
        return lines + ["  (and \(self.others) operations on other keys)"]
    }

    // MARK: The cluster

    private var cluster: [String] {
        let plan = self.scenario.plan
        let names = plan.regions.map { "\($0.name) (\($0.nodes) nodes)" }
        var lines = ["  cluster    " + names.joined(separator: ", ")]
        lines.append(
            "  settings   \(plan.partitionsPerTable) partitions, "
                + "\(plan.usesHybridClocks ? "hybrid" : "wall") timestamps, durability "
                + "\(plan.durability.rawValue), logs keep \(self.scenario.logRetained) "
                + "entries for followers"
        )
        if plan.isImmediate {
            lines.append("  mode       immediate")
        } else if self.scenario.batchingThreshold != Scenario.defaultBatchingThreshold {
            lines.append("  mode       batching threshold \(self.scenario.batchingThreshold)")
        }
        for from in plan.regions.indices {
            for to in plan.regions.indices where from < to {
                let latencies = [plan.links[from][to], plan.links[to][from]].map {
                    Self.formatMilliseconds($0.latency)
                }
                lines.append(
                    "  link       \(plan.regions[from].name) > \(plan.regions[to].name) "
                        + "\(latencies[0]), back \(latencies[1])"
                )
            }
        }
        for (name, clock) in zip(plan.nodeNames, plan.clocks) where clock != .init() {
            lines.append("  clock      \(name) \(clock.offset / 1_000_000) ms, \(clock.drift) ppm")
        }
        if let pause = self.scenario.repartitions?.pause {
            lines.append(
                "  partitions are split and merged, every \(Self.formatMilliseconds(pause))"
            )
        }
        if let capacity = self.scenario.capacity { lines.append("  capacity   \(capacity.text)") }
        if let backups = self.scenario.backups {
            lines.append(
                "  backups    are made and restored; \(backups.failedPercent) % of appends fail"
            )
        }
        for cache in self.scenario.caches?.clusters ?? [] {
            lines.append(
                "  cache      \(plan.regions[cache.region].name), \(cache.nodes) nodes, "
                    + "\(cache.bytesMax) bytes, "
                    + "items \(Self.formatMilliseconds(cache.itemLifetime)), "
                    + "pages \(Self.formatMilliseconds(cache.pageLifetime))"
            )
        }
        let table = self.scenario.workload.table
        if !table.isPlain {
            var parts = table.indexes.map { "index \($0.kind.rawValue)" }
            if let expiry = table.timeToLive {
                parts.append("items expire, swept every \(Self.formatMilliseconds(expiry.period))")
            }
            lines.append("  table      " + parts.joined(separator: ", "))
        }
        return lines
    }

    private static func formatMilliseconds(_ span: Nanoseconds) -> String {
        let tenths = (span + 50_000) / 100_000
        return tenths % 10 == 0 ? "\(tenths / 10) ms" : "\(tenths / 10).\(tenths % 10) ms"
    }

    // MARK: Events

    private mutating func addEvent(_ event: HistoryEvent) {
        let names = self.history.names
        switch event {
        case .fault(let note): self.addLine(at: note.time, "FAULT " + names.displayName(note.text))
        case .heal(let note): self.addLine(at: note.time, "heal  " + names.displayName(note.text))
        case .invoke(let invocation):
            guard invocation.time <= self.end else { return }
            guard self.isRelevantKey(invocation.key) else {
                self.others += 1
                return
            }
            let isRead = !invocation.operation.isWrite
            self.open[invocation.id] = (self.events.count, invocation.time, isRead)
            var writes = [invocation.write]
            if case .previous(let write) = invocation.condition { writes.append(write) }
            self.addLine(at: invocation.time, self.describeInvocation(invocation), showing: writes)
        case .ok(let done):
            var text = self.open[done.id]?.isRead == true ? self.describeValue(done.write) : "ok"
            if done.previous != .unknown {
                text += ", replaced \(self.describeValue(done.previous))"
            }
            let writes = [done.write.name, done.previous.name]
            self.appendOutcome(for: done.id, at: done.time, text, showing: writes)
        case .fail(let rejection):
            var text = names.displayName(rejection.error)
            if rejection.previous != .unknown {
                text += ", saw \(self.describeValue(rejection.previous))"
            }
            let writes = [rejection.previous.name]
            self.appendOutcome(for: rejection.id, at: rejection.time, text, showing: writes)
        case .info(let info):
            self.appendOutcome(
                for: info.id,
                at: info.time,
                "unknown: \(names.displayName(info.error))"
            )
        case .apply(let record): self.addReplicatedWrite(record)
        case .responseDropped, .abandoned, .pageRequest, .row, .page, .table, .disassociate,
            .replicaDeletion, .regions,
            .delivery, .final, .settled,
            .note:
            break
        }
    }

    private func isRelevantKey(_ key: InternedKey) -> Bool {
        self.keys.isEmpty || self.keys.contains(key)
    }

    /// Adds a line when a region's first replica receives another region's write.
    private mutating func addReplicatedWrite(_ record: ReplicaApplyEvent) {
        guard self.keys.contains(record.key), record.timestamp.region != record.region,
            self.replicated[record.region]?.contains(record.timestamp) != true
        else { return }
        self.replicated[record.region, default: []].append(record.timestamp)
        let names = self.history.names
        let what = record.isDelete ? "a delete" : self.describeValue(record.write)
        self.addLine(
            at: record.time,
            "\(names.displayName(region: record.region)) has \(names.displayName(record.key)) from "
                + "\(names.displayName(region: record.timestamp.region)): \(what), "
                + record.decision.rawValue,
            showing: [record.write.name]
        )
    }

    private mutating func addLine(
        at time: HistoryTime?,
        _ text: String,
        showing writes: [InternedWriteID?] = []
    ) {
        guard time ?? 0 <= self.end else { return }
        let since = (time ?? 0) - min(time ?? 0, SimulatedCluster.start.nanoseconds)
        self.events.append(TraceLine.formatSeconds(since) + "  " + text)
        self.noteRelevance(ofEvent: self.events.count - 1, showing: writes)
    }

    private mutating func appendOutcome(
        for id: UInt64,
        at time: HistoryTime,
        _ text: String,
        showing writes: [InternedWriteID?] = []
    ) {
        guard let (line, began, _) = self.open.removeValue(forKey: id) else { return }
        self.events[line] += " → \(text) (\(Self.formatMilliseconds(time - began)))"
        self.noteRelevance(ofEvent: line, showing: writes)
    }

    private mutating func noteRelevance(ofEvent index: Int, showing writes: [InternedWriteID?]) {
        guard !self.writes.isDisjoint(with: writes.compactMap { $0 }) else { return }
        self.lastRelevant = max(self.lastRelevant ?? index, index)
    }

    private func describeInvocation(_ invocation: OperationInvocation) -> String {
        let names = self.history.names
        let region = names.displayName(region: invocation.region)
        let isSweep = invocation.client >= SimulatedClients.firstTTLClientID
        var text = isSweep ? "\(region) expiry: " : "\(region) client \(invocation.client): "
        if invocation.isConsistent { text += "strong " }
        text += "\(invocation.operation.rawValue) \(names.displayName(invocation.key))"
        if let write = invocation.write { text += " as \(names.displayName(write))" }
        switch invocation.condition {
        case .none: break
        case .previous(let write): text += " if it is \(names.displayName(write))"
        case .exists(true): text += " if it exists"
        case .exists(false): text += " if it does not exist"
        }
        return text
    }

    private func describeValue(_ observed: ObservedValue) -> String {
        switch observed {
        case .unknown: "not recorded"
        case .nothing: "no item"
        case .write(let write): self.history.names.displayName(write)
        }
    }
}
