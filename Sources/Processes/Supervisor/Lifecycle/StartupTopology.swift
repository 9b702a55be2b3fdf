import CommandKit
import Topology
import UserText

/// Selects the cluster of `atoll up`, its topology, and its project.
///
/// A start removes the regions that its topology lacks. An existing cluster therefore resumes as it
/// last ran, unless the command names a file or has `--fresh`.
struct StartupTopology {
    private(set) var source: TopologySource
    /// The name of the cluster.
    let cluster: String
    /// Whether the command names no topology, and the cluster exists.
    let isResumed: Bool
    /// The file with the cluster's tables and setup, if it has one.
    let project: (any StartupProject)?
    /// The topology that `--regions` and `--nodes` describe; nil without them.
    private var requested: (options: ShapeOptions, topology: Topology)?

    /// Selects the cluster too, unless `cluster` is the result of an earlier selection.
    init(_ command: ParsedCommand, cluster: String? = nil, projects: any StartupProject.Type)
        throws(ClusterError)
    {
        let (shape, isFresh) = (try ShapeOptions(command), command.hasOption("--fresh"))
        let given = cluster ?? command.optionValue("--cluster")
        if let named = command.positional(at: 0) {
            (self.source, self.project) = try Self.load(named, defaultName: nil, projects: projects)
            (self.cluster, self.isResumed) = (given ?? self.source.topology.name, false)
            if !isFresh { self.keepRegionChanges() }
            if let shape { try self.apply(shape) }
            return
        }
        let local = Files.exists(projects.fileName) ? projects.fileName : nil
        // A cluster of `--regions` and `--nodes` has this name too.
        let own = projects.clusterName(in: projects.fileName)
        let name = given ?? Self.selectCluster(own: own, hasFile: local != nil, for: command)
        try ClusterDirectory.validate(clusterName: name)
        let directory = ClusterDirectory(cluster: name)
        let isIncomplete = SetupRecord(directory: directory).isPending
        (self.cluster, self.isResumed) = (name, directory.holdsCluster && !isFresh && !isIncomplete)
        let ownFile = name == own ? local : nil
        if self.isResumed {
            self.project = try (ownFile ?? directory.originalTopology).flatMap {
                (path) throws(ClusterError) in try Self.loadProject(path, name, projects: projects)
            }
            self.source = try Self.loadLastTopology(of: name, project: self.project)
            if let shape {
                self.requested = (shape, try shape.apply(to: self.source, cluster: name).topology)
            }
            return
        }
        let keepsFile = isIncomplete || name == own && shape == nil
        let path = ownFile ?? (keepsFile ? directory.originalTopology : nil) ?? local
        if path == nil, let shape {
            self.source = try shape.makeTopology(at: directory.topologyFile, cluster: name)
            self.project = nil
            return
        }
        (self.source, self.project) = try Self.load(
            path ?? StartCommand.defaultTopology,
            defaultName: path == nil ? nil : own,
            projects: projects
        )
        if let shape { try self.apply(shape) }
    }

    /// Returns the folder's `own` cluster, unless only the default topology's applies.
    private static func selectCluster(own: String, hasFile: Bool, for command: ParsedCommand)
        -> String
    {
        let standard = StartCommand.defaultTopology
        if ShapeOptions.names.contains(where: command.hasOption)
            || ClusterDirectory(cluster: own).holdsCluster
        {
            return own
        }
        let resumesStandard =
            ClusterDirectory(cluster: standard).holdsCluster && !command.hasOption("--fresh")
        return hasFile && !resumesStandard ? own : standard
    }

    private static func load(
        _ nameOrPath: String,
        defaultName: String?,
        projects: any StartupProject.Type
    ) throws(ClusterError) -> (TopologySource, (any StartupProject)?) {
        if let project = try self.loadProject(nameOrPath, defaultName, projects: projects) {
            return (project.source, project)
        }
        do throws(TopologyError) {
            return (try TopologySource(nameOrPath: nameOrPath, defaultName: defaultName), nil)
        } catch {
            throw Self.explain(error)
        }
    }

    private static func loadProject(
        _ path: String,
        _ defaultName: String?,
        projects: any StartupProject.Type
    ) throws(ClusterError) -> (any StartupProject)? {
        do { return try projects.load(path, defaultName: defaultName) } catch {
            throw Self.explain(error)
        }
    }

    private static func explain(_ error: TopologyError) -> ClusterError {
        ClusterError(
            "this topology cannot be started"
                + error.diagnostics.map { "\n  \($0.description)" }.joined(),
            hint: "Check a file: atoll topology check FILE"
        )
    }

    /// The texts from which the cluster's copy derives while the user has not edited the file.
    ///
    /// Earlier releases read an `atoll.yaml` with only topology keys as a topology, and copied it
    /// whole.
    var fileTexts: [[UInt8]] {
        let path = (self.project?.source ?? self.source).topology.path
        return [self.project?.source.bytes, try? TopologyFiles.readFile(at: path)].compactMap { $0 }
    }

    /// Keeps the regions that commands have added or removed.
    ///
    /// Like nodes, they persist until the user edits the file.
    private mutating func keepRegionChanges() {
        let path = self.source.topology.path
        // A pipe cannot be read again, and the start rejects it later.
        guard Files.size(path) > 0,
            let bytes = ClusterDirectory(cluster: self.cluster).topologyCopy,
            self.fileTexts.contains(where: { TopologyEditor.isEditedCopy(bytes, of: $0) }),
            let edited = try? TopologySource(yaml: bytes, path: path, defaultName: self.cluster)
        else { return }
        self.source = edited
    }

