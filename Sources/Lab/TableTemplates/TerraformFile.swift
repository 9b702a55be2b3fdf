import YAML

/// The DynamoDB resources of a Terraform plan or state, and the references between them.
struct TerraformFile {
    /// One instance of a managed resource.
    struct Resource {
        var address: String
        var type: String
        var values: YAMLNode
    }

    /// The `aws_dynamodb_table` resources of all modules.
    private(set) var tables: [Resource] = []
    /// The other managed resources of all modules.
    private(set) var others: [Resource] = []

    private let root: YAMLNode
    /// A plan's `resource` and `module` blocks, by address without instance keys.
    private var blocks: [[String]: YAMLNode] = [:]
    private var tablesByName: [String: [Int]] = [:]
    private var tablesByBlock: [[String]: [(index: Int, address: Address)]] = [:]

    /// The number of references that are followed for one attribute.
    private static let referencesMax = 256

    init(_ root: YAMLNode) {
        self.root = root
        var modules = [(root["planned_values"] ?? root["values"])?["root_module"] ?? root]
        while let module = modules.popLast() {
            modules += (module["child_modules"]?.elements ?? []).reversed()
            for resource in module["resources"]?.elements ?? [] { self.addInstances(of: resource) }
        }
        var sources = [([String](), root["configuration"]?["root_module"])]
        while let (path, module) = sources.popLast() {
            for block in module?["resources"]?.elements ?? [] {
                self.blocks[path + Address(block["address"]?.text ?? "").names] = block
            }
            for call in module?["module_calls"]?.entries ?? [] {
                self.blocks[path + ["module", call.key]] = call.value
                sources.append((path + ["module", call.key], call.value["module"]))
            }
        }
    }

    private mutating func addInstances(of resource: YAMLNode) {
        guard resource["mode"]?.text != "data", resource["deposed_key"] == nil,
            let type = resource["type"]?.text
        else { return }
        let address = resource["address"]?.text ?? "\(type).\(resource["name"]?.text ?? "")"
        let instances = (resource["instances"]?.elements ?? []).filter { $0["deposed"] == nil }
        let all = resource["values"].map { [$0] } ?? instances.compactMap { $0["attributes"] }
        let parsed = Address(address)
        for values in all {
            let instance = Resource(address: address, type: type, values: values)
            guard type == "aws_dynamodb_table" else {
                self.others.append(instance)
                continue
            }
            for case let name? in [values.nonEmptyMember("name")?.text, address] {
                self.tablesByName[name, default: []].append(self.tables.count)
            }
            self.tablesByBlock[parsed.names, default: []].append((self.tables.count, parsed))
            self.tables.append(instance)
        }
    }

    /// Returns a resource's own region, or its provider's if that is a constant or a variable.
    func region(of resource: Resource) -> String? {
        let own =
            resource.values.nonEmptyMember("region")?.text
            ?? TableCreationPlanBuilder.region(ofARN: resource.values["arn"]?.text)
        if let own { return own }
        let key = self.blocks[Address(resource.address).names]?["provider_config_key"]?.text
        var providers = (self.root["configuration"]?["provider_config"]?.entries ?? []).filter {
            $0.value["name"]?.text == "aws" && $0.value["expressions"] != nil
        }
        if key == "aws" || providers.count > 1 { providers.removeAll { $0.key != key } }
        guard let region = providers.first?.value["expressions"]?["region"] else { return nil }
        let references = region["references"]?.elements.compactMap(\.text) ?? []
        guard references.count == 1, references[0].hasPrefix("var.") else {
            return region["constant_value"]?.text
        }
        return self.root["variables"]?[String(references[0].dropFirst(4))]?["value"]?.text
    }

    /// Returns the indexes of the tables with a name, an ARN or an address.
    func findTables(named name: String) -> [Int] {
        let last = name.hasPrefix("arn:") ? name.split(separator: "/").last : nil
        return self.tablesByName[last.map(String.init) ?? name] ?? []
    }

    /// Returns the indexes of the tables that an attribute, unknown until apply, may refer to.
    func findTables(referencedBy attribute: String, of resource: Resource) -> [Int] {
        let own = Address(resource.address)
        let references = self.followReferences(of: attribute, in: own.names)
        let targets = Set(references.map { $0.module + $0.target.names.prefix(2) })
        var found = targets.flatMap { self.tablesByBlock[$0] ?? [] }
        // A plan omits the expressions of local values.
        let isOpaque = references.isEmpty || references.contains { $0.target.names[0] == "local" }
        if found.isEmpty, self.tables.count == 1, isOpaque { return [0] }
        func narrow(_ isMatch: (Address) -> Bool) {
            let matches = found.filter { isMatch($0.address) }
            if !matches.isEmpty { found = matches }
        }
        narrow { $0.keys.dropLast(2) == own.keys.dropLast(2) }
        var keys = Set(references.flatMap(\.target.keys))
        narrow { keys.isSuperset(of: $0.keys) }
        if references.contains(where: { ["each", "count"].contains($0.target.names[0]) }) {
            keys.formUnion(own.keys)
            narrow { keys.isSuperset(of: $0.keys) }
            narrow { $0.keys == own.keys }
        }
        return found.map(\.index)
    }

    /// Returns an attribute's references, through `for_each` and modules' inputs and outputs.
    private func followReferences(of attribute: String, in path: [String])
        -> [(module: [String], target: Address)]
    {
        var found: [(module: [String], target: Address)] = []
        func add(_ expression: YAMLNode?, in module: [String]) {
            let references = expression?["references"]?.elements ?? []
            for reference in references.prefix(Self.referencesMax - found.count) {
                found.append((module, Address(reference.text ?? "")))
            }
        }
        func addArgument(_ name: String, of path: [String]) {
            let (start, module) = (found.count, Array(path.dropLast(2)))
            add(self.blocks[path]?["expressions"]?[name], in: module)
            if found[start...].contains(where: { $0.target.names[0] == "each" }) {
                add(self.blocks[path]?["for_each_expression"], in: module)
            }
        }
        addArgument(attribute, of: path)
        var next = 0
        while next < found.count {
            let (module, names) = (found[next].module, found[next].target.names)
            next += 1
            if names[0] == "var", names.count > 1 {
                addArgument(names[1], of: module)
            } else if names[0] == "module", names.count > 1 {
                let child = module + names.prefix(2)
                // A module with a computed instance key is listed without the output's name.
                let isWhole = !found.contains {
                    $0.target.names.count > 2 && $0.target.names.starts(with: names)
                }
                for output in self.blocks[child]?["module"]?["outputs"]?.entries ?? []
                where names.count > 2 ? output.key == names[2] : isWhole {
                    add(output.value["expression"], in: child)
                }
            }
        }
        return found
    }

    /// An address or a reference, such as `module.shop["eu"].aws_dynamodb_table.carts[0]`.
    private struct Address {
        /// The parts between the dots; there is at least one.
        var names = [""]
        /// The instance key of each part, or an empty string.
        var keys = [""]

        init(_ text: String) {
            var (isKey, isQuoted) = (false, false)
            for character in text.prefix(1_024) {
                if character == "\"" {
                    isQuoted.toggle()
                } else if !isQuoted, character == "[" || character == "]" {
                    isKey = character == "["
                } else if isKey {
                    self.keys[self.keys.count - 1].append(character)
                } else if character == "." {
                    self.names.append("")
                    self.keys.append("")
                } else {
                    self.names[self.names.count - 1].append(character)
                }
            }
        }
    }
}
