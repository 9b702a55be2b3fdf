import Primitives
import Topology

/// Describes the links on which this node receives frames.
extension NodeHost {
    var inboundLinks: [LinkSettings] {
        self.topology.nodes.map { self.topology.linkSettings(from: $0.id, to: self.member.id) }
    }

    /// Returns nil for a node that runs without a cluster directory.
    func makeSharedBandwidth() -> SharedBandwidth? {
        guard let file = self.options.membershipFile else { return nil }
        return SharedBandwidth(
            besideFile: file,
            linkName: { [unowned self] sender in
                let (source, target) = (self.topology.node(sender).region, self.member.region)
                return source == target ? nil : "\(source.rank)-\(target.rank)"
            },
            report: { log($0) }
        )
    }
}
