import CommandKit
import ControlAPI
import DynamoAPI
import ImportSources
import JSON
import OperatingSystem
import UserText

/// `atoll table import`: rows become items by a mapping, and the cluster reads those from a
/// bucket.
///
/// The whole file is read before the table is touched, so one that is cut off imports nothing.
struct ImportCommand {
    private static let objectBytes = 8 << 20

    private let command: ParsedCommand
    private let reporter: CommandReporter
    /// The cluster connection; nil if the command needs no cluster.
    private let context: DataCommandContext?
    private var existing: DataCommandContext.Table?
    private let stopwatch = Stopwatch()

    init(_ command: ParsedCommand, _ reporter: CommandReporter) throws(ClusterError) {
        for (one, other) in [
            ("--into", "--name"), ("--into", "--key"), ("--mapping", "--key"),
            ("--mapping", "--write-mapping"),
        ] where command.hasOption(one) && command.hasOption(other) {
            throw ClusterError(
                "use \(one) or \(other), not both",
                hint: "See atoll help table import"
            )
        }
        self.command = command
        self.reporter = reporter
        let isDryRun = command.hasOption("--dry-run") || command.hasOption("--write-mapping")
        let context =
            isDryRun && !command.hasOption("--into")
            ? nil : try DataCommandContext(command, reporter)
        self.context = context
        self.existing = try command.optionValue("--into").flatMap { name throws(ClusterError) in
            try context?.findTable(name)
        }
    }

    mutating func run() throws(ClusterError) -> Int32 {
        var input = try ImportInput(
            self.command.positionals[0],
            encoding: try self.command.parseEncoding()
        )
        input.from = self.command.optionValue("--from")
        input.isRowsOnly = self.command.hasOption("--rows-only")
        let (source, mapping) = try self.openSourceAndMapping(input)
        var json: JSONValue = [
            "table": .string(mapping.table), "format": .string(source.format.rawValue),
            "mapping": .string(mapping.yaml),
            "warnings": .array(source.warnings.map { .string($0) }),
        ]
        if let path = self.command.optionValue("--write-mapping") {
            try self.writeMapping(mapping, to: path)
            // As comments, they leave a mapping on standard output valid.
            self.printWarnings(source.warnings.map { "# " + $0 })
            self.reporter.printResult(json)
            return ExitCode.success
        }
        var load: StagedItemImporter?
        if let context = self.context, !self.command.hasOption("--dry-run") {
            load = try StagedItemImporter(mapping, into: self.existing, context)
        }
        defer { load?.removeStagedItems() }
        self.printPlan(input: input, source: source, mapping: mapping)
        let shown = source.warnings
        let tally = try self.convertRows(from: source, mapping: mapping, staging: load?.staging)
        try self.rejectUnappliedWrites(of: source, in: input, tally: tally)
        let warnings =
            source.warnings + tally.warnings
            + self.describeOtherDestination(of: source, table: mapping.table)
        self.printWarnings(warnings.filter { !shown.contains($0) })
        json["warnings"] = .array(warnings.map { .string($0) })
        self.reporter.printText(tally.render(self.reporter.style))
        guard tally.items > 0 else {
            throw ClusterError(
                tally.rows == 0
                    ? "\(input.name) has no rows" : "no row could be converted to an item",
                hint: "Nothing was imported."
            )
        }
        var rejected = 0
        if let load {
            let job = try load.run(expecting: tally.rows - tally.rejected)
            rejected = job.counts.refused
            json["region"] = .string(load.region)
            json["refusedByTable"] = .integer(rejected)
            self.printSummary(load, job: job, items: max(0, tally.items - rejected))
        } else {
            self.reporter.printText(
                "\(DisplayFormat.pluralize(tally.items, "item")) would be imported (dry run)"
            )
        }
        json["items"] = .integer(max(0, tally.items - rejected))
        json["elapsedMs"] = self.stopwatch.milliseconds
        self.reporter.printResult(json.addingMembers(tally.json))
        return tally.items == tally.rows && rejected == 0 ? ExitCode.success : ExitCode.inconclusive
    }

