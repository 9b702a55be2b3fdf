public import CommandKit
import Topology
import UserText
import YAML

/// Validates a demo file, and collects its errors.
struct DemoScriptReader: YAMLConfigReader {
    var script: DemoScript
    var errors: [TopologyDiagnostic] = []
    var hasMoreErrors = false
    var savedValues: [[String]: DemoScript.Request.SavedValue] = [:]
    var path: String { self.script.path }

    /// A version keeps its ancestors as one bit for each request.
    static let stepsMax = 60
    private static let defaultRegions = ["us-east-1", "eu-west-1", "ap-northeast-1"]

    fileprivate mutating func read(_ root: YAMLNode, as consistency: DemoScript.Consistency?) {
        let keys = ["title", "regions", "consistency", "tables", "setup", "steps"]
        guard let fields = self.readFields(root, of: "a demo", known: keys) else { return }
        self.script.title = self.readText(fields["title"], of: "title", max: 100) ?? "A demo"
        let own = self.parseScalar(
            fields["consistency"],
            of: "consistency",
            allowed: "eventual or strong"
        ) {
            ["eventual": DemoScript.Consistency.eventual, "strong": .strong][$0]
        }
        self.script.consistency = consistency ?? own ?? .eventual
        self.readRegions(fields["regions"])
        for key in ["tables", "steps"] where fields[key] == nil {
            self.reportError(line: root.line, "a demo needs \(key)")
        }
        for node in self.readList(fields["tables"], of: "tables", max: 4) { self.readTable(node) }
        guard self.errors.isEmpty else { return }
        for node in self.readList(fields["setup"], of: "setup", max: 20) {
            var request = DemoScript.Request(line: node.line)
            self.readStatement(node, into: &request)
            self.script.setup.append(request)
        }
        for node in self.readList(fields["steps"], of: "steps", max: Self.stepsMax) {
            if let action = self.readStep(node) { self.script.steps.append((node.line, action)) }
        }
        if self.script.consistency == .oneRegion { self.moveToFirstRegion() }
    }

    private mutating func moveToFirstRegion() {
        self.script.regions.removeSubrange(1...)
        for index in self.script.requests.indices { self.script.requests[index].region = 0 }
        self.script.steps.removeAll {
            guard case .fault(let fault) = $0.action else { return false }
            return fault.region > 0 || !fault.cutOff.isEmpty
        }
    }

    mutating func readList(_ node: YAMLNode?, of name: String, max: Int) -> [YAMLNode] {
        guard let node else { return [] }
        guard (1...max).contains(node.elements.count) else {
            self.reportError(line: node.line, "\(name) must be a list of 1 to \(max) entries")
            return []
        }
        return node.elements
    }

    mutating func readText(_ node: YAMLNode?, of name: String, max: Int) -> String? {
        self.parseScalar(node, of: name, allowed: "text of 1 to \(max) characters") {
            let text = $0.split(whereSeparator: \.isWhitespace).joined(separator: " ")
            return (1...max).contains(text.unicodeScalars.count) ? text : nil
        }
    }

    mutating func readRegion(_ node: YAMLNode?, of name: String) -> Int? {
        let regions = self.script.regions
        return self.parseScalar(node, of: name, allowed: regions.joined(separator: " or ")) {
            regions.firstIndex(of: $0)
        }
    }

    private static func isName(_ text: String, signs: String) -> Bool {
        (3...60).contains(text.utf8.count)
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || signs.contains($0)) }
    }

    private mutating func readRegions(_ node: YAMLNode?) {
        var regions = self.readList(node, of: "regions", max: 3).compactMap {
            self.parseScalar($0, of: "a region", allowed: "a name such as us-east-1") {
                Self.isName($0, signs: "-") ? $0 : nil
            }
        }
        if regions.isEmpty { regions = Self.defaultRegions.dropLast() }
        if self.script.consistency == .strong {
            regions += Self.defaultRegions.filter { !regions.contains($0) }.prefix(
                3 - regions.count
            )
        }
        self.script.regions = regions
        do throws(TopologyError) { _ = try self.makeTopology() } catch {
            for problem in error.diagnostics { self.reportError(line: node?.line, problem.message) }
        }
    }

    func makeTopology() throws(TopologyError) -> Topology {
        try Topology(yaml: Array(self.script.topology.utf8), path: "demo.yaml")
    }

    private mutating func readTable(_ node: YAMLNode) {
        let form = "write a table as {name: orders, key: id}, with an optional sort: day"
        guard node.text == nil else {
            let limit = "a demo reads no table file, and its tables have no indexes"
            return self.reportError(line: node.line, "\(limit); \(form)")
        }
        guard let fields = self.readFields(node, of: "a table", known: ["name", "key", "sort"])
        else { return }
        let taken = self.script.tables.map(\.name)
        let name = self.parseScalar(
            fields["name"],
            of: "name",
            allowed: "a new name of 3 to 60 letters, digits, - and _"
        ) {
            Self.isName($0, signs: "-_") && !taken.contains($0) ? $0 : nil
        }
        let keys = ["key", "sort"].compactMap { self.readKey(fields[$0], of: $0) }
        if fields["name"] == nil || fields["key"] == nil
            || Set(keys.map(\.name)).count < keys.count
        {
            self.reportError(line: node.line, form)
        }
        self.script.tables.append(.init(name: name ?? "", keys: keys))
    }

    /// Reads `id` or `id:N`, as an experiment does.
    private mutating func readKey(_ node: YAMLNode?, of field: String)
        -> (name: String, type: String)?
    {
        guard let text = self.readText(node, of: field, max: 60) else { return nil }
        let hasType = text.count > 2 && [":S", ":N"].contains(text.suffix(2))
        if !hasType, text.contains(":") {
            let advice = "write the \(field) as id for a string, or as id:N for a number"
            self.reportError(line: node?.line, advice)
        }
        return hasType ? (String(text.dropLast(2)), String(text.suffix(1))) : (text, "S")
    }
}

extension DemoScript {
    /// Reads a file's text; `consistency` replaces the file's own.
    public init(yaml: [UInt8], path: String, consistency: Consistency?) throws(UsageError) {
        var reader = DemoScriptReader(script: DemoScript(path: path))
        do throws(YAMLError) {
            let root = try YAMLParser.parseDocument(in: yaml)
            reader.read(root ?? YAMLNode(line: 1, content: .mapping([])), as: consistency)
        } catch {
            let hint = error.message.contains(";") ? "" : "; put any text with : or { in quotes"
            reader.reportError(line: error.line, error.message + hint)
        }
        guard reader.errors.isEmpty else {
            throw UsageError(
                TopologyError(diagnostics: reader.sortedErrors).description,
                hint: "For an example, run: atoll demo lost-update --copy example.yaml"
            )
        }
        self = reader.script
    }
}
