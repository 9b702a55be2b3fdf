import ControlAPI
import DNSFailover
import Dashboard

/// What `GET /v1/route` answers, for a film.
struct RouteFigures: Sendable {
    let policy: RoutingSettings.Policy
    /// Nil when the gateway gave no answer.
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
