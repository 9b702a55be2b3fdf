public import CommandKit
import EventLoop
import HTTP
import JSON
import TableTemplates
import Topology
import UserText

/// The `atoll table create` command, which creates tables from files in the running cluster.
public enum TablesCommand {
    public static let all = CommandSpec.parse(
        """
        table create: create a table by its key, or from CloudFormation, CDK or Terraform
        FILE…: describe-table output, a template, cdk.out, serverless.yml or Terraform JSON
        --key ATTRIBUTE: partition key of one table, named in place of FILE; id:N is a number
        --sort ATTRIBUTE: with --key: its sort key
        --regions REGION,REGION: replica regions (default: those in the files, or all)
        --consistency MODE: eventual, or strong in three regions (default: as in the files)
        --parameter NAME=VALUE: a parameter of the template; may be repeated
        --witness REGION: with --consistency strong: this region votes, but stores no items
        \(ReplicaPolicy.optionHelp)
        --skip-unreadable: skip tables, replicas and items that cannot be read
        \(ParsedCommand.encodingOption)
        \(CommonOptions.clusterAndJSON)
        $ atoll table create users --key id # in every region; adds the replicas that it lacks
        $ atoll table create accounts --key id --consistency strong # an MRSC table
        $ atoll table create orders.json # as it is on AWS: keys, indexes, replicas
        $ atoll table create template.yaml --parameter Stage=dev # all tables of a stack
        """
    )

    public static func run(_ command: ParsedCommand, _ console: Console) throws -> Int32 {
        let sketch = try self.parseSketch(command)
        let consistency = try ConsistencyOption(command)
        var cluster = try ClusterDirectory.runningCluster(named: command.optionValue("--cluster"))
        if let standstill = cluster.suspendedError { throw standstill }
        var file = try self.readTableFiles(command, sketch: sketch, in: cluster)
        if let grown = try self.startLazyRegions(file.replacedRegions, in: cluster) {
            (cluster, file) = (grown, try self.readTableFiles(command, sketch: sketch, in: grown))
        }
        if let consistency {
            let regions = cluster.regions.map(\.name)
            file.tables = try file.tables.map {
                try consistency.apply(to: $0, clusterRegions: regions)
            }
        }
        let (outcomes, notes) = try MainLoop.run { [cluster, file] loop throws(ClusterError) in
            let creator = TableCreator(cluster, on: loop)
            let outcomes = try await creator.createTables(file.tables)
            return (outcomes, creator.notes)
        }
        let view = TableCreationReport(
            tables: Array(zip(file.tables, outcomes)),
            notes: file.notes + notes,
            regionCount: cluster.regions.count
        )
        if command.hasOption("--json") {
            console.print(view.json)
        } else {
            console.print(view.render(console.style))
        }
        return ExitCode.success
    }

    /// Returns the table of `--key`; nil if the command names files.
    private static func parseSketch(_ command: ParsedCommand) throws(UsageError) -> TableSketch? {
        let example = "For example: atoll table create events --key user --sort at:N"
        guard let key = command.optionValue("--key") else {
            guard command.hasOption("--sort") else { return nil }
            throw UsageError("--sort needs --key", hint: example)
        }
        let name = command.positionals[0]
        guard command.positionals.count == 1,
            ![".json", ".yaml", ".yml"].contains(where: name.hasSuffix)
        else { throw UsageError("--key needs the name of one table, and no file", hint: example) }
        return try TableSketch(name: name, key: key, sort: command.optionValue("--sort"))
    }

    /// Health-checks each region, which starts it under `--like moto`; nil if none started.
    private static func startLazyRegions(_ names: Set<String>, in cluster: ClusterState)
        throws(ClusterError) -> ClusterState?
    {
        for name in names.sorted().prefix(TopologyLimits.regionsMax) {
            var request = HTTPRequestBuilder(method: "GET", target: "/", host: "127.0.0.1")
            let scope = "local/20200101/\(PercentCoding.encoded(name))/dynamodb/aws4_request"
            request.setHeader("Authorization", "AWS4-HMAC-SHA256 Credential=\(scope)")
            let bytes = request.serialize()
            try MainLoop.run { loop in
                await withCheckedContinuation { continuation in
                    loop.sendHTTPRequest(bytes, port: cluster.gatewayPort, timeout: 30_000_000_000)
                    { _ in
                        continuation.resume()
                    }
                }
            }
        }
        let state = ClusterState.read(from: ClusterDirectory(path: cluster.directory))
        return state?.regions.count == cluster.regions.count ? nil : state
    }

