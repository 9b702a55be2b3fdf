public import CommandKit
import JSON
import Placement
import Primitives
import Topology
import UserText
import YAML

/// Validates a demo file, and collects its errors.
struct DemoScriptReader: YAMLConfigReader {
    var script: DemoScript
    var errors: [TopologyDiagnostic] = []
    var hasMoreErrors: Bool = false
    var savedValues: [[String]: DemoScript.Request.SavedValue] = [:]
    /// The parts of the file that only a simulation can play, and those that it cannot.
    var simulatedParts: [(line: Int, name: String)] = []
    var realParts: [(line: Int, name: String)] = []
    var path: String { self.script.path }

    /// A handout has a page for each step.
    static let stepsMax: Int = 200
    /// A version keeps its ancestors as one bit for each request.
    static let requestsMax: Int = 60
    static let tablesMax: Int = 4
    static let defaultRegions: [String] = ["us-east-1", "eu-west-1", "ap-northeast-1"]
    private static let keys: [String] =
        ["title", "summary", "regions", "nodes", "consistency", "ring-points", "seed"]
        + DemoTopology.keys + ["tables", "setup", "steps", "next"]

    fileprivate mutating func read(_ root: YAMLNode, as consistency: DemoScript.Consistency?) {
        guard let fields = self.readFields(root, of: "a demo", known: Self.keys) else { return }
        self.script.title = self.readText(fields["title"], of: "title", max: 100) ?? "A demo"
        self.script.summary = self.readText(fields["summary"], of: "summary", max: 200) ?? ""
        self.script.next = self.readPairs(fields["next"], of: "next")
        let own = self.readConsistency(fields["consistency"])
        self.script.consistency = consistency ?? own ?? .eventual
        self.readCluster(fields)
        let hasLoad = fields["steps"]?.elements.contains { $0["load"] != nil } == true
        for key in (hasLoad ? [] : ["tables"]) + ["steps"] where fields[key] == nil {
            self.reportError(line: root.line, "a demo needs \(key)")
        }
        for node in self.readList(fields["tables"], of: "tables", max: Self.tablesMax) {
            self.readTable(node)
        }
        guard self.errors.isEmpty else { return }
        if hasLoad { self.addLoadTable() }
        for node in self.readList(fields["setup"], of: "setup", max: 20) {
            var request = DemoScript.Request(line: node.line)
            self.readStatement(node, into: &request)
            self.script.setup.append(request)
        }
        for node in self.readList(fields["steps"], of: "steps", max: Self.stepsMax) {
            if let step = self.readStep(node) { self.script.steps.append(step) }
        }
        self.chooseCluster()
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

    /// Makes the file play in simulation if any part needs that, and then refuses the other parts.
    private mutating func chooseCluster() {
        guard let reason = self.simulatedParts.first else { return }
        self.script.seed = self.script.seed ?? 1
        // A play can start load at any time, and its past must not change when it does.
        self.addLoadTable()
        for (line, name) in self.realParts {
            self.reportError(
                line: line,
                "a simulation has no \(name), and \(reason.name) makes this file play in simulation"
            )
        }
    }

    // MARK: Values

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

    mutating func readPairs(_ node: YAMLNode?, of name: String) -> [(String, String)] {
        let entries = node.flatMap { self.readEntries($0, of: name, under: " under \(name)") }
        return (entries ?? []).map {
            ($0.key, self.readString($0.value, of: name, allowed: "a word or a number") ?? "")
        }
    }

    /// Reads one of some names, and returns its index.
    mutating func readChoice(_ node: YAMLNode?, of name: String, among names: [String]) -> Int? {
        self.parseScalar(node, of: name, allowed: names.joined(separator: " or ")) {
            names.firstIndex(of: $0)
        }
    }

    mutating func readRegion(_ node: YAMLNode?, of name: String) -> Int? {
        self.readChoice(node, of: name, among: self.script.regions)
    }

    mutating func readConsistency(_ node: YAMLNode?) -> DemoScript.Consistency? {
        self.readChoice(node, of: "consistency", among: ["eventual", "strong"]).map {
            [.eventual, .strong][$0]
        }
    }

    static func isName(_ text: String, signs: String) -> Bool {
        (3...60).contains(text.utf8.count)
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || signs.contains($0)) }
    }

    // MARK: The cluster

    private mutating func readCluster(_ fields: YAMLFields) {
        self.readRegions(fields["regions"])
        self.script.cluster.nodes =
            self.readInteger(fields["nodes"], of: "nodes", in: 1...DemoTopology.nodesMax) ?? 1
        self.script.cluster.ringPoints = self.readInteger(
            fields["ring-points"],
            of: "ring-points",
            in: 1...PlacementLimits.tokensPerNode
        )
        self.script.seed = self.readInteger(fields["seed"], of: "seed", in: 0...Int.max)
            .map(UInt64.init)
        for entry in fields.entries {
            if ["seed", "ring-points"].contains(entry.key) {
                self.simulatedParts.append((entry.line, entry.key))
            }
            guard DemoTopology.keys.contains(entry.key) else { continue }
            self.script.cluster.settings.append((entry.key, JSONValue(entry.value), entry.line))
            if !DemoTopology.simulatedKeys.contains(entry.key) {
                self.realParts.append((entry.line, entry.key))
            }
        }
        do throws(TopologyError) { _ = try self.script.makeTopology() } catch {
            let lines = self.script.cluster.settings.map(\.line)
            for problem in error.diagnostics {
                let own = problem.line.flatMap { lines.dropFirst($0 - 1).first }
                self.reportError(line: own ?? fields["regions"]?.line, problem.message)
            }
        }
    }

    private mutating func readRegions(_ node: YAMLNode?) {
        var regions = self.readList(node, of: "regions", max: DemoTopology.regionsMax).compactMap {
            self.parseScalar($0, of: "a region", allowed: "a name such as us-east-1") {
                Self.isName($0, signs: "-") ? $0 : nil
            }
        }
        if regions.isEmpty { regions = Self.defaultRegions.dropLast() }
        if self.script.consistency == .strong {
            if regions.count > 3 { self.reportError(line: node?.line, Self.threeRegionsRule) }
            let missing = max(0, 3 - regions.count)
            regions += Self.defaultRegions.filter { !regions.contains($0) }.prefix(missing)
        }
        self.script.regions = regions
    }

    static let threeRegionsRule: String = "a strongly consistent table needs exactly three regions"
}

