public import CommandKit
import ControlAPI
public import JSON

// BRIDGE: only Announcement.swift still calls these.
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
extension DaxTables {
    @_disfavoredOverload public init(clusters: [JSONValue], style: TextStyle) {
        let clusters = clusters.compactMap { try? $0.decoded(as: DaxClusterStatus.self) }
        self.init(clusters: clusters, style: style)
    }
}
