import CommandKit
import UserText
import YAML

/// Reads `serverless.yml` as the stack that `serverless deploy --region` creates in one region.
extension TableFileReader {
    static func isServerless(_ root: YAMLNode) -> Bool {
        root["Resources"] == nil && root["service"] != nil
            && (root["provider"] != nil || root["resources"] != nil)
    }

    /// Returns the template with only the file's `resources`, and its stack.
    mutating func readServerlessResources(_ root: YAMLNode, in region: String)
        -> (template: YAMLNode, stack: CloudFormationStack)
    {
        let stack = self.openServerless(root, deployedIn: region)
        let resources = self.expandDefinition(root["resources"], "resources")
        return (self.mergeServerlessParts(resources ?? root.makeMapping(entries: [])), stack)
    }

    /// Returns the whole template, its stack, and the settings that have no translation.
    mutating func translateServerless(_ root: YAMLNode, in region: String)
        -> (template: YAMLNode, stack: CloudFormationStack, untranslated: [UnappliedSetting])
    {
        let stack = self.openServerless(root, deployedIn: region)
        var translator = ServerlessTranslator(root: root, at: self.path, evaluator: self.functions)
        do { try translator.translate() } catch {
            self.reportError(at: error.position, error.message)
        }
        self.functions = translator.evaluator
        let written = root["resources"].map { self.functions.expandKnownVariables(in: $0) }
        let resources = self.expandDefinition(written, "resources")
        let generated = root.makeMapping(entries: translator.resources)
        // A part may repeat CloudFormation's type of a resource that here has that of SAM.
        let types = translator.resources.map { entry in
            var entry = entry
            entry.value = entry.value.makeMapping(members: ["Type": entry.value["Type"]])
            return entry
        }
        let parts =
            [root.makeMapping(members: ["Resources": generated])]
            + (resources.map { $0.elements.isEmpty ? [$0] : $0.elements } ?? [])
            + [root.makeMapping(members: ["Resources": root.makeMapping(entries: types)])]
        let merged = self.mergeServerlessParts(root.makeSequence(parts))
        // An entry without a type changes a resource that only the framework generates.
        let entries = merged["Resources"]?.entries ?? []
        let typed = entries.filter { $0.value["Type"] != nil }
        let ids = Set(typed.map(\.key))
        for entry in entries + (merged["extensions"]?.entries ?? []) where !ids.contains(entry.key)
        {
            // The framework gives each function a log group.
            guard !entry.key.hasSuffix("LogGroup") else { continue }
            translator.omit(["resources", entry.key], line: entry.line)
        }
        let sections =
            root.makeMapping(members: ["Resources": root.makeMapping(entries: typed)]).entries
            + merged.entries.filter { $0.key != "Resources" }
        return (root.makeMapping(entries: sections), stack, translator.untranslated)
    }
}

/// The folder that `serverless package` writes.
struct ServerlessPackage {
    static let templateName = "cloudformation-template-update-stack.json"
    private static let stateName = "serverless-state.json"

    let stackName: String
    /// The region for which the framework resolved the variables.
    let region: String?

    /// Reads the state beside a packaged template; returns nil for any other file.
    init?(template path: String) {
        let state = Files.parentDirectory(of: path) + "/" + Self.stateName
        guard path.split(separator: "/").last == Self.templateName[...],
            let root = try? StackTemplate.parseDocument(at: state), let service = root["service"],
            let name = service["service"]?.text, let provider = service["provider"]
        else { return nil }
        // Only this folder, `PREFIX/SERVICE/STAGE/TIME`, reflects the option `--stage`.
        let folder = root["package"]?["artifactDirectoryName"]?.text?.split(separator: "/")
        let stage = folder?.dropLast().last.map(String.init) ?? provider["stage"]?.text ?? "dev"
        self.stackName = provider["stackName"]?.text ?? "\(name)-\(stage)"
        self.region = provider["region"]?.text
    }

    /// Returns the stacks of the packages in a folder's subfolders, each in its own region.
    static func findStacks(below folder: String) -> [CloudFormationStack] {
        Files.entryNames(in: folder).compactMap { name in
            let path = folder + name + "/" + Self.templateName
            guard Files.exists(path), let package = ServerlessPackage(template: path) else {
                return nil
            }
            return CloudFormationStack(
                path: path,
                name: package.stackName,
                region: package.region,
                confinesTables: true
            )
        }
    }

    /// Returns the omission for a package that runs in another region than its own.
    ///
    /// - Throws: if a table's name or a variable has the package's region, because the other
    ///   region's own package would probably have another value.
    static func describeReuse(of root: YAMLNode, at path: String, in region: String)
        throws(InputError) -> [String]
    {
        guard path.split(separator: "/").last == Self.templateName[...] else { return [] }
        guard let own = ServerlessPackage(template: path)?.region else {
            let state = Files.parentDirectory(of: path) + "/" + Self.stateName
            guard Files.exists(state) else {
                return ["a package for each region (\(Self.stateName) is missing)"]
            }
            let hint = "Run \"serverless package\" again."
            throw InputError(state, "is damaged, or names no service and region", hint: hint)
        }
        guard own != region else { return [] }
        for resource in root["Resources"]?.entries ?? [] {
            let settings = ["TableName", "Environment"].compactMap {
                resource.value["Properties"]?[$0]
            }
            guard
                let node = settings.first(where: { $0.scalars.contains { $0.contains(own) } })
            else { continue }
            let message = "\(resource.key) names \(own), so this package cannot run in \(region)"
            throw InputError(
                path,
                at: node.position,
                TextEscaper.escapeForTerminal(message, max: 1_000),
                hint: "For each region, run \"serverless package --region REGION --package "
                    + "packages/REGION\", and use template: packages"
            )
        }
        return ["a package for \(region) (it runs the one for \(own))"]
    }
}
