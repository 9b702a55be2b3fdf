public import ControlAPI

/// A DAX cluster as `GET /v1/dax` reports it.
public typealias CacheReport = DaxClusterStatus

extension DaxClusterStatus.Node {
    /// The node's role, or why it has none.
    public var role: String { self.status?.role ?? self.state }
    public var tables: [DaxNodeAPI.Status.TableCacheStats] { self.status?.tables ?? [] }
    public var counts: SupervisorAPI.DaxUsage.CacheCounters { .init(summing: self.tables) }
    /// Includes negative entries.
    public var items: UInt64? { self.status.map { UInt64(clamping: $0.items &+ $0.negative) } }
}

extension DaxClusterStatus {
    public static let setupHint =
        "Add \"dax: {nodes: 3}\" to the topology, or start the example: atoll up cached"

    /// A name is unique only within a region.
    public var id: String { "\(self.region)/\(self.name)" }

    /// The node whose entries represent the cluster: the primary, or else any that responds.
    public var representativeNode: Node? {
        let responding = self.nodes.filter { $0.status != nil }
        return responding.first { $0.name == self.primary } ?? responding.first
    }

    /// The counters of the nodes that respond; nil if none does.
    public var totals: SupervisorAPI.DaxUsage.Totals? {
        guard let ages = self.representativeNode?.status?.ages else { return nil }
        let responding = self.nodes.compactMap(\.status)
        let rows = responding.flatMap(\.tables)
        var parts = SupervisorAPI.DaxUsage.CacheStatsByTableAndAge()
        parts.isWhole = responding.count == self.nodes.count
        parts.tables = Dictionary(grouping: rows, by: \.name).sorted { $0.key < $1.key }
            .map { .init(summing: $0.value, name: $0.key) }
        (parts.ages.boundsNs, parts.ages.held) = (ages.boundsNs, ages.entries)
        parts.ages.served = responding.dropFirst().reduce(responding[0].ages.hits) {
            zip($0, $1.ages.hits).map { $0 &+ $1 }
        }
        return .init(.init(summing: rows), parts)
    }
}

extension SupervisorAPI.DaxUsage.CacheCounters {
    init(summing rows: [DaxNodeAPI.Status.TableCacheStats], name: String? = nil) {
        func sum(_ count: (DaxNodeAPI.Status.TableCacheStats) -> UInt64) -> UInt64 {
            rows.map(count).reduce(0, &+)
        }
        self.init()
        (self.name, self.passed, self.writes) = (name, sum(\.passed), sum(\.writes))
        (self.itemHits, self.itemMisses) = (sum(\.itemHits), sum(\.itemMisses))
        (self.pageHits, self.pageMisses) = (sum(\.pageHits), sum(\.pageMisses))
        self.hits = self.itemHits &+ self.pageHits
        self.misses = self.itemMisses &+ self.pageMisses
        self.savedHalfUnits = sum(\.savedHalfUnits)
        self.savedReadUnits = Double(self.savedHalfUnits) / 2
    }
}
