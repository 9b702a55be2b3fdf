import PartitionStore
import RocksStore
import Topology

/// Determines a node's membership, whose region and node IDs must be those that its data was
/// created with.
struct NodeMembershipLoader {
    let membership: ClusterMembership
    /// The identity in the data directory, or nil if the directory is empty or missing.
    let storedIdentity: StoreIdentity?

    /// Reads the stored membership and checks it against the topology.
    ///
    /// The error lists every mismatched key with both values.
    init(_ options: NodeOptions, _ topology: Topology) throws(NodeHostError) {
        do throws(StoreError) {
            self.storedIdentity = try StoreIdentity.read(from: options.data)
        } catch {
            throw NodeHostError(error)
        }
        let stored = self.storedIdentity.flatMap { ClusterMembership(text: $0.membership) }
        let configured = try Self.loadMembershipFile(options)
        if let configured, let stored,
            !configured.isSameOrLaterVersion(of: stored)
                || configured.id(ofNode: options.node) != stored.id(ofNode: options.node)
        {
            throw NodeHostError(
                "\(options.data) has different region and node ids than "
                    + "\(options.membershipFile ?? "") lists; use its own cluster's --charter file"
            )
        }
        // An explicit membership file takes precedence over the topology file.
        if let configured {
            self.membership = configured
            return
        }
        let base = stored ?? ClusterMembership(bootstrapping: topology, cluster: options.cluster)
        let mismatches = base.mismatches(with: topology)
        guard mismatches.isEmpty else {
            let list = mismatches.map { "\($0.key): \($0.stored), not \($0.requested)" }
            throw NodeHostError(
                "the data was created with a different topology than \(options.topology): "
                    + list.joined(separator: "; ")
            )
        }
        guard let membership = base.addingRegions(of: topology) else {
            throw NodeHostError("this cluster has had too many regions; create a new cluster")
        }
        self.membership = membership
    }

    /// Rereads the membership file, which must continue `former` and keep this node's ID.
    static func reload(replacing former: ClusterMembership, options: NodeOptions)
        throws(NodeHostError) -> ClusterMembership
    {
        guard let configured = try Self.loadMembershipFile(options) else { return former }
        guard configured.isSameOrLaterVersion(of: former),
            configured.id(ofNode: options.node) == former.id(ofNode: options.node)
        else {
            throw NodeHostError(
                "\(options.membershipFile ?? "") conflicts with this node's membership"
            )
        }
        do throws(StoreError) {
            try StoreIdentity.updateMembership(configured.text, in: options.data)
        } catch {
            // Not fatal: this is only a copy, in case the cluster's file is lost.
            log("cannot save the membership: \(error.message)")
        }
        return configured
    }

    /// Reads the current topology file.
    static func loadTopology(_ options: NodeOptions) throws(NodeHostError) -> Topology {
        do throws(TopologyError) {
            return try Topology.load(nameOrPath: options.topology, defaultName: options.cluster)
        } catch {
            throw NodeHostError(error.description)
        }
    }

    private static func loadMembershipFile(_ options: NodeOptions) throws(NodeHostError)
        -> ClusterMembership?
    {
        guard let path = options.membershipFile else { return nil }
        do throws(TopologyError) {
            return try ClusterMembership.load(path: path)
        } catch {
            throw NodeHostError(error.description)
        }
    }
}
