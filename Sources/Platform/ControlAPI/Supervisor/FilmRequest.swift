import HTTP
public import JSON

extension SupervisorAPI {
    public static let timeline = Route<FilmRequest, JSONValue>(
        .get,
        "/v1/film",
        "Returns the dashboard's recording of the last seconds."
    )

    public struct FilmRequest: Message {
        @Omitted public var last: UInt64?
        public init() {}
    }
}
