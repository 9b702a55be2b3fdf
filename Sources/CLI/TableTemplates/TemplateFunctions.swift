import Primitives
import YAML

/// Works out a CloudFormation template's functions, as far as the template itself tells.
///
/// Only what is asked for is worked out: most of a template is about other things than tables, and
/// often known to AWS alone.
struct TemplateFunctions {
    /// A value that only AWS knows, or that makes no sense.
    struct Failure: Error {
        var line: Int
        var message: String
    }

    /// What somebody said a name stands for: a parameter, a resource or an attribute of one.
    private let given: [String: String]
    /// Known without AWS, such as `AWS::Region`.
    private let known: [String: String]
    private let parameters: [YAMLEntry]
    private let mappings: [YAMLEntry]
    private let conditions: [YAMLEntry]
    /// The stack's name, once somebody asked for it: nobody can know how the stack will be called.
    private(set) var assumedStack: String?
    private var depth = 0

    private static let depthMax = 64

    /// - Parameters:
    ///   - template: the whole file; one that is no template has no functions.
    ///   - home: the region that the stack is in.
    ///   - stack: how it is called.
    ///   - given: values by name, which go before all others.
    init(_ template: YAMLNode, home: String, stack: String, given: [String: String]) {
        self.given = given
        self.known = [
            "AWS::Region": home, "AWS::AccountId": OwnAccount.id, "AWS::Partition": "aws",
            "AWS::URLSuffix": "amazonaws.com", "AWS::StackName": stack,
        ]
        self.parameters = template["Parameters"]?.entries ?? []
        self.mappings = template["Mappings"]?.entries ?? []
        self.conditions = template["Conditions"]?.entries ?? []
    }

    // MARK: Values

    /// What a node stands for, itself if it is no function; nil for `AWS::NoValue`.
    ///
    /// Members and elements stay as they are.
    mutating func value(_ node: YAMLNode) throws(Failure) -> YAMLNode? {
        guard let call = node.call else { return node }
        self.depth += 1
        defer { self.depth -= 1 }
        guard self.depth <= Self.depthMax else {
            throw Failure(
                line: call.line,
                message: "intrinsic functions are circular or too complex"
            )
        }
        switch call.key {
        case "Ref": return try self.reference(try self.text(call.value), line: call.line)
        case "Fn::If":
            let parts = try self.arguments(of: call, count: 3...3)
            let holds =
                parts[0].call == nil
                ? try self.holds(try self.text(parts[0]), line: call.line)
                : try self.isTrue(parts[0])
            return try self.value(holds ? parts[1] : parts[2])
        case "Fn::FindInMap": return try self.found(call)
        case "Fn::Split":
            let parts = try self.arguments(of: call, count: 2...2)
            let (separator, text) = (try self.text(parts[0]), try self.text(parts[1]))
            return Self.list(text, by: separator, line: call.line)
        case "Fn::Select":
            let parts = try self.arguments(of: call, count: 2...2)
            let list = try self.elements(parts[1])
            guard let index = Int(try self.text(parts[0])), list.indices.contains(index) else {
                throw Failure(line: call.line, message: "the Fn::Select index is out of range")
            }
            return list[index]
        default:
            return YAMLNode(line: call.line, content: .scalar(try self.text(of: call)))
        }
    }

    private mutating func text(of call: YAMLEntry) throws(Failure) -> String {
        switch call.key {
        case "Fn::Sub": return try self.substituted(call)
        case "Fn::Join":
            let parts = try self.arguments(of: call, count: 2...2)
            var texts: [String] = []
            for element in try self.elements(parts[1]) { texts.append(try self.text(element)) }
            return texts.joined(separator: try self.text(parts[0]))
        case "Fn::GetAtt":
            var words: [String] = []
            if case .sequence(let parts) = call.value.content {
                for part in parts { words.append(try self.text(part)) }
            } else {
                words = [try self.text(call.value)]
            }
            return try self.named(words.joined(separator: "."), line: call.line)
        case "Fn::ImportValue":
            return try self.named(try self.text(call.value), line: call.line)
        case "Fn::Equals", "Fn::And", "Fn::Or", "Fn::Not":
            return try self.isTrue(YAMLNode(line: call.line, content: .mapping([call])))
                ? "true" : "false"
        default:
            throw Failure(
                line: call.line,
                message: "\(call.key) is not supported; write its value in the file"
            )
        }
    }

    /// The text that a node stands for.
    mutating func text(_ node: YAMLNode) throws(Failure) -> String {
        guard let value = try self.value(node), case .scalar(let text) = value.content else {
            throw Failure(line: node.line, message: "expected a string")
        }
        return text
    }

    /// The elements of the list that a node stands for.
    mutating func elements(_ node: YAMLNode) throws(Failure) -> [YAMLNode] {
        guard let value = try self.value(node), case .sequence(let items) = value.content else {
            throw Failure(line: node.line, message: "expected a list")
        }
        var elements: [YAMLNode] = []
        for item in items { if let element = try self.value(item) { elements.append(element) } }
        return elements
    }

    private func arguments(
        of call: YAMLEntry,
        count: ClosedRange<Int>
    ) throws(Failure) -> [YAMLNode] {
        guard case .sequence(let parts) = call.value.content, count.contains(parts.count) else {
            throw Failure(line: call.line, message: "\(call.key) takes \(count.lowerBound) values")
        }
        return parts
    }

    // MARK: Names

    private func named(_ name: String, line: Int) throws(Failure) -> String {
        if let text = self.given[name] { return text }
        throw Failure(
            line: line,
            message: "\(name) can be resolved only on AWS; \(Self.wayOut(name))"
        )
    }

