import JSON

/// A time at which nodes or regions joined or left a cluster.
public struct TimelineMembershipChange: Equatable, Sendable {
    public var at: UInt64
    /// The names of regions and nodes; a region stands for its nodes too.
    public var joined: [String]
    public var left: [String]

    var json: JSONValue {
        [
            "at": .integer(self.at), "joined": .array(self.joined.map { .string($0) }),
            "left": .array(self.left.map { .string($0) }),
        ]
    }
}

extension TimelineMembershipChange {
    init?(_ json: JSONValue) {
        guard let at = json["at"]?.uint64 else { return nil }
        self.init(
            at: at,
            joined: json.stringArrayMember("joined"),
            left: json.stringArrayMember("left")
        )
    }
}

/// The membership that a change has ended, which the samples before that change still use.
struct FormerTimelineMembership: Sendable {
    var end: TimelineMembershipChange
    var members: TimelineMembers
    /// The regions and nodes that each fault affected, by its ID and in the indexes of `members`.
    var faultTargets = SerializedJSON()

    init(_ members: TimelineMembers, faults: [TimelineFault], end: TimelineMembershipChange) {
        (self.members, self.end) = (members, end)
        self.faultTargets.value = .object(
            faults.map { fault in
                let targets: JSONValue = [
                    "regions": .array(fault.regions.map { .integer($0) }),
                    "nodes": .array(fault.nodes.map { .integer($0) }),
                ]
                return JSONValue.Member(fault.id, targets)
            }
        )
    }

    var memoryBytes: Int {
        MemoryLayout<Self>.stride + self.faultTargets.heapBytes
            + self.members.nodes.count * MemoryLayout<ClusterTimeline.Node>.stride
            + self.members.links.count * MemoryLayout<(Int, Int)>.stride
    }
}
