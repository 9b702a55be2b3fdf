import Primitives
import UserText
import YAML

/// Evaluates CloudFormation's intrinsic functions and the Serverless Framework's variables.
///
/// Evaluation is lazy, because most of a template is unrelated to tables and known only to AWS.
struct TemplateEvaluator {
    /// A value that is invalid, or that only AWS knows.
    struct EvaluationError: Error {
        var position: TextPosition
        var message: String
        /// Whether the template is valid, and a deployment would supply the value.
        var isKnownOnlyOnAWS: Bool

        init(_ node: YAMLNode, _ message: String, isKnownOnlyOnAWS: Bool = false) {
            self.position = node.position
            self.message = message
            self.isKnownOnlyOnAWS = isKnownOnlyOnAWS
        }
    }

    /// The values from `--parameter`, which override all others.
    let overrides: [String: String]
    /// The pseudo parameters, such as `AWS::Region`.
    var pseudoParameters = [
        "AWS::AccountId": EmulatedAccount.id, "AWS::Partition": "aws",
        "AWS::URLSuffix": "amazonaws.com",
    ]
    /// The values of the resources, attributes and exports that exist locally.
    var localValues: [String: String] = [:]
    /// The error for a name without a value, where the usual one would mislead.
    var unknownValues: [String: String] = [:]
    /// The names that were looked up, whether or not they had a value.
    var used: Set<String> = []
    /// The Serverless Framework's configuration, if that is the file.
    var service: ServerlessConfig?
    /// Whether a `{{resolve:...}}` without an override stays as written.
    var keepsDynamicReferences = false
    private(set) var parameters: [String: YAMLNode] = [:]
    private var mappings: [String: YAMLNode] = [:]
    private var conditions: [String: YAMLNode] = [:]
    private var resources: [String: YAMLNode] = [:]
    private var depth = 0
    /// The remaining work, in about one unit per byte; nested functions can grow exponentially.
    private var budget = 16 << 20

    private static let depthMax = 64

    /// The resources whose name and ARN follow from the template, apart from tables.
    private static let namedTypes: [String: (nameKey: String, service: String, prefix: String)] = [
        "AWS::CloudWatch::Alarm": ("AlarmName", "cloudwatch", "alarm:"),
        "AWS::CloudWatch::CompositeAlarm": ("AlarmName", "cloudwatch", "alarm:"),
        "AWS::SSM::Document": ("Name", "ssm", "document/"),
    ]

    init(overrides: [String: String]) { self.overrides = overrides }

    /// The names for which `--parameter` can give a value.
    var parameterNames: Set<String> { self.used.union(self.parameters.keys) }

    /// Adds the definitions in one section of a template, such as its parameters or mappings.
    mutating func registerDefinitions(_ entries: [YAMLEntry], as section: String) {
        for entry in entries {
            switch section {
            case "Parameters": self.parameters[entry.key] = entry.value
            case "Mappings": self.mappings[entry.key] = entry.value
            case "Conditions": self.conditions[entry.key] = entry.value
            default: self.resources[entry.key] = entry.value
            }
        }
    }

    mutating func consumeExpansionBudget(_ units: Int, at node: YAMLNode) throws(EvaluationError) {
        self.budget -= units
        guard self.budget >= 0 else {
            throw EvaluationError(node, "the values expand to more than 16 MiB, the template limit")
        }
    }

    /// Returns the value given for a name, and records the use.
    mutating func lookUpOverride(_ name: String) -> String? {
        self.used.insert(name)
        return self.overrides[name]
    }

    // MARK: Values

