import CommandKit
import EventLoop
import JSON
import LabKit
import OperatingSystem
import Topology
import UserText

/// `atoll env`: prints the variables that `atoll exec` would give a command, for a running cluster.
enum EnvCommand {
    static func run(_ command: ParsedCommand, _ console: Console) throws(ClusterError) -> Int32 {
        let isJSON = command.hasOption("--json")
        let changes: [(name: String, value: String?)]
        do throws(ClusterError) {
            changes = try self.makeChanges(command, console)
        } catch {
            // `eval ""` succeeds, so a script would continue with the user's real credentials.
            if !isJSON, isatty(STDOUT_FILENO) == 0 { console.print("false\n") }
            throw error
        }
        if isJSON {
            let members = changes.map { JSONValue.Member($0, $1.map(JSONValue.string) ?? .null) }
            console.print(JSONValue.object(members))
            return ExitCode.success
        }
        let lines = changes.map { name, value in
            // The semicolon ends `unset` even if an unquoted `eval $(…)` joins the lines.
            value.map { "export \(name)=\(TextEscaper.quoteForShellScript($0))\n" }
                ?? "unset \(name);\n"
        }
        console.printVerbatim(lines.joined())
        if isatty(STDOUT_FILENO) == 1 {
            let options = command.options.map { " \($0) \(TextEscaper.quoteForShell($1))" }
            let line = "eval \"$(atoll env\(options.joined()))\""
            console.print(console.style.dim("# To set them in this shell: \(line)") + "\n")
        }
        return ExitCode.success
    }

    /// Returns the variables to remove, whose value is nil, and then those to set.
    private static func makeChanges(_ command: ParsedCommand, _ console: Console)
        throws(ClusterError) -> [(name: String, value: String?)]
    {
        let cluster = try ClusterDirectory.runningCluster(named: command.optionValue("--cluster"))
        if let error = cluster.otherNetworkError { throw error }
        let file = ClusterDirectory(path: cluster.directory).topologyFile
        let topology = try TopologySource.resolve(nameOrPath: file).topology
        let region = try self.chooseRegion(of: cluster, topology, for: command, console)
        let access = ClusterClientCredentials(
            topology.security,
            directory: cluster.directory,
            read: readFileBytes
        )
        func configure(_ environment: ClientEnvironment) -> ClientEnvironment {
            access.makeEnvironment(
                from: environment,
                address: access.endpointURL(port: cluster.gatewayPort),
                region: region,
                keepsCredentials: false
            ).settingVariables([
                "AWS_REGION": region, "AWS_DEFAULT_REGION": region, "ATOLL_CLUSTER": cluster.name,
            ])
        }
        let inherited = ClientEnvironment.current
        let result = configure(inherited).addingLoopbackToNoProxy
        // The output is complete even in a shell that already has some of these values.
        let empty = inherited.names.reduce(inherited) { $0.removingVariable($1) }
        let essential = Set(configure(empty).names)
        let removed = inherited.names.filter { result[$0] == nil }
        let assigned = result.names.filter { essential.contains($0) || result[$0] != inherited[$0] }
        return (removed.sorted() + assigned.sorted()).filter(self.isShellName).map {
            ($0, result[$0])
        }
    }

    /// Returns `--region`, or the environment's region if the cluster serves it, or the default.
    private static func chooseRegion(
        of cluster: ClusterState,
        _ topology: Topology,
        for command: ParsedCommand,
        _ console: Console
    ) throws(ClusterError) -> String {
        let names = cluster.regions.map(\.name)
        func isServed(_ region: String) -> Bool {
            names.contains(region) || topology.servesAnyRegion && !region.isEmpty
        }
        if let region = command.optionValue("--region") {
            guard isServed(region) else {
                throw ClusterError(
                    "cluster \(cluster.name) has no region \(TextEscaper.quoteForShell(region))",
                    hint: "Its regions are \(names.joined(separator: ", "))."
                )
            }
            return region
        }
        let preferred = topology.region(topology.defaultRegion).name
        let fallback = names.contains(preferred) ? preferred : names.first ?? preferred
        let inherited = ClientEnvironment.current
        guard let own = inherited["AWS_REGION"] ?? inherited["AWS_DEFAULT_REGION"], !own.isEmpty
        else { return fallback }
        if isServed(own) { return own }
        console.printError(
            "cluster \(cluster.name) has no region \(TextEscaper.quoteForShell(own)), "
                + "so AWS_REGION becomes \(fallback)"
        )
        return fallback
    }

    /// Whether a shell reads the text as one variable's name; an inherited name can be any text.
    private static func isShellName(_ name: String) -> Bool {
        name.first?.isNumber == false
            && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
    }
}

extension ClientEnvironment {
    fileprivate var names: [String] {
        self.lines.map { line in
            String(decoding: line.utf8.prefix { $0 != UInt8(ascii: "=") }, as: UTF8.self)
        }
    }
}
