public import ClusterReports

/// A table and its replica regions; an unrelated table of the same name has its own set.
public struct TableReplicaSet: Equatable, Sendable {
    /// How a region takes part in a comparison.
    public enum State: Equatable, Sendable {
        case present
        /// The replica is still being backfilled.
        case joining
        /// The region responds, but its catalog and all its tables are permanently lost.
        case lost
        /// No node in the region responds; the time is that of its last response, if any.
        case silent(heardAt: UInt64?)
    }

    public struct Member: Equatable, Sendable {
        public var region: String
        public var state: State
        /// The serving partitions that the region last reported, in key order.
        public var partitions: [HexKeyRange]
    }

    public var name: String
    /// The replicas, in topology order.
    public var members: [Member]
    /// The replica regions that the request did not select.
    public var others: [String] = []
    /// The regions that have an unrelated table of the same name.
    public var separate: [String] = []
    /// Whether this was an MRSC replica whose replication was denied for too long.
    var isLostReplica = false

    /// The regions that can be compared.
    public var present: [String] { self.members.filter { $0.state == .present }.map(\.region) }
}

extension ClusterReplicationSummary {
    /// Returns the tables in the selected regions, sorted by name; `lost` regions can never serve
    /// again.
    public func replicaSets(among regions: Set<String>, lost: Set<String> = []) -> [TableReplicaSet]
    {
        var byName: [String: [TableReplicaSet]] = [:]
        // Responding regions come first, because their replica lists are the most current.
        let reporters =
            self.regionStates.filter(\.isResponding) + self.regionStates.filter { !$0.isResponding }
        for reporter in reporters {
            for (name, table) in reporter.tables {
                let isKnown = byName[name, default: []].contains { other in
                    other.members.contains { member in
                        // A silent region's replica may have been removed since it last responded.
                        member.region == reporter.name
                            || !reporter.isResponding && table.regions[member.region] != nil
                    }
                }
                guard !isKnown else { continue }
                byName[name, default: []].append(
                    self.makeReplicaSet(
                        named: name,
                        table: table,
                        reportedBy: reporter.name,
                        lost: lost
                    )
                )
            }
        }
        return byName.keys.sorted().flatMap { name in
            let namesakes = byName[name] ?? []
            return namesakes.indices.compactMap { index -> TableReplicaSet? in
                var table = namesakes[index]
                table.separate = namesakes.indices.filter { $0 != index }
                    .flatMap { namesakes[$0].members.map(\.region) }
                table.others = table.members.map(\.region).filter { !regions.contains($0) }
                table.members.removeAll { !regions.contains($0.region) }
                return table.members.isEmpty ? nil : table
            }
        }
    }

    private func makeReplicaSet(
        named name: String,
        table: NodeReplicationReport.Table,
        reportedBy reporter: String,
        lost: Set<String>
    ) -> TableReplicaSet {
        let members = self.regionStates.compactMap { region -> TableReplicaSet.Member? in
            let isJoining = table.regions[region.name]
            guard isJoining != nil || region.name == reporter else { return nil }
            let state: TableReplicaSet.State =
                if lost.contains(region.name) {
                    .lost
                } else if !region.isResponding {
                    .silent(heardAt: region.lastResponseAt)
                } else if isJoining == true || region.tables[name] == nil {
                    .joining
                } else {
                    .present
                }
            let partitions = region.tables[name]?.serving.map(\.span) ?? []
            return .init(region: region.name, state: state, partitions: partitions)
        }
        return TableReplicaSet(name: name, members: members, isLostReplica: table.isLost)
    }
}
