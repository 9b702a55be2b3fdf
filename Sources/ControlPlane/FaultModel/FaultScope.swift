/// The parts of a cluster that one fault changes.
public struct FaultScope: Sendable {
    /// Nodes whose links, clocks or disks change.
    public var nodes: Set<Int> = []
    /// Regions in which the pauses or trigger rules of every node change.
    public var regions: Set<Int> = []
    public var hasGatewayRule = false
    /// Whether an application's copies, or its customers' access to them, can change.
    public var hasServices = false
    /// Regions whose endpoints change.
    public var endpoints: Set<Int> = []
    public var killed: Set<Int> = []
    public var stopped: Set<Int> = []
    public var dax: [DaxProcessFaults.ProcessFault] = []
    /// Killed nodes that also lose their disks.
    public var wiped: [Int] = []

    public init(nodes: Set<Int> = [], endpoints: Set<Int> = []) {
        (self.nodes, self.endpoints) = (nodes, endpoints)
    }

    public var hasProcesses: Bool { !self.killed.isEmpty || !self.stopped.isEmpty }
}
