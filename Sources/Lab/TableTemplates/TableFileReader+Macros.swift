import CommandKit
import Topology
import UserText
import YAML

/// Handles the parts of a template that AWS expands: macros, nested stacks and custom resources.
extension TableFileReader {
    private static let openedFilesMax = 256
    private static let nestingMax = 12
    private static let stackTypes = [
        "AWS::CloudFormation::Stack", "AWS::CloudFormation::StackSet",
        "AWS::Serverless::Application",
    ]

    private static func resolve(_ name: String, beside path: String) -> String {
        let folder = Files.parentDirectory(of: Files.absolutePath(path))
        return Files.resolvingSymlinks(name.hasPrefix("/") ? name : folder + "/" + name)
    }

    /// Parses a file that a template refers to; nil if it is missing, invalid or over a limit.
    mutating func parseReferencedFile(_ path: String) -> YAMLNode? {
        guard self.openedFileCount < Self.openedFilesMax, Files.size(path) > 0 else { return nil }
        self.openedFileCount += 1
        let limit = FileSizeLimit("a template", mebibytes: 1)
        return try? TemplateDocument.parse(
            TextFile(path, limit: limit, encoding: self.settings.encoding)
        )
    }

    // MARK: Macros

    /// Replaces each `AWS::Include` of a local file with its content, except in other resources.
    mutating func expandIncludes(in node: YAMLNode, of path: String, depth: Int = 0) -> YAMLNode {
        guard node.text == nil, depth < Self.nestingMax,
            node["Type"]?.text == nil || Self.isTable(node)
        else { return node }
        guard case .mapping = node.content else {
            return node.makeSequence(
                node.elements.map { self.expandIncludes(in: $0, of: path, depth: depth + 1) }
            )
        }
        var entries: [YAMLEntry] = []
        for var entry in node.entries {
            if entry.key == "Fn::Transform" || entry.key == "Transform" && depth == 0,
                entry.value["Name"]?.text == "AWS::Include",
                let name = entry.value["Parameters"]?["Location"]?.text,
                let file = self.parseReferencedFile(Self.resolve(name, beside: path)),
                case .mapping = file.content,
                let content = try? self.functions.withSourcePosition(file, of: entry.keyNode)
            {
                entries += content.entries
            } else {
                entry.value = self.expandIncludes(in: entry.value, of: path, depth: depth + 1)
                entries.append(entry)
            }
        }
        return node.makeMapping(entries: entries)
    }

    /// Reports a loop or a macro that is left after the local files were included.
    ///
    /// Outside a table, a macro is external unless it includes a local file.
    mutating func reportMacro(_ entry: YAMLEntry, in owner: String, isInTable: Bool = true) {
        let macros = [entry.value] + entry.value.elements
        let includesLocalFile = macros.contains {
            $0["Name"]?.text == "AWS::Include"
                && $0["Parameters"]?["Location"]?.text?.hasPrefix("s3://") == false
        }
        let isExternal = !isInTable && entry.key.hasSuffix("Transform") && !includesLocalFile
        let reason =
            entry.value["Name"]?.text == "AWS::Include"
            ? "its Location must be a local YAML or JSON file of at most 1 MiB, without includes"
            : "loops and macros are not evaluated; write out each table"
        self.reportUnreadable(
            at: entry.keyNode,
            "\(entry.key) in \(owner)",
            reason: reason,
            isExternal: isExternal
        )
    }

    /// Reports the macros of a whole template.
    ///
    /// One that is only named gets a note: the resources that it would expand are reported.
    mutating func reportTransforms(of template: YAMLNode) {
        for entry in template.entries where ["Transform", "Fn::Transform"].contains(entry.key) {
            for macro in entry.value.elements.isEmpty ? [entry.value] : entry.value.elements {
                guard let name = (macro["Name"] ?? macro).text, !macro.isNull else { continue }
                if name == "AWS::Include" {
                    self.reportMacro(entry, in: "the template", isInTable: false)
                } else if !name.hasPrefix("AWS::") {
                    self.addNote("the macro \(name) is not applied")
                }
            }
        }
    }

    // MARK: Resources

    /// Reports a resource that may define or configure tables but is not read.
    mutating func reportSkippedResource(_ resource: YAMLEntry) {
        let (id, type) = (resource.key, resource.value["Type"]?.text ?? "")
        let properties = resource.value["Properties"]
        if properties?["KeySchema"] != nil || properties?["PrimaryKey"] != nil,
            let meant = SpellingSuggestion.nearest(to: type, among: Self.tableTypes)
        {
            let message = "unknown type \(Self.quoted(type)); did you mean '\(meant)'?"
            return self.reportError(at: resource.value, message)
        }
        if type == "AWS::ApplicationAutoScaling::ScalableTarget" {
            guard properties?["ServiceNamespace"]?.text == "dynamodb" else { return }
            return self.addNote("skipped the auto scaling in \(type) resources")
        }
        guard let reason = self.findUnreadTables(in: resource, of: self.path, depth: 0) else {
            return
        }
        if let condition = resource.value["Condition"],
            let name = try? self.functions.evaluateString(condition),
            (try? self.functions.evaluateCondition(name, at: condition)) == false
        {
            return self.addNote("skipped \(id): condition \(name) is false")
        }
        if id.hasPrefix("Fn::") {
            return self.reportMacro(resource, in: "Resources", isInTable: false)
        }
        let isStack = Self.stackTypes.contains(type)
        let hasKeySchema = (properties?["KeySchema"] ?? properties?["keySchema"]) != nil
        let runsOnAWS = type.hasSuffix("::MODULE") || type.hasPrefix("Custom::")
        let containsTable = resource.value.entries.contains { Self.isTable($0.value) }
        self.reportUnreadable(
            at: resource.keyNode,
            isStack ? "the nested stack \(id)" : id,
            reason: reason,
            isExternal: (isStack || runsOnAWS) && !hasKeySchema && !containsTable
        )
    }

