import ClusterProcesses
import CommandKit
public import ControlAPI
import JSON

/// Merges the nodes' table descriptions into one list.
extension Telemetry {
    private typealias Summary = SupervisorAPI.TableSummary
    private typealias NodeTable = NodeAPI.TableDescriptions.Table

    public func listTables() async -> SupervisorAPI.TableList {
        let regions = self.cluster.regionNames
        let reports = await self.pollNodesByRegion(NodeAPI.tables, request: NoParameters())
        var list = SupervisorAPI.TableList { $0.unknown = regions.filter { reports[$0] == nil } }
        // The position in the list of each table, by its name and its global ID or only region.
        var positions: [[String]: Int] = [:]
        for region in regions {
            let nodes = reports[region] ?? []
            let led = nodes.flatMap(\.tables).flatMap(\.partitions).filter { $0.items != nil }
            let sizes = Dictionary(led.map { ($0.id, $0) }) { first, _ in first }
            for table in nodes.max(by: { $0.catalogVersion < $1.catalogVersion })?.tables ?? [] {
                let identity = [
                    table.description["TableName"]?.string ?? "", table.globalId ?? region,
                ]
                let position = positions[identity] ?? list.tables.count
                if position == list.tables.count {
                    positions[identity] = position
                    list.tables.append(Self.summarizeTable(table, unknownRegions: list.unknown))
                }
                let counts = table.partitions.compactMap { sizes[$0.id] }
                list.tables[position].replicas.removeAll { $0.region == region }
                list.tables[position].replicas.append(
                    Summary.Replica {
                        ($0.region, $0.status) = (region, table.description["TableStatus"]?.string)
                        $0.deletionProtection = table.description["DeletionProtectionEnabled"]?.bool
                        guard counts.count == table.partitions.count else { return }
                        $0.itemCount = counts.compactMap(\.items).reduce(0, +)
                        $0.sizeBytes = counts.compactMap(\.bytes).reduce(0, +)
                    }
                )
            }
        }
        for position in list.tables.indices {
            let replicas = list.tables[position].replicas
            list.tables[position].replicas = regions.compactMap { region in
                replicas.first { $0.region == region }
            }
        }
        list.tables.sort { $0.name < $1.name }
        return list
    }

    /// Calls a route on all running nodes; a region is absent if none of its nodes responds.
    func pollNodesByRegion<Request, Response>(_ route: Route<Request, Response>, request: Request)
        async
        -> [String: [Response]]
    {
        var byRegion: [String: [Response]] = [:]
        let responses = await self.processes.pollNodes(route, request: request)
        for case (let node, let response?) in zip(self.processes.nodes, responses) {
            byRegion[node.region, default: []].append(response)
        }
        return byRegion
    }

    /// Summarizes a table with the other replicas that its region lists.
    private static func summarizeTable(_ table: NodeTable, unknownRegions: [String]) -> Summary {
        let description = table.description
        let keys = Self.parseKeySchema(of: description, definedIn: description)
        return Summary {
            $0.name = description["TableName"]?.string ?? ""
            ($0.partitionKey, $0.sortKey) = (keys.partition.first ?? .init(), keys.sort.first)
            $0.consistency = description["MultiRegionConsistency"]?.string ?? "EVENTUAL"
            $0.billingMode =
                description["BillingModeSummary"]?["BillingMode"]?.string ?? "PROVISIONED"
            $0.stream = description["StreamSpecification"]?["StreamViewType"]?.string
            $0.ttlAttribute = table.ttlAttribute
            $0.indexes = [
                ("global", "GlobalSecondaryIndexes"), ("local", "LocalSecondaryIndexes"),
                ("vector", "VectorIndexes"),
            ]
            .flatMap { kind, member in
                description.arrayMember(member).map {
                    Self.summarizeIndex($0, kind: kind, of: description)
                }
            }
            $0.witnesses = description.arrayMember("GlobalTableWitnesses").compactMap {
                $0["RegionName"]?.string
            }
            $0.replicas = description.arrayMember("Replicas").map { replica in
                Summary.Replica {
                    $0.region = replica["RegionName"]?.string ?? ""
                    if !unknownRegions.contains($0.region) {
                        $0.status = replica["ReplicaStatus"]?.string
                    }
                }
            }
        }
    }

    private static func summarizeIndex(_ index: JSONValue, kind: String, of table: JSONValue)
        -> Summary.Index
    {
        let keys = Self.parseKeySchema(of: index, definedIn: table)
        return Summary.Index {
            ($0.name, $0.kind) = (index["IndexName"]?.string ?? "", kind)
            ($0.partitionKey, $0.sortKey) = (keys.partition.first ?? .init(), keys.sort.first)
            $0.morePartitionKeys = Array(keys.partition.dropFirst())
            $0.moreSortKeys = Array(keys.sort.dropFirst())
            $0.projection = index["Projection"]?["ProjectionType"]?.string ?? ""
            $0.status = index["IndexStatus"]?.string
        }
    }

    /// Reads the `KeySchema` of a table or index, with the types from the table's definitions.
    private static func parseKeySchema(of owner: JSONValue, definedIn table: JSONValue)
        -> (partition: [Summary.Key], sort: [Summary.Key])
    {
        func keyAttributes(_ role: String) -> [Summary.Key] {
            let elements = owner.arrayMember("KeySchema") + owner.arrayMember("SearchSchema")
            return elements.filter {
                ($0["KeyType"] ?? $0["SearchSchemaElementType"])?.string == role
            }.map { element in
                let name = element["AttributeName"]
                let definition = table.arrayMember("AttributeDefinitions").first {
                    $0["AttributeName"] == name
                }
                return Summary.Key {
                    ($0.name, $0.type) = (
                        name?.string ?? "", definition?["AttributeType"]?.string ?? ""
                    )
                }
            }
        }
        return (keyAttributes("HASH"), keyAttributes("RANGE"))
    }
}
