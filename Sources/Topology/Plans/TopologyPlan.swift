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
        let steps = "Take some away first, and add the others when those are gone."
        let regions = charter.regions.filter { !$0.isGone }
        for region in regions {
            let (count, max) = (
                charter.nodes(of: region.name).count, TopologyLimits.nodesPerRegionMax
            )
            if count > max {
                self.refuse(
                    "\(region.name) would have \(count) nodes; allowed are at most \(max)",
                    wayOut: steps
                )
            }
            if charter.zonesOfNodes(in: region.name).distinct.count
                > TopologyLimits.zonesPerRegionMax
            {
                self.refuse(
                    "\(region.name) would have more than \(TopologyLimits.zonesPerRegionMax) zones",
                    wayOut: "Name a zone that it has."
                )
            }
        }
        let count = charter.nodes.count { !$0.isGone }
        if count > TopologyLimits.nodesMax {
            self.refuse(
                "there would be \(count) nodes; allowed are at most \(TopologyLimits.nodesMax)",
                wayOut: steps
            )
        }
        if !charter.isWithinLimits {
            self.refuse(
                "cluster \(charter.cluster) has had too many regions or nodes: the numbers for "
                    + "them are used up",
                wayOut: "Begin another one: atoll up --cluster NAME"
            )
        }
    }
}
