import UserText
import YAML

/// A template or a `cdk.out` folder whose functions a service runs in one region.
public struct StackDeployment: Sendable {
    var service: String
    public var path: String
    var region: String
    public var parameters: [String: String]

    public init(service: String, path: String, region: String, parameters: [String: String]) {
        (self.service, self.path, self.region) = (service, path, region)
        self.parameters = parameters
    }
}

/// The names of the tables of deployed stacks, evaluated once for each stack and region.
///
/// Both the tables and the functions take their names from here.
public struct DeployedTables: Sendable {
    private struct Table {
        var id: String
        var name: String
        var isNamed: Bool
        var hasReplicas: Bool
    }

    /// One stack in one region.
    private struct Instance {
        /// Nil for a stack's home region, if no service runs it there.
        var service: String?
        var stack: CloudFormationStack
        var path: String
        var region: String
        /// Whether the region is the one in which the file is read without a service.
        var isHome: Bool
        var tables: [Table] = []
    }

    /// The instances, with each stack's home region first.
    private var instances: [Instance] = []
    /// A sentence for each unnamed table that could not take its logical ID.
    private(set) var warnings: [String] = []

    public init() {}

    /// Evaluates the deployed stacks among the table files; reading the tables reports any errors.
    public init(
        _ deployments: [StackDeployment],
        tableFiles: [String],
        regions: [String],
        parameters: [String: String]
    ) {
        var deployed: [String: [(StackDeployment, CloudFormationStack)]] = [:]
        for deployment in deployments {
            let stacks = try? CloudFormationStack.findStacks(
                at: deployment.path,
                in: deployment.region
            )
            for stack in stacks ?? [] {
                deployed[stack.resolvedPath, default: []].append((deployment, stack))
            }
        }
        guard !deployed.isEmpty else { return }
        let files = tableFiles.flatMap { (try? CloudFormationStack.findStacks(at: $0)) ?? [] }
        let paths = Set(files.map(\.resolvedPath))
        for var stack in files {
            var copies = deployed.removeValue(forKey: stack.resolvedPath) ?? []
            // A link to the template must not give the stack a second name.
            stack.name = copies.first?.1.name ?? stack.name
            if let built = stack.builtPath, !paths.contains(built) {
                copies += deployed.removeValue(forKey: built) ?? []
            }
            guard !copies.isEmpty else { continue }
            let home = parameters["AWS::Region"] ?? stack.region ?? regions[0]
            self.addInstances(of: stack, copies, home: home, parameters: parameters)
        }
        self.separateUnnamedTables()
    }

    private mutating func addInstances(
        of file: CloudFormationStack,
        _ copies: [(StackDeployment, CloudFormationStack)],
        home: String,
        parameters: [String: String]
    ) {
        guard let root = try? StackTemplate.parseDocument(at: file.path),
            root["Resources"] != nil || TableFileReader.isServerless(root)
        else { return }
        func makeInstance(_ service: String?, in region: String, _ values: [String: String])
            -> Instance?
        {
            var stack = file
            stack.parameters = values
            stack.parameters["AWS::Region"] = region == home ? parameters["AWS::Region"] : region
            let (tables, isComplete) = Self.evaluateTables(of: stack, root: root, in: region)
            guard isComplete || service != nil else { return nil }
            return Instance(
                service: service,
                stack: stack,
                path: file.resolvedPath,
                region: region,
                isHome: region == home,
                tables: tables
            )
        }
        let all = copies.compactMap { makeInstance($0.0.service, in: $0.0.region, $0.0.parameters) }
        if !all.contains(where: \.isHome), let instance = makeInstance(nil, in: home, parameters) {
            self.instances.append(instance)
        }
        self.instances += all.filter(\.isHome) + all.filter { !$0.isHome }
    }

