import CommandKit
import JSON
import UserText
import YAML

/// The configuration in `serverless.yml`, which its variables refer to.
struct ServerlessConfig {
    var root: YAMLNode
    /// The folder that `${file(…)}` is relative to.
    var folder: String
    var encoding: TextEncoding?
    /// The value of `--region`, if a service runs the stack.
    var region: String?
    /// The options and parameters that a variable needed, but that have no value.
    var missingParameters: Set<String> = []
    /// The line of each variable that only AWS can resolve, and whose fallback took its place.
    var assumedVariables: [String: Int] = [:]
    /// The files that were included, by path.
    var files: [String: YAMLNode] = [:]
    /// The variables of the `.env` files, not yet expanded.
    var dotenv: [String: (value: String, file: String)] = [:]
    /// The `.env` files that supplied a value.
    var usedDotenvFiles: Set<String> = []

    var plugins: [String] {
        (self.root["plugins"]?["modules"] ?? self.root["plugins"])?.elements.compactMap(\.text)
            ?? []
    }

    static let replicationPlugin = "serverless-create-global-dynamodb-table"

    var replicatesTables: Bool { self.plugins.contains { $0.hasPrefix(Self.replicationPlugin) } }
}

extension TableFileReader {
    /// Expands a part of `custom`, which is required if a plugin reads tables or items from it.
    mutating func expandPluginSettings(_ node: YAMLNode?, _ name: String) -> YAMLNode? {
        let readers: Set = [
            "serverless-dynamodb", "serverless-dynamodb-local",
            "serverless-plugin-additional-stacks",
        ]
        return readers.isDisjoint(with: self.functions.service?.plugins ?? [])
            ? self.expandServerlessSection(node, name) : self.expandDefinition(node, name)
    }

    /// Returns the cluster's regions among those that `custom.globalTables` lists.
    private mutating func readReplicaRegions(_ node: YAMLNode?, plugins: [String]) -> [String] {
        let (name, plugin) = ("custom.globalTables", ServerlessConfig.replicationPlugin)
        guard let node = self.expandServerlessSection(node, name) else { return [] }
        guard plugins.contains(where: { $0.hasPrefix(plugin) }), let list = node["regions"] else {
            self.addNote("ignored \(name): Atoll reads only its regions, for the plugin \(plugin)")
            return []
        }
        defer { self.ignoredMembers = [] }
        guard
            case .array(let regions)? = self.convertToJSON(
                list,
                as: .optional(.list(.region)),
                of: name
            )
        else { return [] }
        return regions.compactMap(\.string).filter { region in
            if self.settings.regions.contains(region) || self.settings.fallbackRegion != nil {
                return true
            }
            self.addNote("skipped \(Self.quoted(region)) in \(name): the cluster lacks that region")
            return false
        }
    }

    /// Loads the file's variables, and returns its stack.
    ///
    /// `deployed` is the region in which a service runs the stack. Its tables then follow the rules
    /// of any other template, because every region of the service has such a stack.
    mutating func openServerless(_ root: YAMLNode, deployedIn deployed: String?)
        -> CloudFormationStack
    {
        let service = ServerlessConfig(
            root: root,
            folder: Files.parentDirectory(of: Files.absolutePath(self.path)),
            encoding: self.settings.encoding,
            region: deployed
        )
        self.functions.service = service
        if let deployed { self.functions.pseudoParameters["AWS::Region"] = deployed }
        self.loadDotenvFiles(service)
        var stack = CloudFormationStack(path: self.path, name: "", confinesTables: deployed == nil)
        let region = self.expandServerlessSection(
            root.makeScalar("${opt:region, self:provider.region, ''}"),
            "the region"
        )
        stack.region = deployed ?? (region?.text == "" ? nil : region?.text)
        let name = "${self:provider.stackName, '${self:service}-${sls:stage}'}"
        stack.name =
            self.expandServerlessSection(root.makeScalar(name), "the stack name")?.text ?? "stack"
        stack.replicaRegions = self.readReplicaRegions(
            self.expandPluginSettings(root["custom"], "custom")?["globalTables"],
            plugins: service.plugins
        )
        // The plugin replicates from the file's own region, whichever region is deployed first.
        if deployed != nil, !stack.replicaRegions.isEmpty {
            var defaults = self.functions
            defaults.service?.region = nil
            if let home = try? defaults.evaluateString(root.makeScalar("${self:provider.region}")),
                self.settings.regions.contains(home), !stack.replicaRegions.contains(home)
            {
                stack.replicaRegions.append(home)
            }
        }
        return stack
    }

