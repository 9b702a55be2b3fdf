import CommandKit
import Primitives
import Services
import TableTemplates
import UserText
import YAML

/// Reads the functions of a service's templates, and their event sources, for one region.
///
/// It evaluates a function's properties only if some event source invokes the function. A helper
/// function that the CDK adds therefore needs no code.
final class FunctionTemplateReader {
    typealias ValueError = StackTemplate.ValueError

    /// A resource, with the index of its template.
    struct Resource {
        var index: Int
        var entry: YAMLEntry

        var id: String { self.entry.key }
        var type: String { self.entry.value["Type"]?.text ?? "" }
        subscript(property: String) -> YAMLNode? { self.entry.value["Properties"]?[property] }
    }

    static let functionTypes = ["AWS::Serverless::Function", "AWS::Lambda::Function"]
    static let layerTypes = ["AWS::Serverless::LayerVersion", "AWS::Lambda::LayerVersion"]
    private static let functionsMax = 100

    let service: ServiceSettings
    let settings: FunctionSettings
    let region: String
    var templates: [StackTemplate] = []
    /// The index of the template in which values are evaluated.
    var current = 0
    var stack = FunctionStack()
    private(set) var resources: [Resource] = []
    /// The functions, by their names on AWS.
    var functions: [String: Resource] = [:]
    /// The queues, by their names on AWS.
    var queues: [String: Resource] = [:]
    /// The logical IDs of further resources that `stack` describes, beside `handledTypes`.
    var handledResources: Set<String> = []
    /// The index of each route in `stack`, by its method and the shape of its path.
    var routeIndices: [[String]: Int] = [:]
    private var omitted: Set<String> = []
    /// The paths of the archives that are known to be valid.
    var checkedArchives: Set<String> = []
    /// The layers of the templates, by ARN.
    var layers: [String: Resource] = [:]
    /// The types of the resources that `stack` describes, or that only connect other resources.
    var handledTypes = Set(functionTypes + layerTypes + ["AWS::CDK::Metadata"])

    init(_ service: ServiceSettings, _ settings: FunctionSettings, region: String) {
        self.service = service
        self.settings = settings
        self.region = region
    }

    /// Reads a template or a `cdk.out` folder.
    ///
    /// `addresses` has the URLs and ARNs that emulators gave to the stack's queues and topics.
    func read(_ deployment: StackDeployment, tables: DeployedTables, addresses: [String: String])
        throws(InputError) -> FunctionStack
    {
        self.templates = try StackTemplate.open(deployment, tables: tables)
        self.resources = self.templates.enumerated().flatMap { index, template in
            template.resources.map { Resource(index: index, entry: $0) }
        }
        self.stack.declaredFunctions = self.templates.flatMap { template in
            (template.root["Resources"]?.entries ?? []).filter {
                Self.functionTypes.contains($0.value["Type"]?.text ?? "")
            }.map(\.key)
        }
        do throws(ValueError) {
            self.readStoredValues(addresses: addresses, isFinal: false)
            self.defineReferences(addresses: addresses)
            try self.readRoutes()
            self.readStoredValues(addresses: addresses, isFinal: true)
            try self.readStreamEvents()
            self.readSubscribers()
            try self.readInvokedFunctions()
        } catch {
            throw error.error
        }
        guard self.stack.functions.count <= Self.functionsMax else {
            let message = "has more than \(Self.functionsMax) functions to run"
            throw InputError(deployment.path, message, hint: "Leave some out with skip.")
        }
        self.readConsumerFunctions(atMost: Self.functionsMax)
        self.listOtherResources()
        return self.stack
    }

    private func readInvokedFunctions() throws(ValueError) {
        let invoked = Set(
            self.stack.routes.compactMap(\.function) + self.stack.streams.map(\.function)
        )
        let consumers = Set(self.stack.messageSources.map(\.function))
        var seen: Set<String> = []
        for (name, resource) in self.functions.sorted(by: { $0.key < $1.key }) {
            self.current = resource.index
            guard invoked.contains(resource.id) else {
                if !consumers.contains(resource.id) { self.omit("the function \(resource.id)") }
                continue
            }
            guard seen.insert(resource.id).inserted else {
                throw self.makeError(
                    at: resource.entry.value,
                    "two stacks have a function \(resource.id)",
                    hint: "Make each stack's template a service of its own."
                )
            }
            self.stack.functions.append(try self.readFunction(resource, name: name))
        }
    }

