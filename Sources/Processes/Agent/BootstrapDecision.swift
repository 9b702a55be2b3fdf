/// Decides whether a node's disk bootstraps, rejoins or resumes its cluster, or belongs to another.
///
/// A node that lost its disk must not vote under its old identity, because it has forgotten its
/// Raft promises. On one machine the supervisor knows which disks were lost. Across hosts, each
/// empty disk gets a random ID, and the cluster is bootstrapped with a list of these IDs. A disk
/// that is not on the list came later. The first ID on the list identifies the cluster instance.
public enum BootstrapDecision: Equatable, Sendable {
    /// No reachable agent has a list of initial members, and these unreachable nodes might.
    case waitForAgents(for: [Int])
    /// Without these nodes, too few in the region confirm the list to detect a disk restored from a
    /// copy.
    ///
    /// The node could not serve without them either.
    case noRegionQuorum(without: [Int])
    /// The disk is one of these initial members.
    case bootstrap([String])
    /// The node joins as one that has lost its disk.
    case rejoin([String])
    /// The disk has been in this cluster before.
    case resume([String])
    /// The disk belongs to an earlier cluster instance, and a majority of all nodes has been reset
    /// since.
    case foreign

    /// The disk ID and initial members that an agent reports to the others.
    public struct DiskIdentity: Equatable, Sendable {
        public var disk: String
        public var initialMembers: [String]?

        public init(disk: String, initialMembers: [String]? = nil) {
            self.disk = disk
            self.initialMembers = initialMembers
        }
    }

    /// Decides for the disk of `node`, which is one of the nodes in `region`.
    ///
    /// `identities` has an entry for each node of the cluster, which is nil if the node is
    /// unreachable.
    public init(of node: Int, in region: [Int], among identities: [DiskIdentity?]) {
        let own = identities[node]
        // This node's list comes first, so it wins a tie. An empty list means that the list was
        // lost.
        let lists = ([own] + identities.indices.filter { $0 != node }.map { identities[$0] })
            .compactMap { $0?.initialMembers }
        let names = lists.compactMap(\.first)
        let counts = names.map { name in names.count { $0 == name } }
        let name = zip(names, counts).first { $1 == counts.max() }?.0
        let common = lists.filter { $0.first == name }
        let ownName = own?.initialMembers?.first ?? name
        let apart = region.filter { other in
            identities[other].map { $0.initialMembers?.first ?? ownName != ownName } ?? true
        }
        if lists.isEmpty {
            let absent = identities.indices.filter { identities[$0] == nil }
            self =
                absent.isEmpty
                ? .bootstrap(identities.compactMap { $0?.disk }) : .waitForAgents(for: absent)
        } else if ownName != name, 2 * common.count > identities.count {
            self = .foreign
        } else if 2 * apart.count >= region.count {
            self = .noRegionQuorum(without: apart)
        } else if let known = own?.initialMembers {
            self = .resume(known.isEmpty ? common[0] : known)
        } else if let other = common.first(where: { $0.dropFirst(node).first != own?.disk }) {
            // Rejoining is always safe.
            self = .rejoin(other)
        } else {
            self = .bootstrap(common[0])
        }
    }

    /// Whether a majority of all nodes shares this node's list, so that it can never turn out to be
    /// foreign.
    public static func isConfirmedByMajority(_ node: Int, among identities: [DiskIdentity?]) -> Bool
    {
        guard let name = identities[node]?.initialMembers?.first else { return false }
        return 2 * identities.count { $0?.initialMembers?.first == name } > identities.count
    }
}
