import Catalog
import DynamoAPI
import EventLoop
import GlobalReplication
import JSON
import NodeCore
import Placement
import Primitives
import Topology

/// What the supervisor counts backlogs from, as JSON.
extension NodeHost {
    func changes() -> JSONValue {
        let report = self.turns.node.changeReport(now: self.now)
        let arrivals = report.arrivals.map { entry -> JSONValue in
            [
                "source": self.name(ofRegion: entry.source),
                "count": .integer(entry.count),
                "longestUs": entry.longest.map { .integer($0 / 1_000) } ?? .null,
            ]
        }
        var json: JSONValue = [
            "ready": .bool(report.isReady), "disk": .string(self.diskWord),
            "leading": .integer(report.leading), "arrivals": .array(arrivals),
            "catalogVersion": .integer(report.catalogVersion),
            "tables": .array(report.tables.map(self.json)),
            "strongTables": .array(report.strongTables.map(self.json)),
            "replicas": .array(report.replicas.map(self.json)),
            "successions": .array(
                report.successions.map { ended in
                    var json = Self.json(ended.succession, ended.notation)
                    json["table"] = .string(ended.table)
                    json["index"] = ended.index.map { .string($0) } ?? .null
                    return json
                }
            ),
        ]
        if !self.turns.node.triggersKnown.isEmpty { json["triggers"] = self.triggerStanding }
        return json
    }

    private func json(_ table: ChangeReport.Table) -> JSONValue {
        let holders = table.replicas.filter {
            $0.status != .deleting && $0.region != table.strong?.witness
        }
        let regions = holders.map { replica -> JSONValue in
            [
                "region": self.name(ofRegion: replica.region),
                "joining": .bool(replica.status == .creating),
            ]
        }
        let retired = table.retired.map { retired -> JSONValue in
            var json = Self.span(retired.range)
            json["id"] = .integer(retired.id.number)
            json["owes"] = .bool(retired.owesRegions)
            return json
        }
        return [
            "name": .string(table.name),
            "partitions": .array(table.partitions.map { .integer($0.id.number) }),
            "cuts": .array(table.partitions.dropFirst().map { Self.place($0.range.start) }),
            "retired": .array(retired),
            "regions": .array(regions), "lost": .bool(table.isLost),
            "voters": self.names(table.strong == nil ? [] : table.replicas.map(\.region)),
        ]
    }

    private func json(_ replica: ChangeReport.Replica) -> JSONValue {
        let inbound = replica.inbound.map { entry -> JSONValue in
            [
                "source": self.name(ofRegion: entry.source),
                "partition": .integer(entry.epoch), "upTo": .integer(entry.ordinal),
                "partlyUpTo": .integer(max(entry.ordinal, entry.ahead.highest)),
            ]
        }
        return [
            "partition": .integer(replica.partition.number), "changes": .integer(replica.changes),
            "closed": .bool(replica.isClosed), "inbound": .array(inbound),
            "lead": replica.lead.map(self.json) ?? .null,
        ]
    }

    private func json(_ lead: ChangeReport.Lead) -> JSONValue {
        let ways = lead.ways.map { way -> JSONValue in
            [
                "destination": self.name(ofRegion: way.destination),
                "acknowledged": .integer(way.acknowledged),
                "backlogChanges": .integer(way.backlogChanges),
                "backlogBytes": .integer(way.backlogBytes),
                "oldestNs": way.oldest.map { .integer($0.nanoseconds) } ?? .null,
            ]
        }
        return [
            "term": .integer(lead.term), "ways": .array(ways),
            "conflicts": .integer(lead.conflicts), "conflictsKept": .integer(lead.conflictsKept),
        ]
    }
}
