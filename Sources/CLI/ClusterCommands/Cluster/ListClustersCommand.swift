import ClusterReports
import CommandKit
import JSON

/// `atoll cluster list`: shows the clusters of this project, and those that run elsewhere.
enum ListClustersCommand {
    static func run(_ command: ParsedCommand, _ console: Console) -> Int32 {
        StoredCluster.useEnclosingProject()
        let own = StoredCluster.all
        let ownPaths = own.map { Files.resolvingSymlinks($0.directory.path) }
        // Clusters of other folders matter here because they occupy ports.
        let others = LocalClusterDiscovery.running
            .filter { !ownPaths.contains($0.directory) && $0.otherNetworkError == nil }
            .map { StoredCluster(name: $0.name, directory: .init(path: $0.directory), state: $0) }
        var table = ReportTable(
            headings: ["cluster", "state", "regions", "nodes", "endpoint", "disk", "folder"],
            shrinking: [.drop("disk"), .drop("regions")]
        )
        var list: [JSONValue] = []
        let here = Files.currentDirectory + "/"
        for cluster in own + others {
            let (phase, bytes, path) = (cluster.phase, cluster.diskBytes, cluster.directory.path)
            let endpoint = phase == .running ? cluster.state?.clientAddress : nil
            table.addRow([
                .plain(cluster.name),
                phase == .running ? .good(phase.rawValue) : .plain(phase.rawValue),
                .count(cluster.state?.regions.count), .count(cluster.state?.nodes.count),
                .plain(endpoint ?? "–"), .number(bytes.map(DisplayFormat.bytes) ?? "–"),
                .dim(path.hasPrefix(here) ? String(path.dropFirst(here.count)) : path),
            ])
            let regions = cluster.state?.regions.map { JSONValue.string($0.name) }
            list.append([
                "name": .string(cluster.name), "state": .string(phase.rawValue),
                "regions": regions.map(JSONValue.array) ?? .null,
                "nodes": cluster.state.map { .integer($0.nodes.count) } ?? .null,
                "endpoint": endpoint.map(JSONValue.string) ?? .null,
                "diskBytes": bytes.map { .integer($0) } ?? .null, "directory": .string(path),
            ])
        }
        let none = "no clusters in \(ClusterDirectory.root)\n  Start one: atoll up\n"
        let text = list.isEmpty ? none : table.rendered(console.style)
        console.print(["clusters": .array(list)], for: command, or: text)
        return ExitCode.success
    }
}
