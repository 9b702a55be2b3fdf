import CommandKit
import ControlAPI
import HTTP
import JSON

// BRIDGE: untyped forms for callers that are being converted. Delete each with its last caller.
extension StrandedView {
    @_disfavoredOverload static func text(_ json: JSONValue, _ style: TextStyle) -> String {
        self.text((try? json["stranded"]?.decoded(as: [SupervisorAPI.Stranded].self)) ?? [], style)
    }
}
extension StreamTable {
    @_disfavoredOverload static func shortened(_ all: [JSONValue], _ style: TextStyle) -> String {
        self.shortened(all.compactMap { try? $0.decoded(as: SupervisorAPI.Stream.self) }, style)
    }
}
extension SupervisorCommands {
    func show(
        _ path: String,
        _ text: (JSONValue, TextStyle) -> String
    ) throws(ClusterError) -> Int32 {
        try self.show(Route<NoParameters, JSONValue>(.get, path, ""), text: text)
    }
}