    /// Evaluates a node, but not its members or elements; null and `AWS::NoValue` yield nil.
    mutating func evaluateNode(_ node: YAMLNode) throws(EvaluationError) -> YAMLNode? {
        try self.consumeExpansionBudget(8 + (node.text?.utf8.count ?? node.entries.count), at: node)
        self.depth += 1
        defer { self.depth -= 1 }
        guard self.depth <= Self.depthMax else {
            throw EvaluationError(node, "intrinsic functions are circular or too complex")
        }
        if let text = node.text {
            if text.hasPrefix("{{resolve:"),
                !self.keepsDynamicReferences || self.lookUpOverride(text) != nil
            {
                return node.makeScalar(try self.resolveResourceOrExport(text, at: node))
            }
            return node.isNull ? nil : self.service == nil ? node : try self.expandVariables(node)
        }
        guard let call = node.call else { return node }
        switch call.key {
        case "Ref": return try self.evaluateRef(try self.evaluateString(call.value), at: call.value)
        case "Fn::If":
            let parts = try self.requireArguments(of: call, count: 3...3)
            let holds =
                parts[0].call == nil
                ? try self.evaluateCondition(try self.evaluateString(parts[0]), at: call.value)
                : try self.isTrue(parts[0])
            return try self.evaluateNode(holds ? parts[1] : parts[2])
        case "Fn::FindInMap": return try self.evaluateFindInMap(call)
        case "Fn::Split":
            let parts = try self.requireArguments(of: call, count: 2...2)
            let (separator, text) = (
                try self.evaluateString(parts[0]), try self.evaluateString(parts[1])
            )
            let texts = try self.split(text, by: separator, at: node)
            return node.makeSequence(texts.map { node.makeScalar(String($0)) })
        case "Fn::Select":
            let parts = try self.requireArguments(of: call, count: 2...2)
            let list = try self.evaluateList(parts[1])
            guard let index = Int(try self.evaluateString(parts[0])), list.indices.contains(index)
            else {
                throw EvaluationError(call.value, "the Fn::Select index is out of range")
            }
            return list[index]
        default:
            return node.makeScalar(try self.evaluateStringFunction(call))
        }
    }

    private mutating func evaluateStringFunction(_ call: YAMLEntry) throws(EvaluationError)
        -> String
    {
        switch call.key {
        case "Fn::Sub": return try self.evaluateSub(call)
        case "Fn::Join":
            let parts = try self.requireArguments(of: call, count: 2...2)
            var texts: [String] = []
            for element in try self.evaluateList(parts[1]) {
                texts.append(try self.evaluateString(element))
            }
            let separator = try self.evaluateString(parts[0])
            try self.consumeExpansionBudget(separator.utf8.count * texts.count, at: call.value)
            return texts.joined(separator: separator)
        case "Fn::GetAtt":
            var words: [String] = []
            if case .sequence(let parts) = call.value.content {
                for part in parts { words.append(try self.evaluateString(part)) }
            } else {
                words = [try self.evaluateString(call.value)]
            }
            return try self.resolveResourceOrExport(words.joined(separator: "."), at: call.value)
        case "Fn::Length": return String(try self.evaluateList(call.value).count)
        case "Fn::ImportValue":
            return try self.resolveResourceOrExport(
                try self.evaluateString(call.value),
                at: call.value
            )
        case "Fn::Equals", "Fn::And", "Fn::Or", "Fn::Not":
            return try self.isTrue(YAMLNode(line: call.line, content: .mapping([call])))
                ? "true" : "false"
        default:
            throw EvaluationError(
                call.value,
                "\(call.key) is not supported; write its value in the file"
            )
        }
    }

    /// Evaluates a node to a string.
    mutating func evaluateString(_ node: YAMLNode) throws(EvaluationError) -> String {
        if node.isNull, let text = node.text { return text }
        guard let value = try self.evaluateNode(node), case .scalar(let text) = value.content else {
            throw EvaluationError(node, "expected a string")
        }
        return text
    }

    /// The elements of the list that a node stands for.
    mutating func evaluateList(_ node: YAMLNode) throws(EvaluationError) -> [YAMLNode] {
        guard let value = try self.evaluateNode(node), case .sequence(let items) = value.content
        else {
            throw EvaluationError(node, "expected a list")
        }
        var elements: [YAMLNode] = []
        for item in items {
            if let element = try self.evaluateNode(item) { elements.append(element) }
        }
        return elements
    }

    private func requireArguments(
        of call: YAMLEntry,
        count: ClosedRange<Int>
    ) throws(EvaluationError) -> [YAMLNode] {
        guard case .sequence(let parts) = call.value.content, count.contains(parts.count) else {
            throw EvaluationError(call.value, "\(call.key) takes \(count.lowerBound) values")
        }
        return parts
    }

    // MARK: Names

