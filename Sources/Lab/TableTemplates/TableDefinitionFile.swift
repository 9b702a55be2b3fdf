public import CommandKit
import Topology
public import UserText

/// The tables that one or more files define.
///
/// A file is the output of `describe-table`, the input of `create-table`, a template,
/// `serverless.yml`, the JSON of a Terraform plan or state, jest-dynamodb's configuration as JSON,
/// or a NoSQL Workbench model.
public struct TableDefinitionFile: Sendable {
    public var tables: [TableCreationPlan] = []
    /// The assumptions that were made, and the parts that were skipped.
    public var notes: [String] = []
    /// A sentence for each table that may not be the one that its user expects.
    public var warnings: [String] = []
    /// The tables' settings that are ignored although they can change a verdict.
    public var unappliedSettings: [UnappliedSetting] = []
    /// The regions in the files that ``Settings/fallbackRegion`` has replaced.
    public var replacedRegions: Set<String> = []
    /// The names for which `--parameter` can give a value.
    public var parameterNames: Set<String> = []

    /// The values that come from the cluster and the command line.
    public struct Settings: Sendable {
        /// The cluster's regions.
        public var regions: [String]
        /// The regions of every table, which override those in the file.
        public var chosen: [String]?
        /// The region that serves every name which the cluster lacks, if there is one.
        public var fallbackRegion: String?
        /// The values of parameters, and of anything else that only AWS knows.
        public var parameters: [String: String] = [:]
        /// The files' encoding, or nil for a command without `--encoding`.
        public var encoding: TextEncoding?
        /// Whether the command has `--skip-unreadable`, so that messages can recommend it.
        public var hasOptions = false
        /// Whether a table, replica or item that cannot be read is a note instead of an error.
        public var skipsUnreadable = false
        public var replicaPolicy = ReplicaPolicy.auto
        /// Whether the caller sets each table's consistency, so that the file's needs no note.
        public var overridesConsistency = false
        /// Whether the files belong to an experiment.
        ///
        /// Several of them may then define one table, and its FIS templates share their parameters.
        public var isForExperiment = false
        /// The tables that are defined beside those of the files.
        public var sketches: [TableSketch] = []
        public var deployedTables = DeployedTables()
        /// The resolved paths of all files that are read together.
        var paths: Set<String> = []

        public init(regions: [String]) { self.regions = regions }
    }

    private static let supported =
        "Supported files: the output of \"aws dynamodb describe-table\"; CloudFormation, SAM and "
        + "CDK templates; cdk.out; serverless.yml; the output of \"terraform show -json\"; "
        + "jest-dynamodb's configuration as JSON; and NoSQL Workbench models."

    public static func read(_ path: String, _ settings: Settings) throws(ClusterError)
        -> TableDefinitionFile
    {
        try self.read([path], settings)
    }

    /// Reads files and `cdk.out` folders; a file without tables is skipped if another has some.
    ///
    /// - Throws: all errors of the first invalid file, each with its position.
    public static func read(
        _ paths: [String],
        _ settings: Settings
    ) throws(ClusterError) -> TableDefinitionFile {
        var settings = settings
        let stacks: [CloudFormationStack]
        do { stacks = try self.findStacks(at: paths, settings: &settings) } catch {
            throw ClusterError(error)
        }
        var (result, empty) = (TableDefinitionFile(), [InputError]())
        var owners: [String: String] = [:]
        result.warnings = settings.deployedTables.warnings
        for stack in stacks.flatMap(settings.deployedTables.expand) + settings.sketches.map(\.stack)
        {
            var reader = TableFileReader(stack: stack, settings: settings)
            try self.readStack(stack, into: &reader)
            reader.noteUnknownParameters(of: stack)
            for table in reader.tables {
                guard let other = owners.updateValue(stack.path, forKey: table.name) else {
                    result.tables.append(table)
                    continue
                }
                if other == stack.path, let id = stack.logicalID {
                    reader.addNote(
                        "skipped \(table.name) of the nested stack \(id): another table has "
                            + "that name"
                    )
                    continue
                }
                if other != stack.path { result.warnIfSeparateOnAWS(table, of: reader) }
                result.tables.append(table)
                if settings.isForExperiment { continue }
                throw ClusterError(
                    "two files define table \(table.name); nothing was created",
                    hint:
                        "Pass only one of them: \(TextEscaper.quoteForShell(other)), "
                        + TextEscaper.quoteForShell(stack.path)
                )
            }
            if reader.tables.isEmpty, !empty.contains(where: { $0.name == stack.path }) {
                empty.append(InputError(stack.path, reader.emptyReason, hint: ""))
            }
            result.replacedRegions.formUnion(reader.replacedRegions)
            result.unappliedSettings += reader.unappliedSettings
            result.notes += reader.notes.filter { !result.notes.suffix(200).contains($0) }
            result.parameterNames.formUnion(
                reader.functions.parameterNames.union(stack.parentNames)
            )
        }
        guard !result.tables.isEmpty else {
            let none = paths.map { InputError($0, "there is no stack in this folder", hint: "") }
            throw self.makeError(empty.isEmpty ? none : empty, result.notes, hint: self.supported)
        }
        empty.removeAll { owners.values.contains($0.name) }
        if !empty.isEmpty {
            result.notes.append(
                "no tables in " + TableNotes.abbreviatedList(empty.map(\.name))
            )
        }
        if !settings.isForExperiment {
            result.notes += TemplateParameters.describeUnused(
                settings.parameters,
                among: result.parameterNames
            )
        }
        return result
    }

