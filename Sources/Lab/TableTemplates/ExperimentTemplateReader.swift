public import JSON
public import UserText
import YAML

/// Finds the FIS experiment template in the AWS CLI's JSON or in a CloudFormation template.
public enum ExperimentTemplateReader {
    /// An FIS template, and the parts of its stack that it depends on.
    public struct Contents: Equatable, Sendable {
        /// The input of `CreateExperimentTemplate`.
        public var request: JSONValue
        public var alarms: [StackAlarm] = []
        /// Whether the file also defines tables.
        public var hasTables = false
        /// The assumptions that were made.
        public var notes: [String] = []
        /// The names for which `--parameter` can give a value.
        public var parameterNames: Set<String> = []
    }

    private static let type = "AWS::FIS::ExperimentTemplate"

    /// The properties that affect an experiment in Atoll.
    private static let forms: [String: TemplateMemberType] = [
        "Description": .text, "Tags": .map(.optional(.text)),
        "StopConditions": .list(.members(["Source": .text, "Value": .text])),
        "ExperimentOptions": .members([
            "AccountTargeting": .text, "EmptyTargetResolutionMode": .text,
        ]),
        "Targets": .map(
            .members([
                "ResourceType": .text, "SelectionMode": .text, "ResourceArns": .list(.text),
                "ResourceTags": .map(.text), "Parameters": .map(.text),
                "Filters": .list(.members(["Path": .text, "Values": .list(.text)])),
            ])
        ),
        "Actions": .map(
            .members([
                "ActionId": .text, "Description": .text, "Parameters": .map(.text),
                "Targets": .map(.text), "StartAfter": .list(.text),
            ])
        ),
    ]

    /// The properties without an effect, which often refer to resources that only AWS has.
    private static let unused = ["RoleArn", "LogConfiguration", "ExperimentReportConfiguration"]

    /// Returns nil if the file is of another kind.
    ///
    /// `home` is the value of `AWS::Region`, and `id` selects one of a stack's FIS templates.
    public static func readTemplate(
        in file: TextFile,
        home: String,
        id: String? = nil,
        parameters: [String: String] = [:]
    ) throws(InputError)
        -> Contents?
    {
        func fileContains(_ text: String) -> Bool { file.bytes.firstRange(of: text.utf8) != nil }
        if file.bytes.first(where: { $0 > 0x20 }) == UInt8(ascii: "{") {
            let json = fileContains("\"actionId\"") ? try file.parseJSON() : try? file.parseJSON()
            let request = json?["experimentTemplate"] ?? json
            if let request, request["actions"] != nil { return Contents(request: request) }
        }
        guard fileContains("AWS::"), fileContains("Resources") else { return nil }
        let root =
            fileContains(self.type)
            ? try TemplateDocument.parse(file) : try? TemplateDocument.parse(file)
        guard let root, root["Resources"] != nil else { return nil }
        var settings = TableDefinitionFile.Settings(regions: [home])
        settings.parameters = parameters
        var reader = TableFileReader(path: file.name, settings: settings)
        let resources = reader.registerTemplate(
            root,
            try CloudFormationStack.findStacks(at: file.name)[0]
        )
        let resource = try self.selectTemplate(id, among: resources, reader: &reader)
        let entries = reader.evaluateNode(resource.value["Properties"])?.entries ?? []
        let node = reader.replaceUnknownValues(
            in: resource.value.makeMapping(
                entries: entries.filter { !self.unused.contains($0.key) }
            ),
            key: ""
        )
        let json = reader.convertToJSON(node, as: .members(self.forms), of: resource.key)
        if let error = reader.errors.first { throw error }
        return Contents(
            request: self.camelCased(json ?? [:], .members(self.forms)),
            alarms: reader.readAlarms(among: resources),
            hasTables: resources.contains { TableFileReader.isTable($0.value) },
            notes: TableNotes.formatNotes(reader.notes, tables: []),
            parameterNames: reader.functions.parameterNames
        )
    }

    /// Returns the template named `id`, or else the only one, or the only one for DynamoDB.
    private static func selectTemplate(
        _ id: String?,
        among resources: [YAMLEntry],
        reader: inout TableFileReader
    )
        throws(InputError) -> YAMLEntry
    {
        let all = resources.filter { $0.value["Type"]?.text == self.type }
        let found = all.filter { $0.key == id ?? $0.key && reader.isConditionMet($0) }
        if let error = reader.errors.first { throw error }
        if found.count == 1 { return found[0] }
        let relevant = found.filter {
            ($0.value["Properties"]?["Actions"]?.scalars ?? []).contains {
                $0 == "dynamodb" || $0.hasPrefix("aws:dynamodb:")
            }
        }
        if relevant.count == 1 {
            reader.addNote(
                "running \(relevant[0].key), the only one of \(found.count) FIS templates "
                    + "that names DynamoDB; to run another: \(reader.path)#ID"
            )
            return relevant[0]
        }
        let names = all.prefix(20).map(\.key).joined(separator: ", ")
        var message = "has no \(self.type)" + (all.isEmpty ? "" : " whose condition is true")
        if let first = relevant.first ?? found.first {
            message =
                "has several FIS templates (\(names)); choose one: "
                + TextEscaper.quoteForShell("\(reader.path)#\(first.key)")
        } else if let id, !all.isEmpty, !all.contains(where: { $0.key == id }) {
            message = "has no FIS template \(id); it has \(names)"
        }
        throw InputError(
            reader.path,
            "this CloudFormation template " + TextEscaper.escapeForTerminal(message, max: 2_000),
            hint: ""
        )
    }

    /// Renames CloudFormation's properties to the API's members, but not the user's own keys.
    private static func camelCased(_ value: JSONValue, _ form: TemplateMemberType) -> JSONValue {
        switch (form, value) {
        case (.list(let form), .array(let elements)):
            .array(elements.map { self.camelCased($0, form) })
        case (.map(let form), .object(let members)):
            .object(members.map { JSONValue.Member($0.name, self.camelCased($0.value, form)) })
        case (.members(let forms), .object(let members)):
            .object(
                members.map { member in
                    JSONValue.Member(
                        member.name.prefix(1).lowercased() + member.name.dropFirst(),
                        self.camelCased(member.value, forms[member.name] ?? .text)
                    )
                }
            )
        default: value
        }
    }
}