    /// Reads the CloudFormation under `resources`, which may be a list of parts.
    mutating func readServerless(_ root: YAMLNode, deployed: CloudFormationStack.Tables?) {
        var stack = self.openServerless(root, deployedIn: deployed?.region)
        stack.deployedTables = deployed
        let custom = self.expandPluginSettings(root["custom"], "custom")
        // The plugin serverless-plugin-additional-stacks keeps more templates under `custom`.
        let more = self.expandDefinition(custom?["additionalStacks"], "additionalStacks")
        for node in [root["resources"]] + (more?.entries ?? []).map({ Optional($0.value) }) {
            guard let resources = self.expandDefinition(node, "resources") else { continue }
            self.readTemplate(self.mergeServerlessParts(resources), stack)
        }
        for entry in root["constructs"]?.entries ?? []
        where entry.value["type"]?.text?.hasPrefix("database/dynamodb") == true {
            let reason = "pass the template that \"serverless package\" writes to .serverless"
            self.reportUnreadable(at: entry.keyNode, "the construct \(entry.key)", reason: reason)
        }
        // An earlier region has seeded the tables that it created.
        let seeded = Set(deployed?.existing.compactMap { deployed?.names[$0] } ?? [])
        if self.errors.isEmpty { self.readServerlessSeeds(custom: custom, except: seeded) }
        for file in self.functions.service?.usedDotenvFiles.sorted() ?? [] {
            self.addNote("using variables from \(file)")
        }
    }
}

/// Expands the Serverless Framework's variables, such as `${opt:stage, 'dev'}`.
extension TemplateEvaluator {
    private static let filesMax = 256
    private static let nestingMax = 8

    /// Expands a scalar; one that is a single variable may yield a list or a mapping.
    mutating func expandVariables(_ node: YAMLNode, nesting: Int = 0) throws(EvaluationError)
        -> YAMLNode?
    {
        let text = Array((node.text ?? "").utf8)
        guard nesting <= Self.nestingMax else {
            throw EvaluationError(node, "variables nest too deeply")
        }
        var (result, index) = ([UInt8](), 0)
        while index < text.count {
            guard Self.isVariable(text[index...]) else {
                result.append(text[index])
                index += 1
                continue
            }
            guard let (sources, end) = Self.splitVariableSources(in: text[(index + 2)...]) else {
                throw EvaluationError(node, "a variable has no closing brace")
            }
            let value = try self.resolveVariable(sources, at: node, nesting)
            if index == 0, end == text.count { return value }
            guard let part = value?.text else {
                throw EvaluationError(node, "${\(sources[0])} must be a string")
            }
            try self.consumeExpansionBudget(part.utf8.count, at: node)
            result += part.utf8
            index = end
        }
        var expanded = node
        expanded.content = .scalar(String(decoding: result, as: UTF8.self))
        return expanded
    }

    /// Whether a variable begins here, unlike `${Name}` or `${AWS::Region}` of `Fn::Sub`.
    private static func isVariable(_ text: ArraySlice<UInt8>) -> Bool {
        guard text.starts(with: "${".utf8) else { return false }
        let name = text.dropFirst(2).prefix(32).drop { $0 == 0x20 }
        if name.starts(with: "strToBool(".utf8) { return true }
        let rest = name.drop { (0x61...0x7A).contains($0) || (0x30...0x39).contains($0) }
        return rest.count < name.count && rest.first.map(":(".utf8.contains) == true
    }

