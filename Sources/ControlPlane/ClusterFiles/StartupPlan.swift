public import CommandKit
public import Topology

/// Decides whether a cluster's existing data can start under a topology, and with which ids.
///
/// A cluster without tables accepts any topology, and a region without tables may change or be
/// removed at once. Other nodes and regions are added and removed once the cluster serves.
/// Impossible changes are rejected before anything starts, with all reasons together.
public struct StartupPlan: Equatable, Sendable {
    public var membership: ClusterMembership
    /// Whether no data is kept: the cluster is new, is being erased, or has no tables.
    public var startsFresh = false
    /// The nodes whose data belongs to removed or changed regions that had no tables.
    public var discarded: [String] = []
    /// The regions that join an existing cluster.
    public var joining: [String] = []

    /// - Parameters:
    ///   - topology: what the cluster is to be now.
    ///   - cluster: its name.
    ///   - directory: where its data are, if there are any.
    ///   - isFresh: whether they are to be deleted.
    ///   - renewed: regions whose data alone are to be deleted: they join the others as new ones.
    ///   - reader: looks into them.
    /// - Throws: what does not fit, and the ways out.
    public init(
        _ topology: Topology,
        cluster: String,
        in directory: ClusterDirectory,
        isFresh: Bool,
        renewed: [String] = [],
        _ reader: OfflineNodeReader
    ) throws(ClusterError) {
        self.membership = ClusterMembership(bootstrapping: topology, cluster: cluster)
        self.startsFresh = true
        try directory.checkAccess()
        guard !topology.hasHosts else {
            try self.prepareAttachToRemoteNodes(in: directory, isFresh: isFresh)
            return
        }
        guard !isFresh, let known = try Self.loadMembership(in: directory, reader: reader) else {
            return
        }
        guard known.cluster == cluster || known.cluster == SnapshotInstaller(in: directory).origin
        else {
            throw ClusterError(
                "\(directory.path) belongs to cluster \(known.cluster), and this is cluster "
                    + cluster,
                hint: "A copy must keep its name. Move it to PLACE/\(known.cluster) and run: "
                    + "ATOLL_DIR=PLACE atoll up --cluster \(known.cluster)"
            )
        }
        var membership = try Self.membershipRetiringRegions(renewed, from: known)
        // Manual node additions and removals persist until the topology file is edited.
        let mismatches = membership.mismatches(with: topology).filter { mismatch in
            mismatch.region.map { membership.hasNodeListChanged(region: $0, in: topology) } ?? true
        }
        var holdings = RegionTableInventory([:])
        if !mismatches.isEmpty
            || topology.regions.contains(where: { known.regionIndex(named: $0.name) == nil })
        {
            let summary = StoredTableSummary(known, directory, reader)
            guard !summary.isEmpty || mismatches.isEmpty else { return }
            for region in mismatches.compactMap(\.region) where !summary.dependsOnRegion(region) {
                membership.retireRegion(region)
            }
            holdings = summary.inventory
        }
        let admitted = try Self.applyTopology(
            topology,
            to: membership,
            previous: known,
            inventory: holdings
        )
        self.joining = topology.regions.map(\.name).filter {
            known.regionIndex(named: $0) == nil || renewed.contains($0)
        }
        // There is no existing region to join.
        if self.joining.count == topology.regions.count { self.joining = [] }
        self.membership = admitted
        self.startsFresh = false
        // Decide from the stored data, so that an interrupted start leaves nothing of a former
        // region.
        let emptied = renewed.flatMap(known.nodes).map(\.name)
        self.discarded = Files.entryNames(in: directory.nodesDirectory).filter { node in
            if emptied.contains(node) { return true }
            guard let stored = reader.membership(directory.dataDirectory(node)) else {
                return false
            }
            return admitted.isSameOrLaterVersion(of: stored)
                && admitted.id(ofNode: node) != stored.id(ofNode: node)
        }
    }

    /// Returns the membership with the renewed regions retired, each of which must have data.
    private static func membershipRetiringRegions(
        _ renewed: [String],
        from known: ClusterMembership
    )
        throws(ClusterError) -> ClusterMembership
    {
        var membership = known
        for region in Set(renewed).sorted() {
            guard known.regionIndex(named: region) != nil else {
                let names = known.regions.filter { !$0.isGone }.map(\.name)
                throw ClusterError(
                    "there is no data for region \(region)"
                        + SpellingSuggestion.didYouMeanSuffix(
                            for: region,
                            among: names,
                            otherwise: ""
                        ),
                    hint: "Regions with data are \(names.joined(separator: ", "))."
                )
            }
            membership.retireRegion(region)
        }
        return membership
    }

    /// Prepares to attach to nodes on other hosts; any local data belongs to another cluster.
    private mutating func prepareAttachToRemoteNodes(in directory: ClusterDirectory, isFresh: Bool)
        throws(ClusterError)
    {
        self.startsFresh = isFresh
        // Only a region's agents know whether it still has to bootstrap.
        for region in self.membership.regions {
            self.membership.markRegionBootstrapped(region.name)
        }
        guard Files.entryNames(in: directory.nodesDirectory).contains(where: directory.holdsData)
        else {
            return
        }
        throw ClusterError(
            "\(directory.path) holds the data of a cluster that ran on this machine",
            hint: "Attach under another name: --cluster NAME"
        )
    }

