import CommandKit
import ControlAPI
public import JSON

// BRIDGE: only Announcement.swift still calls these.
extension DaxCluster {
    public var json: JSONValue { JSONValue(encoding: self.status) }
}
extension RouteDesk {
    public func status(withinMilliseconds timeout: UInt64 = 2_000) async -> JSONValue? {
        await self.routing(withinMilliseconds: timeout).map { JSONValue(encoding: $0) }
    }
}
extension HostDesk {
    public func report(_ nodes: [NodeProcess]) -> JSONValue { .init(encoding: self.status(nodes)) }
}
