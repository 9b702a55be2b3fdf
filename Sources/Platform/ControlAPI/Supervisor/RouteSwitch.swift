import HTTP

extension SupervisorAPI {
    public static let routing = Route<NoParameters, GatewayAPI.Routing>(
        .get,
        "/v1/route",
        "Reports the health checks and DNS answers of the global endpoint."
    )
    public static let switchRoute = Route<RouteSwitch, GatewayAPI.Routing>(
        .post,
        "/v1/route",
        "Switches the routing to a region on or off."
    )
}

public struct RouteSwitch: Message {
    public var region = ""
    public var on = false
    /// Allows switching off the last region.
    @Defaulted public var force = false
    public init() {}
}
