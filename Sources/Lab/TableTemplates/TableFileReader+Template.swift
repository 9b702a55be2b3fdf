import JSON
import UserText
import YAML

/// Reads the tables of a CloudFormation template, including those of SAM and the CDK.
extension TableFileReader {
    static let globalTable = "AWS::DynamoDB::GlobalTable"
    private static let simpleTable = "AWS::Serverless::SimpleTable"
    static let tableTypes = ["AWS::DynamoDB::Table", globalTable, simpleTable]

    static func isTable(_ resource: YAMLNode) -> Bool {
        self.tableTypes.contains(resource["Type"]?.text ?? "")
    }

    /// Returns the resources that the CDK's `replicationRegions` adds, by their table's logical ID.
    static func groupReplicasByTable(_ resources: [YAMLEntry]) -> [String: [YAMLEntry]] {
        Dictionary(
            grouping: resources.filter { $0.value["Type"]?.text == "Custom::DynamoDBReplica" }
        ) { $0.value["Properties"]?["TableName"]?["Ref"]?.text ?? "" }
    }

    /// Declares the definitions of a stack's template, and returns its resources.
    mutating func registerTemplate(_ template: YAMLNode, _ stack: CloudFormationStack)
        -> [YAMLEntry]
    {
        self.functions.pseudoParameters["AWS::Region"] = stack.region ?? self.settings.regions[0]
        self.functions.pseudoParameters["AWS::StackName"] = stack.name
        var resources: [YAMLEntry] = []
        for section in ["Parameters", "Mappings", "Conditions", "Resources"] {
            if let second = template.entries.filter({ $0.key == section }).dropFirst().first {
                self.reportError(
                    at: second.keyNode,
                    "duplicate key '\(section)'; merge the two sections"
                )
            }
            let entries = self.expandServerlessSection(template[section], section)?.entries ?? []
            self.functions.registerDefinitions(entries, as: section)
            if section == "Resources" { resources = entries }
        }
        return resources
    }

    /// Expands a part of `serverless.yml` that is a variable; one that is unknown gets a note.
    mutating func expandServerlessSection(_ node: YAMLNode?, _ name: String) -> YAMLNode? {
        guard node?.text != nil else { return node }
        defer { self.ignoredMembers = [] }
        return self.readNonessentialSetting(name) { $0.evaluateNode(node) }
    }

    mutating func readTemplate(_ template: YAMLNode, _ stack: CloudFormationStack) {
        self.isTemplate = true
        let template = self.expandIncludes(in: template, of: self.path)
        let resources = self.registerTemplate(template, stack)
        (self.stackRegion, self.deployedRegion) = (stack.region, stack.deployedTables?.region)
        self.reportTransforms(of: template)
        for entry in template.entries where Self.isTable(entry.value) {
            self.reportUnreadable(at: entry.keyNode, entry.key, reason: "move it under Resources")
        }
        let replicas = Self.groupReplicasByTable(resources)
        let globals = template["Globals"]?["SimpleTable"]?.entries ?? []
        let existing = stack.deployedTables?.existing ?? []
        for resource in resources where !self.isFull && !existing.contains(resource.key) {
            if !Self.isTable(resource.value) {
                self.reportSkippedResource(resource)
            } else if self.isConditionMet(resource) {
                self.readTable(
                    resource,
                    replicas: replicas[resource.key] ?? [],
                    globals: globals,
                    stack: stack
                )
            }
        }
        let isRegionAssumed =
            stack.region == nil && self.settings.chosen == nil && stack.deployedTables == nil
        let assumptions = [
            ("AWS::StackName", "stack name", "NAME", stack.isNameAssumed),
            ("AWS::Region", "region", "REGION", isRegionAssumed),
        ]
        for (key, noun, placeholder, isAssumed) in assumptions where isAssumed {
            guard self.functions.used.contains(key), self.functions.overrides[key] == nil,
                let value = self.functions.pseudoParameters[key]
            else { continue }
            // `assumeHomeRegion` may have noted the region already.
            guard !self.notes.contains(where: { $0.hasPrefix("assuming the \(noun)") }) else {
                continue
            }
            self.addNote(
                "assuming the \(noun) \(value)"
                    + self.parameterOverrideHint(name: key, value: placeholder)
            )
        }
    }