    /// Throws if the result depends on a conflict rule or a condition, which imports do not apply.
    private func rejectUnappliedWrites(
        of source: any ImportSource,
        in input: ImportInput,
        tally: ImportStatistics
    ) throws(ClusterError) {
        guard !input.isRowsOnly else { return }
        if let upsert = source.firstUpsert, tally.repeated > 0 {
            throw upsert.makeError(
                in: input,
                effect: "decides between rows with equal keys, but this file is not executed",
                advice: "Load the file into its database, and import a dump of that"
            )
        }
        if let condition = source.firstCondition, self.existing != nil || tally.repeated > 0 {
            throw condition.makeError(
                in: input,
                effect: "is not evaluated, so its put could replace an item that it protects",
                advice: "Run the requests with the AWS CLI"
            )
        }
    }

    /// Reads the file's columns, and maps them to attributes.
    private mutating func openSourceAndMapping(_ input: ImportInput) throws(ClusterError) -> (
        any ImportSource, ImportMapping
    ) {
        var options = try CSVOptions(self.command)
        options.keyColumns =
            self.existing?.json.arrayMember("KeySchema").map { $0.stringMember("AttributeName") }
            ?? (self.command.optionValue("--key") ?? "").split(separator: ",").map(String.init)
        let source = try self.openSource(input, options: options)
        if let table = try self.findDestination(of: source) { self.existing = table }
        do { return (source, try self.loadOrProposeMapping(for: source)) } catch {
            // A mapping or a key may name the columns of a CSV file exactly as its header does.
            options.keepsNames = true
            options.trimsSpaces = options.trimsSpaces ?? false
            guard source.format == .csv,
                let literal = try? self.openSource(input, options: options),
                let mapping = try? self.loadOrProposeMapping(for: literal)
            else { throw error }
            return (literal, mapping)
        }
    }

    /// Returns the table that the file's requests name, unless the options ask for another one.
    private func findDestination(of source: any ImportSource) throws(ClusterError)
        -> DataCommandContext.Table?
    {
        guard let name = source.destination?.table,
            name == ImportMappingProposer.sanitizeTableName(name),
            !["--into", "--name", "--mapping", "--write-mapping"].contains(
                where: self.command.hasOption
            ),
            // A dry run needs no cluster, but predicts the same table if there is one.
            let context = self.context ?? (try? DataCommandContext(self.command, self.reporter))
        else { return nil }
        let regions = self.command.optionValue("--region").map { [$0] } ?? context.regions
        guard let table = try context.findTableIfExists(name, among: regions) else { return nil }
        let key = table.json.arrayMember("KeySchema").map { $0.stringMember("AttributeName") }
        let wanted = self.command.optionValue("--key")
        return wanted == nil || wanted == key.joined(separator: ",") ? table : nil
    }

    /// Returns a warning if the items go to a new table whose name is not the one in the file.
    private func describeOtherDestination(of source: any ImportSource, table: String) -> [String] {
        guard let named = source.destination?.table, named != table, self.existing == nil,
            !["--name", "--mapping"].contains(where: self.command.hasOption)
        else { return [] }
        return [
            "the file names the table \(named), but its items go to the new table \(table); to "
                + "choose: --into TABLE, or --name NAME"
        ]
    }

