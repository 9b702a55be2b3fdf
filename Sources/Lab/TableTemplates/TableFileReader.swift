import CommandKit
import JSON
import Topology
import UserText
import YAML

/// Turns one file into tables, and collects every error on the way.
///
/// The reader of each format converts a table to ``TemplateMemberType/table`` and passes it to
/// `addTable`.
struct TableFileReader {
    typealias DeclaredRegions = (replicas: [String], witnesses: [String])

    let path: String
    let settings: TableDefinitionFile.Settings
    var functions: TemplateEvaluator
    var tables: [TableCreationPlan] = []
    private(set) var errors: [InputError] = []
    private(set) var notes: [String] = []
    /// Why the file has no table, if it has none.
    var emptyReason = "there is no table in this file"
    /// The regions in the file that the fallback region has replaced.
    var replacedRegions: Set<String> = []
    /// The regions in the file that the cluster lacks.
    var missingRegions: [String] = []
    /// The stack's region, if the file or its manifest names one.
    var stackRegion: String?
    /// The region in which a service runs the stack's functions, if one does.
    var deployedRegion: String?
    /// The region that was assumed for a table which lists only its other replicas.
    var assumedRegion: String?
    /// The regions that the file gives each table, whether or not the cluster has them.
    var declaredRegions: [DeclaredRegions] = []
    /// The regions of each table that the file declares as global.
    var globalTableRegions: [[String]] = []
    /// The region for tables without one, if an earlier pass found global and regional tables.
    var homeBesideGlobalTables: String?
    /// The logical IDs of the tables without a name.
    var nameless: [String] = []
    var regionPositions: [String: TextPosition] = [:]
    /// The ignored members of the current table.
    var ignoredMembers: [String] = []
    /// Whether the file is deployed, so that each of its members is a setting.
    var isTemplate = false
    var unappliedSettings: [UnappliedSetting] = []
    /// Whether the current table has had no error.
    var isValid = true
    /// The errors inside an optional value, or nil outside of one.
    var optionalValueErrors: [String]?
    /// The nesting depth of the value that is being converted.
    var depth = 0
    /// The number of items so far, in all tables.
    var itemCount = 0
    /// The size of all items so far, as JSON.
    var itemBytes = 0
    /// The size of the seed files so far.
    var seedBytes = 0
    /// The number of nested templates and included files that were opened.
    var openedFileCount = 0
    /// The URL of the nested stack that each other file stands for, by path.
    var nestedStackURLs: [String: String] = [:]
    /// Whether `--skip-unreadable` would turn one of the errors into a note.
    private var hasUnreadable = false

    private static let errorsMax = 20
    private static let notesMax = 100

    init(path: String, settings: TableDefinitionFile.Settings) {
        self.path = path
        self.settings = settings
        self.functions = TemplateEvaluator(overrides: settings.parameters)
    }

    /// Detects the format and reads the tables.
    mutating func readTables(in file: TextFile, stack: CloudFormationStack) throws(InputError) {
        let root = try TemplateDocument.parse(file)
        if root["Resources"] != nil {
            self.readTemplate(root, stack)
        } else if Self.isServerless(root) {
            self.readServerless(root, deployed: stack.deployedTables)
        } else if TerraformFile.isFormat(of: root) {
            self.readTerraform(root)
        } else if let model = root["DataModel"] {
            self.readWorkbench(model, in: file)
        } else if let list = root["tables"]?.elements, list.contains(where: { $0.text == nil }) {
            self.readJestTables(list, in: file)
        } else {
            // `--query` and `jq` print lists, and a loop prints one value after another.
            let responses = root.elements.isEmpty ? [root] : root.elements
            for response in responses where !self.isFull {
                self.readTableDescription(response, isAlone: root.elements.isEmpty)
            }
        }
        guard let first = self.nameless.first else { return }
        self.addNote(
            "no TableName, so named by logical ID: "
                + "\(TableNotes.abbreviatedList(self.nameless))"
                + self.parameterOverrideHint(name: first, value: "NAME")
        )
    }

    /// Returns the clause that names the option to override an assumption.
    func parameterOverrideHint(name: String, value: String) -> String {
        "; to override: --parameter \(TextEscaper.quoteForShell("\(name)=\(value)"))"
    }

    // MARK: Errors and notes

