import UserText
import YAML

/// Translates one region's part of a Terraform plan or state into a CloudFormation template.
///
/// A function's logical ID is its name, and any other resource's is its address. Every node has
/// the position of its resource or attribute in the JSON file.
struct TerraformStack {
    typealias Resource = TerraformFile.Resource
    typealias Value = TerraformResolver.Value

    /// An attribute and its property: `a_b` for the property `AB`, or `Outer.Inner=block.name`.
    struct Rule {
        let attribute: String
        /// The property's path, which is never empty.
        let property: [String]

        init(_ text: String) {
            let sides = text.split(separator: "=")
            self.attribute = String(sides[sides.count - 1])
            self.property = sides[0].split(separator: ".").map { name in
                name.split(separator: "_").map { $0.prefix(1).uppercased() + $0.dropFirst() }
                    .joined()
            }
        }
    }

    let resolver: TerraformResolver
    /// The resources of the region that have a translation, or that are parts of others.
    private(set) var local: [String: [Resource]] = [:]
    /// The addresses of the parts that were merged into their owners.
    var merged: Set<String> = []
    /// The attributes with which each part names its owner, by the parts' type.
    var owners: [String: [[String?]]] = [:]
    /// The attributes without a translation of the parts that the current resource has merged.
    var attributesOfParts: [YAMLEntry] = []
    /// The resources that have no translation and act on none that runs, as noun phrases.
    private(set) var omissions: [String] = []
    /// The other resources and values that have no translation.
    private(set) var untranslated: [UnappliedSetting] = []
    /// The other regions in which the file has resources with a translation.
    private(set) var otherRegions: Set<String> = []
    /// The error for each unknown value that needs more than the usual one.
    var unknownValues: [String: String] = [:]
    private let path: String

    init(_ root: YAMLNode, at path: String, region: String, parameters: [String: String]) {
        self.path = path
        self.resolver = TerraformResolver(
            TerraformFile(root),
            at: path,
            region: region,
            overrides: parameters
        )
    }

    /// Returns the regions that have functions, in the order of the file.
    static func findFunctionRegions(at path: String) -> [String] {
        guard let root = try? StackTemplate.parseDocument(at: path),
            TerraformFile.isFormat(of: root)
        else { return [] }
        let resolver = TerraformStack(root, at: path, region: "", parameters: [:]).resolver
        return resolver.file.others.filter { $0.type == "aws_lambda_function" }
            .compactMap(resolver.region)
    }

    mutating func translate(path: String) throws(InputError) -> YAMLNode {
        let file = self.resolver.file
        guard file.root["errored"]?.text != "true" else {
            let hint = "Fix the errors of terraform plan, and create the file again."
            throw InputError(path, "is a plan that failed, so it is incomplete", hint: hint)
        }
        let resources = try self.selectResources(path: path)
        var entries: [YAMLEntry] = []
        for resource in file.tables + resources {
            guard let translation = Self.translations[resource.type] else { continue }
            var properties = self.translateProperties(of: resource, translation.properties)
            self.addSpecialProperties(of: resource, to: &properties)
            let node = resource.values
            let isFunction = resource.type == "aws_lambda_function"
            let id = (isFunction ? self.resolver.name(of: resource) : nil) ?? resource.id
            // The reader of tables accounts for a table's attributes.
            let isTable = resource.type == "aws_dynamodb_table"
            let members =
                (self.makeNode(.map(properties), at: node)?.entries ?? [])
                + (isTable ? [] : self.findUntranslatedAttributes(of: resource))
                + exchange(&self.attributesOfParts, with: [])
            entries.append(
                YAMLEntry(
                    key: id,
                    line: node.line,
                    column: node.column,
                    value: node.makeMapping(members: [
                        "Type": node.makeScalar(translation.type),
                        "Properties": node.makeMapping(entries: members),
                    ])
                )
            )
        }
        for part in resources
        where Self.partTypes.contains(part.type) && !self.merged.contains(part.id) {
            self.reject(nil, of: part, because: "Atoll cannot tell what it belongs to")
        }
        guard self.resolver.budget > 0 else {
            let hint = "Use the state instead: terraform show -json > state.json"
            throw InputError(path, "has values that expand to more than 64 MiB", hint: hint)
        }
        return file.root.makeMapping(members: ["Resources": file.root.makeMapping(entries: entries)]
        )
    }

    /// Returns the region's resources, and lists those of other regions and types as omissions.
    private mutating func selectResources(path: String) throws(InputError) -> [Resource] {
        var (selected, others) = ([Resource](), [String: [String]]())
        for resource in self.resolver.file.others where !Self.impliedTypes.contains(resource.type) {
            let type = resource.type
            guard Self.translations[type] != nil || Self.partTypes.contains(type) else {
                if self.mayActOnRunningResource(resource) {
                    self.reject(nil, of: resource, because: UnappliedSetting.resourceReason)
                } else {
                    others[type, default: []].append(resource.id)
                }
                continue
            }
            guard !type.hasPrefix("aws_iam_") else {
                // IAM is global.
                selected.append(resource)
                continue
            }
            guard let region = self.resolver.region(of: resource) else {
                let parameter = self.resolver.regionParameter(of: resource) + "=REGION"
                let message = "the file does not give the region of \(resource.id)"
                throw InputError(
                    path,
                    at: resource.values.position,
                    TextEscaper.escapeForTerminal(message, max: 1_000),
                    hint: "Set it: --parameter \(TextEscaper.quoteForShell(parameter))"
                )
            }
            let replicas = type == "aws_secretsmanager_secret" ? resource.values["replica"] : nil
            if region == self.resolver.region
                || replicas?.elements.contains(where: { $0["region"]?.text == self.resolver.region }
                )
                    == true
            {
                selected.append(resource)
            } else {
                self.otherRegions.insert(region)
            }
        }
        self.local = Dictionary(grouping: selected, by: \.type)
        for (type, ids) in others.sorted(by: { $0.key < $1.key }) {
            self.omissions.append(ids.count == 1 ? ids[0] : "\(ids.count) × \(type)")
        }
        return selected
    }

