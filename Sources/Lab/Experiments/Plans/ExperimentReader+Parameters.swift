import Services
import Topology
import YAML

/// Reads `parameters`, and replaces the references to them.
extension ExperimentReader {
    /// The places of shell commands, whose shell expands parameters from the environment.
    private static let commandPaths = [
        ["setup"], ["after-start"], ["program"], ["verify"], ["verify", "command"],
        ["probe", "command"], ["steps", "run"], ["services", "*"], ["services", "*", "command"],
        ["operator", "run"], ["operator", "failback", "run"],
    ]
    /// The keys whose values Atoll parses by its own grammar, and passes to no program.
    private static let settingKeys = [
        "add-replicas", "alarms", "capacity", "clock", "consistency", "dax", "global-endpoint",
        "load", "production", "regions", "replication", "router", "steps", "time", "witness",
    ]
    private static let expandedBytesMax = 1 << 20

    /// Returns the declared parameters with the values of `--set`.
    mutating func readParameters(_ node: YAMLNode?, overrides: [String: String]) -> [String: String]
    {
        var values = self.readVariables(node, of: "parameters")
        let names = values.keys.sorted()
        for name in names where VariableText.isReserved(name) {
            self.reportError(
                line: node?[name]?.line,
                "the parameter \(name) would replace a variable that Atoll sets; rename it"
            )
        }
        for name in overrides.keys.sorted() {
            guard values[name] == nil else {
                values[name] = overrides[name]
                continue
            }
            if self.scenario?.accepts(name) == true { continue }
            let hint =
                self.suggestionSuffix(for: name, among: names, otherwise: "; add it to parameters")
            self.reportError(
                line: node?.line,
                "--set: unknown parameter \(Self.quoted(name))\(hint)"
            )
        }
        return self.resolveReferences(among: values, declaredIn: node)
    }

    /// Replaces the references of parameters to each other.
    private mutating func resolveReferences(
        among values: [String: String],
        declaredIn node: YAMLNode?
    )
        -> [String: String]
    {
        var pending = values.mapValues { text in
            var names: Set<String> = []
            _ = VariableText.expand(text) { name in
                if values[name] != nil { names.insert(name) }
                return nil
            }
            return names
        }
        var (resolved, size) = (values, 0)
        while let name = pending.first(where: { $0.value.allSatisfy { pending[$0] == nil } })?.key {
            pending[name] = nil
            resolved[name] = VariableText.expand(values[name] ?? "") { other in
                size += resolved[other]?.utf8.count ?? 0
                return size > Self.expandedBytesMax ? nil : resolved[other]
            }
        }
        if var name = pending.keys.min() {
            // Each remaining parameter refers to another one, so their references lead to a cycle.
            var path: [String] = []
            while !path.contains(name) {
                path.append(name)
                name = pending[name]?.filter { pending[$0] != nil }.min() ?? name
            }
            let cycle = (Array(path.drop { $0 != name }) + [name]).joined(separator: " → ")
            self.reportError(
                line: node?[name]?.line,
                "the parameter \(name) depends on itself (\(cycle)); give it another value"
            )
        }
        if size > Self.expandedBytesMax {
            self.reportError(line: node?.line, "parameters expand to over 1 MiB")
            return values
        }
        return resolved
    }

    /// Returns the parameters that are a whole setting of Atoll, or a part of an expectation.
    ///
    /// A baseline identifies an expectation by its text, so all of that text is shown.
    static func findSettingParameters(in root: YAMLNode) -> Set<String> {
        var names: Set<String> = []
        var pending = root.entries.map { (path: [$0.key], node: $0.value) }
        while let (path, node) = pending.popLast() {
            pending += node.elements.map { (path, $0) }
            pending += node.entries.map { (path + [$0.key], $0.value) }
            guard let text = node.text, !self.commandPaths.contains(path) else { continue }
            _ = VariableText.expand(text) { name in
                let isSetting = text == "${\(name)}" && self.settingKeys.contains(path[0])
                if isSetting || ["expect", "scenarios"].contains(path[0]) { names.insert(name) }
                return nil
            }
        }
        return names
    }

    /// Replaces `${NAME}` in every value that is not a command.
    mutating func expandParameters(_ values: [String: String], in root: YAMLNode) -> YAMLNode {
        guard !values.isEmpty else { return root }
        var size = 0
        let result = Self.expand(root, at: [], hasRouter: root["router"] != nil) { name in
            size += values[name]?.utf8.count ?? 0
            return size > Self.expandedBytesMax ? nil : values[name]
        }
        if size > Self.expandedBytesMax {
            self.reportError(line: root["parameters"]?.line, "parameters expand to over 1 MiB")
        }
        return result
    }

    private static func expand(
        _ node: YAMLNode,
        at path: [String],
        hasRouter: Bool,
        value: (String) -> String?
    )
        -> YAMLNode
    {
        var node = node
        switch node.content {
        case .scalar(let text):
            guard !self.commandPaths.contains(path) else { break }
            let isRouterPath = hasRouter && text.hasPrefix("/") && !text.contains(" ")
            if path == ["probe"], !isRouterPath,
                case .command? = try? ProbeSettings.parseTarget(text)
            {
                break
            }
            node.content = .scalar(VariableText.expand(text, value: value))
            // A value must not turn a probe's URL into a command.
            if path == ["probe"] {
                node.content = .mapping([YAMLEntry(key: "url", line: node.line, value: node)])
            }
        case .sequence(let items):
            node.content = .sequence(
                items.map { self.expand($0, at: path, hasRouter: hasRouter, value: value) }
            )
        case .mapping(var entries):
            for (index, entry) in entries.enumerated() {
                let key = path == ["services"] ? "*" : entry.key
                entries[index].value = self.expand(
                    entry.value,
                    at: path + [key],
                    hasRouter: hasRouter,
                    value: value
                )
            }
            node.content = .mapping(entries)
        }
        return node
    }
}
