public import ControlAPI
public import JSON

// BRIDGE: untyped forms for callers that are being converted. Delete each with its last caller.
extension SupervisorAPI.Diff {
    public var body: JSONValue { JSONValue(encoding: self) }
}
extension SupervisorAPI.Diff.Outcome {
    public var word: String { self.rawValue }
}
public typealias ComparisonResult = SupervisorAPI.Diff.Outcome
extension Telemetry {
    @_disfavoredOverload public func stranded() -> JSONValue {
        JSONValue(encoding: self.stranded() as [SupervisorAPI.Stranded])
    }
}
extension StreamCensus {
    public var shortened: JSONValue { JSONValue(encoding: self.shortStreams) }
}
extension DaxClusterStatus {
    init(_ json: JSONValue) { self = (try? json.decoded()) ?? Self() }
}
