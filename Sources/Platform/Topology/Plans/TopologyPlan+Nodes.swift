import Placement
import Primitives

/// Plans for nodes that come and go.
extension TopologyPlan {
    /// More nodes for a region; without a zone each goes to the one that has fewest.
    ///
    /// `cluster` is in the numbers of the charter, as in all plans of nodes.
    public init(
        adding count: Int,
        to name: String,
        zone: String?,
        _ cluster: Topology,
        _ charter: Charter
    ) {
        self.init(charter)
        guard let region = cluster.region(named: name) else {
            self.refuseUnknown("region", name, among: cluster.presentRegions.map(\.name))
            return
        }
        guard (1...TopologyLimits.nodesPerRegionMax).contains(count) else {
            self.refuse(
                "\(count) nodes cannot be added",
                wayOut: "Use a count from 1 to \(TopologyLimits.nodesPerRegionMax)."
            )
            return
        }
        if let zone, !NameRule.isZone(zone) {
            self.refuse(
                "\"\(zone)\" is not a valid zone name",
                wayOut:
                    "Use at most \(TopologyLimits.zoneNameBytesMax) lower-case letters; \(name) "
                    + "has \(region.zones.joined(separator: ", "))."
            )
            return
        }
        let possible = (region.zones + region.possibleZones).distinct
        for _ in 0..<count {
            let taken = self.charter.zonesOfNodes(in: name)
            let emptiest = possible.min { one, other in
                taken.count { $0 == one } < taken.count { $0 == other }
            }
            self.charter.join(name, zone: zone ?? emptiest!)
        }
        self.finish(nodesOf: name, from: charter)
    }

    /// One node less, or another one of its zone in its place.
    public init(removing name: String, isReplaced: Bool, _ cluster: Topology, _ charter: Charter) {
        self.init(charter)
        guard let node = cluster.node(named: name) else {
            self.refuseUnknown("node", name, among: cluster.presentNodes.map(\.name))
            return
        }
        let region = cluster.region(node.region).name
        let known = charter.nodes[Int(node.id.index)]
        guard known.stays else { return }
        if isReplaced {
            self.charter.join(region, zone: node.zone, ringName: known.ringName)
            self.charter.set(name, .leaving)
        } else if known.standing == .joining {
            self.charter.abandon(name)
        } else {
            self.charter.set(name, .leaving)
            self.checkCopies(without: node, of: region, from: charter)
        }
        self.finish(nodesOf: region, from: charter)
    }

    /// Gives each zone of a region as many nodes as the file does.
    mutating func match(nodesOf region: String, to wish: Topology) {
        let former = self.charter
        let wished = wish.zonesOfNodes(in: region)
        var spare = former.nodes(of: region).filter(\.stays)
        // Those stay whose names the file has, then the oldest.
        spare =
            spare.filter { wish.node(named: $0.name) != nil }
            + spare.filter { wish.node(named: $0.name) == nil }
        for zone in wished {
            let isThere = { (node: Charter.Node) in former.zone(of: node) == zone }
            if let place = spare.firstIndex(where: isThere) {
                spare.remove(at: place)
            } else {
                self.charter.join(region, zone: zone)
            }
        }
        for node in spare { self.charter.set(node.name, .leaving) }
        if let rank = former.rank(of: region) { self.charter.regions[rank].asked = wished.sorted() }
        self.tell(nodesOf: region, from: former)
    }

    /// Every partition must keep its copies, and keep them as far apart as they are.
    private mutating func checkCopies(
        without node: Topology.Node,
        of region: String,
        from former: Charter
    ) {
        let factor = former.replicationFactor
        let refusal = RemovalRefusal(
            from: former.ringMembers(of: region, [.member]),
            to: self.charter.ringMembers(of: region, [.member]),
            replicationFactor: factor
        )
        let reason: String
        switch refusal {
        case nil: return
        case .lastNode: reason = "\(node.name) is the last node of \(region)"
        case .tooFewNodes(let left, _):
            reason =
                "without \(node.name), \(region) has \(left) node\(left == 1 ? "" : "s"), and "
                + "replication-factor is \(factor)"
        case .tooFewZones:
            reason =
                "\(node.name) is the last node of zone \(node.zone): without it two of a "
                + "partition's \(factor) replicas would be in one zone"
        }
        self.refuse(
            reason,
            wayOut: "Replace it: atoll node replace \(node.name); or add one first: atoll node add "
                + "\(region) --zone \(node.zone)"
        )
    }

    private mutating func finish(nodesOf region: String, from former: Charter) {
        if let rank = former.rank(of: region), former.regions[rank].standing != .settled {
            let state = former.regions[rank].standing == .new ? "is still joining" : "is leaving"
            self.refuse("\(region) \(state)", wayOut: "Check its progress: atoll status")
        }
        self.tell(nodesOf: region, from: former)
        self.checkLimits()
    }

    private mutating func tell(nodesOf region: String, from former: Charter) {
        let (before, after) = (former.nodes(of: region), self.charter.nodes(of: region))
        guard before != after else { return }
        let steps = after.filter { !before.contains($0) }.map { node in
            node.name + (node.standing == .joining ? " joins" : node.stays ? " stays" : " leaves")
        }
        self.differences.append(
            Difference(
                subject: "nodes of \(region)",
                now: Self.text(zones: former.zonesOfNodes(in: region)),
                wished: Self.text(zones: self.charter.zonesOfNodes(in: region)),
                steps: steps.joined(separator: ", ")
            )
        )
    }

    /// `4 (a a b c)`.
    static func text(zones: [String]) -> String {
        "\(zones.count) (\(zones.sorted().joined(separator: " ")))"
    }

    private mutating func refuseUnknown(_ kind: String, _ name: String, among known: [String]) {
        self.refuse(
            "there is no \(kind) \(name)",
            wayOut: Suggestion.nearest(to: name, among: known).map { "Did you mean \($0)?" }
                ?? "\"atoll status\" lists all names."
        )
    }
}