    /// Warns if a second file's definition of a table would be another table on AWS.
    private mutating func warnIfSeparateOnAWS(
        _ table: TableCreationPlan,
        of reader: TableFileReader
    ) {
        let isNamed = !reader.nameless.contains(table.name)
        let first = self.tables.first { $0.name == table.name }
        let declared = first?.declaredRegions ?? []
        guard !isNamed || Set(declared).isDisjoint(with: table.declaredRegions ?? declared) else {
            return
        }
        let isSeparate = Set(first?.regions ?? []).isDisjoint(with: table.regions)
        let text =
            "Two files define the table \(TextEscaper.escapeForTerminal(table.name)) "
            + (isNamed ? "in different regions. " : "without a TableName. ")
            + (isSeparate
                ? "As on AWS, they are" : "It is one table here, but on AWS they would be")
            + " two that share no items."
        if !self.warnings.contains(text) { self.warnings.append(text) }
    }

    /// Returns the stacks of files and folders, and records their paths in `settings`.
    static func findStacks(at paths: [String], settings: inout Settings) throws(InputError)
        -> [CloudFormationStack]
    {
        var stacks: [CloudFormationStack] = []
        for path in paths { stacks += try CloudFormationStack.findStacks(at: path) }
        settings.paths = Set(stacks.map(\.resolvedPath))
        return try NestedStacks.expand(stacks, settings: settings)
    }

    private static func readStack(_ stack: CloudFormationStack, into reader: inout TableFileReader)
        throws(ClusterError)
    {
        let path = stack.path
        guard stack.content != nil || !path.hasSuffix(".tf") else {
            throw ClusterError(
                "\(TextEscaper.escapeForTerminal(path)) is Terraform source, "
                    + "which Atoll does not evaluate",
                hint:
                    "Pass its plan: terraform plan -out plan && terraform show -json plan "
                    + "> plan.json"
            )
        }
        let file: TextFile
        do {
            let encoding = reader.settings.encoding
            file =
                if let content = stack.content { try TextFile(name: path, utf8: content) } else {
                    try TextFile(path, limit: TemplateDocument.limit, encoding: encoding)
                }
        } catch {
            let create =
                "Create one: aws dynamodb describe-table --table-name NAME > "
                + TextEscaper.quoteForShell(path)
            throw ClusterError(error.description, hint: Files.exists(path) ? error.hint : create)
        }
        if [".js", ".cjs", ".mjs", ".ts", ".cts", ".mts"].contains(where: path.hasSuffix),
            (try? file.parseJSON()) == nil
        {
            throw self.makeScriptError(path)
        }
        do {
            var second = reader
            try reader.readTables(in: file, stack: stack)
            // A global table decides the regions of the others, which may precede it in the file.
            if let home = reader.regionForRegionalTables {
                second.homeBesideGlobalTables = home
                try second.readTables(in: file, stack: stack)
                reader = second
            }
        } catch {
            throw self.makeError([error], hint: self.supported)
        }
        if let failure = reader.failure { throw failure }
    }

    /// Explains how to turn a JavaScript or TypeScript configuration into JSON.
    private static func makeScriptError(_ path: String) -> ClusterError {
        let script =
            "import(path.resolve(process.argv[1])).then(async m => { "
            + "const get = v => v instanceof Function ? v() : v, c = await get(m.default ?? m); "
            + "console.log(JSON.stringify({tables: await get(c.tables ?? c)})) })"
        let command =
            path.split(separator: "/").last?.hasPrefix("serverless.") == true
            ? "serverless print --format json"
            : "node -e '\(script)' \(TextEscaper.quoteForShell(path))"
        return ClusterError(
            "\(TextEscaper.escapeForTerminal(path)) is a script, and Atoll does not run "
                + (path.hasSuffix("ts") ? "TypeScript" : "JavaScript"),
            hint: "Pass its tables as JSON: \(command) > tables.json"
        )
    }

    static func makeError(_ errors: [InputError], _ notes: [String] = [], hint: String)
        -> ClusterError
    {
        let lines = errors.map(\.description) + TableNotes.formatNotes(notes, tables: [])
        return ClusterError(
            "no tables were created" + lines.map { "\n  " + $0 }.joined(),
            hint: hint
        )
    }
}
