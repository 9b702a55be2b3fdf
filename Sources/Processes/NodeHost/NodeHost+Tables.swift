import Catalog
import ControlAPI
import DataModel
import DynamoAPI
import GlobalReplication
import JSON
import NodeCore
import PartitionStore
import Primitives
import Topology

/// Serves the table list and the versions of an item.
extension NodeHost {
    private static let versionsMax = 20

    func describeTables(_: NoParameters) -> NodeAPI.TableDescriptions {
        .init {
            $0.catalogVersion = self.core.node.catalogVersion
            $0.tables = self.core.node.reporter.tableOverviews(now: self.now).map(
                Self.encodeTableOverview
            )
        }
    }

    private static func encodeTableOverview(_ table: TableOverview)
        -> NodeAPI.TableDescriptions.Table
    {
        let response = try? JSONValue(parsing: ResponseEncoder.encode(.table(table.description)))
        return .init {
            $0.description = response?["Table"] ?? .null
            $0.globalId = table.record.global.map {
                "\($0.id.region.rank).\($0.id.createdAt.nanoseconds)"
            }
            if let ttl = table.record.options.timeToLive, ttl.status != .disabled {
                $0.ttlAttribute = String(decoding: ttl.attribute, as: UTF8.self)
            }
            $0.partitions = table.partitions.map { id, size in
                .init { ($0.id, $0.items, $0.bytes) = (id.number, size?.items, size?.bytes) }
            }
        }
    }

    func reportItemVersions(_ request: ItemRequest) throws(APIError) -> NodeAPI.ItemHistory {
        var history = NodeAPI.ItemHistory()
        guard let table = self.core.node.table(named: request.table) else { return history }
        let regions = table.global?.replicas.map(\.region) ?? [self.region.id]
        history.replicas = self.regionNames(
            of: regions.filter { $0 != table.global?.strong?.witness }
        )
        history.keySchema = table.schema.attributes
            .map { "\(String(decoding: $0.name, as: UTF8.self)) (\($0.type))" }
            .joined(separator: ", ")
        guard let attributes = try? ItemJSON.parseItem(request.key.serialized()),
            let key = try? ItemKey(table.schema, keyAttributes: attributes)
        else { return history }
        history.key = Self.encodeItem(key.keyOnlyItem(schema: table.schema))
        do throws(StoreError) {
            let versions = try self.core.node.reporter.itemVersions(
                of: key,
                in: table.id,
                now: self.now
            )
            history.current = versions?.current.map(self.encodeItemVersion)
            history.versions = versions?.all.prefix(Self.versionsMax).map(self.encodeItemVersion)
        } catch {
            throw APIError(500, error.message)
        }
        return history
    }

    private func encodeItemVersion(_ record: ItemRecord) -> StoredItemVersion {
        let timestamp = record.timestamp
        return .init {
            $0.item = record.item.map(Self.encodeItem) ?? .null
            $0.timestamp = "\(timestamp.time).\(timestamp.region.rank)"
            ($0.writtenAtMs, $0.writtenIn) = (
                timestamp.time / 1_000_000, self.name(ofRegion: timestamp.region)
            )
        }
    }
}
