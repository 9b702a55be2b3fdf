import CommandKit
import ControlAPI
public import JSON

// BRIDGE: untyped forms for callers that are being converted. Delete each with its last caller.
extension DaxKeeper {
    public func report() async -> [JSONValue] { await self.status().map { .init(encoding: $0) } }
}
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
    public func addClocks(to entries: [JSONValue], _ nodes: [NodeProcess]) -> [JSONValue] {
        entries.map { entry in
            let (from, to) = (entry["source"]?.string ?? "", entry["destination"]?.string ?? "")
            let offset = self.clockOffset(from: from, to: to, nodes)
            return entry.adding([
                "clockOffsetNs": offset.map { .integer($0.nanoseconds) } ?? .null,
                "clockErrorNs": offset.map { .integer($0.error) } ?? .null,
            ])
        }
    }
}
extension NodeProcess {
    @_disfavoredOverload public func onOwnClock(_ page: JSONValue?) -> JSONValue? {
        let instants = ["oldestNs", "firstNs", "lastNs", "readsNs"]
        func moved(_ value: JSONValue, _ name: String) -> JSONValue {
            if let all = value.members { return .object(all.map { .init($0.name, moved($0.value, $0.name)) }) }
            if let all = value.array { return .array(all.map { moved($0, name) }) }
            guard instants.contains(name), let instant = value.uint64 else { return value }
            return .integer(self.onOwnClock(instant))
        }
        return self.agent == nil ? page : page.map { moved($0, "") }
    }
}
