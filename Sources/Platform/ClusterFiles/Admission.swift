public import CommandKit
public import Topology

/// Whether a cluster's data can go on under a topology, and under which numbers.
///
/// Data that no table is in bind nobody: a cluster without tables takes any topology, and a region
/// without tables may change or go at once. Other nodes and regions come and go once the cluster
/// serves; what cannot be done then is refused before anything starts, every reason at once.
public struct Admission: Equatable, Sendable {
    public var charter: Charter
    /// Nothing goes on: the cluster is new, is to be, or has no tables.
    public var beginsAnew = false
    /// Nodes with data of regions that went or changed; no table was in them.
    public var discarded: [String] = []
    /// Regions that join data which are there.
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
        _ reader: DataReader
    ) throws(ClusterError) {
        self.charter = Charter(founding: topology, cluster: cluster)
        self.beginsAnew = true
        try directory.checkAccess()
        guard !topology.hasHosts else {
            try self.attach(in: directory, isFresh: isFresh)
            return
        }
        guard !isFresh, let known = try Self.charter(in: directory, reader) else { return }
        guard known.cluster == cluster || known.cluster == Replacement(in: directory).origin else {
            throw ClusterError(
                "\(directory.path) belongs to cluster \(known.cluster), and this is cluster "
                    + cluster,
                hint: "A copy must keep its name. Move it to PLACE/\(known.cluster) and run: "
                    + "ATOLL_DIR=PLACE atoll up --cluster \(known.cluster)"
            )
        }
        var charter = known
        for region in Set(renewed).sorted() {
            guard known.rank(of: region) != nil else {
                let names = known.regions.filter { !$0.isGone }.map(\.name)
                throw ClusterError(
                    "there is no data for region \(region)"
                        + Suggestion.clause(for: region, among: names, otherwise: ""),
                    hint: "Regions with data are \(names.joined(separator: ", "))."
                )
            }
            charter.retire(region)
        }
        // Nodes that were added or removed by hand stay so, until the file says something new.
        let mismatches = charter.mismatches(with: topology).filter { mismatch in
            mismatch.region.map { charter.isEdited($0, in: topology) } ?? true
        }
        var holdings = Holdings([:])
        if !mismatches.isEmpty
            || topology.regions.contains(where: { known.rank(of: $0.name) == nil })
        {
            let census = TableCensus(known, directory, reader)
            guard !census.isEmpty || mismatches.isEmpty else { return }
            for region in mismatches.compactMap(\.region) where !census.binds(region) {
                charter.retire(region)
            }
            holdings = census.holdings
        }
        let admitted = try Self.admit(topology, to: charter, formerly: known, holdings)
        self.joining = topology.regions.map(\.name).filter {
            known.rank(of: $0) == nil || renewed.contains($0)
        }
        // Nobody is there whom it could join.
        if self.joining.count == topology.regions.count { self.joining = [] }
        self.charter = admitted
        self.beginsAnew = false
        // Found by what the data say, so that an interruption leaves nothing of a former region.
        let emptied = renewed.flatMap(known.nodes).map(\.name)
        self.discarded = Files.names(in: directory.nodesDirectory).filter { node in
            if emptied.contains(node) { return true }
            guard let proof = reader.charter(directory.dataDirectory(node)) else { return false }
            return admitted.continues(proof) && admitted.id(ofNode: node) != proof.id(ofNode: node)
        }
    }

    /// The data of nodes on other hosts are there; any here are those of another cluster.
    private mutating func attach(in directory: ClusterDirectory, isFresh: Bool) throws(ClusterError)
    {
        self.beginsAnew = isFresh
        // Whether a region is still to begin is known to its agents.
        for region in self.charter.regions { self.charter.settle(region.name) }
        guard Files.names(in: directory.nodesDirectory).contains(where: directory.holdsData) else {
            return
        }
        throw ClusterError(
            "\(directory.path) holds the data of a cluster that ran on this machine",
            hint: "Attach under another name: --cluster NAME"
        )
    }

    /// The charter with the regions that join and leave, if all that the file says can be done.
    private static func admit(
        _ topology: Topology,
        to charter: Charter,
        formerly known: Charter,
        _ holdings: Holdings
    ) throws(ClusterError) -> Charter {
        let whole = TopologyPlan(topology, charter, running: nil, holdings, nodes: .edited)
        guard whole.refusals.isEmpty else {
            throw ClusterError(
                "the data of cluster \(charter.cluster) is incompatible with \(topology.path)",
                whole.refusals,
                file: topology.path
            )
        }
        // A region that is begun anew gets no more than it is asked for.
        let isRenewed = topology.regions.contains {
            known.rank(of: $0.name) != nil && charter.rank(of: $0.name) == nil
        }
        // Nodes wait until the cluster serves: only then can it be told what they moved.
        return TopologyPlan(
            topology,
            charter,
            running: nil,
            holdings,
            nodes: .none,
            givesReplicas: !isRenewed
        ).charter
    }

    /// The cluster's charter, or, if that is lost, the one that most nodes' data grew up to.
    private static func charter(
        in directory: ClusterDirectory,
        _ reader: DataReader
    ) throws(ClusterError) -> Charter? {
        if Files.exists(directory.charterFile) {
            do throws(TopologyError) {
                return try Charter.load(path: directory.charterFile)
            } catch {
                // The nodes know it too.
            }
        }
        let nodes = Files.names(in: directory.nodesDirectory)
        let proofs = nodes.compactMap { reader.charter(directory.dataDirectory($0)) }
        var latest = proofs.max { $0.version < $1.version }
        for region in latest?.regions ?? [] { latest?.settle(region.name) }
        guard latest != nil || !nodes.contains(where: { directory.holdsData(of: $0) }) else {
            throw ClusterError(
                "\(directory.path) holds data, but its membership file and the nodes' identity "
                    + "files are missing or corrupt",
                hint: "Start a separate cluster with --cluster NAME, or restore "
                    + directory.charterFile
            )
        }
        return latest
    }
}

