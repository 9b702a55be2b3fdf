import Catalog
import DataModel
import DynamoAPI
import EventLoop
import JSON
import NodeCore
import Primitives
import Topology

/// What policies may ask of a table, for the gateway: no operation, so nothing counts it.
extension NodeHost {
    /// Answers `?table=NAME` and `?partition=ID`; whoever asks several nodes takes the latest.
    func access(_ request: ClientFront.ControlRequest) -> JSONValue {
        let name = request.parameter("table")
        let partition = request.number("partition")
        let table =
            name.flatMap { self.turns.node.table(named: $0) }
            ?? partition.flatMap { self.turns.node.table(streamedBy: PartitionID($0)) }
        return [
            "catalogVersion": .integer(self.turns.node.catalogVersion),
            "leads": .bool(self.turns.node.catalogLeader == self.member.id),
            "table": table.map { self.access(to: $0) } ?? .null,
        ]
    }

    private func access(to table: TableRecord) -> JSONValue {
        func keys(_ partition: [KeyAttribute], _ sort: [KeyAttribute]) -> JSONValue {
            let lists = [partition, sort].map { attributes in
                JSONValue.array(
                    attributes.map {
                        [
                            .string(String(decoding: $0.name, as: UTF8.self)),
                            .integer($0.type.rawValue),
                        ]
                    }
                )
            }
            return ["partition": lists[0], "sort": lists[1]]
        }
        func tags(_ tags: [Tag]) -> JSONValue {
            .object(tags.map { JSONValue.Member($0.key, .string($0.value)) })
        }
        let indexes = table.options.locals + table.options.globals.map(\.definition)
        let streams = table.streams(
            at: self.wallClock.now(self.loop.now),
            keptFor: self.topology.tables.streamRetention
        )
        return [
            "name": .string(table.name),
            "keys": keys([table.schema.partitionKey], table.schema.sortKey.map { [$0] } ?? []),
            "indexes": .object(
                indexes.map { JSONValue.Member($0.name, keys($0.keys.partition, $0.keys.sort)) }
            ),
            "tags": tags(table.options.tags), "streamTags": tags(table.options.streamTags),
            "stream": streams.map(\.enabledAt).max().map { .string(Timestamp.label($0)) } ?? .null,
            "policy": table.options.policy.map { .string($0.text) } ?? .null,
        ]
    }
}
