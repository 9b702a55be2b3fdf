/// Which tables the regions of a cluster hold.
public struct Holdings: Equatable, Sendable {
    /// By region, each table with the regions that it is in.
    ///
    /// Of a region that is missing here nobody can say.
    public var tables: [String: [String: [String]]]

    /// A table whose regions cannot change; its witness is among them.
    public struct Strong: Equatable, Sendable {
        public var name: String
        public var regions: [String]

        public init(name: String, regions: [String]) {
            self.name = name
            self.regions = regions
        }
    }

    public var strong: [Strong]

    public init(_ tables: [String: [String: [String]]], strong: [Strong] = []) {
        self.tables = tables
        self.strong = strong
    }

    /// The global tables that are in every one of these regions, and can be in another.
    func shared(by regions: [String]) -> [String] {
        let known = regions.compactMap { self.tables[$0] }.joined()
        let shared = known.filter { $1.count > 1 && regions.allSatisfy($1.contains) }
        return Set(shared.map(\.key)).subtracting(self.strong.map(\.name)).sorted()
    }
}

/// The plan that makes a cluster what a topology file says.
extension TopologyPlan {
    /// Which regions get the nodes that a file says.
    public enum NodeScope: Sendable {
        case all
        /// Those of which it says something else than the last one: what was done by hand stays.
        case edited
        case none
    }

    /// - Parameters:
    ///   - wish: as it was read from the file.
    ///   - charter: who is in the cluster.
    ///   - running: the file that it runs by; nil when it is stopped, and takes any settings.
    ///   - holdings: what its regions have.
    ///   - scope: where nodes come and go.
    ///   - givesReplicas: whether a new region gets a replica of each table that all others have.
    public init(
        _ wish: Topology,
        _ charter: Charter,
        running: Topology?,
        _ holdings: Holdings,
        nodes scope: NodeScope = .all,
        givesReplicas: Bool = true
    ) {
        self.init(charter)
        if wish.replicationFactor != charter.replicationFactor {
            let (now, wished) = ("\(charter.replicationFactor)", "\(wish.replicationFactor)")
            self.differences.append(
                Difference(subject: "replication-factor", now: now, wished: wished)
            )
            self.refuse(
                "replication-factor cannot change from \(now) to \(wished): existing partitions "
                    + "depend on it",
                wayOut: "Restore the old value; or start a second cluster: atoll up FILE --cluster "
                    + "NAME; or delete the data: atoll up FILE --fresh"
            )
        }
        let present = charter.regions.filter { !$0.isGone }.map(\.name)
        let staying = present.filter { wish.region(named: $0) != nil }
        for region in present {
            guard staying.contains(region) else {
                self.takeAway(region, staying: staying, holdings)
                continue
            }
            self.keep(region)
            if scope == .all || scope == .edited && charter.isEdited(region, in: wish) {
                self.match(nodesOf: region, to: wish)
            }
        }
        self.addRegions(of: wish, tables: givesReplicas ? holdings.shared(by: staying) : [])
        self.checkLimits()
        if let running, self.charter.isWithinLimits { self.compare(running, with: wish) }
    }

    private mutating func takeAway(_ region: String, staying: [String], _ holdings: Holdings) {
        guard let rank = self.charter.rank(of: region),
            self.charter.regions[rank].standing != .leaving
        else { return }
        let tables = holdings.tables[region] ?? [:]
        let replicas = tables.keys.sorted()
        self.differences.append(
            Difference(
                subject: "region \(region)",
                now: Self.text(zones: self.charter.zonesOfNodes(in: region)),
                wished: "–",
                steps: replicas.isEmpty ? "leaves" : "leaves; \(Self.list(replicas)) deleted there"
            )
        )
        // A new one serves as soon as most of its nodes do, and may have tables like any other.
        if !self.charter.isSettled(region), holdings.tables[region] != nil, tables.isEmpty {
            return self.charter.retire(region)
        }
        self.charter.regions[rank].standing = .leaving
        self.charter.regions[rank].awaitedTables = []
        guard holdings.tables[region] != nil else {
            return self.refuse(
                "cannot list the tables of \(region), so removing it could lose data",
                wayOut:
                    "Recover it first: atoll heal --all; or discard its data: atoll down; atoll "
                    + "up FILE --fresh-region \(region)"
            )
        }
        let strong = Set(holdings.strong.filter { $0.regions.contains(region) }.map(\.name))
        guard strong.isEmpty else {
            return self.refuse(
                "\(region) is one of the three regions of MRSC \(Self.list(strong.sorted()))",
                wayOut: "Keep \(region) in the file until a single UpdateTable call in a remaining "
                    + "region has removed the other two regions."
            )
        }
        let lost = replicas.filter { !(tables[$0] ?? []).contains(where: staying.contains) }
        guard !lost.isEmpty else { return }
        self.refuse(
            "\(region) has \(Self.list(lost)), and no remaining region has a replica",
            wayOut: "Keep \(region) in the file until you add a replica elsewhere (UpdateTable) or "
                + "delete the tables."
        )
    }

    private mutating func keep(_ region: String) {
        guard let rank = self.charter.rank(of: region),
            self.charter.regions[rank].standing == .leaving
        else { return }
        self.charter.regions[rank].standing = .settled
        self.differences.append(
            Difference(
                subject: "region \(region)",
                now: "leaving",
                wished: Self.text(zones: self.charter.zonesOfNodes(in: region)),
                steps: "stays; replicas already deleted there are not restored"
            )
        )
    }

    private mutating func addRegions(of wish: Topology, tables: [String]) {
        let new = wish.regions.filter { self.charter.rank(of: $0.name) == nil }
        self.charter.found(new, of: wish)
        for (region, rank) in zip(new, self.charter.regions.indices.suffix(new.count)) {
            self.charter.regions[rank].awaitedTables = tables
            self.differences.append(
                Difference(
                    subject: "region \(region.name)",
                    now: "–",
                    wished: Self.text(zones: wish.zonesOfNodes(in: region.name)),
                    steps: tables.isEmpty
                        ? "joins without tables" : "joins; gets \(Self.list(tables))"
                )
            )
        }
    }

    /// `table music`, `tables a, b, c and 4 more`.
    private static func list(_ tables: [String]) -> String {
        let listedMax = 3
        let more = tables.count > listedMax ? " and \(tables.count - listedMax) more" : ""
        return (tables.count == 1 ? "table " : "tables ")
            + tables.prefix(listedMax).joined(separator: ", ") + more
    }
}
