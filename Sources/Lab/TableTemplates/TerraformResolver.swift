import JSON
import UserText
import YAML

/// Finds the values that a plan leaves unknown until apply.
///
/// It evaluates the expression in the `.tf` files. Without those, an attribute that only names
/// another resource follows the plan's references, if they lead to exactly one.
final class TerraformResolver {
    typealias Resource = TerraformFile.Resource
    typealias Address = TerraformFile.Address

    enum Value {
        case null, unknown
        case text(String)
        /// A number or a boolean.
        case literal(String)
        case list([Value])
        case map([String: Value])
        case resource(Resource)
        case module(Address)

        var text: String? {
            switch self {
            case .text(let text), .literal(let text): text
            default: nil
            }
        }

        var isUnknown: Bool { if case .unknown = self { true } else { false } }

        init(_ node: YAMLNode) {
            switch node.content {
            case .scalar(let text): self = node.isNull ? .null : .text(text)
            case .sequence(let elements): self = .list(elements.map(Value.init))
            case .mapping(let entries):
                self = .map(Dictionary(entries.map { ($0.key, Value($0.value)) }) { $1 })
            }
        }
    }

    /// The place of an expression.
    struct Scope {
        /// The instance of the module.
        var module: Address
        /// The instance of the resource or module call whose argument the expression is.
        var owner: Address?
        /// Whether the value only names a resource, so that its references are enough.
        var isLink: Bool
        /// The variables of `templatefile`.
        var names: [String: Value]?
    }

    let file: TerraformFile
    let overrides: [String: String]
    /// The region whose stack is being translated.
    let region: String
    var sources: TerraformSources
    /// The names that ``makeReference(_:)`` has encoded, and the index of each.
    var references: (names: [String], indexes: [String: Int]) = ([], [:])
    var regions: [String: String?] = [:]
    /// The resources by each ID, ARN and URL that a state has for them.
    var identifiers: [String: [(resource: Resource, attribute: String)]] = [:]
    /// The instances of each resource, by its module's instance and its own type and name.
    private var instances: [Address: [Resource]] = [:]
    /// The keys of the instances of each module call.
    private var moduleKeys: [Address: Set<String>] = [:]
    private var depth = 0
    /// The remaining work, in about one unit per byte; values can grow exponentially.
    private(set) var budget = 64 << 20

    private static let depthMax = 64

    init(_ file: TerraformFile, at path: String, region: String, overrides: [String: String]) {
        (self.file, self.region, self.overrides) = (file, region, overrides)
        self.sources = TerraformSources(besidePlanAt: path, file)
        for resource in file.tables + file.others + file.dataSources {
            let address = Address(resource.id)
            self.instances[address.withoutKey, default: []].append(resource)
            var module = address.module
            while let key = module.keys.last {
                self.moduleKeys[module.withoutKey, default: []].insert(key)
                module = module.dropLast(2)
            }
        }
        self.indexIdentifiers()
    }

    /// Returns the result of `body`, or unknown if the evaluation is circular or too large.
    func limit(_ body: () -> Value) -> Value {
        self.depth += 1
        defer { self.depth -= 1 }
        guard self.depth <= Self.depthMax, self.budget > 0 else { return .unknown }
        let value = body()
        self.budget -= self.measure(value)
        return value
    }

    private func measure(_ value: Value) -> Int {
        switch value {
        case .list(let elements): elements.reduce(64) { $0 + self.measure($1) }
        case .map(let members): members.values.reduce(64) { $0 + self.measure($1) }
        default: 64 + (value.text?.utf8.count ?? 0)
        }
    }

    // MARK: Arguments

    /// Returns an argument, such as `["target", "arn"]`; null if the resource does not set it.
    func argument(_ path: [String], of resource: Resource, isLink: Bool) -> Value {
        var node: YAMLNode? = resource.values
        let address = Address(resource.id)
        var planned = self.file.blocks[address.names]?["expressions"]
        for name in path {
            if node?.isNull == true || node?.content == .sequence([]) { return .null }
            node = (node?.elements.first ?? node)?[name]
            planned = (planned?.elements.first ?? planned)?[name]
        }
        // A plan omits an unknown attribute or member, and has null for an unknown element.
        let isPartial = node?.elements.contains(where: \.isNull) == true
        if let node, !isPartial, !self.file.hasUnknownMember(path, of: resource) {
            return Value(node)
        }
        let module = address.module
        let block = address.names.dropFirst(module.names.count)
        let source = (block.count == 2 ? ["resource"] : []) + block + path
        let scope = Scope(module: module, owner: address, isLink: isLink)
        let value = self.evaluate(source, planned: planned, in: scope)
        return value ?? (node == nil ? .null : .unknown)
    }