    private func openSource(_ input: ImportInput, options: CSVOptions) throws(ClusterError)
        -> any ImportSource
    {
        let word = self.command.optionValue("--format")
        guard
            let format = word == nil ? try FileFormat(of: input) : FileFormat(rawValue: word ?? "")
        else {
            let known = FileFormat.allCases.map(\.rawValue).joined(separator: ", ")
            throw ClusterError("there is no format \(word ?? "")", hint: "Formats are \(known).")
        }
        // Scripts pass `--delimiter` with any format, so it is not an error.
        let csvFlags = CSVOptions.valueFlags.filter { $0 != "--delimiter" } + CSVOptions.switches
        if format != .csv, let flag = csvFlags.first(where: { self.command.hasOption($0) }) {
            throw ClusterError(
                "\(flag) applies only to CSV, but \(input.name) is \(format.title)",
                hint: "Remove it, or set --format csv."
            )
        }
        guard input.from == nil || format.isJSON else {
            throw ClusterError(
                "--from requires JSON, but \(input.name) is \(format.title)",
                hint: "To choose tables of a database, edit its mapping: --write-mapping FILE"
            )
        }
        self.reporter.showProgress("scanning \(input.name)")
        let source = try format.openSource(input, csv: options)
        guard source.relations.contains(where: { !$0.columns.isEmpty }) else {
            var reason = ""
            try source.forEachRow { row in
                if case .failure(let rejection) = row.cells {
                    let found = rejection.found.isEmpty ? "" : " (\(rejection.found.prefix(200)))"
                    reason =
                        "; its first row: "
                        + TextEscaper.escapeForTerminal(rejection.reason + found, max: .max)
                }
                return false
            }
            throw ClusterError(
                "\(input.name) has nothing to import when read as \(format.title)\(reason)",
                hint: "If it has another format, set --format."
            )
        }
        return source
    }

    private func loadOrProposeMapping(for source: any ImportSource) throws(ClusterError)
        -> ImportMapping
    {
        let existing = self.existing.map { ImportMapping(described: $0.json) }
        guard let path = self.command.optionValue("--mapping") else {
            if let existing {
                return try ImportMappingProposer(source).proposeMapping(into: existing)
            }
            let key = (self.command.optionValue("--key") ?? "").split(separator: ",").map(
                String.init
            )
            guard key.count <= 2, Set(key).count == key.count else {
                throw ClusterError(
                    "--key takes one or two different columns",
                    hint: "For example: artist,title"
                )
            }
            return try ImportMappingProposer(source).proposeMapping(
                table: try self.targetTableName(for: source),
                key: key
            )
        }
        let bytes = try TextFile.read(path, limit: FileSizeLimit("a mapping", mebibytes: 1)).bytes
        var mapping = try ImportMapping(yaml: bytes, path: path, for: source)
        mapping.table = self.command.optionValue("--name") ?? existing?.table ?? mapping.table
        guard let existing else { return mapping }
        guard existing.key == mapping.key else {
            throw ClusterError(
                "the key of \(existing.table) is \(ImportMapping.formatKeySchema(existing.key)), "
                    + "not "
                    + ImportMapping.formatKeySchema(mapping.key),
                hint: "Change it in \(path), or import into a new table."
            )
        }
        mapping.indexes = existing.indexes
        return mapping
    }

    private func targetTableName(for source: any ImportSource) throws(ClusterError) -> String {
        if let name = self.command.optionValue("--name") { return name }
        let isPipe = self.command.positionals[0] == "-"
        // Programs rely on a new table from a put-item file having the name of that file.
        if let destination = source.destination, destination.isBatch || isPipe {
            return ImportMappingProposer.sanitizeTableName(destination.table)
        }
        guard !isPipe else {
            throw ClusterError(
                "importing from a pipe requires a table name",
                hint: "Add --name NAME"
            )
        }
        let file = self.command.positionals[0].split(separator: "/").last
        return ImportMappingProposer.sanitizeTableName(
            String(file?.split(separator: ".").first ?? "imported")
        )
    }

