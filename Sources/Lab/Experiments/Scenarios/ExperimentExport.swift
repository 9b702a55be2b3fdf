public import CommandKit
import ExperimentMetrics
import Topology
import UserText
import YAML

/// A copy of an experiment that has other steps, and includes the options of the command line.
///
/// It is saved in the experiment's folder, so relative paths and commands keep their meaning.
/// It has a placeholder for each withheld value, and runs only once that value is given again.
public struct ExperimentExport {
    private let plan: ExperimentPlan
    private var root = YAMLNode(mapping: [])

    /// The options of `atoll run` that have no key in a file.
    public static let remainingFlags = ["--wait", "--immediate", "--keep-credentials"]

    /// Reads the experiment `name`, from which `plan` was loaded with the options in `values`.
    ///
    /// `values` returns the options as files may show them.
    public init(named name: String?, plan: ExperimentPlan, values: (String) -> [String])
        throws(UsageError)
    {
        self.plan = plan
        do throws(TopologyError) {
            if let name = name ?? plan.projectPath {
                let path = try ExperimentFiles.standard.resolvePath(of: name)
                let bytes = try ExperimentFiles.readFile(at: path)
                self.root = try ExperimentReader.parseYAML(bytes, path: path)
            }
        } catch {
            throw UsageError(experiment: error)
        }
        guard self.root.entries.allSatisfy({ ExperimentReader.keys.contains($0.key) }) else {
            throw UsageError(
                "an FIS template cannot be saved with other steps",
                hint: "Name an experiment file instead."
            )
        }
        if plan.projectPath != nil {
            let entries = self.root.entries.filter { ExperimentReader.clusterKeys.contains($0.key) }
            self.root.content = .mapping(entries)
        }
        for key in ["replication", "capacity", "time", "consistency", "add-replicas", "clock"] {
            if let text = values("--" + key).last { self.root.set(key, to: YAMLNode(text)) }
        }
        if !values("--tables").isEmpty || plan.projectPath != nil && plan.definesTables {
            let own = self.root["tables"].map { [$0] + $0.elements } ?? []
            let entries = own.filter { !$0.entries.isEmpty } + plan.tables.map { YAMLNode($0) }
            self.root.set("tables", to: YAMLNode(line: 1, content: .sequence(entries)))
        }
        if let words = plan.shownProgram {
            let line = "exec " + words.map(TextEscaper.quoteForShellScript).joined(separator: " ")
            self.root.set("load", to: nil)
            self.root.set("program", to: YAMLNode(self.inCurrentDirectory(line)))
        }
        self.includeParameters(values("--set"))
        self.includeTemplateParameters(values("--parameter"))
        self.includeProbe(values)
        self.root.set("scenarios", to: nil)
        self.root.set("expect", to: YAMLNode(list: plan.expectations.map(\.text)))
    }

    private mutating func includeParameters(_ settings: [String]) {
        var values = self.plan.parameters.filter { name, _ in self.root["parameters"]?[name] != nil
        }
        for name in values.keys {
            // References stay as they are, because they may lead to a withheld value.
            guard let text = self.root["parameters"]?[name]?.text, text.contains("${") else {
                continue
            }
            values[name] = text
        }
        for (name, value) in settings.map(Self.splitAssignment)
        where self.plan.parameters[name] != nil {
            values[name] = value
        }
        _ = ExperimentReader.applySettings(from: &values, to: &self.root)
        guard !values.isEmpty else { return }
        let entries = values.sorted { $0.key < $1.key }.map { ($0.key, YAMLNode($0.value)) }
        self.root.set("parameters", to: YAMLNode(mapping: entries))
    }

    private mutating func includeTemplateParameters(_ settings: [String]) {
        for (name, value) in settings.map(Self.splitAssignment) {
            var node = self.root["template-parameters"] ?? YAMLNode(mapping: [])
            node.set(name, to: YAMLNode(value))
            self.root.set("template-parameters", to: node)
        }
    }

    private static func splitAssignment(_ text: String) -> (name: String, value: String) {
        let name = text.prefix { $0 != "=" }
        return (String(name), String(text[name.endIndex...].dropFirst()))
    }