extension DemoScript {
    /// Reads a file's text; `consistency` replaces the file's own.
    public init(yaml: [UInt8], path: String, consistency: Consistency? = nil) throws(UsageError) {
        try self.init(try Self.parseDocument(yaml, path: path), path: path, as: consistency)
    }

    /// `simulatedBy` names a reason outside the file for which it plays in simulation.
    init(
        _ root: YAMLNode,
        path: String,
        as consistency: Consistency? = nil,
        simulatedBy reason: String? = nil
    ) throws(UsageError) {
        var reader = DemoScriptReader(script: DemoScript(path: path))
        if let reason { reader.simulatedParts = [(root.line, reason)] }
        reader.read(root, as: consistency)
        guard reader.errors.isEmpty else { throw Self.makeError(reader.sortedErrors) }
        self = reader.script
    }

    static func parseDocument(_ yaml: [UInt8], path: String) throws(UsageError) -> YAMLNode {
        do throws(YAMLError) {
            return try YAMLParser.parseDocument(in: yaml)
                ?? YAMLNode(line: 1, content: .mapping([]))
        } catch {
            let hint = error.message.contains(";") ? "" : "; put any text with : or { in quotes"
            var reader = DemoScriptReader(script: DemoScript(path: path))
            reader.reportError(line: error.line, error.message + hint)
            throw self.makeError(reader.errors)
        }
    }

    private static func makeError(_ diagnostics: [TopologyDiagnostic]) -> UsageError {
        UsageError(
            TopologyError(diagnostics: diagnostics).description,
            hint: "For an example, run: atoll demo lost-update --copy example.yaml"
        )
    }

    /// Returns the cluster, with room for `extraNodes` more nodes in each region.
    func makeTopology(extraNodes: Int = 0) throws(TopologyError) -> Topology {
        let text = self.cluster.yaml(regions: self.regions, extraNodes: extraNodes)
        return try Topology(yaml: Array(text.utf8), path: "demo.yaml")
    }
}
