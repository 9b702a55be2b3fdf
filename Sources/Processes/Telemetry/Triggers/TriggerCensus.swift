import ClusterFiles
import ClusterProcesses
import CommandKit
public import JSON

/// What all nodes together know of triggers.
///
/// Each partition's leader reads its part of a stream; a partition that nobody leads is read by
/// nobody, and how far its trigger is behind is not known.
public struct TriggerCensus {
    public struct Trigger {
        public var region: String
        public var table: String
        public var function: String
        public var isEnabled: Bool
        public var hasEnded: Bool
        var isOrphaned: Bool
        public var partitions: Int
        /// By partition.
        public var readers: [Int: JSONValue] = [:]

        /// Whether all is known that there is to know.
        public var isWhole: Bool { !self.isEnabled || self.partitionsRead >= self.partitions }

        /// A leader that is cut off may have a successor, who knows more.
        var partitionsRead: Int { self.readers.values.count(where: TriggerCensus.isCurrent) }

        public func sum(_ name: String) -> UInt64 {
            self.readers.values.reduce(0) { $0 + ($1[name]?.uint64 ?? 0) }
        }

        public func greatest(_ name: String) -> UInt64? {
            self.readers.values.compactMap { $0[name]?.uint64 }.max()
        }

        /// Of the partition whose function has failed most often in a row.
        public var lastError: String? {
            self.readers.values.filter { $0["lastError"]?.string != nil }
                .max { ($0["failures"]?.int ?? 0) < ($1["failures"]?.int ?? 0) }?["lastError"]?
                .string
        }
    }

    private var triggers: [String: Trigger] = [:]
    private var calls: [JSONValue] = []

    /// Takes in a node's readers and calls.
    public mutating func take(_ answer: JSONValue?, of region: String) {
        guard let answer else { return }
        self.take(readers: answer.list("readers"))
        self.calls += answer.list("calls").map { call in
            var call = call
            call["region"] = .string(region)
            return call
        }
    }

    /// Takes in which triggers a region has.
    public mutating func take(known triggers: [JSONValue], of region: String) {
        for entry in triggers {
            guard let id = entry["id"]?.string, self.triggers[id] == nil else { continue }
            self.triggers[id] = Trigger(
                region: region,
                table: entry["table"]?.string ?? "",
                function: entry["function"]?.string ?? "",
                isEnabled: entry["enabled"]?.bool ?? true,
                hasEnded: entry["ended"]?.bool ?? false,
                isOrphaned: entry["deleted"]?.bool ?? false,
                partitions: entry["partitions"]?.int ?? 0
            )
        }
    }

    /// Takes in how they stand in some partitions; which ones there are was told before.
    public mutating func take(readers: [JSONValue]) {
        for reader in readers {
            guard let id = reader["id"]?.string, let partition = reader["partition"]?.int else {
                continue
            }
            // A leader that is cut off still tells how it stood.
            if self.triggers[id]?.readers[partition].map(Self.isCurrent) == true { continue }
            self.triggers[id]?.readers[partition] = reader
        }
    }

    private static func isCurrent(_ reader: JSONValue) -> Bool {
        reader["isCurrent"]?.bool != false
    }

    /// By table, region and id.
    public var sorted: [(id: String, trigger: Trigger)] {
        self.triggers.sorted {
            ($0.value.table, $0.value.region, $0.key) < ($1.value.table, $1.value.region, $1.key)
        }.map { ($0.key, $0.value) }
    }

    /// All of it; `command` tells what a function's name stands for, if it is no address.
    public func json(_ command: (String) -> String?) -> JSONValue {
        [
            "triggers": .array(self.sorted.map { self.json($0, $1, command($1.function)) }),
            "calls": .array(
                self.calls.sorted { ($0["atNs"]?.uint64 ?? 0) < ($1["atNs"]?.uint64 ?? 0) }
            ),
        ]
    }

    private func json(_ id: String, _ trigger: Trigger, _ command: String?) -> JSONValue {
        let readers = trigger.readers.values
        // Readers alone tell the counts, and a trigger that is switched off has none.
        func sum(_ name: String) -> JSONValue {
            readers.isEmpty ? .null : .integer(trigger.sum(name))
        }
        func greatest(_ name: String) -> JSONValue {
            trigger.greatest(name).map { .integer($0) } ?? .null
        }
        return [
            "id": .string(id), "region": .string(trigger.region), "table": .string(trigger.table),
            "function": .string(trigger.function),
            "command": command.map { .string($0) } ?? .null,
            "enabled": .bool(trigger.isEnabled), "ended": .bool(trigger.hasEnded),
            "deleted": .bool(trigger.isOrphaned),
            "partitions": .integer(trigger.partitions),
            "partitionsRead": .integer(trigger.partitionsRead),
            "partitionsCutOff": .integer(readers.count - trigger.partitionsRead),
            "known": .bool(trigger.isWhole),
            // Of changes that were read and are not taken; with nothing of them it is up to date.
            "oldestAgeNs": greatest("oldestAgeNs"), "callingNs": greatest("callingNs"),
            "behind": .bool(readers.contains { $0["isBehind"]?.bool == true }),
            "waiting": sum("waiting"), "taken": sum("taken"), "abandoned": sum("abandoned"),
            "skipped": sum("skipped"), "failedCalls": sum("failedCalls"),
            "missed": .bool(readers.contains { $0["hasMissed"]?.bool == true }),
            "failures": greatest("failures"),
            "lastError": trigger.lastError.map { .string($0) } ?? .null,
            "reportError": readers.lazy.compactMap { $0["reportError"]?.string }.min().map {
                .string($0)
            } ?? .null,
        ]
    }
}

extension Telemetry {
    public func triggers() async -> JSONValue {
        let answers = await self.processes.askAll("/_atoll/triggers")
        var census = TriggerCensus()
        // Of a region the latest catalog counts: who is cut off still knows what was removed.
        let heard = zip(self.processes.nodes, answers).map {
            (region: $0.region, answer: $1, version: $1?["catalogVersion"]?.uint64 ?? 0)
        }
        for node in heard
        where !heard.contains(where: { $0.region == node.region && $0.version > node.version }) {
            census.take(known: node.answer?.list("triggers") ?? [], of: node.region)
        }
        for node in heard { census.take(node.answer, of: node.region) }
        // A region that does not answer has the triggers that it had.
        let silent = self.silent(answers)
        for account in self.changes.census.accounts
        where silent.array?.contains(.string(account.name)) == true {
            census.take(known: account.triggers, of: account.name)
        }
        let functions = FunctionFolder(self.cluster.directory)
        return census.json { functions.definition(of: $0)?.text }
    }
}
