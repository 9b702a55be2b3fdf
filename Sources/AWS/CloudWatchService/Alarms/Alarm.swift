import JSON
public import Primitives

public enum AlarmState: String, CaseIterable, Sendable {
    case insufficientData = "INSUFFICIENT_DATA"
    case alarm = "ALARM"
    case ok = "OK"
}

/// An alarm as it stands.
public struct Alarm: Sendable {
    public internal(set) var definition: AlarmDefinition
    public let arn: String
    public internal(set) var state = AlarmState.insufficientData
    /// Why it came to its state.
    public internal(set) var reason = "Unchecked: Initial alarm creation"
    public internal(set) var since: WallTime
    /// What the last evaluation went by, the oldest first.
    public internal(set) var recent: [Datapoint] = []
    var reasonData: JSONValue?
    var configuredAt: WallTime
    var tags: [String: String] = [:]
    /// The second from which it is evaluated again.
    var dueAt = 0
}

/// An alarm has come to another state.
public struct AlarmChange: Equatable, Sendable {
    public var name: String
    public var arn: String
    public var from: AlarmState
    public var to: AlarmState
    public var reason: String
    public var at: WallTime
    /// Those of the new state; none while actions are disabled.
    public var actions: [String]
}