    /// Evaluates an attribute of the source, or else its form in the plan; nil if it has neither.
    func evaluate(_ path: [String], planned: YAMLNode?, in scope: Scope) -> Value? {
        let source =
            self.file.blocks.isEmpty
            ? nil : self.sources.findExpression(path, in: scope.module.names)
        if let source {
            let value = self.evaluate(source, in: scope)
            if !value.isUnknown { return value }
        }
        if let constant = planned?["constant_value"] { return Value(constant) }
        guard let planned else { return source == nil ? nil : .unknown }
        // With a source, an unknown index is known not to be the instance's own key.
        let isIndexed = planned["references"]?.elements.contains(where: Self.isInstanceKey) == true
        guard scope.isLink, source == nil || !isIndexed else { return .unknown }
        let values = self.evaluateReferences(of: planned, in: scope)
        if path.first == "resource", path.last == "layers" {
            return .list(values.flatMap { if case .list(let all) = $0 { all } else { [$0] } })
        }
        return values.count == 1 ? values[0] : .unknown
    }

    private static func isInstanceKey(_ reference: YAMLNode) -> Bool {
        reference.text == "each.key" || reference.text == "count.index"
    }

    func evaluateReferences(of planned: YAMLNode, in scope: Scope) -> [Value] {
        // A plan lists each reference, and then its shorter forms.
        var texts: [String] = []
        let references = (planned["references"]?.elements ?? []).prefix(256)
        for text in references.filter({ !Self.isInstanceKey($0) }).compactMap(\.text)
        where !texts.contains(where: {
            ($0 + ".").hasPrefix(text + ".") || $0.hasPrefix(text + "[")
        }) {
            texts.append(text)
        }
        let isIndexed = references.contains(where: Self.isInstanceKey)
        return texts.map { text in
            let address = Address(text)
            var expression = TerraformExpression.name(address.names[0])
            for (index, key) in address.keys.enumerated() {
                if index > 0 { expression = .member(expression, .text(address.names[index])) }
                if !key.isEmpty { expression = .member(expression, .text(key)) }
            }
            let value = self.evaluate(expression, in: scope)
            // A reference ends before a computed index, as in `aws_sqs_queue.q[each.key].arn`.
            guard isIndexed, case .map(let members) = value else { return value }
            return members[scope.owner?.keys.last ?? ""] ?? .unknown
        }
    }

    // MARK: Expressions

    func evaluate(_ expression: TerraformExpression, in scope: Scope) -> Value {
        self.limit {
            switch expression {
            case .unsupported: return .unknown
            case .text(let text): return .text(text)
            case .name(let name):
                if name == "true" || name == "false" || Int(name) != nil { return .literal(name) }
                return name == "null" ? .null : scope.names?[name] ?? .unknown
            case .member(let base, let key):
                guard let key = self.evaluate(key, in: scope).text else { return .unknown }
                return self.evaluateName(base, key, in: scope)
                    ?? self.member(key, of: self.evaluate(base, in: scope), in: scope)
            case .template(let parts):
                let texts = parts.compactMap { self.evaluate($0, in: scope).text }
                return texts.count == parts.count ? .text(texts.joined()) : .unknown
            case .list(let elements): return .list(elements.map { self.evaluate($0, in: scope) })
            case .object(let members):
                var map: [String: Value] = [:]
                for member in members {
                    guard let key = self.evaluate(member.key, in: scope).text else {
                        return .unknown
                    }
                    map[key] = self.evaluate(member.value, in: scope)
                }
                return .map(map)
            case .call(let name, let arguments):
                return self.call(name, arguments.map { self.evaluate($0, in: scope) }, in: scope)
            }
        }
    }

    /// Evaluates the start of a reference, such as `var.name`; nil if `base` is a value itself.
    private func evaluateName(_ base: TerraformExpression, _ name: String, in scope: Scope)
        -> Value?
    {
        guard scope.names == nil else { return nil }
        if case .member(.name("data"), .text(let type)) = base {
            return self.findInstances(scope.module.appending(["data", type, name]))
        }
        guard case .name(let kind) = base else { return nil }
        let module = scope.module
        switch kind {
        case "var": return self.evaluateVariable(name, in: scope)
        case "local":
            let inner = Scope(module: module, isLink: scope.isLink)
            return self.evaluate(["locals", name], planned: nil, in: inner) ?? .unknown
        case "path":
            return self.sources.findFolder(of: name == "module" ? module.names : []).map(Value.text)
                ?? .unknown
        case "each", "count":
            guard let owner = scope.owner, let key = owner.keys.last else { return .unknown }
            guard name == "value" else { return kind == "count" ? .literal(key) : .text(key) }
            let block = Array(owner.names.dropFirst(module.names.count))
            let all = self.evaluate(
                (block.count == 2 && block[0] != "module" ? ["resource"] : []) + block
                    + ["for_each"],
                planned: self.file.blocks[owner.names]?["for_each_expression"],
                in: Scope(module: module, isLink: scope.isLink)
            )
            if case .list = all { return .text(key) }
            return self.member(key, of: all ?? .unknown, in: scope)
        case "module":
            let call = module.appending(["module", name])
            let keys = self.moduleKeys[call] ?? [""]
            guard keys != [""] else { return .module(call) }
            return .map(Dictionary(keys.map { ($0, .module(call.withKey($0))) }) { $1 })
        default: return self.findInstances(module.appending([kind, name]))
        }
    }

