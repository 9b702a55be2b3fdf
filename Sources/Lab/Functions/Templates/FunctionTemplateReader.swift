import CommandKit
import Primitives
import Services
import TableTemplates
import UserText
import YAML

/// Reads the functions of a service's templates, and their event sources, for one region.
///
/// It evaluates a function's properties only if some event source invokes the function. A helper
/// function that the CDK adds therefore needs no code. Every value records whether it was read, and
/// ``auditTemplates()`` reports the others.
final class FunctionTemplateReader {
    typealias ValueError = StackTemplate.ValueError

    /// A resource, with the index of its template.
    final class Resource {
        let index: Int
        let entry: YAMLEntry
        let value: TemplateValue
        let type: String
        /// Whether the run uses the resource; nil if Atoll has no reader for it.
        var isUsed: Bool?
        /// The emulated service without which the resource does not exist.
        var emulatedService: String?
        /// An API's OpenAPI definition, and its file if that is not the template.
        var definition: (value: TemplateValue?, file: String?)?

        init(_ entry: YAMLEntry, index: Int) {
            self.index = index
            self.entry = entry
            self.value = TemplateValue(entry.value, line: entry.line)
            self.type = entry.value["Type"]?.text ?? ""
        }

        var id: String { self.entry.key }
        var isSAM: Bool { self.type.hasPrefix("AWS::Serverless::") }
        var properties: TemplateValue? { self.value["Properties"] }
        subscript(property: String) -> TemplateValue? { self.properties?[property] }
    }