    /// Resolves a name that is not a parameter: a resource, its attribute or an export.
    private mutating func resolveResourceOrExport(_ name: String, at node: YAMLNode)
        throws(EvaluationError) -> String
    {
        if let text = self.lookUpOverride(name) ?? self.localValues[name] { return text }
        let id = name.hasSuffix(".Arn") ? String(name.dropLast(4)) : name
        guard let resource = self.resources[id],
            let type = TableFileReader.isTable(resource)
                ? (nameKey: "TableName", service: "dynamodb", prefix: "table/")
                : Self.namedTypes[resource["Type"]?.text ?? ""]
        else {
            throw EvaluationError(
                node,
                self.unknownValues[name]
                    ?? "\(name) can be resolved only on AWS; \(self.missingValueHint(name))",
                isKnownOnlyOnAWS: true
            )
        }
        try self.consumeExpansionBudget(resource.entries.count, at: node)
        let physicalName = try self.physicalName(of: id, key: type.nameKey)
        guard id != name else { return physicalName ?? id }
        let region = try self.evaluateRef("AWS::Region", at: node)?.text ?? ""
        return "arn:aws:\(type.service):\(region):\(EmulatedAccount.id):" + type.prefix
            + (physicalName ?? id)
    }

    /// Returns a resource's name from its property `key`; nil if CloudFormation would choose it.
    mutating func physicalName(of id: String, key: String) throws(EvaluationError) -> String? {
        if let name = self.lookUpOverride(id) ?? self.localValues[id] { return name }
        guard let properties = self.resources[id]?["Properties"],
            let name = try self.evaluateNode(properties)?[key]
        else { return nil }
        return try self.evaluateNode(name)?.text
    }

    /// Returns the fix for a name without a value.
    func missingValueHint(_ name: String) -> String {
        "set it: --parameter \(TextEscaper.quoteForShell(name + "=VALUE"))"
    }

    private mutating func evaluateRef(_ name: String, at node: YAMLNode) throws(EvaluationError)
        -> YAMLNode?
    {
        if name == "AWS::NoValue" { return nil }
        let parameter = self.parameters[name]
        try self.consumeExpansionBudget(parameter?.entries.count ?? 0, at: node)
        let type = parameter?["Type"]?.text ?? "String"
        var text = self.lookUpOverride(name) ?? self.pseudoParameters[name]
        if text == nil, type.hasPrefix("AWS::SSM::") { text = self.localValues[name] }
        if text == nil, let parameter {
            guard !type.hasPrefix("AWS::SSM::") else {
                let cause = "parameter \(name) comes from SSM Parameter Store"
                let message = "\(cause); \(self.missingValueHint(name))"
                throw EvaluationError(node, message, isKnownOnlyOnAWS: true)
            }
            guard let value = parameter["Default"] else {
                let choices = parameter["AllowedValues"]?.elements.prefix(20).compactMap(\.text)
                let allowed = choices.map { " (\($0.joined(separator: ", ")))" } ?? ""
                let cause = "parameter \(name) has no default"
                throw EvaluationError(node, "\(cause); \(self.missingValueHint(name))\(allowed)")
            }
            text = try self.evaluateString(value)
        }
        guard let text else {
            return node.makeScalar(try self.resolveResourceOrExport(name, at: node))
        }
        try self.consumeExpansionBudget(text.utf8.count, at: node)
        guard type.contains("List<") || type.contains("CommaDelimitedList") else {
            return node.makeScalar(text)
        }
        return node.makeSequence(
            try self.split(text, by: ",", at: node).map { node.makeScalar($0.trimmed) }
        )
    }

    /// Splits a text and keeps its empty parts, as CloudFormation does.
    private mutating func split(
        _ text: String,
        by separator: String,
        at node: YAMLNode
    ) throws(EvaluationError) -> [Substring] {
        try self.consumeExpansionBudget(text.utf8.count * (16 + separator.utf8.count), at: node)
        return separator.isEmpty
            ? [text[...]] : text.split(separator: separator, omittingEmptySubsequences: false)
    }

