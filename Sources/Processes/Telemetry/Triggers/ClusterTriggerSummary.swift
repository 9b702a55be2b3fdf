import ClusterFiles
import ClusterProcesses
public import ControlAPI

/// Merges the trigger reports of all nodes.
///
/// Each partition's leader reads its part of a stream. A leaderless partition is not read, and the
/// trigger's lag in it is unknown.
public struct ClusterTriggerSummary {
    public struct Trigger {
        public var region: String
        public var definition: NodeAPI.Trigger
        /// The progress in each partition, by ID.
        public var readers: [UInt64: NodeAPI.TriggerReaderProgress] = [:]

        /// Whether the trigger is disabled or every partition has reported.
        public var isComplete: Bool {
            !self.definition.enabled || self.partitionsRead >= self.definition.partitions
        }

        /// The number of current readers; an isolated leader may have a better-informed successor.
        var partitionsRead: Int { self.readers.values.count(where: \.isCurrent) }

        /// Sums a counter; nil without readers, as for a disabled trigger.
        public func sumOverPartitions(_ count: (NodeAPI.TriggerReaderProgress) -> UInt64) -> UInt64?
        {
            self.readers.isEmpty ? nil : self.readers.values.reduce(0) { $0 + count($1) }
        }

        public var oldestAge: UInt64? { self.readers.values.compactMap(\.oldestAgeNs).max() }
        public var failures: Int? { self.readers.values.map(\.failures).max() }

        /// The last error of the partition with the most consecutive failures.
        public var lastError: String? {
            self.readers.values.filter { $0.lastError != nil }.max { $0.failures < $1.failures }?
                .lastError
        }

        fileprivate func makeReport(command: String?, adding earlier: TriggerTotals.Counts)
            -> SupervisorAPI.Trigger
        {
            let (own, readers) = (self.definition, self.readers.values)
            var entry = SupervisorAPI.Trigger()
            (entry.id, entry.region, entry.table) = (own.id, self.region, own.table)
            (entry.function, entry.command, entry.known) = (own.function, command, self.isComplete)
            (entry.enabled, entry.ended, entry.deleted) = (own.enabled, own.ended, own.deleted)
            (entry.partitions, entry.partitionsRead) = (own.partitions, self.partitionsRead)
            entry.partitionsCutOff = readers.count - self.partitionsRead
            (entry.oldestAgeNs, entry.failures) = (self.oldestAge, self.failures)
            entry.callingNs = readers.compactMap(\.callingNs).max()
            entry.behind = readers.contains(where: \.isBehind)
            entry.missed = earlier.hasMissed || readers.contains(where: \.hasMissed)
            entry.waiting = self.sumOverPartitions { UInt64(clamping: $0.waiting) }
            entry.taken = self.sumOverPartitions(\.taken).map { $0 &+ earlier.taken }
            entry.abandoned = self.sumOverPartitions(\.abandoned).map { $0 &+ earlier.abandoned }
            entry.skipped = self.sumOverPartitions(\.skipped).map { $0 &+ earlier.skipped }
            entry.failedCalls = self.sumOverPartitions(\.failedCalls).map {
                $0 &+ earlier.failedCalls
            }
            (entry.lastError, entry.warnings) = (self.lastError, own.warnings)
            entry.reportError = readers.compactMap(\.reportError).min()
            return entry
        }
    }

    private var triggers: [String: Trigger] = [:]

    /// Adds the triggers that a region has defined.
    public mutating func add(definitions triggers: [NodeAPI.Trigger], of region: String) {
        for entry in triggers where self.triggers[entry.id] == nil {
            self.triggers[entry.id] = Trigger(region: region, definition: entry)
        }
    }

    /// Adds the progress of known triggers in some partitions.
    public mutating func addReaderProgress(_ readers: [NodeAPI.TriggerReaderProgress]) {
        // A leader that is cut off still reports its old state.
        for reader in readers
        where self.triggers[reader.id]?.readers[reader.partition]?.isCurrent != true {
            self.triggers[reader.id]?.readers[reader.partition] = reader
        }
    }

    /// The triggers, sorted by table, region and ID.
    public var sorted: [Trigger] {
        self.triggers.values.sorted {
            ($0.definition.table, $0.region, $0.definition.id) < (
                $1.definition.table, $1.region, $1.definition.id
            )
        }
    }
}

extension Telemetry {
    public func reportTriggers() async -> SupervisorAPI.TriggerList {
        let responses = await self.processes.pollNodes(NodeAPI.triggers)
        var (summary, report) = (ClusterTriggerSummary(), SupervisorAPI.TriggerList())
        let responders = zip(self.processes.nodes, responses).compactMap { node, response in
            response.map { (region: node.region, response: $0, version: $0.catalogVersion) }
        }
        // Only the latest catalog counts, because a node that is cut off still lists removed ones.
        for node in responders
        where !responders.contains(where: { $0.region == node.region && $0.version > node.version })
        {
            summary.add(definitions: node.response.triggers, of: node.region)
        }
        for node in responders {
            summary.addReaderProgress(node.response.readers)
            for var call in node.response.calls {
                call.region = node.region
                report.calls.append(call)
            }
        }
        // An unresponsive region keeps the triggers that it last reported.
        let silent = self.unresponsiveRegions(in: responses)
        for region in self.replication.summary.regionStates where silent.contains(region.name) {
            summary.add(definitions: region.triggers, of: region.name)
        }
        let functions = TriggerFunctionStore(self.cluster.directory)
        report.triggers = summary.sorted.map {
            $0.makeReport(
                command: functions.definition(of: $0.definition.function)?.text,
                adding: self.totals.triggers.counts(missingFrom: $0)
            )
        }
        report.calls.sort { $0.atNs < $1.atNs }
        return report
    }
}
