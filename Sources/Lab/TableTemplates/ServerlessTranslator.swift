import YAML

/// Translates the functions and layers of `serverless.yml` into SAM resources.
///
/// Resources get the logical IDs that the Serverless Framework gives them, and the positions of
/// their source. Every setting without a translation is listed in `untranslated`.
struct ServerlessTranslator {
    typealias EvaluationError = TemplateEvaluator.EvaluationError

    var evaluator: TemplateEvaluator
    private(set) var resources: [YAMLEntry] = []
    private(set) var untranslated: [UnappliedSetting] = []
    /// The `provider` section, with its variables expanded.
    private(set) var provider: YAMLNode
    /// The authorizers of each API that has a route, by the API's logical ID.
    var apis: [String: [YAMLEntry]] = [:]
    let root: YAMLNode
    private let path: String
    private var resourceIDs: Set<String> = []

    private static let sections = [
        "service", "frameworkVersion", "provider", "functions", "layers", "resources", "package",
        "plugins", "custom", "params", "stages", "useDotenv",
    ]
    private static let providerKeys = [
        "name", "stage", "region", "stackName", "runtime", "timeout", "memorySize", "environment",
        "layers", "apiGateway", "httpApi", "iam", "iamRoleStatements", "iamManagedPolicies", "role",
    ]
    private static let functionKeys = [
        "name", "description", "handler", "image", "runtime", "timeout", "memorySize", "layers",
        "environment", "reservedConcurrency", "package", "condition", "events", "url", "httpApi",
        "maximumRetryAttempts", "maximumEventAge", "destinations", "onError", "role",
    ]

    init(root: YAMLNode, at path: String, evaluator: TemplateEvaluator) {
        (self.root, self.path, self.evaluator) = (root, path, evaluator)
        self.provider = root.makeMapping(entries: [])
    }

    mutating func translate() throws(EvaluationError) {
        self.provider = try self.readSection("provider") ?? self.provider
        let plugins = self.root["plugins"].map { self.evaluator.expandKnownVariables(in: $0) }
        let modules = (plugins?["modules"] ?? plugins).map { $0.text == nil ? $0.elements : [$0] }
        for plugin in modules ?? [] where !plugin.isNull {
            self.omit(["plugins", plugin.text ?? "unknown"], line: plugin.line)
        }
        self.omitKeys(of: self.root, except: Self.sections, as: "")
        self.omitKeys(of: self.provider, except: Self.providerKeys, as: "provider.")
        let package = try self.readSection("package")
        self.omitKeys(of: package, except: ["artifact", "individually"], as: "package.")
        for layer in try self.readSection("layers")?.entries ?? [] {
            let settings = try self.requireMapping(layer.value, "the layer \(layer.key)")
            self.addResource(
                Self.makeLogicalID(layer.key) + "LambdaLayer",
                type: "AWS::Serverless::LayerVersion",
                properties: layer.keyNode.makeMapping(members: [
                    "ContentUri": settings?["package"]?["artifact"] ?? settings?["path"]
                ])
            )
        }
        guard let functions = self.root["functions"] else { return }
        let expanded = self.evaluator.expandKnownVariables(in: functions)
        // The functions of several files can form a list.
        for part in expanded.elements.isEmpty ? [expanded] : expanded.elements {
            for entry in try self.requireMapping(part, "functions")?.entries ?? [] {
                try self.addFunction(entry, artifact: package?["artifact"])
            }
        }
        self.addAPIs()
    }

    private mutating func addFunction(_ entry: YAMLEntry, artifact: YAMLNode?)
        throws(EvaluationError)
    {
        guard let function = try self.requireMapping(entry.value, "the function \(entry.key)")
        else { throw EvaluationError(entry.keyNode, "the function \(entry.key) has no handler") }
        let (key, provider) = (entry.keyNode, self.provider)
        func inherit(_ name: String, default text: String? = nil) -> YAMLNode? {
            function.nonEmptyMember(name) ?? provider.nonEmptyMember(name)
                ?? text.map(key.makeScalar)
        }
        let known = Self.functionKeys + self.ownRoleKeys
        self.omitKeys(of: function, except: known, as: "functions.\(entry.key).")
        let package = try self.requireMapping(function["package"], "package")
        self.omitKeys(of: package, except: ["artifact", "individually"], as: "package.")
        // A later variable replaces an earlier one of the same name.
        var variables: [YAMLEntry] = []
        for owner in [provider, function] {
            variables += try self.requireMapping(owner["environment"], "environment")?.entries ?? []
        }
        let events = try self.translateEvents(of: function)
        let url = try self.translateURL(function["url"])
        let retries = try self.translateRetries(of: function)
        let (id, deadLetters) = (Self.makeFunctionID(entry.key), function["onError"])
        let properties = key.makeMapping(members: [
            "FunctionName": function["name"]
                ?? key.makeScalar("${self:service}-${sls:stage}-\(entry.key)"),
            "Handler": function["handler"],
            "PackageType": function["image"]?.makeScalar("Image"),
            "Runtime": inherit("runtime", default: "nodejs20.x"),
            "CodeUri": package?["artifact"] ?? artifact ?? key.makeScalar("."),
            "Timeout": inherit("timeout", default: "6"),
            "MemorySize": inherit("memorySize", default: "1024"),
            "ReservedConcurrentExecutions": function["reservedConcurrency"],
            "Layers": inherit("layers"),
            "Environment": key.makeMapping(members: [
                "Variables": key.makeMapping(entries: variables)
            ]),
            "Events": key.makeMapping(entries: events), "FunctionUrlConfig": url,
            "EventInvokeConfig": retries, "Role": try self.translateRole(of: function, id: id),
            "DeadLetterQueue": deadLetters?.makeMapping(members: ["TargetArn": deadLetters]),
        ])
        guard !self.resourceIDs.contains(id) else {
            throw EvaluationError(key, "two functions have the logical ID \(id); rename one")
        }
        let type = "AWS::Serverless::Function"
        self.addResource(id, type: type, properties: properties, condition: function["condition"])
    }

