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
    /// The logical IDs of the tables without a name.
    var nameless: [String] = []
    var regionPositions: [String: TextPosition] = [:]
    /// The ignored members of the current table.
    var ignoredMembers: [String] = []
    /// Whether the current table has had no error.
    var isValid = true
    /// The errors inside an optional value, or nil outside of one.
    var optionalValueErrors: [String]?
    /// The nesting depth of the value that is being converted.
    var depth = 0

    private static let errorsMax = 20
    private static let notesMax = 100

    init(path: String, settings: TableDefinitionFile.Settings) {
        self.path = path
        self.settings = settings
        self.functions = TemplateEvaluator(
            overrides: settings.parameters,
            hasOptions: settings.hasOptions
        )
    }

    /// Detects the format and reads the tables.
    mutating func readTables(_ root: YAMLNode, stack: CloudFormationStack) {
        if root["Resources"] != nil {
            self.readTemplates([root], stack)
        } else if root["service"] != nil, root["provider"] != nil || root["resources"] != nil {
            self.readServerless(root)
        } else if root["terraform_version"] != nil || root["planned_values"] != nil {
            self.readTerraform(root)
        } else if let model = root["DataModel"] {
            self.readWorkbench(model)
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
                + "\(TableCreationReport.abbreviatedList(self.nameless))"
                + self.parameterOverrideHint(name: first, value: "NAME")
        )
    }

    /// Returns the clause that names the option to override an assumption.
    func parameterOverrideHint(name: String, value: String) -> String {
        self.settings.hasOptions
            ? "; to override: --parameter \(TextEscaper.quoteForShell("\(name)=\(value)"))" : ""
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

    /// The error that stops the command, or nil if the file is valid.
    var failure: ClusterError? {
        guard !self.errors.isEmpty else { return nil }
        let sorted = self.errors.sorted { $0.position?.line ?? .max < $1.position?.line ?? .max }
        guard !self.missingRegions.isEmpty else {
            return TableDefinitionFile.makeError(sorted, hint: "")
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