    /// Returns the membership with joining and leaving regions, if the whole topology is feasible.
    private static func applyTopology(
        _ topology: Topology,
        to membership: ClusterMembership,
        previous known: ClusterMembership,
        inventory holdings: RegionTableInventory
    ) throws(ClusterError) -> ClusterMembership {
        let fullPlan = TopologyChangePlan(
            topology,
            membership,
            running: nil,
            holdings,
            nodes: .edited
        )
        guard fullPlan.rejections.isEmpty else {
            throw ClusterError(
                "the data of cluster \(membership.cluster) is incompatible with \(topology.path)",
                fullPlan.rejections,
                file: topology.path
            )
        }
        // An erased region gets only the table replicas that are explicitly requested.
        let isRenewed = topology.regions.contains {
            known.regionIndex(named: $0.name) != nil
                && membership.regionIndex(named: $0.name) == nil
        }
        // Node changes wait until the cluster serves, because only then can their moves be
        // reported.
        return TopologyChangePlan(
            topology,
            membership,
            running: nil,
            holdings,
            nodes: .none,
            givesReplicas: !isRenewed
        ).membership
    }

    /// Loads the membership file or, if it is lost, the newest membership stored on a node.
    private static func loadMembership(
        in directory: ClusterDirectory,
        reader: OfflineNodeReader
    ) throws(ClusterError) -> ClusterMembership? {
        if Files.exists(directory.membershipFile) {
            do throws(TopologyError) {
                return try ClusterMembership.load(path: directory.membershipFile)
            } catch {
                // Fall back to the nodes' copies.
            }
        }
        let nodes = Files.entryNames(in: directory.nodesDirectory)
        let storedMemberships = nodes.compactMap { reader.membership(directory.dataDirectory($0)) }
        var latest = storedMemberships.max { $0.version < $1.version }
        for region in latest?.regions ?? [] { latest?.markRegionBootstrapped(region.name) }
        guard latest != nil || !nodes.contains(where: { directory.holdsData(of: $0) }) else {
            throw ClusterError(
                "\(directory.path) holds data, but its membership file and the nodes' identity "
                    + "files are missing or corrupt",
                hint: "Start a separate cluster with --cluster NAME, or restore "
                    + directory.membershipFile
            )
        }
        return latest
    }
}

/// Which tables the regions of a stopped cluster hold.
private struct StoredTableSummary {
    private struct Region {
        var name: String
        var isNew: Bool
        var tables: [OfflineNodeReader.Table] = []
        /// The reason that the region's tables could not be read.
        var problem: String?
    }

    private var regions: [Region] = []

    init(
        _ membership: ClusterMembership,
        _ directory: ClusterDirectory,
        _ reader: OfflineNodeReader
    ) {
        for region in membership.regions where !region.isGone {
            var found = Region(name: region.name, isNew: region.state == .new)
            var version: UInt64 = 0
            for node in membership.nodes(of: region.name).filter({ $0.state != .joining }).map(
                \.name
            ) {
                guard directory.holdsData(of: node) else {
                    if region.state != .new { found.problem = "the data of \(node) is missing" }
                    continue
                }
                do throws(ClusterError) {
                    let keys = directory.isEncrypted(node) ? directory.storageKeys : nil
                    let catalog = try reader.catalog(directory.dataDirectory(node), keys)
                    // Use the newest copy of the catalog.
                    if catalog.version >= version {
                        version = catalog.version
                        found.tables = catalog.tables
                    }
                } catch {
                    found.problem = error.message
                }
            }
            self.regions.append(found)
        }
    }

    /// Whether it is certain that no region has a table.
    var isEmpty: Bool { self.regions.allSatisfy { $0.tables.isEmpty && $0.problem == nil } }

    /// Whether any region's data requires this region to stay unchanged.
    func dependsOnRegion(_ region: String) -> Bool {
        self.regions.contains { other in
            if other.name == region, other.problem != nil || !other.tables.isEmpty { return true }
            return other.tables.contains { $0.regions.contains(region) }
        }
    }

    /// The tables by region, omitting unreadable regions.
    ///
    /// An interrupted first start leaves partial stores but no tables, so its regions are included.
    /// A region that joins later can get tables before all of its nodes have served.
    var inventory: RegionTableInventory {
        var tables: [String: [String: [String]]] = [:]
        let isFirstStart = self.regions.allSatisfy(\.isNew)
        for region in self.regions where region.problem == nil || isFirstStart {
            tables[region.name] = Dictionary(region.tables.map { ($0.name, $0.regions) }) { $1 }
        }
        let strong = self.regions.flatMap(\.tables).filter(\.isStrong)
        return RegionTableInventory(
            tables,
            strong: strong.map { .init(name: $0.name, regions: $0.regions) }
        )
    }
}
