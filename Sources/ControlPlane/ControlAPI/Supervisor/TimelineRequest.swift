import HTTP
public import JSON

extension SupervisorAPI {
    public static let timeline = Route<TimelineRequest, JSONValue>(
        .get,
        "/v1/film",
        "Returns the dashboard's recording of the last seconds."
    )

    public struct TimelineRequest: ControlAPIMessage {
        @OmitIfNil public var last: UInt64?
        public init() {}
    }
}
