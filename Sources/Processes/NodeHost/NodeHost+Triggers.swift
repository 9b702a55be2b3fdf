import DynamoAPI
import EventLoop
import JSON
import NodeCore
import Primitives
import Topology

/// How the triggers of partitions led here stand, as JSON.
extension NodeHost {
    func triggers() -> JSONValue {
        var json = self.triggerStanding
        json["region"] = .string(self.region.name)
        json["catalogVersion"] = .integer(self.turns.node.catalogVersion)
        json["calls"] = .array(self.turns.node.triggerJournal.entries.map(self.json))
        return json
    }

    /// Which triggers the region has, and how they stand in the partitions that are led here.
    var triggerStanding: JSONValue {
        [
            "triggers": .array(
                self.turns.node.triggersKnown.map { known in
                    let settings = known.description.trigger.settings
                    return [
                        "id": .string(known.description.id.text),
                        "table": .string(known.description.stream.table),
                        "function": .string(settings.function),
                        "enabled": .bool(settings.isEnabled), "ended": .bool(known.hasEnded),
                        "deleted": .bool(known.isOrphaned),
                        "partitions": .integer(known.partitions),
                    ]
                }
            ),
            "readers": .array(self.turns.node.triggerReports(now: self.now).map(self.json)),
        ]
    }

    /// The same for each look, so that a call has one time.
    private var exactZero: UInt64 { self.turns.node.exactClockZero ?? 0 }

    private func json(_ call: TriggerJournal.Entry) -> JSONValue {
        [
            "id": .string(call.trigger.text), "table": .string(call.table),
            "function": .string(call.function), "changes": .integer(call.changes),
            "atNs": .integer(self.exactZero &+ call.ended.nanoseconds),
            "tookNs": .integer(call.ended.since(call.began)),
            "error": call.error.map { .string($0) } ?? .null,
        ]
    }

    private func json(_ report: TriggerReport) -> JSONValue {
        let now = self.loop.now
        let wall = self.wallClock.now(now).nanoseconds
        let account = report.account
        // After a clock was put back, changes are of its future: they wait all the same.
        let waited = report.waitingSince.map { now - min(now, $0.nanoseconds) } ?? 0
        return [
            "id": .string(report.id.text), "partition": .integer(report.partition.number),
            "taken": .integer(account.taken), "abandoned": .integer(account.abandoned),
            "skipped": .integer(account.skipped), "failedCalls": .integer(account.failedCalls),
            "hasMissed": .bool(account.hasMissed), "waiting": .integer(report.waiting),
            "isBehind": .bool(report.isBehind), "failures": .integer(report.failures),
            "isCurrent": .bool(report.isCurrent),
            "lastError": account.lastError.map { .string($0) } ?? .null,
            "reportError": account.reportError.map { .string($0) } ?? .null,
            "oldestAgeNs": report.oldest.map {
                .integer(max(waited, wall - min(wall, $0.nanoseconds)))
            } ?? .null,
            "callingNs": report.callingSince.map {
                .integer(now - min(now, $0.nanoseconds))
            } ?? .null,
        ]
    }
}
