import DNSFailover
import ExperimentMetrics
public import Primitives
import ServiceRouting
import Services
import Topology

/// The properties of an experiment that decide which overlapping faults it could survive.
public struct SearchConstraints: Sendable {
    /// The regions that customers can use.
    public let servingRegions: [String]
    /// For each region that can lose a node, one of its nodes.
    public private(set) var spareNodes: [String: String] = [:]
    public let canEvacuate: Bool
    /// Whether a table may be strongly consistent, which a template or a program can also decide.
    public let needsQuorum: Bool
    public let limitsRPO: Bool
    public let outage: Nanoseconds
    public let switchover: Nanoseconds

    public init(_ plan: ExperimentPlan) {
        let topology = plan.topology
        let served = plan.services.first { $0.name == plan.router?.service }?.regions
        self.servingRegions = topology.regions.map(\.name).filter {
            $0 != plan.witness && served?.contains($0) != false
        }
        for region in topology.regions where min(region.nodes.count, topology.replicationFactor) > 2
        {
            self.spareNodes[region.name] = topology.node(region.nodes[0]).name
        }
        self.canEvacuate = plan.routing != nil
        self.needsQuorum =
            topology.regions.count > 2
            && (plan.isStrong || !plan.hasLoad || plan.definesTables)
        self.limitsRPO = plan.expectationsOfAllModes.contains {
            [.rpo, .late].contains($0.subject.metric) && $0.relation.isUpperBound
        }
        let chosen = plan.parameters["outage"].flatMap { try? UnitValueParser.parseDuration($0) }
        self.outage = max(chosen ?? 0, plan.defaultOutage)
        self.switchover = plan.switchoverTime
    }
}
