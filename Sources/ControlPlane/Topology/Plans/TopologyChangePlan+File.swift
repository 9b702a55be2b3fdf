/// Which tables the regions of a cluster hold.
public struct RegionTableInventory: Equatable, Sendable {
    /// Each region's tables, with the regions of each table.
    ///
    /// The tables of a region that is absent here are unknown.
    public var tables: [String: [String: [String]]]

    /// A table whose regions cannot change; its witness is among them.
    public struct MRSCTable: Equatable, Sendable {
        public var name: String
        public var regions: [String]

        public init(name: String, regions: [String]) {
            self.name = name
            self.regions = regions
        }
    }

    public var strong: [MRSCTable]

    public init(_ tables: [String: [String: [String]]], strong: [MRSCTable] = []) {
        self.tables = tables
        self.strong = strong
    }

    /// The global tables that are in every one of these regions, and can be in another.
    func globalTables(sharedBy regions: [String]) -> [String] {
        let known = regions.compactMap { self.tables[$0] }.joined()
        let shared = known.filter { $1.count > 1 && regions.allSatisfy($1.contains) }
        return Set(shared.map(\.key)).subtracting(self.strong.map(\.name)).sorted()
    }
}

/// Plans that bring a cluster in line with a topology file.
extension TopologyChangePlan {
    /// The regions whose nodes are adjusted to match the file.
    public enum RegionsToReconcile: Sendable {
        case all
        /// Only regions whose nodes changed in the file, which preserves manual changes elsewhere.
        case edited
        case none
    }

    /// Plans the change from the current membership to the desired topology.
    ///
    /// `running` is the topology in use, or nil for a stopped cluster, which accepts any settings.
    /// `givesReplicas` gives a new region a replica of each table that all other regions have.
    public init(
        _ desired: Topology,
        _ membership: ClusterMembership,
        running: Topology?,
        _ inventory: RegionTableInventory,
        nodes scope: RegionsToReconcile = .all,
        givesReplicas: Bool = true
    ) {
        self.init(membership)
        if desired.replicationFactor != membership.replicationFactor {
            let (now, desiredText) = (
                "\(membership.replicationFactor)", "\(desired.replicationFactor)"
            )
            self.differences.append(
                Difference(subject: "replication-factor", current: now, desired: desiredText)
            )
            self.reject(
                "replication-factor cannot change from \(now) to \(desiredText): existing "
                    + "partitions depend on it",
                hint: "Restore the old value; or start a second cluster: atoll up FILE --cluster "
                    + "NAME; or delete the data: atoll up FILE --fresh"
            )
        }
        let present = membership.regions.filter { !$0.isGone }.map(\.name)
        let staying = present.filter { desired.region(named: $0) != nil }
        for region in present {
            guard staying.contains(region) else {
                self.removeRegion(region, staying: staying, inventory: inventory)
                continue
            }
            self.cancelRemoval(of: region)
            if scope == .all
                || scope == .edited && membership.hasNodeListChanged(region: region, in: desired)
            {
                self.reconcileNodes(of: region, with: desired)
            }
        }
        self.addRegions(
            of: desired,
            tables: givesReplicas ? inventory.globalTables(sharedBy: staying) : []
        )
        self.checkLimits()
        if let running, self.membership.isWithinLimits {
            self.compareSettings(running, with: desired)
        }
    }

    private mutating func removeRegion(
        _ region: String,
        staying: [String],
        inventory: RegionTableInventory
    ) {
        guard let rank = self.membership.regionIndex(named: region),
            self.membership.regions[rank].state != .leaving
        else { return }
        let tables = inventory.tables[region] ?? [:]
        let replicas = tables.keys.sorted()
        self.differences.append(
            Difference(
                subject: "region \(region)",
                current: Self.formatZones(self.membership.zonesOfNodes(in: region)),
                desired: "–",
                steps: replicas.isEmpty
                    ? "leaves" : "leaves; \(Self.formatTableList(replicas)) deleted there"
            )
        )
        // A new region serves once most of its nodes do, so it may already have tables.
        if !self.membership.isRegionBootstrapped(region), inventory.tables[region] != nil,
            tables.isEmpty
        {
            return self.membership.retireRegion(region)
        }
        self.membership.regions[rank].state = .leaving
        self.membership.regions[rank].awaitedTables = []
        guard inventory.tables[region] != nil else {
            return self.reject(
                "cannot list the tables of \(region), so removing it could lose data",
                hint:
                    "Recover it first: atoll heal --all; or discard its data: atoll down; atoll "
                    + "up FILE --fresh-region \(region)"
            )
        }
        let strong = Set(inventory.strong.filter { $0.regions.contains(region) }.map(\.name))
        guard strong.isEmpty else {
            return self.reject(
                "\(region) is one of the three regions of "
                    + "MRSC \(Self.formatTableList(strong.sorted()))",
                hint: "First return each table to one remaining region with UpdateTable, or delete "
                    + "it: atoll table delete TABLE"
            )
        }
        let lost = replicas.filter { !(tables[$0] ?? []).contains(where: staying.contains) }
        guard !lost.isEmpty else { return }
        self.reject(
            "\(region) has \(Self.formatTableList(lost)), and no remaining region has a replica",
            hint: "First add a replica elsewhere with UpdateTable, or delete each table: atoll "
                + "table delete TABLE"
        )
    }

    private mutating func cancelRemoval(of region: String) {
        guard let rank = self.membership.regionIndex(named: region),
            self.membership.regions[rank].state == .leaving
        else { return }
        self.membership.regions[rank].state = .established
        self.differences.append(
            Difference(
                subject: "region \(region)",
                current: "leaving",
                desired: Self.formatZones(self.membership.zonesOfNodes(in: region)),
                steps: "stays; replicas already deleted there are not restored"
            )
        )
    }

    private mutating func addRegions(of desired: Topology, tables: [String]) {
        let new = desired.regions.filter { self.membership.regionIndex(named: $0.name) == nil }
        self.membership.addRegions(new, of: desired)
        for (region, rank) in zip(new, self.membership.regions.indices.suffix(new.count)) {
            self.membership.regions[rank].awaitedTables = tables
            self.differences.append(
                Difference(
                    subject: "region \(region.name)",
                    current: "–",
                    desired: Self.formatZones(desired.zonesOfNodes(in: region.name)),
                    steps: tables.isEmpty
                        ? "joins without tables" : "joins; gets \(Self.formatTableList(tables))"
                )
            )
        }
    }

    /// `table music`, `tables a, b, c and 4 more`.
    private static func formatTableList(_ tables: [String]) -> String {
        let listedMax = 3
        let more = tables.count > listedMax ? " and \(tables.count - listedMax) more" : ""
        return (tables.count == 1 ? "table " : "tables ")
            + tables.prefix(listedMax).joined(separator: ", ") + more
    }
}
