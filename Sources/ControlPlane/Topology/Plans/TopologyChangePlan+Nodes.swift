import Placement
import Primitives

/// Plans that add and remove nodes.
extension TopologyChangePlan {
    /// Plans to add nodes to a region, by default each to the zone with the fewest.
    ///
    /// As in all node plans, `cluster` must use the membership's ids.
    public init(
        adding count: Int,
        to name: String,
        zone: String?,
        _ cluster: Topology,
        _ membership: ClusterMembership
    ) {
        self.init(membership)
        guard let region = cluster.region(named: name) else {
            self.rejectUnknownName(
                kind: "region",
                name: name,
                among: cluster.presentRegions.map(\.name)
            )
            return
        }
        guard (1...TopologyLimits.nodesPerRegionMax).contains(count) else {
            self.reject(
                "\(count) nodes cannot be added",
                hint: "Use a count from 1 to \(TopologyLimits.nodesPerRegionMax)."
            )
            return
        }
        if let zone, !TopologyNameValidator.isValidZone(zone) {
            self.reject(
                "\"\(zone)\" is not a valid zone name",
                hint:
                    "Use at most \(TopologyLimits.zoneNameBytesMax) lower-case letters; \(name) "
                    + "has \(region.zones.joined(separator: ", "))."
            )
            return
        }
        let possible = (region.zones + region.possibleZones).distinct
        for _ in 0..<count {
            let taken = self.membership.zonesOfNodes(in: name)
            let emptiest = possible.min { one, other in
                taken.count { $0 == one } < taken.count { $0 == other }
            }
            self.membership.addNode(name, zone: zone ?? emptiest!)
        }
        self.finishNodeChange(in: name, from: membership)
    }

    /// Plans to remove a node, or to replace it with a new one in the same zone.
    public init(
        removing name: String,
        isReplaced: Bool,
        _ cluster: Topology,
        _ membership: ClusterMembership
    ) {
        self.init(membership)
        guard let node = cluster.node(named: name) else {
            self.rejectUnknownName(
                kind: "node",
                name: name,
                among: cluster.presentNodes.map(\.name)
            )
            return
        }
        let region = cluster.region(node.region).name
        let known = membership.nodes[Int(node.id.index)]
        guard known.stays else { return }
        if isReplaced {
            self.membership.addNode(region, zone: node.zone, ringName: known.ringName)
            self.membership.setState(of: name, to: .leaving)
        } else if known.state == .joining {
            self.membership.abortJoin(name)
        } else {
            self.membership.setState(of: name, to: .leaving)
            self.checkReplicaPlacement(without: node, of: region, from: membership)
        }
        self.finishNodeChange(in: region, from: membership)
    }

    /// Gives each zone of a region as many nodes as the file does.
    mutating func reconcileNodes(of region: String, with desired: Topology) {
        let former = self.membership
        let desiredZones = desired.zonesOfNodes(in: region)
        var spare = former.nodes(of: region).filter(\.stays)
        // Keep the nodes that the file names first, then the oldest.
        spare =
            spare.filter { desired.node(named: $0.name) != nil }
            + spare.filter { desired.node(named: $0.name) == nil }
        for zone in desiredZones {
            let isThere = { (node: ClusterMembership.Node) in former.zone(of: node) == zone }
            if let index = spare.firstIndex(where: isThere) {
                spare.remove(at: index)
            } else {
                self.membership.addNode(region, zone: zone)
            }
        }
        for node in spare { self.membership.setState(of: node.name, to: .leaving) }
        if let rank = former.regionIndex(named: region) {
            self.membership.regions[rank].requestedZones = desiredZones.sorted()
        }
        self.recordNodeChanges(in: region, from: former)
    }

    /// Rejects a removal that would leave no node, or put a partition's replicas in fewer zones.
    private mutating func checkReplicaPlacement(
        without node: Topology.Node,
        of region: String,
        from former: ClusterMembership
    ) {
        let rejection = NodeRemovalRejection(
            from: former.ringMembers(of: region, in: [.member]),
            to: self.membership.ringMembers(of: region, in: [.member]),
            replicationFactor: former.replicationFactor
        )
        let reason: String
        switch rejection {
        case nil: return
        case .lastNode: reason = "\(node.name) is the last node of \(region)"
        case .tooFewZones:
            reason =
                "\(node.name) is the last node of zone \(node.zone): without it two of a "
                + "partition's replicas would be in one zone"
        }
        self.reject(
            reason,
            hint: "Replace it: atoll node replace \(node.name); or add one first: atoll node add "
                + "\(region) --zone \(node.zone)"
        )
    }

    private mutating func finishNodeChange(in region: String, from former: ClusterMembership) {
        if let rank = former.regionIndex(named: region), former.regions[rank].state != .established
        {
            let state = former.regions[rank].state == .new ? "is still joining" : "is leaving"
            self.reject("\(region) \(state)", hint: "Check its progress: atoll status")
        }
        self.recordNodeChanges(in: region, from: former)
        self.checkLimits()
    }

    private mutating func recordNodeChanges(in region: String, from former: ClusterMembership) {
        let (before, after) = (former.nodes(of: region), self.membership.nodes(of: region))
        guard before != after else { return }
        var steps = after.filter { !before.contains($0) }.map { node in
            node.name + (node.state == .joining ? " joins" : node.stays ? " stays" : " leaves")
        }
        let (had, gets) = (
            former.replicaCount(in: region), self.membership.replicaCount(in: region)
        )
        if had != gets { steps.append("replicas per partition go from \(had) to \(gets)") }
        self.differences.append(
            Difference(
                subject: "nodes of \(region)",
                current: Self.formatZones(former.zonesOfNodes(in: region)),
                desired: Self.formatZones(self.membership.zonesOfNodes(in: region)),
                steps: steps.joined(separator: ", ")
            )
        )
    }

    /// `4 (a a b c)`.
    static func formatZones(_ zones: [String]) -> String {
        "\(zones.count) (\(zones.sorted().joined(separator: " ")))"
    }

    private mutating func rejectUnknownName(kind: String, name: String, among known: [String]) {
        self.reject(
            "there is no \(kind) \(name)",
            hint: SpellingSuggestion.nearest(to: name, among: known).map { "Did you mean \($0)?" }
                ?? "\"atoll status\" lists all names."
        )
    }
}