    private static func wayOut(_ name: String) -> String { "set it: --parameter \(name)=VALUE" }

    private mutating func reference(_ name: String, line: Int) throws(Failure) -> YAMLNode? {
        if name == "AWS::NoValue" { return nil }
        let parameter = self.parameters.first { $0.key == name }?.value
        let type = parameter?["Type"]?.text ?? "String"
        let isList = type.hasPrefix("List<") || type == "CommaDelimitedList"
        var text = self.given[name] ?? self.known[name]
        if name == "AWS::StackName", self.given[name] == nil { self.assumedStack = text }
        if text == nil, let parameter {
            guard !type.hasPrefix("AWS::SSM::") else {
                throw Failure(
                    line: line,
                    message:
                        "parameter \(name) comes from SSM Parameter Store; \(Self.wayOut(name))"
                )
            }
            text = parameter["Default"]?.text
            guard text != nil else {
                let choices = parameter["AllowedValues"]?.elements.compactMap(\.text) ?? []
                let allowed = choices.isEmpty ? "" : " (\(choices.joined(separator: ", ")))"
                throw Failure(
                    line: line,
                    message: "parameter \(name) has no default; \(Self.wayOut(name))\(allowed)"
                )
            }
        }
        guard let text else {
            return YAMLNode(line: line, content: .scalar(try self.named(name, line: line)))
        }
        return isList
            ? Self.list(text, by: ",", line: line) : YAMLNode(line: line, content: .scalar(text))
    }

    private static func list(_ text: String, by separator: String, line: Int) -> YAMLNode {
        let parts = separator.isEmpty ? [text[...]] : text.split(separator: separator)
        let items = parts.map { part in
            let start = part.drop { $0 == " " }
            return YAMLNode(line: line, content: .scalar(String(start)))
        }
        return YAMLNode(line: line, content: .sequence(items))
    }

    private mutating func found(_ call: YAMLEntry) throws(Failure) -> YAMLNode? {
        let parts = try self.arguments(of: call, count: 3...4)
        var keys: [String] = []
        for part in parts.prefix(3) { keys.append(try self.text(part)) }
        let map = self.mappings.first { $0.key == keys[0] }?.value
        if let value = map?[keys[1]]?[keys[2]] ?? parts.dropFirst(3).first?["DefaultValue"] {
            return try self.value(value)
        }
        let path = keys.joined(separator: ".")
        throw Failure(line: call.line, message: "Mappings have no \(path)")
    }

    /// `Fn::Sub`: `${Name}` and `${Name.Attribute}` in a text; `${!Name}` stays, without its sign.
    private mutating func substituted(_ call: YAMLEntry) throws(Failure) -> String {
        var (template, values) = (call.value, [YAMLEntry]())
        if case .sequence(let parts) = call.value.content {
            guard parts.count == 2 else {
                throw Failure(line: call.line, message: "Fn::Sub takes a string and its values")
            }
            (template, values) = (parts[0], parts[1].entries)
        }
        let text = try self.text(template)
        var (result, rest) = ("", text[...])
        while let start = rest.firstRange(of: "${"),
            let end = rest[start.upperBound...].firstIndex(of: "}")
        {
            result += rest[..<start.lowerBound]
            let name = String(rest[start.upperBound..<end])
            if name.first == "!" {
                result += "${\(name.dropFirst())}"
            } else if let value = values.first(where: { $0.key == name })?.value {
                result += try self.text(value)
            } else {
                let reference = YAMLEntry(
                    key: "Ref",
                    line: template.line,
                    value: YAMLNode(line: template.line, content: .scalar(name))
                )
                result += try self.text(YAMLNode(line: call.line, content: .mapping([reference])))
            }
            rest = rest[rest.index(after: end)...]
        }
        return result + rest
    }

    // MARK: Conditions

    /// Whether a condition of the template holds.
    mutating func holds(_ name: String, line: Int) throws(Failure) -> Bool {
        guard let condition = self.conditions.first(where: { $0.key == name }) else {
            throw Failure(line: line, message: "the template has no condition \(name)")
        }
        return try self.isTrue(condition.value)
    }

    private mutating func isTrue(_ node: YAMLNode) throws(Failure) -> Bool {
        self.depth += 1
        defer { self.depth -= 1 }
        guard self.depth <= Self.depthMax else {
            throw Failure(line: node.line, message: "conditions are circular or too complex")
        }
        guard let call = node.call else { return try self.text(node) == "true" }
        switch call.key {
        case "Condition": return try self.holds(try self.text(call.value), line: call.line)
        case "Fn::Equals":
            let parts = try self.arguments(of: call, count: 2...2)
            return try self.text(parts[0]) == self.text(parts[1])
        case "Fn::Not": return try !self.isTrue(try self.arguments(of: call, count: 1...1)[0])
        case "Fn::And", "Fn::Or":
            let isAll = call.key == "Fn::And"
            for part in try self.arguments(of: call, count: 2...10)
            where try self.isTrue(part) != isAll { return !isAll }
            return isAll
        default: return try self.text(node) == "true"
        }
    }
}

extension YAMLNode {
    /// The function that this is: a mapping of one, whose key is a function's name.
    fileprivate var call: YAMLEntry? {
        guard self.entries.count == 1, let entry = self.entries.first else { return nil }
        return ["Ref", "Condition"].contains(entry.key) || entry.key.hasPrefix("Fn::") ? entry : nil
    }
}