    private func writeMapping(_ mapping: ImportMapping, to path: String) throws(ClusterError) {
        guard path != "-" else { return self.reporter.printText(mapping.yaml) }
        guard Files.size(path) == 0 else {
            throw ClusterError(
                "\(path) already exists",
                hint: "Choose another file; an existing mapping is never overwritten."
            )
        }
        do { try Files.write(Array(mapping.yaml.utf8), to: path) } catch {
            throw ClusterError(error.description, hint: "")
        }
        let flags =
            ["--into", "--from", "--format"] + CSVOptions.valueFlags + [
                "--encoding", "--region", "--cluster",
            ]
        let options =
            flags.flatMap { name in self.command.optionValue(name).map { [name, $0] } ?? [] }
            + (CSVOptions.switches + ["--rows-only"]).filter { self.command.hasOption($0) }
        let line =
            ["atoll", "table", "import", self.command.positionals[0], "--mapping", path] + options
        self.reporter.printText(
            "wrote \(path), and imported nothing\n  edit it, then: "
                + line.map(TextEscaper.quoteForShell).joined(separator: " ")
        )
    }

    private func printPlan(input: ImportInput, source: any ImportSource, mapping: ImportMapping) {
        let start =
            "\(input.name) is \(source.format.title), \(DisplayFormat.bytes(UInt64(input.bytes)))"
        var warnings = source.warnings
        if let path = self.command.optionValue("--mapping") {
            self.reporter.printText("\(start); using the mapping in \(path)")
            let left = source.relations.map(\.name).filter { name in
                !mapping.rules.contains { $0.relation == name }
            }
            if !left.isEmpty {
                warnings.append("the mapping omits " + left.joined(separator: ", "))
            }
        } else {
            self.reporter.printText(
                "\(start); using this mapping (to change it: --write-mapping FILE)"
            )
            self.reporter.printText(
                mapping.yaml.split(separator: "\n").map { "  \($0)\n" }.joined()
            )
        }
        self.printWarnings(warnings)
    }

    private func printWarnings(_ warnings: [String]) {
        for warning in warnings {
            self.reporter.printText(
                self.reporter.style.yellow(TextEscaper.escapeForTerminal(warning, max: .max))
            )
        }
    }

    /// Reads every row, and stages the items as lines of DynamoDB JSON.
    private func convertRows(
        from source: any ImportSource,
        mapping: ImportMapping,
        staging: BucketStagingArea?
    ) throws(ClusterError) -> ImportStatistics {
        let converter = RowConverter(mapping, for: source)
        var (tally, lines, seen) = (ImportStatistics(source), [UInt8](), 0)
        let stopwatch = Stopwatch()
        try source.forEachRow { row throws(ClusterError) in
            guard converter.hasRule(for: row.relation) else { return true }
            seen += 1
            if seen.isMultiple(of: 256) {
                try InterruptSignal.throwIfReceived()
                self.reporter.showProgress(
                    "reading: \(seen) rows, \(stopwatch.formatElapsed(itemCount: seen))"
                )
            }
            guard let item = tally.convertAndCountRow(row, with: converter), let staging else {
                return true
            }
            ExportFormat.json.appendItemLine(item, to: &lines)
            if lines.count >= Self.objectBytes {
                try staging.addObject(lines)
                lines.removeAll(keepingCapacity: true)
            }
            return true
        }
        if !lines.isEmpty { try staging?.addObject(lines) }
        return tally
    }

    private func printSummary(_ load: StagedItemImporter, job: BackupList.Job, items: Int) {
        let rejected = job.counts.refused
        if rejected > 0 {
            let first = job.result?.arrayMember("refusals").first?.stringMember("message") ?? ""
            self.reporter.printText(
                "the table rejected \(rejected) more, such as: "
                    + TextEscaper.escapeForTerminal(first, max: .max)
            )
        }
        self.reporter.printText(
            "\(self.reporter.style.bold(load.name)) in \(load.region): "
                + DisplayFormat.pluralize(items, "item") + (self.existing == nil ? "" : " written")
                + ", \(self.stopwatch.formatElapsed(itemCount: items))\n  to query it: "
                + load.context.sqlSelectCommand(for: load.name, in: load.region)
        )
    }
}
