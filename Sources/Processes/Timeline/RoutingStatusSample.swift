import ControlAPI
import DNSFailover
import Dashboard

/// Converts the response of `GET /v1/route` for a timeline sample.
struct RoutingStatusSample: Sendable {
    let policy: RoutingSettings.Policy
    /// Nil if the gateway did not respond.
    let status: GatewayAPI.RoutingStatus?

    func timelineMetrics(for regions: [String]) -> TimelineSample.GlobalEndpointState {
        var route = TimelineSample.GlobalEndpointState(policy: self.policy.rawValue)
        guard let status = self.status else { return route }
        let resolved = Set(status.answers.flatMap { $0.regions })
        route.targets = regions.indices.filter { resolved.contains(regions[$0]) }
        route.regions = regions.map { name in
            status.regions.first { $0.region == name }.map(Self.regionHealth)
        }
        return route
    }

    private static func regionHealth(from reported: GatewayAPI.RoutingStatus.Region)
        -> TimelineSample.GlobalEndpointState.Region
    {
        let isTurning = reported.streak > 0
        return .init(
            health: reported.healthy
                ? (isTurning ? "failing" : "healthy") : (isTurning ? "recovering" : "unhealthy"),
            off: reported.on ? nil : (reported.withheld ?? nil) ?? "switched off"
        )
    }
}
