import CommandKit
import EventLoop
import LabKit
import Services
import Topology

/// The hooks and adapters that redirect SDKs which ignore the endpoint variables.
///
/// All commands of a run share them, because a shell line can start programs of any language.
@MainLoop struct RunAdapters {
    private let pythonHooks: PythonHooks
    private var installed: [InstalledLanguageAdapter] = []
    private var variables: [String: String] = [:]

    /// Returns nil if the run starts no command, or if its commands may use AWS.
    static func install(
        for plan: ExperimentPlan,
        cluster state: ClusterState,
        in directory: RunDirectory,
        on loop: EventLoop
    ) async throws(ClusterError) -> RunAdapters? {
        let commands = plan.commands
        guard !plan.keepsCredentials, !commands.isEmpty else { return nil }
        // No cluster can have this name, and the folder is deleted with the run's cluster.
        let root = Files.absolutePath(directory.cluster) + "/.adapters"
        var adapters = RunAdapters(pythonHooks: try PythonHooks(installingIn: root))
        let ports = [state.gatewayPort] + state.regions.map(\.port) + state.nodes.map(\.port)
        let kinds = commands.map { LanguageAdapter.detect(for: $0.words, in: $0.directory) }
        for kind in LanguageAdapter.allCases where kinds.contains(kind) {
            let adapter = try InstalledLanguageAdapter(kind, in: "\(root)/\(kind.rawValue)")
            let added = try await adapter.readVariables(
                from: ClientEnvironment.current.merging(adapters.variables),
                ownPorts: ports + [state.globalPort].compactMap { $0 },
                on: loop
            )
            adapters.variables.merge(added) { $1 }
            adapters.installed.append(adapter)
        }
        return adapters
    }

    private init(pythonHooks: PythonHooks) { self.pythonHooks = pythonHooks }

    /// Why an adapter could not attach.
    var notices: [String] { self.installed.flatMap(\.notices) }

    /// `PATH` with the adapters' stand-ins; nil if they have none.
    var searchPath: String? { self.variables["PATH"] }

    /// Adds the variables that load them, other than `PATH`.
    func addVariables(to environment: ClientEnvironment) -> ClientEnvironment {
        self.pythonHooks.addSearchPath(to: environment)
            .merging(self.variables.filter { $0.key != "PATH" })
    }
}

extension ExperimentPlan {
    /// The user's commands other than functions, with their folders.
    fileprivate var commands: [(words: [String], directory: String)] {
        var lines = [self.setup, self.afterStart, self.verify?.command]
        lines.append(self.failoverOperator?.failover.command)
        lines.append(self.failoverOperator?.failback?.command)
        lines += self.steps.filter { $0.action == .run }.map { $0.text }
        if case .program(let line) = self.traffic { lines.append(line) }
        var located = lines.compactMap { $0 }.map { (line: $0, directory: self.directory) }
        if let probe = self.probe, case .command(let line) = probe.target {
            located.append((line, probe.directory ?? self.directory))
        }
        for service in self.services where service.functions == nil {
            let directory = try? service.resolveDirectory(in: self.directory)
            located.append((service.command, directory ?? self.directory))
        }
        var commands = located.map { (words: ["sh", "-c", $0.line], directory: $0.directory) }
        if case .command(let words) = self.traffic { commands.append((words, ".")) }
        return commands
    }
}