    private static func evaluateTables(
        of stack: CloudFormationStack,
        root: YAMLNode,
        in region: String
    )
        -> (tables: [Table], isComplete: Bool)
    {
        var reader = TableFileReader(stack: stack, settings: .init(regions: [region]))
        var (root, stack) = (root, stack)
        if TableFileReader.isServerless(root) {
            (root, stack) = reader.readServerlessResources(root, in: region)
        }
        let resources = reader.registerTemplate(
            reader.expandIncludes(in: root, of: stack.path),
            stack
        )
        let replicas = TableFileReader.groupReplicasByTable(resources)
        let hasPluginReplicas = reader.functions.service?.replicatesTables == true
        var (tables, isComplete) = ([Table](), true)
        for resource in resources
        where TableFileReader.isTable(resource.value) && reader.isConditionMet(resource) {
            do {
                let name = try reader.functions.physicalName(of: resource.key, key: "TableName")
                let hasReplicas =
                    resource.value["Type"]?.text == TableFileReader.globalTable
                    || replicas[resource.key] != nil || name != nil && hasPluginReplicas
                tables.append(
                    Table(
                        id: resource.key,
                        name: name ?? resource.key,
                        isNamed: name != nil,
                        hasReplicas: hasReplicas
                    )
                )
            } catch {
                isComplete = false
            }
        }
        return (tables, isComplete && reader.errors.isEmpty)
    }

    /// Gives the unnamed table of each stack its own name, as CloudFormation does.
    ///
    /// The first keeps its logical ID. A template is another stack in each region, but its table
    /// without replicas stays one table, because ``ReplicaPolicy`` decides about those.
    private mutating func separateUnnamedTables() {
        var taken = Set(self.instances.flatMap(\.tables).filter(\.isNamed).map(\.name))
        var names: [[String]: String] = [:]
        for (index, instance) in self.instances.enumerated() {
            let first = self.instances.first { $0.path == instance.path && $0.service != nil }
            let isFurtherStack =
                instance.stack.region == nil && instance.service != nil
                && instance.region != first?.region
            for (position, table) in instance.tables.enumerated() where !table.isNamed {
                let region = isFurtherStack && table.hasReplicas ? [instance.region] : []
                let key = [instance.path, table.id] + region
                if names[key] == nil {
                    let stack = ([instance.stack.name] + region).joined(separator: "-")
                    let name = Self.takeName(for: table.id, in: stack, from: &taken)
                    names[key] = name
                    if name != table.id { self.warn(of: table.id, named: name, in: instance) }
                }
                self.instances[index].tables[position].name = names[key] ?? table.id
            }
        }
    }

    private static func takeName(for id: String, in stack: String, from taken: inout Set<String>)
        -> String
    {
        let prefix = stack.filter { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") }
        var (name, count) = (id, 0)
        while !taken.insert(name).inserted {
            count += 1
            name = "\(prefix.suffix(100))-\(id.prefix(140))" + (count > 1 ? "-\(count)" : "")
        }
        return name
    }

    private mutating func warn(of id: String, named name: String, in instance: Instance) {
        let text =
            "The table \(id) has no TableName, so each stack gets its own, as on AWS. That of "
            + "\(instance.stack.name) in \(instance.region) is \(name). If the stacks share one "
            + "table on AWS, use --parameter \(id)=\(id)."
        self.warnings.append(TextEscaper.escapeForTerminal(text, max: 1_000))
    }

    /// Returns the names of the tables in a service's stack, by their logical IDs.
    func names(in stack: CloudFormationStack, of deployment: StackDeployment) -> [String: String] {
        let path = stack.resolvedPath
        let instance = self.instances.first {
            $0.service == deployment.service && $0.region == deployment.region
                && ($0.path == path || $0.stack.builtPath == path)
        }
        return Dictionary((instance?.tables ?? []).map { ($0.id, $0.name) }) { first, _ in first }
    }

    /// Replaces a deployed stack with its instances, each of which creates the tables new to it.
    func expand(_ stack: CloudFormationStack) -> [CloudFormationStack] {
        let path = stack.resolvedPath
        let instances = self.instances.filter { $0.path == path }
        guard !instances.isEmpty, stack.logicalID == nil else { return [stack] }
        var (regions, names) = ([String: Set<String>](), [String: Set<String>]())
        for instance in instances {
            for table in instance.tables {
                regions[table.name, default: []].insert(instance.region)
                names[table.id, default: []].insert(table.name)
            }
        }
        var created: Set<String> = []
        return instances.map { instance in
            var tables = CloudFormationStack.Tables(region: instance.region)
            for table in instance.tables {
                tables.names[table.id] = table.name
                if created.contains(table.name) { tables.existing.insert(table.id) }
                if !table.hasReplicas, regions[table.name]?.count == 1,
                    names[table.id]?.count != 1 || !instance.isHome && instances[0].isHome
                {
                    tables.regional.insert(table.id)
                }
            }
            created.formUnion(instance.tables.map(\.name))
            var stack = instance.stack
            stack.deployedTables = tables
            return stack
        }
    }
}
