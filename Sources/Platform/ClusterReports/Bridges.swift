public import CommandKit
public import ControlAPI
public import JSON

// BRIDGE: untyped forms for callers that are being converted. Delete each with its last caller.
extension NodeState {
    public var report: JSONValue? {
        get { nil }
        set { self.health = newValue.map { ($0["ready"] == true, $0["disk"]?.string ?? "") } }
    }
    public static func stall(_ report: JSONValue?) -> String? { report?["diskError"]?.string }
}
extension TableReport {
    public static func all(in region: JSONValue) -> [TableReport] {
        self.all(in: (try? region.decoded()) ?? ClusterStatus.Region())
    }
}
extension NodeAPI.Status.Partition {
    public subscript(name: String) -> JSONValue? { JSONValue(encoding: self)[name] }
}
extension StrongTable.Voice {
    @_disfavoredOverload public init(region: String, catalogVersion: UInt64, tables: [JSONValue]) {
        let tables = tables.compactMap { try? $0.decoded(as: NodeAPI.StrongTable.self) }
        self.init(region: region, catalogVersion: catalogVersion, tables: tables)
    }
}
extension RouteView {
    public init(json: JSONValue, style: TextStyle) {
        self.init((try? json.decoded()) ?? GatewayAPI.Routing(), style)
    }
}
extension HostView {
    @_disfavoredOverload public init(_ json: JSONValue, _ style: TextStyle) {
        self.init(json.list("hosts").compactMap { try? $0.decoded(as: HostStatus.self) }, style)
    }
}
extension ClockOffset {
    public init?(in json: JSONValue) {
        self.init(json["clockOffsetNs"]?.int.map { Int64($0) }, json["clockErrorNs"]?.uint64)
    }
}
extension DaxTables {
    @_disfavoredOverload public init(clusters: [JSONValue], style: TextStyle) {
        let clusters = clusters.compactMap { try? $0.decoded(as: DaxClusterStatus.self) }
        self.init(clusters: clusters, style: style)
    }
}
