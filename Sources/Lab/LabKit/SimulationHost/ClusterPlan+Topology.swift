import Primitives
public import Simulation
public import Topology

extension ClusterPlan {
    /// A topology file's cluster, with exactly its links and clocks.
    public init(_ topology: Topology) {
        self.init(name: topology.name, regions: [], nodesPerRegion: 0)
        self.regions = topology.regions.map { Region(name: $0.name, nodes: $0.nodes.count) }
        self.replicationFactor = topology.replicationFactor
        self.partitionsPerTable = topology.partitionsPerNewTable
        self.spreadsNewTables = true
        self.isImmediate = topology.tables.isImmediate
        self.usesHybridClocks = topology.timestamps == .hybrid
        self.durability = topology.temporaryDurability == .disk ? .disk : .process
        self.syncTime = self.durability == .disk ? .microseconds(500) : 0
        self.replicationDelay = topology.replication
        self.time = topology.tables.time
        self.links = topology.regions.map { from in
            topology.regions.map { to in
                from.id == to.id
                    ? LinkSettings(latency: topology.zoneLatency)
                    : topology.linkSettings(from: from.id, to: to.id)
            }
        }
        let isBounded = self.links.contains { row in row.contains { $0.bandwidth != nil } }
        if isBounded { self.transport = .bytes }
        self.clocks = topology.nodes.map {
            ClockSetting(offset: $0.clock.offsetNanoseconds, drift: $0.clock.driftPPM)
        }
    }
}
