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

        var bool: Bool? { self.text.flatMap(Bool.init) }
        var isUnknown: Bool { if case .unknown = self { true } else { false } }

        var isInstance: Bool {
            switch self {
            case .resource, .module: true
            default: false
            }
        }

        init(_ node: YAMLNode) {
            switch node.content {
            case .scalar(let text):
                let isLiteral = !node.isQuoted && (Bool(text) != nil || Double(text) != nil)
                self = node.isNull ? .null : isLiteral ? .literal(text) : .text(text)
            case .sequence(let elements): self = .list(elements.map(Value.init))
            case .mapping(let entries):
                self = .map(Dictionary(entries.map { ($0.key, Value($0.value)) }) { $1 })
            }
        }

        /// Adds the members that a plan omits because they are unknown until apply.
        func marking(_ unknown: YAMLNode?) -> Value {
            guard let unknown else { return self }
            switch self {
            case .list(let elements) where elements.count == unknown.elements.count:
                return .list(zip(elements, unknown.elements).map { $0.marking($1) })
            case .map(var members):
                for entry in unknown.entries {
                    members[entry.key] =
                        entry.value.text == "true"
                        ? .unknown : members[entry.key]?.marking(entry.value)
                }
                return .map(members)
            default: return self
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
        /// The keys and elements of the loops around the expression.
        var loopNames: [String: Value] = [:]
    }

    let file: TerraformFile
    let overrides: [String: String]
    /// The region whose stack is being translated.
    let region: String
    var sources: TerraformSources
    /// The names that ``makeReference(_:)`` has encoded, and the index of each.
    var references: (names: [String], indexes: [String: Int]) = ([], [:])
    var regions: [String: String?] = [:]
    /// The attributes that a translation has read, such as `target.arn`, by their resources' IDs.
    private(set) var translatedAttributes: [String: Set<String>] = [:]
    /// The resources by each ID, ARN and URL that a state has for them.
    var identifiers: [String: [(resource: Resource, attribute: String)]] = [:]
    /// The instances of each resource, by its module's instance and its own type and name.
    private var instances: [Address: [Resource]] = [:]
    /// The keys of the instances of each module call.
    private var moduleKeys: [Address: Set<String>] = [:]
    private var depth = 0
    /// The remaining work, in about one unit per byte; values can grow exponentially.
    var budget = 64 << 20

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

    func markTranslated(_ attributes: [String], of resource: Resource) {
        self.translatedAttributes[resource.id, default: []].formUnion(attributes)
    }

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
        let unknown = self.file.unknownParts(path, of: resource)
        if let node, !isPartial,
            unknown?.entries.contains(where: { $0.value.text == "true" }) != true
        {
            return Value(node).marking(unknown)
        }
        let scope = Scope(module: address.module, owner: address, isLink: isLink)
        let value = self.evaluate(Self.sourcePath(of: address) + path, planned: planned, in: scope)
        return value ?? (node == nil ? .null : .unknown)
    }

    /// Returns one argument of each of a resource's nested blocks of a type.
    func arguments(_ name: String, ofBlocks type: String, in resource: Resource) -> [Value] {
        let (address, blocks) = (Address(resource.id), resource.values[type]?.elements)
        let known = (blocks ?? []).compactMap { $0[name] }.filter {
            !$0.elements.contains(where: \.isNull)
        }
        if known.count == blocks?.count { return known.map(Value.init) }
        let module = address.module
        let source = Self.sourcePath(of: address) + [type]
        let planned = self.file.blocks[address.names]?["expressions"]?[type]?.elements ?? []
        // A plan's configuration omits dynamic blocks.
        guard planned.count == blocks?.count ?? planned.count,
            self.sources.findExpression(source + ["for_each"], in: module.names) == nil
        else { return [.unknown] }
        let scope = Scope(module: module, owner: address, isLink: false)
        return planned.enumerated().map { index, block in
            self.evaluate(source + ["#\(index)", name], planned: block[name], in: scope) ?? .null
        }
    }

    /// Returns the type and the labels of the block of a resource, a data source or a module call.
    private static func sourcePath(of address: Address) -> [String] {
        let block = Array(address.names.dropFirst(address.module.names.count))
        return (block.count == 2 && block[0] != "module" ? ["resource"] : []) + block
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
                if name == "true" || name == "false"
                    || name.last?.isNumber == true && Double(name) != nil
                {
                    return .literal(name)
                }
                return name == "null"
                    ? .null : scope.loopNames[name] ?? scope.names?[name] ?? .unknown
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
            case .call("try", let choices):
                return choices.first { !self.isAbsent($0, in: scope) }
                    .map { self.evaluate($0, in: scope) } ?? .unknown
            case .loop(let loop): return self.evaluate(loop, in: scope)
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
        guard case .name(let kind) = base, scope.loopNames[kind] == nil else { return nil }
        let module = scope.module
        switch kind {
        case "var":
            let type = self.sources.findExpression(["variable", name, "type"], in: module.names)
            return self.convert(self.evaluateVariable(name, in: scope), to: type)
        case "local":
            let inner = Scope(module: module, isLink: scope.isLink)
            return self.evaluate(["locals", name], planned: nil, in: inner) ?? .unknown
        case "path":
            return self.sources.findFolder(of: name == "module" ? module.names : []).map(Value.text)
                ?? .unknown
        case "terraform" where name == "workspace":
            return .text(self.overrides["terraform.workspace"] ?? self.sources.workspace)
        case "each", "count":
            guard let owner = scope.owner, let key = owner.keys.last else { return .unknown }
            guard name == "value" else { return kind == "count" ? .literal(key) : .text(key) }
            let all = self.evaluate(
                Self.sourcePath(of: owner) + ["for_each"],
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
        guard let found = self.instances[address] else {
            // A plan omits a resource whose `count` or `for_each` gives it no instance.
            let (block, module) = (Self.sourcePath(of: address), address.module.names)
            let isCounted = self.sources.findExpression(block + ["count"], in: module) != nil
            let hasKeys = self.sources.findExpression(block + ["for_each"], in: module) != nil
            return isCounted ? .list([]) : hasKeys ? .map([:]) : .unknown
        }
        let pairs = found.map { (Address($0.id).keys.last ?? "", Value.resource($0)) }
        return pairs[0].0.isEmpty ? pairs[0].1 : .map(Dictionary(pairs) { $1 })
    }

    private func evaluateVariable(_ name: String, in scope: Scope) -> Value {
        let module = scope.module
        guard let call = self.file.blocks[module.names] else {
            return self.file.root["variables"]?[name]?["value"].map(Value.init) ?? .unknown
        }
        var given = self.evaluate(
            module.names.suffix(2) + [name],
            planned: call["expressions"]?[name],
            in: Scope(module: module.dropLast(2), owner: module, isLink: scope.isLink)
        )
        let nullable = self.sources.findExpression(
            ["variable", name, "nullable"],
            in: module.names
        )
        if case .null? = given, case .name("false")? = nullable { given = nil }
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
}