    private mutating func apply(_ shape: ShapeOptions) throws(ClusterError) {
        self.source = try shape.apply(to: self.source, cluster: self.cluster)
        self.requested = (shape, self.source.topology)
    }

    /// Rejects `--regions` and `--nodes` that would resize a cluster whose data the start keeps.
    func checkShapeIsUnchanged(start: StartCommand, beside: () -> String) throws(ClusterError) {
        let directory = ClusterDirectory(cluster: self.cluster)
        guard let (options, topology) = self.requested, directory.holdsCluster else { return }
        let membership: ClusterMembership
        if let stored = try? ClusterMembership.load(path: directory.membershipFile) {
            membership = stored
        } else {
            let last = try Self.loadLastTopology(of: self.cluster, project: nil)
            membership = ClusterMembership(bootstrapping: last.topology, cluster: self.cluster)
        }
        guard !options.matches(membership, as: topology) else { return }
        let regions = membership.stayingNodeCounts.map {
            "\($0.region) (\(DisplayFormat.pluralize($0.nodes, "node")))"
        }
        throw ClusterError(
            "cluster \(self.cluster) exists with other regions or nodes: "
                + NameListFormatter.format(regions, max: 6),
            hint: "Resume it, and resize it with \"atoll region\" and \"atoll node\": "
                + start.commandLine(without: ShapeOptions.names)
                + "\n  Or start a second cluster: \(beside())"
                + "\n  Or delete its data: \(start.freshStartLine)"
        )
    }

    /// Returns the selection with the settings that options of this or an earlier start chose.
    func applying(_ choices: TopologyChoices, from command: ParsedCommand) throws(ClusterError)
        -> StartupTopology
    {
        let (topology, isFresh) = (self.source.topology, command.hasOption("--fresh"))
        // The hosts of a cluster compare their files, so no option may change one.
        guard !topology.hasHosts else { return self }
        let bytes = TopologyEditor.applying(
            choices,
            to: self.source.bytes,
            former: isFresh ? nil : ClusterDirectory(cluster: self.cluster).topologyCopy,
            defaults: command.hasOption("--instant") ? .instant : TopologyChoices()
        )
        var selection = self
        do throws(TopologyError) {
            selection.source =
                try TopologySource(yaml: bytes, path: topology.path, defaultName: topology.name)
        } catch {
            throw ClusterError(error.description, hint: "Check the file: atoll topology check FILE")
        }
        return selection
    }

    /// Loads the cluster's copy of the file that was started or applied last.
    ///
    /// The result has the path of the original while that exists, because `atoll cluster apply`
    /// reads this path by default.
    private static func loadLastTopology(of name: String, project: (any StartupProject)?)
        throws(ClusterError) -> TopologySource
    {
        let directory = ClusterDirectory(cluster: name)
        try directory.checkAccess()
        let original = directory.originalTopology
        let standard = try? TopologySource(nameOrPath: StartCommand.defaultTopology)
        if let bytes = directory.topologyCopy {
            if original == nil, let standard, standard.bytes == bytes { return standard }
            let path = original ?? directory.topologyFile
            if let saved = try? TopologySource(yaml: bytes, path: path, defaultName: name) {
                return saved
            }
        }
        // An interrupted first start or a power cut can leave no copy. A substitute must not add or
        // remove a region.
        let substitute =
            project?.source ?? original.map {
                try? TopologySource(nameOrPath: $0, defaultName: name)
            } ?? standard
        if let substitute, Set(substitute.topology.regions.map(\.name)) == directory.regionNames {
            return substitute
        }
        throw ClusterError(
            "cluster \(name) cannot resume: \(directory.topologyFile) is missing or invalid",
            hint: "Name its topology: atoll up FILE --cluster \(TextEscaper.quoteForShell(name))"
        )
    }
}

extension ClusterDirectory {
    /// Whether a cluster has been started in this directory.
    var holdsCluster: Bool {
        Files.exists(self.membershipFile) || !Files.entryNames(in: self.nodesDirectory).isEmpty
    }

    /// The path of the file that was started or applied last, while that file exists.
    fileprivate var originalTopology: String? {
        (ClusterState.read(from: self)?.topology).flatMap { Files.size($0) > 0 ? $0 : nil }
    }

    /// The copy of the topology that was started or applied last; nil if it is missing or empty.
    fileprivate var topologyCopy: [UInt8]? {
        guard let copy = try? TopologyFiles.readFile(at: self.topologyFile), !copy.isEmpty else {
            return nil
        }
        // A checkout has the shipped topologies as files, which count only while they are unedited.
        guard let original = ClusterState.read(from: self)?.topology,
            let name = original.split(separator: "/").last,
            let shipped = BuiltInFiles.bytes(at: "\(BuiltInFiles.topologies)/\(name)"),
            (try? TopologyFiles.readFile(at: original)) == shipped
        else { return copy }
        return TopologyEditor.rebase(copy, onto: shipped)
    }

    /// The regions of the last run; nil if neither the membership nor the state file is readable.
    fileprivate var regionNames: Set<String>? {
        guard let membership = try? ClusterMembership.load(path: self.membershipFile) else {
            return ClusterState.read(from: self).map { Set($0.regions.map(\.name)) }
        }
        return Set(membership.stayingNodeCounts.map(\.region))
    }
}