    /// Splits a variable at its commas, and returns the offset after its closing brace.
    private static func splitVariableSources(in text: ArraySlice<UInt8>) -> ([String], end: Int)? {
        var (sources, start, depth, quote) = ([String](), text.startIndex, 0, UInt8?.none)
        for index in text.indices {
            let byte = text[index]
            if quote != nil {
                if byte == quote { quote = nil }
            } else if "'\"".utf8.contains(byte) {
                quote = byte
            } else if "{(".utf8.contains(byte) {
                depth += 1
            } else if depth > 0 {
                if "})".utf8.contains(byte) { depth -= 1 }
            } else if ",}".utf8.contains(byte) {
                sources.append(String(decoding: text[start..<index], as: UTF8.self)[...].trimmed)
                start = index + 1
                if byte == UInt8(ascii: "}") { return (sources, start) }
            }
        }
        return nil
    }

    /// Returns the value of the first source that has one.
    private mutating func resolveVariable(
        _ sources: [String],
        at node: YAMLNode,
        _ nesting: Int
    ) throws(EvaluationError) -> YAMLNode? {
        var (name, remote) = (String?.none, String?.none)
        for written in sources {
            // The framework asks AWS before it takes the next source.
            if let remote { self.service?.assumedVariables[remote] = node.line }
            if written == "null" { return nil }
            try self.consumeExpansionBudget(32 + written.utf8.count, at: node)
            let value = try self.expandVariables(node.makeScalar(written), nesting: nesting + 1)
            // A fallback can be a variable itself.
            if written.hasPrefix("${"), let value { return value }
            guard let source = value?.text else { continue }
            if source.first == "'" || source.first == "\"" {
                return node.makeScalar(String(source.dropFirst().dropLast()))
            }
            if source.hasPrefix("strToBool(") { return try Self.convertToBool(source, at: node) }
            guard source.contains(":") || source.hasPrefix("file(") else {
                return node.makeScalar(source)
            }
            name = name ?? source
            if let value = try self.lookUpVariableSource(source, at: node) { return value }
            let kind = source.prefix { $0 != ":" && $0 != "(" }
            if ["ssm", "cf", "s3"].contains(kind) { remote = source }
        }
        let missing = name ?? sources[0]
        let kind = missing.prefix { $0 != ":" && $0 != "(" }
        let isParameter = kind == "opt" || kind == "param"
        if isParameter {
            self.service?.missingParameters.insert(String(missing.dropFirst(kind.count + 1)))
        }
        throw EvaluationError(
            node,
            "${\(missing)} has no value; \(self.missingValueHint(missing))",
            // Sources such as `ssm`, `cf` and `env` have their values only in a deployment.
            isKnownOnlyOnAWS: !isParameter && kind != "self" && kind != "file"
        )
    }

    /// Evaluates `strToBool(…)`, whose argument is already expanded.
    private static func convertToBool(_ call: String, at node: YAMLNode) throws(EvaluationError)
        -> YAMLNode
    {
        switch call.drop(while: { $0 != "(" }).lowercased().filter({ !"()'\" ".contains($0) }) {
        case "true", "1": return node.makeScalar("true")
        case "false", "0": return node.makeScalar("false")
        default: throw EvaluationError(node, "the argument of \(call) must be true, false, 1 or 0")
        }
    }

    private mutating func lookUpVariableSource(_ source: String, at node: YAMLNode)
        throws(EvaluationError) -> YAMLNode?
    {
        if let text = self.lookUpOverride(source) { return node.makeScalar(text) }
        guard let root = self.service?.root else { return nil }
        let name = String(source.drop { $0 != ":" }.dropFirst())
        func evaluate(_ text: String) throws(EvaluationError) -> YAMLNode? {
            try self.evaluateNode(node.makeScalar(text))
        }
        switch source.prefix(while: { $0 != ":" && $0 != "(" }) {
        case "self" where ["service", "service.name", "serviceObject.name"].contains(name):
            // Versions 1 and 2 also allow `service: {name: …}`.
            if let name = try self.resolvePath("service.name", in: root) { return name }
            return try self.resolvePath("service", in: root)
        case "self":
            let defaults = [
                "provider.stage": "dev", "provider.region": self.pseudoParameters["AWS::Region"],
            ]
            if let value = try self.resolvePath(name, in: root) { return value }
            return defaults[name].flatMap { $0 }.map { node.makeScalar($0) }
        case "opt":
            let deployed = name == "region" ? self.service?.region : nil
            return (deployed ?? self.lookUpOverride(name)).map { node.makeScalar($0) }
        case "env": return try self.lookUpEnvironment(name, at: node).map { node.makeScalar($0) }
        case "sls" where name == "stage": return try evaluate("${opt:stage, self:provider.stage}")
        case "aws" where name == "accountId":
            return self.pseudoParameters["AWS::AccountId"].map { node.makeScalar($0) }
        case "aws" where name == "partition":
            return self.pseudoParameters["AWS::Partition"].map { node.makeScalar($0) }
        case "aws" where name == "region":
            let region = self.lookUpOverride("AWS::Region") ?? self.pseudoParameters["AWS::Region"]
            return region.map { node.makeScalar($0) }
        case "param":
            if let text = self.lookUpOverride(name) { return node.makeScalar(text) }
            for stage in [try evaluate("${sls:stage}")?.text ?? "", "default"] {
                for path in ["stages.\(stage).params.\(name)", "params.\(stage).\(name)"] {
                    if let value = try self.resolvePath(path, in: root) { return value }
                }
            }
            return nil
        case "file":
            let path = source.dropFirst(5).prefix { $0 != ")" }
            guard let file = try self.includeFile(path.trimmed, at: node) else { return nil }
            return try self.resolvePath(String(source.drop { $0 != ")" }.dropFirst(2)), in: file)
        default: return nil
        }
    }

