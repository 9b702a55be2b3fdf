public import ClusterReports

/// A table and the regions that have it as one; a namesake in another region is a table of its own.
public struct LinkedTable: Equatable, Sendable {
    /// How a region takes part in a comparison.
    public enum Standing: Equatable, Sendable {
        case present
        /// It is still being given the items.
        case joining
        /// It answers, and its catalog and all tables with it are lost for good.
        case lost
        /// Nobody answers there; last heard of at this time, if ever.
        case silent(heardAt: UInt64?)
    }

    public struct Member: Equatable, Sendable {
        public var region: String
        public var standing: Standing
        /// Those that serve there, in order, as far as the region was heard of.
        public var partitions: [KeySpan]
    }

    public var name: String
    /// In the topology's order.
    public var members: [Member]
    /// Regions that have it, too, and were not asked about.
    public var others: [String] = []
    /// Other regions that have a table of this name.
    public var separate: [String] = []
    /// It was a replica of a strong table, and was denied for too long.
    var isLostReplica = false

    /// The regions that can be compared.
    public var present: [String] { self.members.filter { $0.standing == .present }.map(\.region) }
}

extension ChangeCensus {
    /// All tables, by name, as far as they lie in the regions asked about; those that are lost can
    /// never serve again.
    public func tables(among regions: Set<String>, lost: Set<String> = []) -> [LinkedTable] {
        var byName: [String: [LinkedTable]] = [:]
        // Who answers knows best what is linked.
        let witnesses = self.accounts.filter(\.isPresent) + self.accounts.filter { !$0.isPresent }
        for witness in witnesses {
            for (name, table) in witness.tables {
                let isKnown = byName[name, default: []].contains { other in
                    other.members.contains { member in
                        // Others may have removed a region since it was heard of.
                        member.region == witness.name
                            || !witness.isPresent && table.regions[member.region] != nil
                    }
                }
                guard !isKnown else { continue }
                byName[name, default: []].append(
                    self.linked(name, table, by: witness.name, lost: lost)
                )
            }
        }
        return byName.keys.sorted().flatMap { name in
            let namesakes = byName[name] ?? []
            return namesakes.indices.compactMap { index -> LinkedTable? in
                var table = namesakes[index]
                table.separate = namesakes.indices.filter { $0 != index }
                    .flatMap { namesakes[$0].members.map(\.region) }
                table.others = table.members.map(\.region).filter { !regions.contains($0) }
                table.members.removeAll { !regions.contains($0.region) }
                return table.members.isEmpty ? nil : table
            }
        }
    }

    private func linked(
        _ name: String,
        _ table: NodeVoice.Table,
        by witness: String,
        lost: Set<String>
    ) -> LinkedTable {
        let members = self.accounts.compactMap { account -> LinkedTable.Member? in
            let isJoining = table.regions[account.name]
            guard isJoining != nil || account.name == witness else { return nil }
            let standing: LinkedTable.Standing =
                if lost.contains(account.name) {
                    .lost
                } else if !account.isPresent {
                    .silent(heardAt: account.heardAt)
                } else if isJoining == true || account.tables[name] == nil {
                    .joining
                } else {
                    .present
                }
            let partitions = account.tables[name]?.serving.map(\.span) ?? []
            return .init(region: account.name, standing: standing, partitions: partitions)
        }
        return LinkedTable(name: name, members: members, isLostReplica: table.isLost)
    }
}
