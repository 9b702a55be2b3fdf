import CommandKit
import ExperimentMetrics
public import Primitives
public import Topology
import UserText
import YAML

/// Converts a YAML tree to an ``ExperimentPlan``, collecting all errors.
public struct PlanReader: YAMLConfigReader {
    static let keys = [
        "title", "regions", "topology", "consistency", "witness", "tables", "setup", "program",
        "load", "steps", "expect",
        "alarms", "dax", "time", "global-endpoint", "replication", "probe",
    ]

    public let path: String
    public var errors: [TopologyDiagnostic] = []
    public var hasMoreErrors = false

    init(path: String) { self.path = path }

    /// Parses an experiment; `time` overrides the file's time scale.
    ///
    /// - Throws: all of the file's errors together.
    public static func plan(_ bytes: [UInt8], path: String, time: TimeScale? = nil)
        throws(TopologyError) -> ExperimentPlan
    {
        var reader = PlanReader(path: path)
        let root: YAMLNode?
        do throws(YAMLError) {
            root = try YAMLParser.document(in: bytes)
        } catch {
            let diagnostic = TopologyDiagnostic(
                path: path,
                line: error.line,
                column: error.column,
                message: Self.clarifiedYAMLError(error.message)
            )
            throw TopologyError(diagnostics: [diagnostic])
        }
        reader.checkTitle(root?["title"], in: bytes)
        let plan = try reader.plan(root ?? YAMLNode(line: 1, content: .mapping([])), time)
        guard let plan, reader.errors.isEmpty else {
            throw TopologyError(diagnostics: reader.sortedErrors)
        }
        return plan
    }

    // MARK: YAML's traps

    /// Replaces libyaml's obscure message for an unquoted value that contains a colon.
    private static func clarifiedYAMLError(_ message: String) -> String {
        guard message.contains("mapping values are not allowed") else { return message }
        return "a value contains \": \"; put the whole value in quotes"
    }

    /// Reports `title: Lose #1`, whose number YAML would drop as a comment.
    private mutating func checkTitle(_ node: YAMLNode?, in bytes: [UInt8]) {
        let lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        guard let node, let title = node.text, !title.isEmpty,
            let line = lines.dropFirst(node.line - 1).first,
            let comment = line.firstRange(of: " #".utf8),
            line[..<comment.lowerBound].suffix(title.utf8.count).elementsEqual(title.utf8),
            line[comment.upperBound...].first.map("0123456789".utf8.contains) == true
        else { return }
        self.report(
            node.line,
            "\" #\" starts a comment and truncates the title; put the title in quotes, or add a "
                + "space after the #"
        )
    }

    // MARK: The plan

    /// Reads the plan; nil without a valid cluster, and usable only if there were no errors.
    private mutating func plan(_ root: YAMLNode, _ time: TimeScale?) throws(TopologyError)
        -> ExperimentPlan?
    {
        guard let fields = self.fields(root, of: "the file", at: "", known: Self.keys) else {
            return nil
        }
        let directory = Files.directory(of: self.path)
        let name = Self.name(of: self.path)
        guard let (cluster, text) = try self.cluster(fields, directory) else { return nil }
        let topology = cluster.scaled(by: self.timeScale(fields["time"])).scaled(by: time)
        var plan = ExperimentPlan(
            name: name,
            title: self.text(fields["title"], of: "title", allowed: "a string") ?? name,
            directory: BuiltInFiles.contains(self.path) ? Files.currentDirectory : directory,
            topology: topology,
            topologyText: text
        )
        plan.tables = self.texts(fields["tables"], of: "tables", allowed: "a list of files")
            .map(\.text)
        plan.setup = self.text(fields["setup"], of: "setup", allowed: "a command")
        plan.traffic = self.traffic(fields, topology)
        plan.probe = self.probe(fields["probe"])
        if let delay = self.replicationDelay(fields["replication"]) { plan.replicate(after: delay) }
        self.readConsistency(fields, into: &plan)
        plan.steps = self.steps(fields["steps"], topology)
        self.checkFailovers(plan, line: fields["steps"]?.line)
        self.checkLostRegions(plan, line: fields["steps"]?.line)
        self.checkRoutes(plan, fields)
        plan.alarms = self.alarms(fields["alarms"], regions: topology.regions.map(\.name))
        self.readExpectations(fields["expect"], into: &plan)
        return plan
    }