    private mutating func includeProbe(_ values: (String) -> [String]) {
        guard let probe = self.plan.probe, !ProbeSettings.options.flatMap(values).isEmpty else {
            return
        }
        let kept = self.root["probe"]?.entries.filter { !["url", "command"].contains($0.key) }
        var node = YAMLNode(line: 1, content: .mapping(kept ?? []))
        let own = self.root["probe"].flatMap { $0["url"] ?? $0["command"] ?? $0 }
        let target = values("--probe").last ?? own?.text ?? ""
        switch probe.target {
        case .url: node.set("url", to: YAMLNode(target))
        case .command:
            let moved = probe.directory == nil ? target : self.inCurrentDirectory(target)
            node.set("command", to: YAMLNode(moved))
        }
        for setting in ProbeSettings.Setting.allCases where setting != .header {
            guard let text = values(setting.option).last else { continue }
            node.set(setting.rawValue, to: YAMLNode(text))
        }
        for text in values(ProbeSettings.Setting.header.option) {
            let name = String(text.prefix { $0 != ":" })
            var headers = node["headers"] ?? YAMLNode(mapping: [])
            headers.set(name, to: YAMLNode(String(text.dropFirst(name.count + 1))))
            node.set("headers", to: headers)
        }
        self.root.set("probe", to: node)
    }

    /// Returns a command for the file that runs where a command of the command line does.
    private func inCurrentDirectory(_ line: String) -> String {
        let from = Files.resolvingSymlinks(Files.absolutePath(self.plan.directory))
            .split(separator: "/")
        let to = Files.currentDirectory.split(separator: "/")
        guard from != to else { return line }
        let shared = zip(from, to).prefix { $0 == $1 }.count
        let parts = ["."] + from.dropFirst(shared).map { _ in ".." } + to.dropFirst(shared)
        let path = TextEscaper.quoteForShellScript(parts.joined(separator: "/"))
        return "cd -P \(path) || exit; \(line)"
    }

    /// Saves the copy under a name that no other file has, and returns its path.
    ///
    /// `scenario` is the YAML text of the new `title` and `steps`.
    public func save(scenario: String, suffix: String) throws(FileError) -> String {
        let lines = self.root.entries.filter { !["title", "steps"].contains($0.key) }.map {
            "\($0.key): \($0.value.flowText)\n"
        }
        let bytes = Array((scenario + lines.joined()).utf8)
        let stem = "\(self.plan.directory)/\(self.plan.name)-\(suffix)"
        var (path, number) = (stem + ".yaml", 1)
        while try !Files.createIfAbsent(bytes, at: path) {
            if Files.size(path) == bytes.count, (try? Files.read(path)) == bytes { break }
            number += 1
            path = "\(stem)-\(number).yaml"
        }
        return path
    }
}

extension YAMLNode {
    fileprivate init(_ text: String) { self.init(line: 1, content: .scalar(text)) }

    fileprivate init(list: [String]) {
        self.init(line: 1, content: .sequence(list.map { YAMLNode($0) }))
    }

    fileprivate init(mapping: [(String, YAMLNode)]) {
        self.init(
            line: 1,
            content: .mapping(mapping.map { YAMLEntry(key: $0, line: 1, value: $1) })
        )
    }

    /// Removes a key of a mapping, and appends its new value.
    mutating func set(_ key: String, to value: YAMLNode?) {
        let added = value.map { [YAMLEntry(key: key, line: 1, value: $0)] } ?? []
        self.content = .mapping(self.entries.filter { $0.key != key } + added)
    }

    /// The node as YAML on one line.
    fileprivate var flowText: String {
        switch self.content {
        case .scalar(let text):
            if self.isNull { return text }
            // In a journey's body, quotes distinguish a string from a number.
            if !self.isQuoted, Double(text)?.isFinite == true { return text }
            let quoted = TextEscaper.quoteForYAML(text)
            return quoted == text && (self.isQuoted || text.lowercased() == "null")
                ? "\"\(text)\"" : quoted
        case .sequence(let items):
            return "[" + items.map(\.flowText).joined(separator: ", ") + "]"
        case .mapping(let entries):
            let pairs = entries.map { "\(YAMLNode($0.key).flowText): \($0.value.flowText)" }
            return "{" + pairs.joined(separator: ", ") + "}"
        }
    }
}
