public import ControlAPI
import Primitives
public import Topology

/// Derives the state of an application's copies, and of the network around them.
extension FaultPlan {
    /// Returns a copy's desired state; a kill overrides a freeze.
    public func desiredState(of copy: ApplicationStatus.Copy, in topology: Topology)
        -> ApplicationDesiredState.ProcessState
    {
        let shapes = self.outageShapes(of: copy.region, in: topology)
        let effects = self.application.copies.filter { $0.copy == copy.name }.map(\.effect)
        if effects.contains(.killed) { return .killed }
        if shapes.contains(.dead) { return copy.durable == true ? .frozen : .killed }
        return shapes.contains(.silent) || effects.contains(.stopped) ? .frozen : .running
    }

    /// Returns how customers reach a region; as at its endpoint, a refusal overrides silence.
    public func customerAccess(to region: String, in topology: Topology)
        -> ApplicationDesiredState.Region
    {
        let shapes = self.outageShapes(of: region, in: topology)
        var access = ApplicationDesiredState.Region { $0.region = region }
        if shapes.contains(where: \.isSilent) { access.reachability = .silent }
        if shapes.contains(.dead) { access.reachability = .refused }
        for entry in self.application.outages where entry.region == region {
            access.delayUs += entry.outage.latency / 1_000
        }
        return access
    }

    /// Whether a region's endpoint is silent only because the region is cut off.
    public func servesOnlyInside(region: Int) -> Bool {
        let cuts = self.application.outages.filter { $0.outage.shape == .cut }.map(\.fault)
        let silencing = self.faultsSilencingEndpoint(of: region)
        return !silencing.isEmpty && silencing.allSatisfy(cuts.contains)
    }

    /// Returns the network between each region's copies and the other regions' endpoints.
    ///
    /// A copy belongs to no zone, so it takes the best link between any nodes of the two regions.
    public func callerLinks(in topology: Topology) -> GatewayAPI.CallerLinks {
        var links = self.links
        // The endpoint of a slow region already delays each call.
        for entry in self.application.outages where entry.outage.shape == .slow {
            links.remove(fault: entry.fault)
        }
        // The plan lacks the nodes that have just joined.
        let nodes = topology.presentNodes.filter { Int($0.id.index) < links.nodeCount }
        let regions = topology.presentRegions.map { region in
            (
                name: region.name, rank: Int(region.id.rank),
                nodes: nodes.filter { $0.region == region.id }.map(\.id.index)
            )
        }
        var result = GatewayAPI.CallerLinks()
        for source in regions {
            for target in regions where target.name != source.name {
                let paths = source.nodes.flatMap { from in
                    target.nodes.map { links.settings(of: .init(from: Int(from), to: Int($0))) }
                }
                let open = paths.filter { !$0.isCut }
                var link = GatewayAPI.CallerLink { ($0.from, $0.to) = (source.name, target.name) }
                let pair = RegionPair(from: source.rank, to: target.rank)
                link.cut = open.isEmpty || self.application.cuts.contains { $0.pair == pair }
                link.delayUs = ((link.cut ? paths : open).map(\.latency).min() ?? 0) / 1_000
                result.links.append(link)
            }
        }
        result.stoppedRegions = regions.map(\.name).filter {
            !self.outageShapes(of: $0, in: topology).isDisjoint(with: [.dead, .silent])
        }
        return result
    }

    /// A region that has left the cluster is permanently dead.
    func outageShapes(of region: String, in topology: Topology) -> Set<OutageKind> {
        guard topology.presentRegions.contains(where: { $0.name == region }) else { return [.dead] }
        return Set(self.application.outages.filter { $0.region == region }.map(\.outage.shape))
    }
}