    /// Follows a path such as `custom.tables.orders`, and expands the variables on the way.
    private mutating func resolvePath(_ path: String, in root: YAMLNode) throws(EvaluationError)
        -> YAMLNode?
    {
        var node = root
        for key in path.split(separator: ".") {
            try self.consumeExpansionBudget(8 + node.entries.count, at: node)
            let element = Int(key).flatMap {
                node.elements.indices.contains($0) ? node.elements[$0] : nil
            }
            guard let next = node[String(key)] ?? element else { return nil }
            guard let value = next.text == nil ? next : try self.evaluateNode(next) else {
                return nil
            }
            node = value
        }
        return try self.evaluateNode(node)
    }

    /// Reads an included file, or returns nil if it does not exist.
    ///
    /// Its values take the position of the variable, because errors name only the main file.
    private mutating func includeFile(_ name: String, at node: YAMLNode) throws(EvaluationError)
        -> YAMLNode?
    {
        guard let service = self.service else { return nil }
        let name = name.filter { $0 != "'" && $0 != "\"" }
        let path = name.hasPrefix("/") ? name : service.folder + "/" + name
        if let file = service.files[path] { return file }
        guard Files.exists(path) else { return nil }
        guard [".yml", ".yaml", ".json"].contains(where: name.hasSuffix) else {
            throw EvaluationError(
                node,
                "\(name) is neither YAML nor JSON; pass the output of \"serverless print\""
            )
        }
        guard service.files.count < Self.filesMax else {
            throw EvaluationError(node, "more than \(Self.filesMax) files are included")
        }
        let root: YAMLNode
        do throws(InputError) {
            let limit = FileSizeLimit("an included file", mebibytes: 1)
            let file = try TextFile(path, limit: limit, encoding: service.encoding)
            root = try TemplateDocument.parse(file)
        } catch {
            try self.consumeExpansionBudget(1 << 20, at: node)
            throw EvaluationError(node, error.description)
        }
        let moved = try self.withSourcePosition(root, of: node)
        self.service?.files[path] = moved
        return moved
    }

    /// Moves an included value to the position of the node that includes it.
    mutating func withSourcePosition(_ value: YAMLNode, of node: YAMLNode)
        throws(EvaluationError) -> YAMLNode
    {
        try self.consumeExpansionBudget(32 + (value.text?.utf8.count ?? 0), at: node)
        var (elements, entries) = (value.elements, value.entries)
        for index in elements.indices {
            elements[index] = try self.withSourcePosition(elements[index], of: node)
        }
        for index in entries.indices {
            (entries[index].line, entries[index].column) = (node.line, node.column)
            entries[index].value = try self.withSourcePosition(entries[index].value, of: node)
        }
        let content: YAMLNode.Content =
            switch value.content {
            case .scalar: value.content
            case .sequence: .sequence(elements)
            case .mapping: .mapping(entries)
            }
        var moved = value
        (moved.line, moved.column, moved.content) = (node.line, node.column, content)
        return moved
    }
}
