import Catalog
import ControlAPI
import DataModel
import DynamoAPI
import EventLoop
import JSON
import NodeCore
import Primitives
import Topology

/// Serves the gateway's policy checks; this is not an operation, so it is not metered.
extension NodeHost {
    func access(_ request: NodeAPI.AccessRequest) -> NodeAPI.Access {
        let table =
            request.table.flatMap { self.turns.node.table(named: $0) }
            ?? request.partition.flatMap { self.turns.node.table(streamedBy: PartitionID($0)) }
        return .init {
            $0.catalogVersion = self.turns.node.catalogVersion
            $0.leads = self.turns.node.catalogLeader == self.member.id
            $0.table = table.map(self.access(to:))
        }
    }

    private func access(to table: TableRecord) -> NodeAPI.Access.Table {
        func pair(_ key: KeyAttribute) -> [JSONValue] {
            [.string(String(decoding: key.name, as: UTF8.self)), .integer(key.type.rawValue)]
        }
        let streams = table.streams(
            at: self.wallClock.now(self.loop.now),
            keptFor: self.topology.tables.streamRetention
        )
        return .init {
            $0.name = table.name
            $0.keys.partition = [pair(table.schema.partitionKey)]
            $0.keys.sort = table.schema.sortKey.map { [pair($0)] } ?? []
            for index in table.options.locals + table.options.globals.map(\.definition) {
                $0.indexes[index.name] = .init {
                    $0.partition = index.keys.partition.map(pair)
                    $0.sort = index.keys.sort.map(pair)
                }
            }
            for tag in table.options.tags { $0.tags[tag.key] = tag.value }
            for tag in table.options.streamTags { $0.streamTags[tag.key] = tag.value }
            $0.stream = streams.map(\.enabledAt).max().map { Timestamp.label($0) }
            $0.policy = table.options.policy?.text
        }
    }
}
