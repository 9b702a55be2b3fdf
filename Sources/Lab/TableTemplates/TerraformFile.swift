import YAML

/// The resources of a Terraform plan or state, and the references between them.
struct TerraformFile {
    /// One instance of a resource or a data source.
    struct Resource {
        var address: String
        /// The address with its module and its key, which `address` lacks in a state file.
        var id: String
        var type: String
        var values: YAMLNode
    }

    /// The `aws_dynamodb_table` resources of all modules.
    private(set) var tables: [Resource] = []
    /// The other managed resources of all modules.
    private(set) var others: [Resource] = []
    private(set) var dataSources: [Resource] = []

    let root: YAMLNode
    /// A plan's `resource` and `module` blocks, by address without instance keys.
    private(set) var blocks: [[String]: YAMLNode] = [:]
    /// A plan's `after_unknown` of each resource.
    private var unknowns: [String: YAMLNode] = [:]
    private var tablesByName: [String: [Int]] = [:]
    private var tablesByBlock: [[String]: [(index: Int, address: Address)]] = [:]

    /// The number of references that are followed for one attribute.
    private static let referencesMax = 256

    init(_ root: YAMLNode) {
        self.root = root
        let state = (root["planned_values"] ?? root["values"])?["root_module"] ?? root
        self.addResources(in: state, onlyData: false)
        // A plan has the data sources that it has already read in its prior state.
        if let prior = root["prior_state"]?["values"]?["root_module"] {
            self.addResources(in: prior, onlyData: true)
        }
        for change in root["resource_changes"]?.elements ?? [] {
            self.unknowns[change["address"]?.text ?? ""] = change["change"]?["after_unknown"]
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

    private mutating func addResources(in state: YAMLNode, onlyData: Bool) {
        var modules = [state]
        while let module = modules.popLast() {
            modules += (module["child_modules"]?.elements ?? []).reversed()
            for resource in module["resources"]?.elements ?? []
            where !onlyData || resource["mode"]?.text == "data" { self.addInstances(of: resource) }
        }
    }

    private mutating func addInstances(of resource: YAMLNode) {
        guard resource["deposed_key"] == nil, let type = resource["type"]?.text else { return }
        let address = resource["address"]?.text ?? "\(type).\(resource["name"]?.text ?? "")"
        let isData = resource["mode"]?.text == "data"
        // A state file has a resource's module and its instances' keys apart from its name.
        let prefix = (resource["module"]?.text.map { $0 + "." } ?? "") + (isData ? "data." : "")
        let instances = (resource["instances"]?.elements ?? []).filter { $0["deposed"] == nil }
        // A plan omits `values` if none of them is known.
        let none = resource["instances"] == nil ? resource.makeMapping(entries: []) : nil
        let all =
            (resource["values"] ?? none).map { [(address, $0)] }
            ?? instances.compactMap { instance in
                let key = instance["index_key"]?.text.map {
                    Int($0) == nil ? "[\"\($0)\"]" : "[\($0)]"
                }
                return instance["attributes"].map { (prefix + address + (key ?? ""), $0) }
            }
        let parsed = Address(address)
        for (id, values) in all {
            let instance = Resource(address: address, id: id, type: type, values: values)
            guard !isData else {
                self.dataSources.append(instance)
                continue
            }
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

    static func isFormat(of root: YAMLNode) -> Bool {
        root["terraform_version"] != nil || root["planned_values"] != nil
    }

    /// Returns the region in a resource's own attributes.
    func ownRegion(of resource: Resource) -> String? {
        // The `arn` of a rule's target is that of the receiver.
        let arn = resource.type == "aws_cloudwatch_event_target" ? nil : resource.values["arn"]
        return resource.values.nonEmptyMember("region")?.text
            ?? TableCreationPlanBuilder.region(ofARN: arn?.text).flatMap { $0.isEmpty ? nil : $0 }
    }

    /// Returns the name of a resource's provider in a plan, such as `aws.europe`.
    func providerKey(of resource: Resource) -> String? {
        self.blocks[Address(resource.id).names]?["provider_config_key"]?.text
    }

    func provider(of resource: Resource) -> YAMLNode? {
        let all = self.root["configuration"]?["provider_config"]?.entries ?? []
        let key = self.providerKey(of: resource)
        let configured = all.filter {
            $0.value["name"]?.text == "aws" && $0.value["expressions"] != nil
        }
        if key != "aws", configured.count == 1 { return configured[0].value }
        return configured.first { $0.key == key }?.value
    }

    /// Returns an attribute's structure, with `true` for each part that is unknown until apply.
    func unknownParts(_ path: [String], of resource: Resource) -> YAMLNode? {
        path.reduce(self.unknowns[resource.id]) { ($0?.elements.first ?? $0)?[$1] }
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
    struct Address: Hashable {
        /// The parts between the dots; only the root module has none.
        var names = [""]
        /// The instance key of each part, or an empty string.
        var keys = [""]

        /// The root module.
        init() { (self.names, self.keys) = ([], []) }

        /// The instance of a resource's module.
        var module: Address {
            var count = 0
            while count + 2 < self.names.count, self.names[count] == "module" { count += 2 }
            return self.dropLast(self.names.count - count)
        }

        var isData: Bool { self.names.dropFirst(self.module.names.count).first == "data" }
        var withoutKey: Address { self.withKey("") }

        func withKey(_ key: String) -> Address {
            var address = self
            address.keys = self.keys.dropLast() + [key]
            return address
        }

        func dropLast(_ count: Int) -> Address {
            var address = self
            (address.names, address.keys) = (self.names.dropLast(count), self.keys.dropLast(count))
            return address
        }

        func appending(_ names: [String]) -> Address {
            var address = self
            address.names += names
            address.keys += names.map { _ in "" }
            return address
        }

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
