public import UserText
public import YAML

/// A CloudFormation or SAM template as deployed in one region, for readers of other resources.
///
/// A `serverless.yml` or a Terraform plan is translated into such a template.
public struct StackTemplate {
    /// A value that is invalid, or that only AWS knows.
    public struct ValueError: Error {
        public var error: InputError
        /// Whether the template is valid, and a deployment would supply the value.
        public var isKnownOnlyOnAWS = false
    }

    public let path: String
    public let root: YAMLNode
    /// The resources whose conditions hold in the region.
    public private(set) var resources: [YAMLEntry] = []
    /// The parts of the file that `root` does not describe and no run uses, as noun phrases.
    public private(set) var omissions: [String] = []
    /// The other parts of the file that `root` does not describe.
    private var untranslated: [UnappliedSetting] = []
    /// The other regions in which the file has resources.
    public private(set) var otherRegions: Set<String> = []
    private var evaluator: TemplateEvaluator

    /// Opens a template, or the stacks of a `cdk.out` folder that can be in the region.
    public static func open(_ deployment: StackDeployment, tables: DeployedTables)
        throws(InputError) -> [StackTemplate]
    {
        try TerraformSources.rejectSource(at: deployment.path)
        let region = deployment.region
        var settings = TableDefinitionFile.Settings(regions: [region])
        settings.parameters = deployment.parameters.filter { $0.key != "AWS::Region" }
        var templates: [StackTemplate] = []
        for var stack in try CloudFormationStack.findStacks(at: deployment.path, in: region) {
            stack.region = region
            var template = try StackTemplate(stack, settings: settings)
            guard template.root["Resources"] != nil || stack.path != deployment.path else {
                let hint = "A template has Resources, and serverless.yml has service and provider."
                throw InputError(stack.path, "is no template", hint: hint)
            }
            template.evaluator.localValues = tables.names(in: stack, of: deployment)
            templates.append(template)
        }
        return templates
    }

    private init(_ stack: CloudFormationStack, settings: TableDefinitionFile.Settings)
        throws(InputError)
    {
        var reader = TableFileReader(stack: stack, settings: settings)
        self.path = stack.path
        var (root, stack) = (try Self.parseDocument(at: stack.path), stack)
        let region = settings.regions[0]
        if TableFileReader.isServerless(root) {
            (root, stack, self.untranslated) = reader.translateServerless(root, in: region)
        } else if TerraformFile.isFormat(of: root) {
            var plan = TerraformStack(
                root,
                at: stack.path,
                region: region,
                parameters: settings.parameters
            )
            root = try plan.translate(path: stack.path)
            (self.omissions, self.otherRegions) = (plan.omissions, plan.otherRegions)
            self.untranslated = plan.untranslated
            reader.functions.unknownValues = plan.unknownValues
        } else {
            self.omissions =
                try ServerlessPackage.describeReuse(of: root, at: stack.path, in: region)
        }
        self.root = root
        let declared = reader.registerTemplate(self.root, stack)
        self.resources = declared.filter { reader.isConditionMet($0) }
        self.evaluator = reader.functions
        if let error = reader.errors.first { throw error }
    }

    /// The settings that no resource shows, including the variables evaluated so far by a fallback.
    public var otherUnappliedSettings: [UnappliedSetting] {
        let assumed = self.evaluator.service?.assumedVariables ?? [:]
        return self.untranslated
            + assumed.map { name, line in
                let reason =
                    "only AWS has its value, so Atoll took the fallback; "
                    + self.evaluator.missingValueHint(name)
                return UnappliedSetting(name, in: self.path, line: line, reason: reason)
            }
    }

    /// Parses a JSON or YAML file that may contain intrinsic functions.
    public static func parseDocument(at path: String) throws(InputError) -> YAMLNode {
        try TemplateDocument.parse(TextFile(path, limit: TemplateDocument.limit))
    }

    public static func isTable(_ resource: YAMLNode) -> Bool { TableFileReader.isTable(resource) }

    /// Gives a value to a resource, to an attribute such as `Queue.Arn`, or to an export.
    public mutating func define(_ name: String, as value: String) {
        self.evaluator.localValues[name] = value
    }

    /// Evaluates a node, but not its members or elements; null and `AWS::NoValue` yield nil.
    public mutating func evaluate(_ node: YAMLNode?) throws(ValueError) -> YAMLNode? {
        guard let node else { return nil }
        do { return try self.evaluator.evaluateNode(node) } catch {
            throw ValueError(
                error: InputError(self.path, at: error.position, error.message, hint: ""),
                isKnownOnlyOnAWS: error.isKnownOnlyOnAWS
            )
        }
    }

    public mutating func text(of node: YAMLNode?) throws(ValueError) -> String? {
        guard let value = try self.evaluate(node) else { return nil }
        guard let text = value.text else { throw self.makeError(at: value, "expected a string") }
        return text
    }

    /// Evaluates a text but not its dynamic references, whose names may come from functions.
    mutating func textWithDynamicReferences(of node: YAMLNode) throws(ValueError) -> String? {
        self.evaluator.keepsDynamicReferences = true
        defer { self.evaluator.keepsDynamicReferences = false }
        return try self.text(of: node)
    }

    /// Returns the value of a resource's attribute, such as `Queue.Arn`, if it is known here.
    public mutating func findAttribute(_ name: String) -> String? {
        try? self.text(of: self.root.makeMapping(members: ["Ref": self.root.makeScalar(name)]))
    }

    /// Returns the value of `Ref` for a resource.
    public mutating func reference(to resource: YAMLEntry) throws(ValueError) -> String {
        let key = resource.keyNode
        return try self.text(of: key.makeMapping(members: ["Ref": key])) ?? resource.key
    }

    public func makeError(at node: YAMLNode, _ message: String, hint: String = "") -> ValueError {
        let text = TextEscaper.escapeForTerminal(message, max: 1_000)
        return ValueError(error: InputError(self.path, at: node.position, text, hint: hint))
    }
}
