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
    func reportTableAccess(_ request: NodeAPI.TableAccessInfoRequest) -> NodeAPI.TableAccessInfo {
        let named = request.table.flatMap { name in
            request.stream.flatMap { self.core.node.reporter.table(named: name, withStream: $0) }
                ?? self.core.node.table(named: name)
        }
        let table =
            named
            ?? request.partition.flatMap { self.core.node.table(streamedBy: PartitionID($0)) }
        return .init {
            $0.catalogVersion = self.core.node.catalogVersion
            $0.leads = self.core.node.catalogLeader == self.member.id
            $0.table = table.map { self.makeAccessMetadata(of: $0, stream: request.stream) }
        }
    }

    private func makeAccessMetadata(of table: TableRecord, stream label: String?)
        -> NodeAPI.TableAccessInfo.Table
    {
        func encodeKeyAttribute(_ key: KeyAttribute) -> [JSONValue] {
            [.string(String(decoding: key.name, as: UTF8.self)), .integer(key.type.rawValue)]
        }
        let streams = table.readableStreams(
            at: self.core.node.unskewedTime,
            retention: self.topology.tables.streamRetention
        )
        let latest = streams.map(\.enabledAt).max()
        let stream = label.map { table.stream(labeled: $0)?.enabledAt } ?? latest
        return .init {
            $0.name = table.name
            $0.keys.partition = [encodeKeyAttribute(table.schema.partitionKey)]
            $0.keys.sort = table.schema.sortKey.map { [encodeKeyAttribute($0)] } ?? []
            for index in table.options.locals + table.options.globals.map(\.definition) {
                $0.indexes[index.name] = .init {
                    $0.partition = index.keys.partition.map(encodeKeyAttribute)
                    $0.sort = index.keys.sort.map(encodeKeyAttribute)
                }
            }
            for tag in table.options.tags { $0.tags[tag.key] = tag.value }
            for tag in table.options.streamTags { $0.streamTags[tag.key] = tag.value }
            $0.stream = (stream ?? latest).map { TimestampFormat.formatStreamLabel($0) }
            $0.streamPolicy = stream.flatMap { table.options[policyOf: $0]?.text }
            $0.policy = table.options.policy?.text
        }
    }
}
