/// The changes that would bring a cluster to a desired state; creating a plan has no effect.
///
/// A plan with a rejection is not executed, even in part.
public struct TopologyChangePlan: Equatable, Sendable {
    /// One difference between the current and the desired state.
    public struct Difference: Equatable, Sendable {
        /// `nodes of us-east-1`, `link us-east-1 → eu-west-1`, or a key of the file.
        public var subject: String
        public var current: String
        public var desired: String
        /// The resulting actions, if they go beyond changing a setting.
        public var steps = ""
    }

    /// The reason that a request is rejected, and how to fix it.
    public struct Rejection: Equatable, Sendable {
        public var reason: String
        public var hint: String

        public init(_ reason: String, hint: String) {
            self.reason = reason
            self.hint = hint
        }
    }

    /// The planned membership, including joining and leaving members.
    public internal(set) var membership: ClusterMembership
    public internal(set) var differences: [Difference] = []
    public var rejections: [Rejection] = []

    init(_ membership: ClusterMembership) { self.membership = membership }

    mutating func reject(_ reason: String, hint: String) {
        self.rejections.append(Rejection(reason, hint: hint))
    }

    /// Checks the size limits, counting leaving nodes because they run until they are removed.
    mutating func checkLimits() {
        let membership = self.membership
        let steps = "Remove some nodes first, and add the new ones when the removal has finished."
        let regions = membership.regions.filter { !$0.isGone }
        for region in regions {
            let (count, max) = (
                membership.nodes(of: region.name).count, TopologyLimits.nodesPerRegionMax
            )
            if count > max {
                self.reject(
                    "\(region.name) would have \(count) nodes; the limit is \(max)",
                    hint: steps
                )
            }
            if membership.zonesOfNodes(in: region.name).distinct.count
                > TopologyLimits.zonesPerRegionMax
            {
                self.reject(
                    "\(region.name) would have more than \(TopologyLimits.zonesPerRegionMax) zones",
                    hint: "Use one of its existing zones."
                )
            }
        }
        let count = membership.nodes.count { !$0.isGone }
        if count > TopologyLimits.nodesMax {
            self.reject(
                "there would be \(count) nodes; the limit is \(TopologyLimits.nodesMax)",
                hint: steps
            )
        }
        if !membership.isWithinLimits {
            self.reject(
                "cluster \(membership.cluster) has run out of region or node IDs, which are never "
                    + "reused",
                hint: "Start a new cluster: atoll up --cluster NAME"
            )
        }
    }
}
