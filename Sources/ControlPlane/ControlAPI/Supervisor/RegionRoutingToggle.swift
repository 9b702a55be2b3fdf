import HTTP

extension SupervisorAPI {
    public static let routing = Route<NoParameters, GatewayAPI.RoutingStatus>(
        .get,
        "/v1/route",
        "Reports the health checks and DNS answers of the global endpoint."
    )
    public static let switchRoute = Route<RegionRoutingToggle, GatewayAPI.RoutingStatus>(
        .post,
        "/v1/route",
        "Switches the routing to a region on or off."
    )
}

public struct RegionRoutingToggle: ControlAPIMessage {
    public var region = ""
    public var on = false
    /// Allows switching off the last region.
    @ZeroIfAbsent public var force = false
    public init() {}
}