    /// Returns why a resource may define tables or items, or nil if skipping it loses none.
    private mutating func findUnreadTables(in resource: YAMLEntry, of path: String, depth: Int)
        -> String?
    {
        let (id, node) = (resource.key, resource.value)
        let (type, properties) = (node["Type"]?.text ?? "", node["Properties"])
        let fix = "write out each table as an AWS::DynamoDB::Table"
        if Self.isTable(node) || depth > Self.nestingMax { return fix }
        if id.hasPrefix("Fn::ForEach") {
            return self.hasUnreadTables(in: node.elements.last, of: path, depth: depth) ? fix : nil
        }
        if id.hasPrefix("Fn::") || type.hasSuffix("::MODULE")
            || type.isEmpty && node.entries.contains(where: { $0.key.hasPrefix("Fn::") })
        {
            return "only AWS can expand it; \(fix)"
        }
        if Self.stackTypes.contains(type) {
            // The CDK adds this stack for the Lambda functions that create replicas.
            guard !id.contains("dynamodbReplicaProvider") else { return nil }
            return self.findUnreadTables(inStack: node, of: path, depth: depth)
        }
        if (properties?["KeySchema"] ?? properties?["keySchema"]) != nil {
            return "it has a key schema, but its Type is \(Self.quoted(type)); \(fix)"
        }
        if node.entries.contains(where: { Self.isTable($0.value) }) {
            return "it contains a table; move that directly under Resources"
        }
        // The CDK's `AwsCustomResource` has its SDK call as JSON in a string.
        guard type.hasPrefix("Custom::"),
            let call = properties?["Create"]?.scalars.joined().lowercased(),
            call.contains("dynamodb"),
            ["putitem", "writeitem", "updateitem"].contains(where: { call.contains($0) })
        else { return nil }
        return "it writes items from a Lambda function; load them with: atoll table import"
    }

    private mutating func hasUnreadTables(in resources: YAMLNode?, of path: String, depth: Int)
        -> Bool
    {
        (resources?.entries ?? []).contains {
            self.findUnreadTables(in: $0, of: path, depth: depth + 1) != nil
        }
    }

    private mutating func findUnreadTables(inStack stack: YAMLNode, of parent: String, depth: Int)
        -> String?
    {
        let properties = stack["Properties"]
        if let body = properties?["TemplateBody"] { return Self.findTables(inBody: body) }
        // The tables of a published application are its own, and users have no template to pass.
        if properties?["Location"]?["ApplicationId"] != nil {
            self.addNote("skipped the applications from the Serverless Application Repository")
            return nil
        }
        guard self.findPassedTemplate(of: stack, in: parent) == nil else { return nil }
        let location = Self.templateLocation(of: stack)
        if let name = location?.text {
            let path = Self.resolve(name, beside: parent)
            if let file = self.parseReferencedFile(path) {
                let resources = self.expandIncludes(in: file, of: path)["Resources"]
                return self.hasUnreadTables(in: resources, of: path, depth: depth)
                    ? "it may have tables, so pass its template too: \(name)" : nil
            }
        }
        return "its template may have tables, but is not a readable local file"
            + (Self.splitURL(location).map { "; pass a copy too, named \($0.file)" } ?? "")
    }

    private static func templateLocation(of stack: YAMLNode) -> YAMLNode? {
        stack["Metadata"]?["aws:asset:path"] ?? stack["Properties"]?["TemplateURL"]
            ?? stack["Properties"]?["Location"]
    }

    /// A URL that is built from parameters usually ends in a literal file name.
    private static func splitURL(_ location: YAMLNode?) -> (url: String, file: Substring)? {
        let parts = (location?["Fn::Sub"]?.elements.first ?? location)?.scalars ?? []
        let file = parts.last?.split(whereSeparator: { "/}".contains($0) }).last
        return file.map { (parts.joined(), $0) }
    }

    /// Returns the resolved path of a nested stack's template, if it is among the files to read.
    mutating func findPassedTemplate(of stack: YAMLNode, in parent: String) -> String? {
        guard Self.stackTypes.contains(stack["Type"]?.text ?? "") else { return nil }
        let location = Self.templateLocation(of: stack)
        if let name = location?.text {
            let path = Self.resolve(name, beside: parent)
            if self.settings.paths.contains(path) { return path }
            if Files.size(path) > 0 { return nil }
        }
        guard let (url, name) = Self.splitURL(location) else { return nil }
        let own = Files.resolvingSymlinks(Files.absolutePath(self.path))
        let copies = self.settings.paths.filter {
            $0 != own && $0.hasSuffix("/\(name)") && self.nestedStackURLs[$0, default: url] == url
        }
        guard let copy = copies.min() else { return nil }
        self.nestedStackURLs[copy] = url
        return copy
    }

    /// Returns why an inline template must be passed as a file, or nil if it has no table.
    static func findTables(inBody body: YAMLNode) -> String? {
        let text = body.scalars.joined()
        return self.tableTypes.contains { text.contains($0) }
            ? "its inline template has tables; pass that template as a file" : nil
    }
}

extension YAMLNode {
    /// The text of every scalar in this value, in order.
    var scalars: [String] {
        if let text = self.text { return [text] }
        return (self.elements + self.entries.map(\.value)).flatMap(\.scalars)
    }
}