    /// Whether a resource has no condition, or its condition is true.
    mutating func isConditionMet(_ resource: YAMLEntry) -> Bool {
        guard let condition = resource.value.nonEmptyMember("Condition") else { return true }
        do throws(TemplateEvaluator.EvaluationError) {
            let name = try self.functions.evaluateString(condition)
            if try self.functions.evaluateCondition(name, at: condition) { return true }
            if Self.isTable(resource.value) {
                let place = self.deployedRegion.map { " in \($0)" } ?? ""
                self.addNote("skipped \(resource.key)\(place): condition \(name) is false")
            }
        } catch {
            self.reportError(at: error.position, error.message)
        }
        return false
    }

    /// Reads a table; `replicas` are the resources that the CDK's `replicationRegions` adds.
    private mutating func readTable(
        _ resource: YAMLEntry,
        replicas: [YAMLEntry],
        globals: [YAMLEntry],
        stack: CloudFormationStack
    ) {
        let (id, type) = (resource.key, resource.value["Type"]?.text)
        let attributes = ["Type", "Properties", "Condition"]
        for entry in resource.value.entries where !attributes.contains(entry.key) && !self.isFull {
            if TemplateMemberType.table[entry.key] != nil {
                self.reportError(
                    at: entry.keyNode,
                    "\(entry.key) of \(id) belongs under Properties"
                )
            } else if ["Fn::Transform", "Count"].contains(entry.key) {
                self.reportMacro(entry, in: id)
            } else {
                _ = self.reportTypo(entry, in: id, among: attributes)
            }
        }
        var table =
            type == Self.simpleTable
            ? self.convertSimpleTable(resource, globals)
            : self.convertProperties(resource.value["Properties"], of: id)
        self.assignName(&table, id: id, deployed: stack.deployedTables?.names[id])
        let source = "ImportSourceSpecification"
        if let node = resource.value["Properties"]?[source],
            (try? self.functions.evaluateNode(node)) != nil
        {
            self.reportRemoteItems(at: node, "\(source) of \(id)")
        }
        var added: [JSONValue] = []
        for replica in replicas where self.isConditionMet(replica) {
            let region = self.convertToJSON(
                replica.value["Properties"]?["Region"],
                as: .region,
                of: "Region"
            )
            added.append(region.map { ["Region": $0] } ?? [:])
        }
        if type != Self.globalTable {
            added += stack.replicaRegions.map { ["Region": .string($0)] }
        }
        if !added.isEmpty { table["Replicas"] = .array(Array(added.prefix(256))) }
        if type != Self.globalTable, !added.isEmpty || stack.confinesTables {
            let given = self.functions.overrides["AWS::Region"]
            if given != nil { self.functions.used.insert("AWS::Region") }
            let home = given ?? stack.region
            if let home = home ?? (added.isEmpty ? nil : self.assumeHomeRegion(of: table)) {
                self.addHomeRegion(home, in: &table)
            }
        }
        guard let deployed = stack.deployedTables, deployed.regional.contains(id),
            self.settings.regions.contains(deployed.region)
        else {
            return self.addTable(table, isGlobal: type == Self.globalTable, at: resource.value)
        }
        self.addTable(table, ofRegion: deployed.region, at: resource.value)
    }

    /// Converts SAM's table, whose only key defaults to a string named `id`.
    private mutating func convertSimpleTable(_ resource: YAMLEntry, _ globals: [YAMLEntry])
        -> JSONValue
    {
        let node =
            self.evaluateNode(resource.value["Properties"])
            ?? resource.value.makeMapping(entries: [])
        let inherited = globals.filter { $0.key == "SSESpecification" && node[$0.key] == nil }
        var forms = TemplateMemberType.table
        forms["PrimaryKey"] = .members([
            "Name": .text, "Type": .choice(["String", "Number", "Binary", "S", "N", "B"]),
        ])
        let all = inherited.isEmpty ? node : node.makeMapping(entries: node.entries + inherited)
        var table = self.convertToJSON(all, as: .members(forms), of: resource.key) ?? [:]
        let name = table["PrimaryKey"]?["Name"] ?? "id"
        let type = String(table["PrimaryKey"]?["Type"]?.string?.prefix(1) ?? "S")
        table["KeySchema"] = [["AttributeName": name, "KeyType": "HASH"]]
        table["AttributeDefinitions"] = [["AttributeName": name, "AttributeType": .string(type)]]
        return table
    }
}