    /// A list, or one for each kind of table: `{both: […], eventual: […], strong: […]}`.
    private mutating func readExpectations(_ node: YAMLNode?, into plan: inout ExperimentPlan) {
        guard let node, case .mapping = node.content else {
            plan.expectations = self.expectations(node, of: plan)
            return
        }
        let known = Consistency.Choice.allCases.map(\.rawValue)
        guard let fields = self.fields(node, of: "expect", known: known) else { return }
        plan.expectations = self.expectations(fields["both"], of: plan)
        for kind in Consistency.allCases {
            plan.expectationsByKind[kind] = self.expectations(fields[kind.rawValue], of: plan)
        }
    }

    private mutating func expectations(_ node: YAMLNode?, of plan: ExperimentPlan) -> [Expectation]
    {
        let allowed = "a list such as [rto < 20s, lost = 0]"
        return self.texts(node, of: "expect", allowed: allowed).compactMap { text, line in
            do throws(LineError) {
                return try ExpectationReader(plan).read(text)
            } catch {
                self.report(line, error.message)
                return nil
            }
        }
    }

    static func name(of path: String) -> String {
        let file = path.split(separator: "/").last.map(String.init) ?? path
        return file.split(separator: ".").first.map(String.init) ?? file
    }

    /// The texts of a list, with their lines; a single text is a list of one.
    private mutating func texts(
        _ node: YAMLNode?,
        of name: String,
        allowed: String
    ) -> [(text: String, line: Int)] {
        guard let node else { return [] }
        let nodes = if case .sequence(let items) = node.content { items } else { [node] }
        guard nodes.count <= PlanLimits.listMax else {
            self.report(node.line, "\(name) has more than \(PlanLimits.listMax) lines")
            return []
        }
        return nodes.compactMap { item in
            self.text(item, of: name, allowed: allowed).map { ($0, item.line) }
        }
    }

    // MARK: The cluster

    /// Returns a topology of AWS regions with three nodes each and measured latencies.
    static func topology(of regions: [String]) -> [UInt8] {
        let list = regions.map { "\n  - \($0)" }.joined()
        return Array("regions:\(list)\nnetwork: {latency: aws}\n".utf8)
    }

    private mutating func cluster(
        _ fields: YAMLFields,
        _ directory: String
    ) throws(TopologyError) -> (Topology, [UInt8])? {
        if let regions = fields["regions"] {
            if let other = fields["topology"] {
                self.report(other.line, "use regions or topology, not both")
            }
            let names = self.texts(regions, of: "regions", allowed: "a list of regions")
            // Let the topology reader validate the regions.
            let text =
                Self.topology(of: names.map(\.text)) + self.cacheLine(fields["dax"])
                + self.routingLine(fields["global-endpoint"], names.map(\.text))
            do throws(TopologyError) {
                return (try Topology(yaml: text, path: self.path, defaultName: "experiment"), text)
            } catch {
                for diagnostic in error.diagnostics { self.report(regions.line, diagnostic.message) }
                return nil
            }
        }
        if let dax = fields["dax"] {
            self.report(
                dax.line,
                "dax requires regions; with topology, define caches in the topology file"
            )
        }
        if let node = fields["global-endpoint"] {
            self.report(
                node.line,
                "global-endpoint requires regions; with topology, define it in the topology file"
            )
        }
        let allowed = "a topology's name or file"
        let word = self.text(fields["topology"], of: "topology", allowed: allowed)
        let near = word.map { directory + "/" + $0 }.flatMap { Files.exists($0) ? $0 : nil }
        let source = try TopologySource(nameOrPath: near ?? word ?? StartCommand.defaultTopology)
        return (source.topology, source.bytes)
    }

