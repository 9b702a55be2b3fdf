/// What it takes to make a cluster what somebody wishes: a value, which changes nothing.
///
/// A plan with a refusal is not carried out, not even in part.
public struct TopologyPlan: Equatable, Sendable {
    /// One thing that is otherwise than wished.
    public struct Difference: Equatable, Sendable {
        /// `nodes of us-east-1`, `link us-east-1 → eu-west-1`, or a key of the file.
        public var subject: String
        public var now: String
        public var wished: String
        /// What is done about it, where that is more than setting it.
        public var steps = ""
    }

    /// Why a wish is not carried out, and what would do.
    public struct Refusal: Equatable, Sendable {
        public var reason: String
        public var wayOut: String

        public init(_ reason: String, wayOut: String) {
            self.reason = reason
            self.wayOut = wayOut
        }
    }

    /// With those that join and leave.
    public internal(set) var charter: Charter
    public internal(set) var differences: [Difference] = []
    public var refusals: [Refusal] = []

    init(_ charter: Charter) { self.charter = charter }

    mutating func refuse(_ reason: String, wayOut: String) {
        self.refusals.append(Refusal(reason, wayOut: wayOut))
    }

    /// Those that leave count too: they run beside the others until they are gone.
    mutating func checkLimits() {
        let charter = self.charter
        let steps = "Remove some nodes first, and add the new ones when the removal has finished."
        let regions = charter.regions.filter { !$0.isGone }
        for region in regions {
            let (count, max) = (
                charter.nodes(of: region.name).count, TopologyLimits.nodesPerRegionMax
            )
            if count > max {
                self.refuse(
                    "\(region.name) would have \(count) nodes; the limit is \(max)",
                    wayOut: steps
                )
            }
            if charter.zonesOfNodes(in: region.name).distinct.count
                > TopologyLimits.zonesPerRegionMax
            {
                self.refuse(
                    "\(region.name) would have more than \(TopologyLimits.zonesPerRegionMax) zones",
                    wayOut: "Use one of its existing zones."
                )
            }
        }
        let count = charter.nodes.count { !$0.isGone }
        if count > TopologyLimits.nodesMax {
            self.refuse(
                "there would be \(count) nodes; the limit is \(TopologyLimits.nodesMax)",
                wayOut: steps
            )
        }
        if !charter.isWithinLimits {
            self.refuse(
                "cluster \(charter.cluster) has run out of region or node IDs, which are never "
                    + "reused",
                wayOut: "Start a new cluster: atoll up --cluster NAME"
            )
        }
    }
}
