import DynamoAPI
import EventLoop
import JSON
import NodeCore
import Primitives
import RaftGroups
import Topology

/// The streams of the region, as far as this node leads their partitions.
extension NodeHost {
    func streams() -> JSONValue {
        let reports = self.turns.node.streamReports(now: self.now)
        return [
            "catalogVersion": .integer(self.turns.node.catalogVersion),
            "streams": .array(reports.map(Self.json)),
        ]
    }

    /// `{"roll": [[partition, entry], …]}`: open shards, by the entries that opened them.
    func rollShards(_ body: JSONValue) throws(ControlFault) {
        let shards = (body["roll"]?.array ?? []).compactMap { shard -> OpenShard? in
            let numbers = (shard.array ?? []).compactMap(\.uint64)
            guard numbers.count == 2 else { return nil }
            return OpenShard(PartitionID(numbers[0]), start: numbers[1])
        }
        guard !shards.isEmpty else {
            throw ControlFault(400, "'roll' must list shards as [partition, entry]")
        }
        self.take(.rollShards(shards))
    }

    private static func json(_ report: StreamReport) -> JSONValue {
        [
            "table": .string(report.table), "deleted": .bool(report.isSealed),
            "stream": .string(Timestamp.label(report.stream.enabledAt)),
            "view": .string(report.stream.view.name), "on": .bool(report.isOn),
            "partitions": .integer(report.partitionCount), "retired": .integer(report.retiredCount),
            "led": .array(
                report.parts.map { part in
                    [
                        "partition": .integer(part.partition.number),
                        "open": part.open.map { .integer($0) } ?? .null,
                        "keptSinceNs": part.keptSince.map { .integer($0.nanoseconds) } ?? .null,
                        "bytes": .integer(part.bytes), "bytesMax": .integer(part.bytesMax),
                        "shortened": .bool(part.isShortened),
                        "range": Self.span(part.range), "closed": .bool(part.isClosed),
                        "followsParent": .bool(part.followsParent),
                    ]
                }
            ),
        ]
    }
}
