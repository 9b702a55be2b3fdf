import ControlAPI
import DNSFailover
import Dashboard

/// Converts the response of `GET /v1/route` for a timeline sample.
struct RouteFigures: Sendable {
    let policy: RoutingSettings.Policy
    /// Nil if the gateway did not respond.
    let status: GatewayAPI.Routing?

    func figures(_ regions: [String]) -> Moment.Route {
        var route = Moment.Route(policy: self.policy.rawValue)
        guard let status = self.status else { return route }
        let answered = Set(status.answers.flatMap { $0.regions })
        route.targets = regions.indices.filter { answered.contains(regions[$0]) }
        route.regions = regions.map { name in
            status.regions.first { $0.region == name }.map(Self.region)
        }
        return route
    }

    private static func region(_ told: GatewayAPI.Routing.Region) -> Moment.Route.Region {
        let isTurning = told.streak > 0
        return .init(
            health: told.healthy
                ? (isTurning ? "failing" : "healthy") : (isTurning ? "recovering" : "unhealthy"),
            off: told.on ? nil : (told.withheld ?? nil) ?? "switched off"
        )
    }
}