    /// Translates the settings for asynchronous invocations.
    private mutating func translateRetries(of function: YAMLNode) throws(EvaluationError)
        -> YAMLNode
    {
        let destinations = try self.requireMapping(function["destinations"], "destinations")
        func destination(_ key: String) -> YAMLNode? {
            destinations?.nonEmptyMember(key).map(Self.translateDestination)
        }
        return function.makeMapping(members: [
            "MaximumRetryAttempts": function["maximumRetryAttempts"],
            "MaximumEventAgeInSeconds": function["maximumEventAge"],
            "DestinationConfig": destinations?.makeMapping(members: [
                "OnFailure": destination("onFailure"), "OnSuccess": destination("onSuccess"),
            ]),
        ])
    }

    /// Translates an ARN, a mapping with one, or the name of another function of the file.
    static func translateDestination(_ node: YAMLNode) -> YAMLNode {
        let function = Self.nameToCreate(node).map { name in
            node.makeMapping(members: ["Ref": node.makeScalar(Self.makeFunctionID(name) + ".Arn")])
        }
        return node.makeMapping(members: ["Destination": function ?? node["arn"] ?? node])
    }

    // MARK: Helpers

    private static func makeFunctionID(_ name: String) -> String {
        Self.makeLogicalID(name) + "LambdaFunction"
    }

    /// Returns a name as the Serverless Framework spells it in a logical ID.
    static func makeLogicalID(_ name: String) -> String {
        let words = name.map { $0 == "-" ? "Dash" : $0 == "_" ? "Underscore" : String($0) }
        return (words.first?.prefix(1).uppercased() ?? "") + words.joined().dropFirst()
    }

    /// Adds a resource, unless one has that ID already.
    mutating func addResource(
        _ id: String,
        type: String,
        properties: YAMLNode,
        condition: YAMLNode? = nil
    ) {
        guard self.resourceIDs.insert(id).inserted else { return }
        let value = properties.makeMapping(members: [
            "Type": properties.makeScalar(type), "Condition": condition, "Properties": properties,
        ])
        self.resources.append(
            YAMLEntry(key: id, line: value.line, column: value.column, value: value)
        )
    }

    /// Lists a setting that has no translation, unless it is harmless.
    mutating func omit(_ keys: [String], line: Int) {
        guard !HarmlessSettings.contains(keys, of: HarmlessSettings.serverlessType) else { return }
        self.untranslated.append(.init(keys.joined(separator: "."), in: self.path, line: line))
    }

    mutating func omitKeys(of node: YAMLNode?, except known: [String], as prefix: String) {
        let parents = prefix.split(separator: ".").map(String.init)
        for entry in node?.entries ?? [] where !known.contains(entry.key) && !entry.value.isNull {
            self.omit(parents + [entry.key], line: entry.line)
        }
    }

    private mutating func readSection(_ name: String) throws(EvaluationError) -> YAMLNode? {
        let expanded = self.root[name].map { self.evaluator.expandKnownVariables(in: $0) }
        return try self.requireMapping(expanded, name)
    }

    /// Returns a node whose variable, if it is one, has a value; nil if it is missing or null.
    mutating func require(_ node: YAMLNode?) throws(EvaluationError) -> YAMLNode? {
        guard let node, node.text != nil else { return node }
        return try self.evaluator.evaluateNode(node)
    }

    /// Returns nil if a setting is missing or is no Boolean.
    mutating func readFlag(_ node: YAMLNode?) throws(EvaluationError) -> Bool? {
        try self.require(node)?.text.flatMap { Bool($0.lowercased()) }
    }

    mutating func requireMapping(_ node: YAMLNode?, _ name: String) throws(EvaluationError)
        -> YAMLNode?
    {
        guard let value = try self.require(node) else { return nil }
        guard case .mapping = value.content else {
            throw EvaluationError(value, "\(name) must be a mapping")
        }
        return value
    }
}

extension TemplateEvaluator {
    /// Expands the variables at all levels of a node.
    ///
    /// A variable without a value stays, so that it is an error only where it is needed.
    mutating func expandKnownVariables(in node: YAMLNode, levels: Int = 32) -> YAMLNode {
        guard levels > 0, (try? self.consumeExpansionBudget(8, at: node)) != nil else {
            return node
        }
        var node = node
        if node.text?.utf8.contains(UInt8(ascii: "$")) == true {
            do {
                guard let value = try self.evaluateNode(node) else {
                    node.isNull = true
                    return node
                }
                node = value
            } catch { return node }
        }
        switch node.content {
        case .scalar: break
        case .sequence(let elements):
            node.content = .sequence(
                elements.map { self.expandKnownVariables(in: $0, levels: levels - 1) }
            )
        case .mapping(var entries):
            for index in entries.indices {
                entries[index].value =
                    self.expandKnownVariables(in: entries[index].value, levels: levels - 1)
            }
            node.content = .mapping(entries)
        }
        return node
    }
}
