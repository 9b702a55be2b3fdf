import CommandKit
import DNSFailover
import Dashboard
import JSON

/// What `GET /v1/route` answers, for a film.
struct RouteFigures: Sendable {
    let policy: RoutingSettings.Policy
    /// Nil when the gateway gave no answer.
    let status: JSONValue?

    func figures(_ regions: [String]) -> Moment.Route {
        var route = Moment.Route(policy: self.policy.rawValue)
        guard let status = self.status else { return route }
        let answered = Set(status.list("answers").flatMap { $0.texts("regions") })
        route.targets = regions.indices.filter { answered.contains(regions[$0]) }
        route.regions = regions.map { name in
            status.list("regions").first { $0["region"]?.string == name }.map(Self.region)
        }
        return route
    }

    private static func region(_ told: JSONValue) -> Moment.Route.Region {
        let isTurning = told.count("streak") > 0
        return .init(
            health: told["healthy"] == true
                ? (isTurning ? "failing" : "healthy") : (isTurning ? "recovering" : "unhealthy"),
            off: told["on"] == true ? nil : told["withheld"]?.string ?? "switched off"
        )
    }
}
