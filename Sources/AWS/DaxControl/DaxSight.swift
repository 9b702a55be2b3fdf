public import Primitives

/// What a host is to keep running of one cluster.
public struct ClusterOrder: Equatable, Sendable {
    public struct Node: Equatable, Sendable {
        /// Which letter and which port it has.
        public var place: Int
        /// Without the region: `a`.
        public var zone: String

        public init(place: Int, zone: String) { (self.place, self.zone) = (place, zone) }
    }

    public var name: String
    /// Which run of ports it has.
    public var slot: Int
    public var nodes: [Node]
    public var lifetimes: Lifetimes

    public init(name: String, slot: Int, nodes: [Node], lifetimes: Lifetimes) {
        (self.name, self.slot, self.nodes, self.lifetimes) = (name, slot, nodes, lifetimes)
    }
}

/// The two parameters that DAX has.
public struct Lifetimes: Equatable, Sendable {
    public var item: Nanoseconds
    public var page: Nanoseconds

    public init(item: Nanoseconds = .seconds(300), page: Nanoseconds = .seconds(300)) {
        (self.item, self.page) = (item, page)
    }
}

/// What a host knows at the moment of a request.
public struct DaxSight: Sendable {
    /// Where the run of ports of slot 0 begins.
    public var firstPort: Int
    /// A slot whose ports are free; nil when there is none.
    public var freeSlot: Int?
    /// Where nodes go unless a request says otherwise.
    public var zones = ["a"]
    /// The cluster that the topology declares in the region.
    public var declared: ClusterOrder?
    /// By cluster, the places of the nodes that follow its primary.
    public var serving: [String: [Int]] = [:]
    /// What the control planes of other regions have made: all share one machine.
    public var elsewhere: [ClusterOrder] = []

    public init(firstPort: Int) { self.firstPort = firstPort }
}

/// Every bound of the control plane.
public enum DaxQuotas {
    /// Those that requests have made, in all regions together.
    public static let clusters = 8
    public static let nodes = 33
    public static let nodesPerCluster = 11
    public static let slots = 48
    /// Of each kind, in a region.
    static let groups = 50
    static let subnets = 20
    static let tags = 50
    static let events = 200
    /// A year; a longer time to live counts as this.
    static let lifetime: Nanoseconds = .seconds(365 * 86_400)
}