    private func findInstances(_ address: Address) -> Value {
        guard let found = self.instances[address] else { return .unknown }
        let pairs = found.map { (Address($0.id).keys.last ?? "", Value.resource($0)) }
        return pairs[0].0.isEmpty ? pairs[0].1 : .map(Dictionary(pairs) { $1 })
    }

    private func evaluateVariable(_ name: String, in scope: Scope) -> Value {
        let module = scope.module
        guard let call = self.file.blocks[module.names] else {
            return self.file.root["variables"]?[name]?["value"].map(Value.init) ?? .unknown
        }
        let given = self.evaluate(
            module.names.suffix(2) + [name],
            planned: call["expressions"]?[name],
            in: Scope(module: module.dropLast(2), owner: module, isLink: scope.isLink)
        )
        return given ?? call["module"]?["variables"]?[name]?["default"].map(Value.init) ?? .unknown
    }

    private func member(_ key: String, of value: Value, in scope: Scope) -> Value {
        switch value {
        case .map(let members): return members[key] ?? .unknown
        case .list(let elements):
            return Int(key).flatMap { elements.indices.contains($0) ? elements[$0] : nil }
                ?? .unknown
        case .resource(let resource): return self.attribute(key, of: resource, isLink: scope.isLink)
        case .module(let module):
            return self.evaluate(
                ["output", key, "value"],
                planned: self.file.blocks[module.names]?["module"]?["outputs"]?[key]?["expression"],
                in: Scope(module: module, isLink: scope.isLink)
            ) ?? .unknown
        default: return .unknown
        }
    }

    // MARK: Functions

    private func call(_ name: String, _ arguments: [Value], in scope: Scope) -> Value {
        guard let first = arguments.first else { return .unknown }
        let texts = arguments.map(self.knownText)
        switch (name, first, arguments.count) {
        case ("==", _, 2), ("!=", _, 2):
            guard let left = texts[0], let right = texts[1] else { return .unknown }
            return .literal(String((left == right) == (name == "==")))
        case ("?", _, 3):
            return texts[0] == "true" ? arguments[1] : texts[0] == "false" ? arguments[2] : .unknown
        case ("toset", .list, 1), ("tolist", .list, 1), ("tomap", .map, 1): return first
        case ("try", _, _): return first
        case ("tostring", _, 1): return first.text.map(Value.text) ?? .unknown
        case ("one", .list(let elements), 1) where elements.count == 1: return elements[0]
        case ("jsonencode", _, 1):
            return self.encode(first).map {
                .text(String(decoding: $0.serialized(), as: UTF8.self))
            }
                ?? .unknown
        case ("merge", _, _):
            var merged: [String: Value] = [:]
            for argument in arguments {
                if case .null = argument { continue }
                guard case .map(let members) = argument else { return .unknown }
                merged.merge(members) { $1 }
            }
            return .map(merged)
        case ("templatefile", .text(let path), 2):
            guard case .map(let names) = arguments[1],
                let text = try? TextFile(self.sources.resolve(path), limit: TerraformSources.limit)
            else { return .unknown }
            self.budget -= text.bytes.count
            return self.evaluate(
                TerraformParser.parseTemplate(text.bytes),
                in: Scope(module: scope.module, isLink: false, names: names)
            )
        default: return .unknown
        }
    }

    private func encode(_ value: Value) -> JSONValue? {
        switch value {
        case .null: return .null
        case .text(let text): return .string(text)
        case .literal(let text): return try? JSONValue(parsing: Array(text.utf8))
        case .list(let elements):
            let encoded = elements.compactMap(self.encode)
            return encoded.count == elements.count ? .array(encoded) : nil
        case .map(let members):
            var object: JSONValue = [:]
            for (key, member) in members.sorted(by: { $0.key < $1.key }) {
                guard let encoded = self.encode(member) else { return nil }
                object[key] = encoded
            }
            return object
        default: return nil
        }
    }
}