    /// Whether reading should stop, because the errors already fill a screen.
    var isFull: Bool { self.errors.count > Self.errorsMax }

    mutating func reportError(at node: YAMLNode, _ message: String) {
        self.reportError(at: node.position, message)
    }

    /// Records an error, once for each message.
    mutating func reportError(at position: TextPosition, _ message: String) {
        self.isValid = false
        let message = TextEscaper.escapeForTerminal(message, max: 1_000)
        guard !self.isFull, !self.errors.contains(where: { $0.message == message }) else { return }
        self.errors.append(
            self.errors.count < Self.errorsMax
                ? InputError(self.path, at: position, message, hint: "")
                : InputError(self.path, "more errors follow; fix these first", hint: "")
        )
    }

    /// Reports a part that may define tables or items but cannot be read.
    ///
    /// An external part, such as a nested stack, has its content elsewhere. It gets only a note,
    /// because the file's own tables are complete without it.
    mutating func reportUnreadable(
        at node: YAMLNode,
        _ part: String,
        reason: String,
        isExternal: Bool = false
    ) {
        if isExternal || self.settings.skipsUnreadable {
            return self.addNote("skipped \(part): \(reason)")
        }
        self.hasUnreadable = true
        self.reportError(at: node, "cannot read \(part): \(reason)")
    }

    /// Reports a setting that fills a table from S3 or from another table's backup.
    mutating func reportRemoteItems(at node: YAMLNode, _ setting: String) {
        let reason = "its items are on AWS; load a copy with: atoll table import"
        self.reportUnreadable(at: node, setting, reason: reason, isExternal: true)
    }

    /// Records an error, unless it concerns an optional value.
    mutating func rejectValue(_ position: TextPosition, _ message: String) {
        guard let tolerated = self.optionalValueErrors else {
            return self.reportError(at: position, message)
        }
        if tolerated.isEmpty { self.optionalValueErrors = [message] }
    }

    mutating func addNote(_ text: String) {
        guard self.notes.count <= Self.notesMax, !self.notes.contains(text) else { return }
        self.notes.append(self.notes.count < Self.notesMax ? text : "more notes are omitted")
    }

    /// Records that a member of the current table has no effect.
    mutating func recordIgnoredMember(_ member: String) {
        guard self.ignoredMembers.count <= Self.notesMax, !self.ignoredMembers.contains(member)
        else { return }
        self.ignoredMembers.append(self.ignoredMembers.count < Self.notesMax ? member : "and more")
    }

    /// Records the ignored members of the current table that can change a verdict.
    mutating func recordUnappliedSettings(ofTable name: String, at node: YAMLNode) {
        func findLine(of key: String, in node: YAMLNode) -> Int? {
            node.entries.first { $0.key == key }?.line
                ?? (node.elements + node.entries.map(\.value)).lazy
                .compactMap { findLine(of: key, in: $0) }.first
        }
        for member in self.ignoredMembers
        where !HarmlessSettings.contains([member], of: HarmlessSettings.tableType) {
            let line = findLine(of: member, in: node) ?? node.line
            self.unappliedSettings.append(.init("\(name).\(member)", in: self.path, line: line))
        }
    }

    /// The error that stops the command, or nil if the file is valid.
    var failure: ClusterError? {
        guard !self.errors.isEmpty else { return nil }
        let sorted = self.errors.sorted { $0.position?.line ?? .max < $1.position?.line ?? .max }
        guard !self.missingRegions.isEmpty else {
            let option =
                self.settings.hasOptions
                ? "--skip-unreadable" : "\"skip-unreadable: true\" to the experiment"
            let hint = "To create the tables without those parts, add \(option)."
            return TableDefinitionFile.makeError(sorted, hint: self.hasUnreadable ? hint : "")
        }
        let all =
            self.settings.regions + self.missingRegions.map { TextEscaper.escapeForTerminal($0) }
        return TableDefinitionFile.makeError(
            sorted,
            hint: "Add the regions to the topology: \"regions: [\(all.joined(separator: ", "))]\" "
                + "in a file for \"atoll up FILE\", or in an experiment; or create the tables in "
                + "this cluster's regions: atoll table create "
                + "\(TextEscaper.quoteForShell(self.path)) --regions all"
        )
    }
}