    /// Lists an attribute, or else a whole resource, as not applied.
    mutating func reject(_ attribute: String?, of resource: Resource, because reason: String) {
        var setting = UnappliedSetting(
            resource.id + (attribute.map { "." + $0 } ?? ""),
            in: self.path,
            line: resource.values.line,
            reason: reason
        )
        setting.resourceType = attribute == nil ? resource.type : nil
        setting.emulatedService = resource.type.hasPrefix("aws_s3_") ? "s3" : nil
        self.untranslated.append(setting)
    }

    // MARK: Values

    /// Translates attributes, each of which is written as a ``Rule``.
    func translateProperties(of resource: Resource, _ attributes: [String]) -> [String: Value] {
        func set(_ path: ArraySlice<String>, to value: Value, in members: inout [String: Value]) {
            guard let key = path.first else { return }
            guard path.count > 1 else { return members[key] = value }
            var inner: [String: Value] = [:]
            if case .map(let existing) = members[key] { inner = existing }
            set(path.dropFirst(), to: value, in: &inner)
            members[key] = .map(inner)
        }
        var properties: [String: Value] = [:]
        for rule in attributes.map(Rule.init) {
            guard let value = self.value(rule.attribute, of: resource) else { continue }
            set(rule.property[...], to: value, in: &properties)
        }
        return properties
    }

    /// Returns an attribute, or nil if it is unset or empty; an unknown one becomes a reference.
    func value(_ attribute: String, of resource: Resource) -> Value? {
        let path = attribute.split(separator: ".").map(String.init)
        self.resolver.markTranslated([attribute], of: resource)
        let name = path[path.count - 1]
        let isLink = Self.linkAttributes.contains(name) || name.hasSuffix("arn")
        func complete(_ value: Value, key: String, isLink: Bool) -> Value {
            switch value {
            case .text(let text): return .text(self.resolver.localize(text, isLink: isLink))
            case .list(let elements) where isLink && name != "layers":
                // The references end at a table's replicas, and only the local stream can be read.
                for case .map(let replica) in elements
                where name == "event_source_arn"
                    && replica["region_name"]?.text == self.resolver.region
                {
                    return replica["stream_arn"] ?? .null
                }
                return complete(.unknown, key: key, isLink: true)
            case .list(let elements):
                return .list(elements.map { complete($0, key: key, isLink: isLink) })
            case .map(let members) where !isLink:
                let pairs = members.map { ($0, complete($1, key: key + "." + $0, isLink: false)) }
                return .map(Dictionary(pairs) { $1 })
            case .resource(let target) where isLink:
                // The plan's references omit the attribute after a computed index.
                let isRoot = target.type == "aws_api_gateway_rest_api" && !name.hasSuffix("api_id")
                let isID = name.hasSuffix("_id") || ["target", "rule", "queue_url"].contains(name)
                let wanted = isRoot ? "root_resource_id" : isID ? "id" : "arn"
                let found = self.resolver.attribute(wanted, of: target, isLink: true)
                return found.text == nil ? complete(.unknown, key: key, isLink: true) : found
            case .null, .literal: return value
            default: return .text(self.resolver.overrides[key] ?? self.resolver.makeReference(key))
            }
        }
        let value = self.resolver.argument(path, of: resource, isLink: isLink)
        switch value {
        case .null, .text(""): return nil
        case .list(let elements) where elements.isEmpty: return nil
        default: return complete(value, key: "\(resource.id).\(attribute)", isLink: isLink)
        }
    }

    /// Parses a value that holds JSON or YAML; a text that is neither stays as it is.
    func parse(_ value: Value) -> Value {
        func localize(_ value: Value) -> Value {
            switch value {
            case .text(let text): .text(self.resolver.localize(text, isLink: false))
            case .list(let elements): .list(elements.map(localize))
            case .map(let members): .map(members.mapValues(localize))
            default: value
            }
        }
        guard let text = value.text, let file = try? TextFile(name: "", utf8: Array(text.utf8)),
            let root = try? TemplateDocument.parse(file), root.text == nil
        else { return value }
        return localize(Value(root))
    }

    /// Converts a value, and each reference in its texts to `Ref`.
    private func makeNode(_ value: Value, at node: YAMLNode) -> YAMLNode? {
        switch value {
        case .list(let elements):
            return node.makeSequence(elements.compactMap { self.makeNode($0, at: node) })
        case .map(let members):
            return node.makeMapping(
                entries: members.sorted { $0.key < $1.key }.compactMap { key, member in
                    self.makeNode(member, at: node).map {
                        YAMLEntry(key: key, line: node.line, column: node.column, value: $0)
                    }
                }
            )
        default: break
        }
        guard let text = value.text else { return nil }
        let names = self.resolver.references.names
        let parts = text.split(
            separator: TerraformResolver.referenceMark,
            omittingEmptySubsequences: false
        ).enumerated().filter { !$1.isEmpty }.map { position, part in
            guard position % 2 == 1, let index = Int(part), names.indices.contains(index) else {
                return node.makeScalar(String(part))
            }
            return node.makeMapping(members: ["Ref": node.makeScalar(names[index])])
        }
        guard parts.count > 1 else { return parts.first ?? node.makeScalar("") }
        return node.makeMapping(members: [
            "Fn::Join": node.makeSequence([node.makeScalar(""), node.makeSequence(parts)])
        ])
    }
}
