import DNSFailover
import ExperimentMetrics
public import Primitives
import ServiceRouting
import Services
import Topology

/// The parts of an experiment that a scenario can fail.
public struct ScenarioTargets: Sendable {
    public let regions: [String]
    /// The region that serves most customers before any fault.
    public let primary: String
    /// The region that takes over; nil if there is no other.
    public let standby: String?
    public let services: [String]
    /// The services' copies, such as `api@us-east-1`.
    public let copies: [String]
}

/// The properties of an experiment to which scenarios adapt.
extension ExperimentPlan {
    public var scenarioTargets: ScenarioTargets {
        let regions = self.topology.regions.map(\.name)
        let preferred = self.regionsByPreference
        let chosen = { (role: String) in regions.first { $0 == self.parameters[role] } }
        let primary = chosen("primary") ?? preferred[0]
        return ScenarioTargets(
            regions: regions,
            primary: primary,
            standby: chosen("standby") ?? preferred.first { $0 != primary },
            services: self.services.map(\.name),
            copies: self.services.flatMap(\.copyNames)
        )
    }

    /// The settings of the router, or else of the global endpoint.
    var routing: RoutingSettings? { self.router?.routing ?? self.topology.routing }

    /// The regions in the order in which customers use them; those that cannot serve come last.
    private var regionsByPreference: [String] {
        var rates: [(region: String, perSecond: Int)] = []
        if case .load(let load) = self.traffic { rates = load.rates }
        let busiest =
            rates.max { $0.perSecond < $1.perSecond }?.region
            ?? self.router?.customers.regions.first
        let home =
            busiest.flatMap { self.topology.region(named: $0)?.id } ?? self.topology.defaultRegion
        let served = self.services.filter { $0.name == self.router?.service ?? $0.name }.flatMap(
            \.regions
        )
        let routing = self.routing ?? RoutingSettings()
        let ranked = self.topology.regions.enumerated().map { index, region in
            let name = region.name
            let cost: Int =
                switch self.routing?.policy {
                case .failover: routing.order.firstIndex(of: name) ?? .max
                case .weighted: -routing.weight(of: name)
                case _ where region.id == home: .min
                case .latency: Int(self.topology.roundTripTime(from: home, to: region.id))
                case nil: -(rates.first { $0.region == name }?.perSecond ?? 0)
                }
            let canServe =
                name != self.witness && (self.hasLoad || served.isEmpty || served.contains(name))
            return (name: name, rank: (canServe ? 0 : 1, cost, index))
        }
        return ranked.sorted { $0.rank < $1.rank }.map(\.name)
    }

    /// The time that customers need to follow a change in a region's health.
    var switchoverTime: Nanoseconds {
        let automatic = self.router?.switchTime ?? self.routing?.switchTime ?? 0
        let manual = self.failoverOperator.map {
            $0.failover.after + (self.routing?.redirectionTime ?? 0)
        }
        return max(automatic, manual ?? 0, .seconds(3))
    }

    /// The largest upper limit on downtime; nil without one.
    var downtimeLimit: Nanoseconds? {
        self.expectationsOfAllModes.filter {
            [.rto, .unavailable, .errorWindow, .failover].contains($0.subject.metric)
                && $0.relation.isUpperBound
        }.map(\.limit).max()
    }

    /// An outage in whole seconds that outlasts every limit on downtime, and the router's reaction.
    public var defaultOutage: Nanoseconds {
        let longest = min(
            max(self.downtimeLimit ?? 0, self.switchoverTime),
            ExperimentLimits.timeMax
        )
        let outage = longest + max(.seconds(2), longest / 10)
        return .seconds((outage - 1) / .seconds(1) + 1)
    }

    /// Why two runs of this experiment cannot share a machine, if they cannot.
    public var concurrencyObstacle: String? {
        if let port = self.router?.port { return "the router has the fixed port \(port)" }
        if let service = self.services.first(where: { !$0.fixedPorts.isEmpty }) {
            return "the service \(service.name) has fixed ports"
        }
        guard let probe = self.router == nil ? self.probe : self.probe?.preferringRouter(),
            !probe.needsRouter
        else { return nil }
        if let port = probe.port { return "the probe calls the fixed port \(port)" }
        return self.services.isEmpty ? "the probe's command may call a fixed port" : nil
    }
}
