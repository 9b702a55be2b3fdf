import CommandKit
import UserText
import YAML

/// Gives each nested stack among the files to read the parameters and region of its parent.
struct NestedStacks {
    private let settings: TableDefinitionFile.Settings
    /// The CloudFormation templates among the files, by resolved path.
    private var templates: [String: (stack: CloudFormationStack, root: YAMLNode)] = [:]
    /// The stacks that parents create from each template, by resolved path.
    private var instances: [String: [CloudFormationStack]] = [:]
    private var instanceCount = 0

    private static let instancesMax = 500

    /// Replaces each nested template with one stack for every parent resource that uses it.
    static func expand(_ stacks: [CloudFormationStack], settings: TableDefinitionFile.Settings)
        throws(InputError) -> [CloudFormationStack]
    {
        guard stacks.count > 1 else { return stacks }
        var tree = NestedStacks(settings: settings)
        for stack in stacks {
            // The file's own reader reports why it is invalid.
            var reader = TableFileReader(path: stack.path, settings: settings)
            guard let root = reader.parseReferencedFile(stack.path), root["Resources"] != nil
            else { continue }
            tree.templates[stack.resolvedPath] = (
                stack, reader.expandIncludes(in: root, of: stack.path)
            )
        }
        let nested = Set(
            stacks.flatMap { tree.children(of: $0, declared: [], ignoresConditions: true) }.map(
                \.resolvedPath
            )
        )
        for root in stacks where !nested.contains(root.resolvedPath) {
            try tree.addDescendants(of: root, ancestors: [])
        }
        return stacks.flatMap { tree.instances[$0.resolvedPath] ?? [$0] }
    }

    private init(settings: TableDefinitionFile.Settings) { self.settings = settings }

    private mutating func addDescendants(of parent: CloudFormationStack, ancestors: [String])
        throws(InputError)
    {
        let chain = ancestors + [parent.resolvedPath]
        let declared = Set((self.templates[chain[0]]?.root["Parameters"]?.entries ?? []).map(\.key))
        for child in self.children(of: parent, declared: declared, ignoresConditions: false)
        where !chain.contains(child.resolvedPath) {
            self.instanceCount += 1
            guard self.instanceCount <= Self.instancesMax else {
                throw InputError(
                    parent.path,
                    "there are more than \(Self.instancesMax) nested stacks",
                    hint: "Pass only the templates that have tables."
                )
            }
            self.instances[child.resolvedPath, default: []].append(child)
            try self.addDescendants(of: child, ancestors: chain)
        }
    }

    /// Returns a stack's children; `declared` has the names of the root stack's parameters.
    private func children(
        of parent: CloudFormationStack,
        declared: Set<String>,
        ignoresConditions: Bool
    ) -> [CloudFormationStack] {
        guard let root = self.templates[parent.resolvedPath]?.root else { return [] }
        var reader = TableFileReader(stack: parent, settings: self.settings)
        var children: [CloudFormationStack] = []
        for resource in reader.registerTemplate(root, parent) {
            guard let path = reader.findPassedTemplate(of: resource.value, in: parent.path),
                let template = self.templates[path],
                ignoresConditions || reader.isConditionMet(resource)
            else { continue }
            var child = template.stack
            (child.region, child.logicalID) = (parent.region ?? child.region, resource.key)
            for entry in resource.value["Properties"]?["Parameters"]?.entries ?? [] {
                // An option that the root stack does not take is meant for the child.
                let isOverridden =
                    self.settings.parameters[entry.key] != nil && !declared.contains(entry.key)
                // The value of an SSM parameter is only its key in Parameter Store.
                let type = template.root["Parameters"]?[entry.key]?["Type"]?.text ?? ""
                guard !isOverridden, !type.hasPrefix("AWS::SSM::") else { continue }
                reader.functions.used = []
                do throws(TemplateEvaluator.EvaluationError) {
                    guard let value = try reader.functions.evaluateNode(entry.value) else {
                        continue
                    }
                    let parts =
                        value.text == nil ? try reader.functions.evaluateList(value) : [value]
                    child.parameters[entry.key] = parts.compactMap(\.text).joined(separator: ",")
                } catch {
                    child.unknownParameters[entry.key] = error.message
                }
                child.parentNames.formUnion(reader.functions.used)
                // A value that derives from an unknown one is unknown too.
                for name in reader.functions.used.sorted() {
                    if let cause = parent.unknownParameters[name] {
                        child.unknownParameters[entry.key] = cause
                    }
                }
            }
            children.append(child)
        }
        return children
    }
}

extension TableFileReader {
    /// Creates the reader of a stack, with the parameters from its parent.
    init(stack: CloudFormationStack, settings: TableDefinitionFile.Settings) {
        var settings = settings
        settings.parameters.merge(stack.parameters) { $1 }
        self.init(path: stack.path, settings: settings)
    }

    /// Notes each parameter that the stack needed, but whose value its parent could not evaluate.
    mutating func noteUnknownParameters(of stack: CloudFormationStack) {
        for (name, cause) in stack.unknownParameters.sorted(by: <)
        where self.functions.used.contains(name) {
            self.addNote(
                "ignored the value of \(name) for the nested stack "
                    + "\(stack.logicalID ?? stack.name): \(cause)"
            )
        }
    }
}