    private static func readTableFiles(
        _ command: ParsedCommand,
        sketch: TableSketch?,
        in cluster: ClusterState
    ) throws -> TableDefinitionFile {
        let regions = cluster.regions.map(\.name)
        var settings = TableDefinitionFile.Settings(regions: regions)
        let path = ClusterDirectory(path: cluster.directory).topologyFile
        if let topology = try? Topology.load(nameOrPath: path, defaultName: cluster.name),
            topology.servesAnyRegion
        {
            settings.fallbackRegion = topology.region(topology.defaultRegion).name
        }
        settings.encoding = try command.parseEncoding()
        settings.hasOptions = true
        settings.overridesConsistency = command.hasOption("--consistency")
        settings.replicaPolicy = try ReplicaPolicy.parseOption(of: command) ?? .auto
        settings.skipsUnreadable = command.hasOption("--skip-unreadable")
        settings.chosen = try command.optionValue("--regions").map { (text) throws(ClusterError) in
            let names = text == "all" ? regions : text.split(separator: ",").map(String.init)
            guard !names.isEmpty, names.allSatisfy(regions.contains) else {
                throw ClusterError(
                    "--regions \(TextEscaper.escapeForTerminal(text)) includes a region that is "
                        + "not in the cluster",
                    hint: "Use \"all\", or any of \(regions.joined(separator: ", "))."
                )
            }
            return regions.filter(names.contains)
        }
        do { settings.parameters = try TemplateParameters.parseOption(of: command) } catch {
            throw ClusterError(error.message, hint: error.hint)
        }
        if let sketch {
            settings.sketches = [sketch]
            // No file declares this table's regions, so its replicas need no note.
            if settings.replicaPolicy != .never { settings.chosen = settings.chosen ?? regions }
            return try TableDefinitionFile.read([], settings)
        }
        if let name = command.positionals.first, !name.contains(where: "./".contains),
            !Files.exists(name)
        {
            throw ClusterError(
                "there is no file \(TextEscaper.escapeForTerminal(name))",
                hint: "For a table of that name, give its key: atoll table create "
                    + "\(TextEscaper.quoteForShell(name)) --key id"
            )
        }
        return try TableDefinitionFile.read(command.positionals, settings)
    }
}

/// The output of `atoll table create`.
struct TableCreationReport {
    var tables: [(TableCreationPlan, TableCreator.Outcome)]
    var notes: [String]
    /// The number of regions in the cluster.
    var regionCount: Int

    func render(_ style: TextStyle) -> String {
        var rows = ReportTable(headings: ["table", "", "regions", "indexes"])
        for (table, outcome) in self.tables {
            let isEverywhere = table.regions.count == self.regionCount && self.regionCount > 3
            rows.addRow([
                .plain(table.name), Self.outcomeCell(outcome),
                .plain(
                    isEverywhere
                        ? "all \(self.regionCount)" : table.regions.joined(separator: " ")
                ),
                .plain(Self.indexNames(of: table).joined(separator: " ")),
            ])
        }
        var footer = ReportTable(indent: 2)
        for (table, _) in self.tables where table.isStrong {
            let witness = table.witness.map { ", with a witness in \($0)" } ?? ""
            footer.addRow([.plain("\(table.name) is strongly consistent (MRSC)\(witness)")])
        }
        for line in TableNotes.formatNotes(self.notes, tables: self.tables.map(\.0)) {
            footer.addRow([.dim(line)])
        }
        if let note = ReplicaPolicy.describeAddedReplicas(of: self.tables.map(\.0)) {
            footer.addRow([.plain(note)])
        }
        return rows.rendered(style) + footer.rendered(style)
    }

    private static func outcomeCell(_ outcome: TableCreator.Outcome) -> TableCell {
        switch outcome {
        case .created: .good("created")
        case .alreadyExists: .dim("exists")
        case .extended(let regions): .good("added in " + regions.joined(separator: " "))
        }
    }

    private static func jsonName(_ outcome: TableCreator.Outcome) -> String {
        switch outcome {
        case .created: "made"
        case .alreadyExists: "there"
        case .extended: "extended"
        }
    }

    private static func indexNames(of table: TableCreationPlan) -> [String] {
        ["LocalSecondaryIndexes", "GlobalSecondaryIndexes", "VectorIndexes"].flatMap { kind in
            table.request.arrayMember(kind).compactMap { $0["IndexName"]?.string }
        }
    }

    var json: JSONValue {
        [
            "tables": .array(
                self.tables.map { table, outcome in
                    [
                        "name": .string(table.name),
                        "result": .string(Self.jsonName(outcome)),
                        "regions": .array(table.regions.map { .string($0) }),
                        "consistency": .string(table.isStrong ? "strong" : "eventual"),
                        "witness": table.witness.map { .string($0) } ?? .null,
                        "addedReplicas": .array(table.addedReplicas.map { .string($0) }),
                        "indexes": .array(Self.indexNames(of: table).map { .string($0) }),
                        "leftOut": .array(table.ignoredMembers.map { .string($0) }),
                    ]
                }
            ),
            "notes": .array(self.notes.map { .string($0) }),
        ]
    }
}