/// Which tables the regions of a stopped cluster hold.
private struct TableCensus {
    private struct Region {
        var name: String
        var isNew: Bool
        var tables: [DataReader.Table] = []
        /// Why nobody can say what it holds.
        var problem: String?
    }

    private var regions: [Region] = []

    init(_ charter: Charter, _ directory: ClusterDirectory, _ reader: DataReader) {
        for region in charter.regions where !region.isGone {
            var found = Region(name: region.name, isNew: region.standing == .new)
            var version: UInt64 = 0
            for node in charter.nodes(of: region.name).filter({ $0.standing != .joining }).map(
                \.name
            ) {
                guard directory.holdsData(of: node) else {
                    if region.standing != .new { found.problem = "the data of \(node) is missing" }
                    continue
                }
                do throws(ClusterError) {
                    let keys = directory.isEncrypted(node) ? directory.storageKeys : nil
                    let catalog = try reader.catalog(directory.dataDirectory(node), keys)
                    // The node that was ahead knows what the others were about to hear.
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

    /// No table is anywhere, for certain.
    var isEmpty: Bool { self.regions.allSatisfy { $0.tables.isEmpty && $0.problem == nil } }

    /// Whether a region's data, or those of others, need it as it is.
    func binds(_ region: String) -> Bool {
        self.regions.contains { other in
            if other.name == region, other.problem != nil || !other.tables.isEmpty { return true }
            return other.tables.contains { $0.regions.contains(region) }
        }
    }

    /// Without the regions of which nobody can say.
    ///
    /// A first start that is interrupted leaves stores half made: of a new region the others tell.
    var holdings: Holdings {
        var tables: [String: [String: [String]]] = [:]
        for region in self.regions where region.problem == nil || region.isNew {
            tables[region.name] = Dictionary(region.tables.map { ($0.name, $0.regions) }) { $1 }
        }
        let strong = self.regions.flatMap(\.tables).filter(\.isStrong)
        return Holdings(tables, strong: strong.map { .init(name: $0.name, regions: $0.regions) })
    }
}
