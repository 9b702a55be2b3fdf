public import CommandKit
public import EventLoop
import OperatingSystem
import TableTemplates
public import Topology

/// Creates a project's tables, and runs its setup, in a cluster that is no run's own.
extension ProjectFile {
    /// The tables that a cluster with data has gained, and the reasons that others do not match.
    public typealias TableUpdate = (changes: [String], problems: [String])

    /// Returns the names of the tables, or throws the errors of their files.
    public func readTableNames(for topology: Topology) throws(ClusterError) -> [String] {
        var seen: Set<String> = []
        let file = try self.plan.readTableDefinitions(regions: topology.regions.map(\.name))
        return (file?.tables ?? []).map(\.name).filter { seen.insert($0).inserted }
    }

    /// Creates the tables in an empty cluster, and then runs the setup until `stopping` opens.
    ///
    /// `folder` receives the file `log`, with the notes about the tables and the setup's output.
    /// Background processes of the setup end with this process.
    @MainLoop public func setUp(
        _ cluster: ClusterState,
        topology: Topology,
        in folder: String,
        keepsCredentials: Bool,
        until stopping: Latch,
        on loop: EventLoop
    ) async throws(ClusterError) {
        var plan = self.plan
        (plan.topology, plan.keepsCredentials) = (topology, keepsCredentials)
        let directory = RunDirectory(name: "setup", number: 0, path: folder)
        let log = try Self.createLog(in: directory)
        defer { close(log) }
        if let file = try plan.readTableDefinitions(regions: cluster.regions.map(\.name)) {
            let lines = try await TableCreator(cluster, on: loop)
                .createTables(in: file, transform: plan.applyingConsistency)
            _ = Files.write(Array((lines + file.warnings).map { $0 + "\n" }.joined().utf8), to: log)
        }
        guard let setup = plan.setup else { return }
        let environment = RunEnvironment(
            plan,
            cluster,
            directory,
            clustersRoot: ClusterDirectory.root,
            application: nil,
            adapters: try await RunAdapters.install(
                for: plan,
                cluster: cluster,
                in: directory,
                on: loop
            )
        )
        let process = try ManagedChildProcess(
            [setup],
            isLine: true,
            in: plan.directory,
            environment.commands,
            output: log,
            on: loop
        )
        let ends = await MainLoop.concurrentMap([process], until: stopping) {
            await $0.waitForExit()
        }
        guard ends[0] != .status(0) else { return }
        await process.stop()
        throw ClusterError("the setup failed (\((ends[0] ?? .stopped).text)): \(setup)", hint: "")
    }

    private static func createLog(in directory: RunDirectory) throws(ClusterError) -> Int32 {
        do throws(FileError) {
            try Files.remove(directory.path)
            try Files.createDirectory(directory.files)
        } catch {
            throw ClusterError(error)
        }
        do { return try Files.openLog(directory.path + "/log") } catch { throw ClusterError(error) }
    }

    /// Creates the tables that a cluster with data lacks; it deletes and rewrites nothing.
    ///
    /// With `addsReplicas`, it also checks the existing tables, and adds their missing replicas.
    @MainLoop public func updateTables(
        of cluster: ClusterState,
        addsReplicas: Bool,
        on loop: EventLoop
    ) async -> TableUpdate {
        var update: TableUpdate = ([], [])
        let regions = cluster.regions.map(\.name)
        let file: TableDefinitionFile?
        do { file = try self.plan.readTableDefinitions(regions: regions) } catch {
            return ([], [error.message])
        }
        for definition in file?.tables ?? [] {
            do throws(ClusterError) {
                var table = try self.plan.applyingConsistency(to: definition)
                if try await Self.hasTable(table.name, cluster, on: loop) {
                    guard addsReplicas else { continue }
                    // The user may have deleted the file's items.
                    table.items = []
                }
                switch try await TableCreator(cluster, on: loop).createTables([table]).first {
                case .created: update.changes.append("created table \(table.name)")
                case .extended(let added):
                    let list = added.joined(separator: ", ")
                    update.changes.append("added a replica of \(table.name) in \(list)")
                case .alreadyExists, nil: break
                }
            } catch {
                update.problems.append(
                    error.message + (error.hint.isEmpty ? "" : "\n  " + error.hint)
                )
            }
        }
        return update
    }

    /// Returns the names of the tables that no region of a cluster has.
    @MainLoop public func findMissingTables(in cluster: ClusterState, on loop: EventLoop)
        async throws(ClusterError) -> [String]
    {
        var missing: [String] = []
        for name in try self.readTableNames(for: self.source.topology)
        where try await !Self.hasTable(name, cluster, on: loop) {
            missing.append(name)
        }
        return missing
    }

    @MainLoop private static func hasTable(
        _ name: String,
        _ cluster: ClusterState,
        on loop: EventLoop
    )
        async throws(ClusterError) -> Bool
    {
        let client = TableClient(cluster, on: loop)
        for region in cluster.regions where try await client.findTable(name, in: region.name) != nil
        {
            return true
        }
        return false
    }
}
