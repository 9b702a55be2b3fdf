public import CommandKit
import JSON

/// `atoll table create`: a team's own tables, in the cluster that runs.
public enum TablesCommand {
    public static let all = CommandSpec.all(
        in: """
            table create: create tables from describe-table output, CloudFormation, SAM or CDK
            ~ tables create
            FILE…: the output of "aws dynamodb describe-table", or a template
            --parameter NAME=VALUE: a parameter of the template; may be repeated
            --regions REGION,REGION: replica regions (default: those in the files, or all)
            \(CommonOptions.clusterAndJSON)
            $ atoll table create orders.json # as it is on AWS: keys, indexes, replicas
            $ atoll table create template.yaml --parameter Stage=dev # all tables of a stack
            """
    )

    public static func run(_ command: ParsedCommand, _ console: Console) throws -> Int32 {
        let cluster = try ClusterDirectory.running(named: command.value("--cluster"))
        if let standstill = cluster.standstill { throw standstill }
        let files = try self.read(command, cluster.regions.map(\.name))
        let tables = files.flatMap(\.tables)
        let outcomes = try MainLoop.run { loop throws(ClusterError) in
            try await TableMaker(cluster, on: loop).make(tables)
        }
        let view = TablesView(
            tables: Array(zip(tables, outcomes)),
            notes: files.flatMap(\.notes),
            regionCount: cluster.regions.count
        )
        if command.has("--json") {
            console.print(view.json)
        } else {
            console.print(view.text(console.style))
        }
        return ExitCode.done
    }

    private static func read(
        _ command: ParsedCommand,
        _ regions: [String]
    ) throws(ClusterError) -> [TableFile] {
        var settings = TableFile.Settings(regions: regions)
        settings.chosen = try command.value("--regions").map { (text) throws(ClusterError) in
            let names = text == "all" ? regions : text.split(separator: ",").map(String.init)
            guard !names.isEmpty, names.allSatisfy(regions.contains) else {
                throw ClusterError(
                    "--regions \(text) includes a region that is not in the cluster",
                    hint: "Use \"all\", or any of \(regions.joined(separator: ", "))."
                )
            }
            return regions.filter(names.contains)
        }
        for text in command.values("--parameter") {
            guard let sign = text.firstIndex(of: "="), sign > text.startIndex else {
                throw ClusterError(
                    "--parameter \(text) has no value",
                    hint: "For example: --parameter Stage=dev"
                )
            }
            settings.parameters[String(text[..<sign])] = String(text[text.index(after: sign)...])
        }
        var files: [TableFile] = []
        for path in command.positionals { files.append(try TableFile.read(path, settings)) }
        let names = files.flatMap(\.tables).map(\.name)
        if let twice = names.indices.first(where: { names[..<$0].contains(names[$0]) }) {
            throw ClusterError(
                "two files define table \(names[twice]); nothing was created",
                hint: "Pass only one of them."
            )
        }
        return files
    }
}

/// What `atoll table create` says.
struct TablesView {
    var tables: [(TableDescription, TableMaker.Outcome)]
    var notes: [String]
    /// Of the cluster.
    var regionCount: Int

    func text(_ style: TextStyle) -> String {
        var rows = ReportTable(headings: ["table", "", "regions", "indexes"])
        for (table, outcome) in self.tables {
            let isEverywhere = table.regions.count == self.regionCount && self.regionCount > 3
            rows.row([
                .plain(table.name), Self.cell(outcome),
                .plain(
                    isEverywhere
                        ? "all \(self.regionCount)" : table.regions.joined(separator: " ")
                ),
                .plain(Self.indexes(of: table).joined(separator: " ")),
            ])
        }
        var remarks = ReportTable(indent: 2)
        for note in self.notes { remarks.row([.dim(note)]) }
        let leftOut = self.leftOut.map { member, tables in
            tables.count == self.tables.count ? member : "\(member) (\(Self.some(tables)))"
        }
        if !leftOut.isEmpty {
            remarks.row([
                .dim("ignored (no effect in Atoll): " + leftOut.joined(separator: ", "))
            ])
        }
        return rows.rendered(style) + remarks.rendered(style)
    }

    /// The first few of some names.
    static func some(_ names: [String]) -> String {
        let more = names.count > 4 ? " and \(names.count - 3) more" : ""
        return names.prefix(more.isEmpty ? 4 : 3).joined(separator: ", ") + more
    }

    private static func cell(_ outcome: TableMaker.Outcome) -> TableCell {
        switch outcome {
        case .made: .good("created")
        case .isThere: .dim("exists")
        case .extended(let regions): .good("added in " + regions.joined(separator: " "))
        }
    }

    private static func word(_ outcome: TableMaker.Outcome) -> String {
        switch outcome {
        case .made: "made"
        case .isThere: "there"
        case .extended: "extended"
        }
    }

    private static func indexes(of table: TableDescription) -> [String] {
        ["LocalSecondaryIndexes", "GlobalSecondaryIndexes"].flatMap { kind in
            table.request.list(kind).compactMap { $0["IndexName"]?.string }
        }
    }

    /// Members that were left out, each with its tables.
    private var leftOut: [(member: String, tables: [String])] {
        var found: [(member: String, tables: [String])] = []
        for (table, _) in self.tables {
            for member in table.leftOut {
                if let index = found.firstIndex(where: { $0.member == member }) {
                    found[index].tables.append(table.name)
                } else {
                    found.append((member, [table.name]))
                }
            }
        }
        return found
    }

    var json: JSONValue {
        [
            "tables": .array(
                self.tables.map { table, outcome in
                    [
                        "name": .string(table.name),
                        "result": .string(Self.word(outcome)),
                        "regions": .array(table.regions.map { .string($0) }),
                        "indexes": .array(Self.indexes(of: table).map { .string($0) }),
                        "leftOut": .array(table.leftOut.map { .string($0) }),
                    ]
                }
            ),
            "notes": .array(self.notes.map { .string($0) }),
        ]
    }
}
