import CommandKit
import JSON
import Topology
import UserText

/// The options `--regions` and `--nodes` of `atoll up`, which describe a new cluster.
struct ShapeOptions {
    private enum Regions {
        case named([String])
        case count(Int)
    }

    /// The regions that a number selects, in order; the first three are the default topology's.
    private static let wellKnown = [
        "us-east-1", "eu-west-1", "ap-northeast-1", "us-west-2", "sa-east-1", "eu-central-1",
        "ap-southeast-1", "ap-southeast-2", "ap-south-1", "ca-central-1", "us-east-2", "eu-west-2",
    ]
    static let names = ["--regions", "--nodes"]

    private var regions: Regions?
    private var nodes: Int?

    /// Returns nil if the command has neither option.
    init?(_ command: ParsedCommand) throws(ClusterError) {
        guard Self.names.contains(where: command.hasOption) else { return nil }
        if let text = command.optionValue("--nodes") {
            self.nodes =
                try Self.parseCount(text, of: "--nodes", max: TopologyLimits.nodesPerRegionMax)
        }
        guard let text = command.optionValue("--regions") else { return }
        let names = text.split { $0 == "," || $0.isWhitespace }.map(String.init)
        self.regions =
            names.first?.first?.isLetter == true
            ? .named(names)
            : .count(try Self.parseCount(text, of: "--regions", max: TopologyLimits.regionsMax))
    }

    private static func parseCount(_ text: String, of option: String, max: Int)
        throws(ClusterError) -> Int
    {
        if let count = Int(text), (1...max).contains(count) { return count }
        throw ClusterError(
            "\(option) \(TextEscaper.escapeForTerminal(text)) is not a number from 1 to \(max)",
            hint: "For example: --regions 5, or --regions us-east-1,eu-west-1 --nodes 5"
        )
    }

    /// Returns a topology without a file, whose only copy will be at `path`.
    func makeTopology(at path: String, cluster: String) throws(ClusterError) -> TopologySource {
        let names = self.selectRegions(startingWith: [])
        let file: JSONValue = ["regions": .array(names.map { self.makeEntry($0, from: nil) })]
        return try Self.read(file.prettyPrinted() + "\n", path: path, cluster: cluster)
    }

    /// Returns a file's topology with these regions and nodes, and all settings that still apply.
    func apply(to source: TopologySource, cluster: String) throws(ClusterError) -> TopologySource {
        let topology = source.topology
        guard !topology.hasHosts, var editor = TopologyEditor(source.bytes) else {
            throw ClusterError(
                "--regions and --nodes cannot change \(topology.path), which lists hosts",
                hint: "Edit the file instead."
            )
        }
        let names = self.selectRegions(startingWith: topology.regions.map(\.name))
        for region in topology.regions where !names.contains(region.name) {
            let nodes = topology.nodes.filter { $0.region == region.id }
            editor.removeRegion(region.name, nodes: nodes.map(\.name))
        }
        // The editor's comments identify the user's file, so they stay above the new text.
        let lines = editor.text.split(separator: "\n")
        let comments = lines.prefix { $0.hasPrefix("#") }
        let body = lines.dropFirst(comments.count).joined()
        var file = (try? JSONValue(parsing: Array(body.utf8))) ?? .object([])
        let entries = file.arrayMember("regions")
        file["regions"] = .array(
            names.map { name in
                self.makeEntry(name, from: entries.first { $0["name"]?.string == name })
            }
        )
        let text = comments.map { $0 + "\n" }.joined() + file.prettyPrinted() + "\n"
        return try Self.read(text, path: topology.path, cluster: cluster)
    }

    /// Whether a cluster has the regions and nodes that these options gave to `topology`.
    func matches(_ membership: ClusterMembership, as topology: Topology) -> Bool {
        let counts = membership.stayingNodeCounts
        let hasRegions = Set(counts.map(\.region)) == Set(topology.regions.map(\.name))
        return (self.regions == nil || hasRegions)
            && counts.allSatisfy { $0.nodes == self.nodes ?? $0.nodes }
    }

    private func selectRegions(startingWith own: [String]) -> [String] {
        switch self.regions {
        case .named(let names): return names
        case .count(let count):
            var seen: Set<String> = []
            let all = own + Self.wellKnown + RegionLatencies.regions
            return Array(all.filter { seen.insert($0).inserted }.prefix(count))
        case nil: return own.isEmpty ? Array(Self.wellKnown.prefix(3)) : own
        }
    }

    private func makeEntry(_ region: String, from former: JSONValue?) -> JSONValue {
        var entry = former ?? ["name": .string(region)]
        if let nodes = self.nodes { entry["nodes"] = .integer(nodes) }
        return entry
    }

    private static func read(_ text: String, path: String, cluster: String) throws(ClusterError)
        -> TopologySource
    {
        do throws(TopologyError) {
            return try TopologySource(yaml: Array(text.utf8), path: path, defaultName: cluster)
        } catch {
            throw ClusterError(
                "these regions and nodes cannot be started"
                    + error.diagnostics.map { "\n  \($0.message)" }.joined(),
                hint: "For example: --regions us-east-1,eu-west-1 --nodes 5"
            )
        }
    }
}

extension ClusterMembership {
    /// The regions that are not leaving, each with the number of its nodes that are not.
    var stayingNodeCounts: [(region: String, nodes: Int)] {
        self.regions.filter { !$0.isGone && $0.state != .leaving }.map {
            ($0.name, self.nodes(of: $0.name).count(where: \.stays))
        }
    }
}