    static let functionTypes = ["AWS::Serverless::Function", "AWS::Lambda::Function"]
    static let layerTypes = ["AWS::Serverless::LayerVersion", "AWS::Lambda::LayerVersion"]
    static let functionsMax = 100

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
    /// The same by logical ID, once all references are defined.
    lazy var functionsByID = Dictionary(grouping: self.functions.values, by: \.id)
    /// The queues and the topics, by their names on AWS.
    var queues: [String: Resource] = [:], topics: [String: Resource] = [:]
    /// The `Globals` of each template.
    private(set) var globals: [TemplateValue?] = []
    /// The parts besides resources that the run uses, with the indices of their templates.
    var usedParts: [(index: Int, part: StackTemplate.AuditedPart)] = []
    /// The mappings from queues, for the checks that need their functions and their queues.
    var queueMappings: [(source: MessageSource, index: Int, value: TemplateValue)] = []
    var permissions = PermissionIndex()
    /// The index of each route in `stack`, by its method and the shape of its path.
    var routeIndices: [[String]: Int] = [:]
    private var omitted: Set<String> = []
    /// The logical IDs of the functions that would run, if their code or settings could be read.
    var unreadableFunctions: Set<String> = []
    /// The paths of the archives that are known to be valid.
    var checkedArchives: Set<String> = []
    /// The layers of the templates, by ARN.
    var layers: [String: Resource] = [:]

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
            template.resources.map { Resource($0, index: index) }
        }
        self.globals = self.templates.map { $0.root["Globals"].map { TemplateValue($0) } }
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
            self.indexPermissions()
            try self.readInvokedFunctions()
        } catch {
            throw error.error
        }
        guard self.stack.functions.count <= Self.functionsMax else {
            let message = "has more than \(Self.functionsMax) functions to run"
            throw InputError(deployment.path, message, hint: "Leave some out with skip.")
        }
        self.readConsumerFunctions()
        self.readInvocableFunctions()
        self.readQueuesAndTopics()
        do { try self.checkQueueMappings() } catch { throw error.error }
        self.auditTemplates()
        return self.stack
    }

    private func readInvokedFunctions() throws(ValueError) {
        let invoked = Set(
            self.stack.routes.compactMap(\.function) + self.stack.streams.map(\.function)
        )
        var seen: Set<String> = []
        for (name, resource) in self.functions.sorted(by: { $0.key < $1.key }) {
            self.current = resource.index
            guard invoked.contains(resource.id) else { continue }
            guard seen.insert(resource.id).inserted else {
                throw self.makeError(
                    at: resource.value,
                    "two stacks have a function \(resource.id)",
                    hint: "Make each stack's template a service of its own."
                )
            }
            self.stack.functions.append(try self.readFunction(resource, name: name))
        }
    }

    // MARK: Values

    /// Calls `body` for each resource of these types, with its template as the current one.
    ///
    /// The run uses each of them, unless that is decided already or `body` decides otherwise.
    func forEachResource(ofTypes types: [String], _ body: (Resource) throws(ValueError) -> Void)
        throws(ValueError)
    {
        for resource in self.resources where types.contains(resource.type) {
            self.current = resource.index
            resource.isUsed = resource.isUsed ?? true
            try body(resource)
        }
    }

    func evaluate(_ node: TemplateValue?) throws(ValueError) -> TemplateValue? {
        try self.templates[self.current].read(node)
    }

    func text(of node: TemplateValue?) throws(ValueError) -> String? {
        guard let node, let value = try self.evaluate(node) else { return nil }
        guard let text = value.text else { throw self.makeError(at: node, "expected a string") }
        return text
    }

    func flag(of node: TemplateValue?) throws(ValueError) -> Bool? {
        try self.text(of: node).map { $0.lowercased() == "true" }
    }

    /// Returns nil also for a value that only AWS knows.
    func localText(of node: TemplateValue?) throws(ValueError) -> String? {
        do { return try self.text(of: node) } catch {
            guard error.isKnownOnlyOnAWS else { throw error }
            return nil
        }
    }

    func integer(of node: TemplateValue?, named name: String, in range: ClosedRange<Int>)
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
    func global(_ property: String, of kind: String) -> TemplateValue? {
        self.globals[self.current]?[kind]?[property]
    }

    /// Returns a resource's own value, or else the one that `Globals` gives it.
    ///
    /// SAM merges two mappings. The one in `Globals` then stays unread, and so is reported.
    static func choose(_ own: TemplateValue?, over global: TemplateValue?) -> TemplateValue? {
        if own != nil, let global, !global.isMapping || global.isIntrinsic {
            global.markOverridden()
        }
        return own ?? global
    }

    /// Returns a function's property, which may come from `Globals`.
    func property(_ key: String, ofFunction function: Resource) -> TemplateValue? {
        Self.choose(function[key], over: function.isSAM ? self.global(key, of: "Function") : nil)
    }

    /// Resolves a path against the folder of the current template.
    func localPath(_ path: String) -> String {
        let folder = Files.parentDirectory(
            of: Files.absolutePath(self.templates[self.current].path)
        )
        return Files.resolvingSymlinks(path.hasPrefix("/") ? path : folder + "/" + path)
    }

    func makeError(at node: TemplateValue, _ message: String, hint: String = "") -> ValueError {
        self.templates[self.current].makeError(about: node, message, hint: hint)
    }

    /// Lists a part that does not run, and that has no effect unless the run needs it.
    func omit(_ part: String) {
        if self.omitted.insert(part).inserted { self.stack.omissions.append(part) }
    }

    /// Returns the logical ID of the function that a name, an ARN or an integration's URI names.
    ///
    /// The result is nil if the function is skipped, or if the templates do not define it.
    func findFunction(_ node: TemplateValue?) throws(ValueError) -> String? {
        try self.findFunctionResource(node).flatMap { self.isSkipped($0) ? nil : $0.id }
    }

    func findFunctionResource(_ node: TemplateValue?) throws(ValueError) -> Resource? {
        try self.localText(of: node).flatMap { self.functions[FunctionDefinition.name(in: $0)] }
    }

    func isSkipped(_ function: Resource?) -> Bool {
        function.map { self.settings.skipped.contains($0.id) } == true
    }
}