    private mutating func evaluateFindInMap(_ call: YAMLEntry) throws(EvaluationError) -> YAMLNode?
    {
        let parts = try self.requireArguments(of: call, count: 3...4)
        var keys: [String] = []
        for part in parts.prefix(3) { keys.append(try self.evaluateString(part)) }
        let map = self.mappings[keys[0]]
        let searched = (map?.entries.count ?? 0) + (map?[keys[1]]?.entries.count ?? 0)
        try self.consumeExpansionBudget(searched / 8, at: call.value)
        if let value = map?[keys[1]]?[keys[2]] ?? parts.dropFirst(3).first?["DefaultValue"] {
            return try self.evaluateNode(value)
        }
        let path = keys.joined(separator: ".")
        throw EvaluationError(call.value, "Mappings have no \(path)")
    }

    /// Evaluates `Fn::Sub`, expanding `${Name}` and `${Name.Attribute}`; `${!Name}` yields
    /// `${Name}`.
    private mutating func evaluateSub(_ call: YAMLEntry) throws(EvaluationError) -> String {
        var (template, values) = (call.value, [YAMLEntry]())
        if case .sequence(let parts) = call.value.content {
            guard parts.count == 2 else {
                throw EvaluationError(call.value, "Fn::Sub takes a string and its values")
            }
            (template, values) = (parts[0], parts[1].entries)
        }
        let text = try self.evaluateString(template)
        var (result, rest) = ("", text[...])
        while let start = rest.firstRange(of: "${"),
            let end = rest[start.upperBound...].firstIndex(of: "}")
        {
            result += rest[..<start.lowerBound]
            let name = String(rest[start.upperBound..<end])
            try self.consumeExpansionBudget(8 + values.count, at: call.value)
            if name.first == "!" {
                result += "${\(name.dropFirst())}"
            } else if let value = values.first(where: { $0.key == name })?.value {
                result += try self.evaluateString(value)
            } else {
                guard let text = try self.evaluateRef(name, at: call.value)?.text else {
                    throw EvaluationError(call.value, "expected a string for ${\(name)}")
                }
                result += text
            }
            rest = rest[rest.index(after: end)...]
        }
        return result + rest
    }

    // MARK: Conditions

    /// Whether a condition of the template holds.
    mutating func evaluateCondition(_ name: String, at node: YAMLNode) throws(EvaluationError)
        -> Bool
    {
        guard let condition = self.conditions[name] else {
            throw EvaluationError(node, "the template has no condition \(name)")
        }
        return try self.isTrue(condition)
    }

    private mutating func isTrue(_ node: YAMLNode) throws(EvaluationError) -> Bool {
        self.depth += 1
        defer { self.depth -= 1 }
        guard self.depth <= Self.depthMax else {
            throw EvaluationError(node, "conditions are circular or too complex")
        }
        try self.consumeExpansionBudget(32, at: node)
        guard let call = node.call else {
            return try self.evaluateString(node).lowercased() == "true"
        }
        switch call.key {
        case "Condition":
            return try self.evaluateCondition(try self.evaluateString(call.value), at: call.value)
        case "Fn::Equals":
            let parts = try self.requireArguments(of: call, count: 2...2)
            return try self.evaluateString(parts[0]) == self.evaluateString(parts[1])
        case "Fn::Not":
            return try !self.isTrue(try self.requireArguments(of: call, count: 1...1)[0])
        case "Fn::And", "Fn::Or":
            let isAll = call.key == "Fn::And"
            for part in try self.requireArguments(of: call, count: 2...10)
            where try self.isTrue(part) != isAll { return !isAll }
            return isAll
        default: return try self.evaluateString(node) == "true"
        }
    }
}

extension YAMLNode {
    /// The function call that this node is: a mapping whose only key names a function.
    var call: YAMLEntry? {
        guard self.entries.count == 1, let entry = self.entries.first else { return nil }
        // An IAM policy has a `Condition` too, but that is a mapping.
        let isReference = entry.key == "Ref" || entry.key == "Condition" && entry.value.text != nil
        return isReference || entry.key.hasPrefix("Fn::") ? entry : nil
    }
}

extension Substring {
    var trimmed: String {
        let start = self.drop(while: \.isWhitespace)
        return String(start.dropLast(start.reversed().prefix(while: \.isWhitespace).count))
    }
}