    /// The key `dax` as a line of a topology.
    private mutating func cacheLine(_ node: YAMLNode?) -> [UInt8] {
        let count = self.errors.count
        guard let dax = self.dax(node, over: nil), self.errors.count == count else { return [] }
        let line =
            "dax: {nodes: \(dax.nodeCount), item-ttl: \(dax.itemLifetime)ns, "
            + "query-ttl: \(dax.pageLifetime)ns, memory: \(dax.bytesMax)B}\n"
        return Array(line.utf8)
    }

    // MARK: Traffic

    private mutating func traffic(
        _ fields: YAMLFields,
        _ topology: Topology
    ) -> ExperimentPlan.Traffic? {
        let program = self.text(fields["program"], of: "program", allowed: "a command")
        if let load = fields["load"] {
            if program != nil { self.report(load.line, "use program or load, not both") }
            return self.load(load, topology).map { .load($0) }
        }
        return program.map { .program($0) }
    }

    private static let loadKeys = [
        "reads", "reading", "items", "keys", "writers", "triggers", "reconnects",
    ]

    private mutating func load(_ node: YAMLNode, _ topology: Topology) -> LoadPlan? {
        let regions = topology.regions.map(\.name)
        guard let fields = self.fields(node, of: "load", known: regions + Self.loadKeys) else {
            return nil
        }
        var load = LoadPlan(rates: [])
        for entry in fields.entries where regions.contains(entry.key) {
            let allowed = "a request rate such as 200/s, at most \(PlanLimits.rateMax)/s"
            guard let text = self.text(entry.value, of: entry.key, allowed: allowed) else {
                continue
            }
            let digits = text.prefix { !$0.isWhitespace && $0 != "/" }
            let unit = text[digits.endIndex...].filter { !$0.isWhitespace }
            let number = unit == "/s" ? Int(digits) : nil
            guard let number, (1...PlanLimits.rateMax).contains(number) else {
                self.report(
                    entry.line,
                    "\(entry.key) is \(Self.quoted(text)); expected \(allowed)"
                )
                continue
            }
            load.rates.append((entry.key, number))
        }
        load.reads = self.percent(fields["reads"], of: "reads") ?? load.reads
        load.reconnects = self.percent(fields["reconnects"], of: "reconnects") ?? 0
        load.readsStrongly =
            self.choice(fields["reading"], of: "reading", Consistency.self) == .strong
        load.items = self.choice(fields["items"], of: "items", LoadPlan.KeyDistribution.self) ?? .own
        load.triggers = self.regions(fields["triggers"], of: "triggers", among: regions)
        self.readSharing(fields, into: &load, among: regions)
        if load.rates.isEmpty {
            self.report(node.line, "load names no region; write {\(regions[0]): 200/s}")
        }
        return load
    }

    private mutating func percent(_ node: YAMLNode?, of key: String) -> Int? {
        let allowed = "a whole percentage such as 50%"
        guard let share = self.text(node, of: key, allowed: allowed) else { return nil }
        guard let parts = try? Quantity.partsPerMillion(share), parts.isMultiple(of: 10_000) else {
            self.report(node?.line, "\(key) is \(Self.quoted(share)); expected \(allowed)")
            return nil
        }
        return Int(parts / 10_000)
    }

    private mutating func readSharing(
        _ fields: YAMLFields,
        into load: inout LoadPlan,
        among regions: [String]
    ) {
        for word in ["keys", "writers"] where fields[word] != nil && load.items != .shared {
            self.report(fields[word]?.line, "\(word) requires items: shared")
        }
        load.keys = self.integer(fields["keys"], of: "keys", in: 1...PlanLimits.itemsMax)
        guard let writers = fields["writers"] else { return }
        load.writers = self.regions(writers, of: "writers", among: regions)
    }

    private mutating func regions(
        _ node: YAMLNode?,
        of key: String,
        among regions: [String]
    ) -> [String] {
        let names = self.texts(node, of: key, allowed: "a list of regions")
        return names.filter { self.checkRegion($0.text, among: regions, line: $0.line) }.map(\.text)
    }

    /// Returns whether a name is a region, and reports an error if not.
    mutating func checkRegion(_ name: String, among regions: [String], line: Int) -> Bool {
        if regions.contains(name) { return true }
        let error = LineError.unknown("region", name, among: regions, heading: "regions are")
        self.report(line, error.message)
        return false
    }
}
