public import ClusterFiles

/// The DAX nodes that faults keep dead or frozen: their part of the ``FaultPlan``.
public struct DaxProcessFaults: Sendable {
    public struct ProcessFault: Sendable {
        public var fault: Int
        public var region: String
        /// Nil means all DAX nodes of the region, including those that are created later.
        public var nodes: Set<String>?
        public var effect: ProcessFaultEffect

        public func affects(_ node: DaxClusterLayout.Node) -> Bool {
            self.region == node.region && self.nodes?.contains(node.name) ?? true
        }
    }

    public private(set) var all: [ProcessFault] = []

    public init() {}

    public mutating func add(
        fault: Int,
        _ effect: ProcessFaultEffect,
        region: String,
        nodes: Set<String>? = nil
    ) {
        self.all.append(ProcessFault(fault: fault, region: region, nodes: nodes, effect: effect))
    }

    public mutating func remove(fault: Int) { self.all.removeAll { $0.fault == fault } }

    public mutating func removeFaults(outsideRegions: [String]) {
        self.all.removeAll { !outsideRegions.contains($0.region) }
    }

    public func faults(affecting node: DaxClusterLayout.Node) -> [ProcessFault] {
        self.all.filter { $0.affects(node) }
    }

    /// Returns a node's desired state, or nil if it should run; a kill overrides a freeze.
    public func processEffect(on node: DaxClusterLayout.Node) -> ProcessFaultEffect? {
        let effects = self.faults(affecting: node).map(\.effect)
        return [.killed, .stopped].first(where: effects.contains)
    }

    /// Releases a node from the kill faults that name it, because it is being restarted.
    public mutating func removeKillFaults(of node: String) {
        _ = self.removeNode(node) { $0 == .killed }
    }

    /// Releases a node that has left from all faults, because a later node may reuse its name.
    ///
    /// - Returns: the faults that have no target left.
    public mutating func removeNode(
        _ node: String,
        where isMeant: (ProcessFaultEffect) -> Bool = { _ in true }
    )
        -> [Int]
    {
        for index in self.all.indices where isMeant(self.all[index].effect) {
            self.all[index].nodes?.remove(node)
        }
        let over = self.all.filter { $0.nodes?.isEmpty == true }.map(\.fault)
        self.all.removeAll { over.contains($0.fault) }
        return over
    }
}
