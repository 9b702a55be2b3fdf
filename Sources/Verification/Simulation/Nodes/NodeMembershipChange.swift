import JSON
import Primitives

/// The nodes that an operator adds to and removes from a region in one layout change.
public struct NodeMembershipChange: Equatable, Sendable {
    /// How the removed nodes leave.
    public enum RemovalMode: String, CaseIterable, Sendable {
        /// They serve until they hold nothing.
        case drained
        /// The nodes die permanently, and stay listed until no group depends on them.
        case dead
        /// The nodes die permanently, and are removed from the layout at once.
        case gone
    }

    /// The node numbers of the ``ClusterPlan/spares`` to add.
    public var adding: [Int]
    public var removing: [Int]
    public var removalMode: RemovalMode

    public init(adding: [Int] = [], removing: [Int] = [], removalMode: RemovalMode = .drained) {
        self.adding = adding
        self.removing = removing
        self.removalMode = removalMode
    }

    func describe(in world: SimulatedCluster) -> String {
        let how = self.removalMode == .drained ? "" : " (\(self.removalMode.rawValue))"
        let parts =
            self.adding.map { "add \(world.nodeName($0))" }
            + self.removing.map { "remove \(world.nodeName($0))\(how)" }
        return parts.joined(separator: ", ")
    }

    /// Renumbers the nodes, or returns nil if one of them is gone.
    func renumberingNodes(_ node: (Int) -> Int?) -> NodeMembershipChange? {
        let (adding, removing) = (self.adding.compactMap(node), self.removing.compactMap(node))
        guard adding.count + removing.count == self.adding.count + self.removing.count else {
            return nil
        }
        return NodeMembershipChange(
            adding: adding,
            removing: removing,
            removalMode: self.removalMode
        )
    }

    var json: JSONValue {
        [
            "add": .array(self.adding.map { .integer($0) }),
            "remove": .array(self.removing.map { .integer($0) }),
            "end": .string(self.removalMode.rawValue),
        ]
    }

    init(json: JSONValue, _ plan: ClusterPlan) throws(ScenarioError) {
        func parseNodeIndexes(_ name: String) -> [Int] {
            (json[name]?.array ?? []).map { $0.int ?? -1 }
        }
        guard let end = RemovalMode(rawValue: json["end"]?.string ?? RemovalMode.drained.rawValue)
        else {
            throw ScenarioError("\"end\" must be drained, dead or gone")
        }
        self.init(
            adding: parseNodeIndexes("add"),
            removing: parseNodeIndexes("remove"),
            removalMode: end
        )
        let (all, regions) = (self.adding + self.removing, plan.regionOfNode)
        guard all.allSatisfy(regions.indices.contains), Set(all.map { regions[$0] }).count == 1
        else { throw ScenarioError("\"add\" and \"remove\" must name nodes of one region") }
    }
}

extension ClusterPlan {
    /// A node that is not there at the beginning, and may be added.
    public struct SpareNode: Equatable, Sendable {
        public var region: Int
        public var zone: String
        /// The ring name of the node whose positions the spare takes over, or nil for its own.
        public var ringName: String?
        /// A name in place of the generated one.
        ///
        /// Scenario files do not store it.
        public var name: String?

        public init(region: Int, zone: String, ringName: String? = nil) {
            self.region = region
            self.zone = zone
            self.ringName = ringName
        }

        var json: JSONValue {
            var value: JSONValue = ["region": .integer(self.region), "zone": .string(self.zone)]
            if let name = self.ringName { value["ringName"] = .string(name) }
            return value
        }

        init(json: JSONValue, regions: Int) throws(ScenarioError) {
            guard let region = json["region"]?.int, (0..<regions).contains(region),
                let zone = json["zone"]?.string
            else { throw ScenarioError("a spare needs \"zone\" and a \"region\" below \(regions)") }
            self.init(region: region, zone: zone, ringName: json["ringName"]?.string)
        }
    }

    /// - Returns: The spare's node number.
    public mutating func addSpareNode(_ spare: SpareNode) -> Int {
        self.spares.append(spare)
        self.clocks.append(ClockSetting())
        return self.nodeCount - 1
    }
}
