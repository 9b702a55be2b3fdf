import EventLoop
import GlobalReplication
import JSON
import NodeCore
import Primitives
import RaftGroups
import Topology

/// What the node knows of transactions, as JSON.
extension NodeHost {
    func transactions() -> JSONValue {
        let report = self.turns.node.transactionReport(now: self.now)
        let startedAt = SkewedClock.exactZero(origin: self.loop.origin) &+ self.startedAt
        return [
            "region": .string(self.region.name),
            "startedAtNs": .integer(startedAt),
            "completeSinceNs": .integer(max(startedAt, report.completeSince)),
            "tables": .array(
                report.tables.map { table in
                    [
                        "table": .string(table.name), "committed": .integer(table.committed),
                        "cancelled": .integer(table.cancelled),
                        "conflicts": .integer(table.conflicts),
                        "recovered": .integer(table.recovered),
                    ]
                }
            ),
            "held": .array(
                report.held.map {
                    [
                        "partition": .string($0.partition), "waitsFor": .string($0.waitsFor),
                        "items": .integer($0.items), "ageNs": $0.age.map { .integer($0) } ?? .null,
                    ]
                }
            ),
            "arrivals": .array(report.arrivals.entries.map(self.json)),
            "forgotten": .bool(report.arrivals.hasForgotten),
            "readsForgotten": .bool(report.arrivals.hasForgottenReads),
        ]
    }

    private func json(_ entry: TransactionArrivals.Entry) -> JSONValue {
        // Before its first item came in, whatever its region's clock said.
        let zero = SkewedClock.exactZero(origin: self.loop.origin)
        let began = entry.first.map { min(entry.transaction.id.time, zero &+ $0.nanoseconds) }
        return [
            "id": .string(entry.transaction.id.text),
            "beganNs": .integer(began ?? entry.transaction.id.time),
            "source": self.name(ofRegion: entry.source),
            "writes": .integer(entry.transaction.writes), "count": .integer(entry.count),
            "firstNs": entry.first.map { .integer($0.nanoseconds) } ?? .null,
            "lastNs": entry.last.map { .integer($0.nanoseconds) } ?? .null,
            "readsNs": .array(entry.reads.map { .integer($0.nanoseconds) }),
        ]
    }
}
