import NodeCore
import Placement
import Primitives
import RocksStore
import Tables
import Topology

/// Under which numbers a node serves: those that its data were made with, and no others.
struct NodeCharter {
    let charter: Charter
    /// What the data directory says of itself; nil for one that is empty or missing.
    let known: StoreIdentity?

    /// Reads what the data directory was made with and holds it against the topology.
    ///
    /// - Throws: every key that does not fit, with both values.
    init(_ options: NodeOptions, _ topology: Topology) throws(NodeHostError) {
        do throws(StoreError) {
            self.known = try StoreIdentity.read(from: options.data)
        } catch {
            throw NodeHostError(error)
        }
        let stored = self.known.flatMap { Charter(text: $0.charter) }
        let told = try Self.told(options)
        if let told, let stored,
            !told.continues(stored)
                || told.id(ofNode: options.node) != stored.id(ofNode: options.node)
        {
            throw NodeHostError(
                "\(options.data) was made with other numbers of regions and nodes than "
                    + "\(options.charter ?? "") gives; start it with the charter of its own cluster"
            )
        }
        let base = told ?? stored ?? Charter(founding: topology, cluster: options.cluster)
        let mismatches = base.mismatches(with: topology)
        guard mismatches.isEmpty else {
            let list = mismatches.map { "\($0.key): \($0.made), not \($0.asked)" }
            throw NodeHostError(
                "the data were made with another topology than \(options.topology): "
                    + list.joined(separator: "; ")
            )
        }
        guard let charter = base.admitting(topology) else {
            throw NodeHostError("this cluster has had too many regions; begin a new one")
        }
        self.charter = charter
    }

    private static func told(_ options: NodeOptions) throws(NodeHostError) -> Charter? {
        guard let path = options.charter else { return nil }
        do throws(TopologyError) {
            return try Charter.load(path: path)
        } catch {
            throw NodeHostError(error.description)
        }
    }
}

extension ClusterLayout {
    /// Who is in the cluster, and who ever was.
    init(_ charter: Charter) {
        self.init(
            regions: charter.regionNames,
            members: charter.members.enumerated().map { id, member in
                Member(
                    id: NodeID(UInt16(id)),
                    name: member.name,
                    region: RegionID(UInt8(member.rank)),
                    zone: member.zone
                )
            },
            former: charter.regions.indices.filter { charter.regions[$0].isGone }
                .map { RegionID(UInt8($0)) }
        )
    }
}
