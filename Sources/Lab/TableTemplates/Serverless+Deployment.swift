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
        -> (template: YAMLNode, stack: CloudFormationStack, omissions: [String])
    {
        let stack = self.openServerless(root, deployedIn: region)
        var translator = ServerlessTranslator(root: root, evaluator: self.functions)
        do { try translator.translate() } catch {
            self.reportError(at: error.position, error.message)
        }
        self.functions = translator.evaluator
        let written = root["resources"].map { self.functions.expandKnownVariables(in: $0) }
        let resources = self.expandDefinition(written, "resources")
        let generated = root.makeMapping(entries: translator.resources)
        let parts =
            [root.makeMapping(members: ["Resources": generated])]
            + (resources.map { $0.elements.isEmpty ? [$0] : $0.elements } ?? [])
        let merged = self.mergeServerlessParts(root.makeSequence(parts))
        // An entry without a type changes a resource that only the framework generates.
        let entries = merged["Resources"]?.entries ?? []
        let typed = entries.filter { $0.value["Type"] != nil }
        let ids = Set(typed.map(\.key))
        for entry in entries + (merged["extensions"]?.entries ?? []) where !ids.contains(entry.key)
        {
            translator.omit("the changes to \(entry.key)")
        }
        let sections =
            root.makeMapping(members: ["Resources": root.makeMapping(entries: typed)]).entries
            + merged.entries.filter { $0.key != "Resources" }
        return (root.makeMapping(entries: sections), stack, translator.omissions)
    }
}

/// The folder that `serverless package` writes.
struct ServerlessPackage {
    static let templateName = "cloudformation-template-update-stack.json"

    let stackName: String
    /// The region for which the framework resolved the variables.
    let region: String?

    /// Reads the state beside a packaged template; returns nil for any other file.
    init?(template path: String) {
        let state = Files.parentDirectory(of: path) + "/serverless-state.json"
        guard path.split(separator: "/").last == Self.templateName[...],
            let service = try? StackTemplate.parseDocument(at: state)["service"],
            let name = service["service"]?.text, let provider = service["provider"]
        else { return nil }
        self.stackName =
            provider["stackName"]?.text ?? "\(name)-\(provider["stage"]?.text ?? "dev")"
        self.region = provider["region"]?.text
    }
}