    private func listOtherResources() {
        let others = self.resources.filter {
            !self.handledTypes.contains($0.type) && !StackTemplate.isTable($0.entry.value)
                && !self.handledResources.contains($0.id)
        }
        for (type, group) in Dictionary(grouping: others, by: \.type).sorted(by: { $0.key < $1.key }
        ) {
            let name = type.hasPrefix("AWS::") ? String(type.dropFirst(5)) : type
            self.omit(group.count == 1 ? "\(name) \(group[0].id)" : "\(group.count) × \(name)")
        }
        for template in self.templates {
            for part in template.omissions { self.omit(part) }
            for region in template.otherRegions.subtracting(self.service.regions).sorted() {
                self.omit("the resources in \(region)")
            }
            let transform = template.root["Transform"]
            for name in ([transform] + (transform?.elements ?? [])).compactMap({ $0?.text })
            where !name.hasPrefix("AWS::") {
                self.omit("the macro \(name)")
            }
        }
    }

    // MARK: Values

    /// Calls `body` for each resource of these types, with its template as the current one.
    func forEachResource(ofTypes types: [String], _ body: (Resource) throws(ValueError) -> Void)
        throws(ValueError)
    {
        self.handledTypes.formUnion(types)
        for resource in self.resources where types.contains(resource.type) {
            self.current = resource.index
            try body(resource)
        }
    }

    func evaluate(_ node: YAMLNode?) throws(ValueError) -> YAMLNode? {
        try self.templates[self.current].evaluate(node)
    }

    func text(of node: YAMLNode?) throws(ValueError) -> String? {
        try self.templates[self.current].text(of: node)
    }

    /// Returns nil also for a value that only AWS knows.
    func localText(of node: YAMLNode?) throws(ValueError) -> String? {
        do { return try self.text(of: node) } catch {
            guard error.isKnownOnlyOnAWS else { throw error }
            return nil
        }
    }

    func integer(of node: YAMLNode?, named name: String, in range: ClosedRange<Int>)
        throws(ValueError) -> Int?
    {
        guard let node, let text = try self.text(of: node) else { return nil }
        guard let number = Int(text), range.contains(number) else {
            throw self.makeError(
                at: node,
                "\(name) is '\(text)'; expected a whole number from \(range.lowerBound) to "
                    + "\(range.upperBound)"
            )
        }
        return number
    }

    /// Returns a property of the current template's `Globals`, which SAM applies to a whole kind.
    func global(_ property: String, of kind: String) -> YAMLNode? {
        self.templates[self.current].root["Globals"]?[kind]?[property]
    }

    /// Resolves a path against the folder of the current template.
    func localPath(_ path: String) -> String {
        let folder = Files.parentDirectory(
            of: Files.absolutePath(self.templates[self.current].path)
        )
        return Files.resolvingSymlinks(path.hasPrefix("/") ? path : folder + "/" + path)
    }

    func makeError(at node: YAMLNode, _ message: String, hint: String = "") -> ValueError {
        self.templates[self.current].makeError(at: node, message, hint: hint)
    }

    func omit(_ part: String) {
        if self.omitted.insert(part).inserted { self.stack.omissions.append(part) }
    }

    /// Returns the logical ID of the function that a name, an ARN or an integration's URI names.
    ///
    /// The result is nil if the function is skipped, or if the templates do not define it.
    func findFunction(_ node: YAMLNode?) throws(ValueError) -> String? {
        guard let text = try self.localText(of: node) else { return nil }
        let start = text.firstRange(of: ":function:")?.upperBound ?? text.startIndex
        let name = String(text[start...].prefix { $0 != ":" && $0 != "/" })
        return self.functions[name].flatMap { self.settings.skipped.contains($0.id) ? nil : $0.id }
    }
}
