import CommandKit
import ExperimentMetrics
import Primitives
import RunReports
import Services
import TableTemplates
public import Topology
import UserText
import YAML

/// Converts a YAML tree to an ``ExperimentPlan``, collecting all errors.
public struct ExperimentReader: YAMLConfigReader {
    static let keys = [
        "title", "regions", "topology", "consistency", "witness", "tables", "setup", "program",
        "load", "steps", "expect",
        "alarms", "dax", "time", "global-endpoint", "replication", "probe", "skip-unreadable",
        "add-replicas", "parameters", "services", "router", "after-start", "verify", "customers",
        "operator", "outside", "clock", "capacity",
        "template-parameters", "ignore", "scenarios",
    ]

    public let path: String
    public var errors: [TopologyDiagnostic] = []
    public var hasMoreErrors = false
    let sources: any PlanSources
    /// The parts of the application that steps can refer to.
    var serviceCopies: [String] = []
    var hasRouter = false
    var templateParameters: [String: String] = [:]
    /// The scenario that will replace the steps.
    var scenario: FailureScenario?
    /// Whether the journey's calls go straight to the copies, so that no router is needed.
    var isForTrials = false

    /// Parses an experiment; `time` overrides the file's time scale.
    ///
    /// The file may be empty only if `hasClients`: the command line supplies something to measure.
    ///
    /// - Throws: all of the file's errors together.
    static func parsePlan(
        _ bytes: [UInt8],
        path: String,
        time: TimeScale?,
        parameters overrides: [String: String] = [:],
        hasClients: Bool = false,
        scenario: FailureScenario? = nil,
        isForTrials: Bool = false,
        sources: any PlanSources
    )
        throws(TopologyError) -> ExperimentPlan
    {
        var reader = ExperimentReader(path: path, sources: sources)
        (reader.scenario, reader.isForTrials) = (scenario, isForTrials)
        var overrides = overrides
        let root = Self.applyingTTL(from: &overrides, to: try Self.parseYAML(bytes, path: path))
        guard hasClients || !root.isNull && root.content != .mapping([]) else {
            reader.reportError(
                line: nil,
                "the experiment is empty; add steps, and a program, a load or services"
            )
            throw TopologyError(diagnostics: reader.errors)
        }
        reader.checkTitle(root["title"], in: bytes)
        let parameters = reader.readParameters(root["parameters"], overrides: overrides)
        let expanded = reader.expandParameters(parameters, in: root)
        var plan = try reader.readPlan(expanded, timeScale: time)
        plan?.parameters = parameters
        plan?.disclosure.settingNames = Self.findSettingParameters(in: root)
        for entry in root["parameters"]?.entries ?? [] {
            plan?.disclosure.defaults[entry.key] = entry.value.text
        }
        guard let plan, reader.errors.isEmpty else {
            throw TopologyError(diagnostics: reader.sortedErrors)
        }
        return plan
    }

    static func parseYAML(_ bytes: [UInt8], path: String) throws(TopologyError) -> YAMLNode {
        do throws(YAMLError) {
            return try YAMLParser.parseDocument(in: bytes)
                ?? YAMLNode(line: 1, content: .mapping([]))
        } catch {
            let diagnostic = TopologyDiagnostic(
                path: path,
                line: error.line,
                column: error.column,
                message: Self.clarifiedYAMLError(error.message)
            )
            throw TopologyError(diagnostics: [diagnostic])
        }
    }

    // MARK: YAML's traps

    /// Replaces libyaml's obscure message for an unquoted value that contains a colon.
    private static func clarifiedYAMLError(_ message: String) -> String {
        guard message.contains("mapping values are not allowed") else { return message }
        return "a value contains \": \"; put the whole value in quotes"
    }

    /// Reports `title: Lose #1`, whose number YAML would drop as a comment.
    mutating func checkTitle(_ node: YAMLNode?, in bytes: [UInt8]) {
        let lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        guard let node, let title = node.text, !title.isEmpty,
            let line = lines.dropFirst(node.line - 1).first,
            let comment = line.firstRange(of: " #".utf8),
            line[..<comment.lowerBound].suffix(title.utf8.count).elementsEqual(title.utf8),
            line[comment.upperBound...].first.map("0123456789".utf8.contains) == true
        else { return }
        self.reportError(
            line: node.line,
            "\" #\" starts a comment and truncates the title; put the title in quotes, or add a "
                + "space after the #"
        )
    }

    // MARK: The plan

    /// Reads the plan; nil without a valid cluster, and usable only if there were no errors.
    private mutating func readPlan(_ root: YAMLNode, timeScale time: TimeScale?)
        throws(TopologyError)
        -> ExperimentPlan?
    {
        guard let fields = self.readFields(root, of: "the file", at: "", known: Self.keys) else {
            return nil
        }
        let name = Self.experimentName(forPath: self.path)
        guard let (cluster, text) = try self.readTopology(fields) else {
            return nil
        }
        let topology = cluster.withTimeScale(self.readTimeScale(fields["time"])).withTimeScale(time)
        var plan = ExperimentPlan(
            name: name,
            title: self.readString(fields["title"], of: "title", allowed: "a string") ?? name,
            directory: self.sources.workingDirectory(forExperimentAt: self.path),
            topology: topology,
            topologyText: text
        )
        self.readTables(fields["tables"], into: &plan)
        self.templateParameters =
            self.readVariables(
                fields["template-parameters"],
                of: "template-parameters",
                allowsAddresses: true
            )
        plan.templateParameters = self.templateParameters
        let settings = "a list of a template's settings, such as [Work.VpcConfig]"
        plan.ignoredSettings =
            self.readStringList(fields["ignore"], of: "ignore", allowed: settings).map(\.text)
        plan.skipsUnreadable = self.readBoolean(fields, key: "skip-unreadable")
        plan.replicaPolicy =
            self.readEnum(fields["add-replicas"], of: "add-replicas", as: ReplicaPolicy.self)
            ?? .auto
        plan.clock = self.readEnum(fields["clock"], of: "clock", as: RunReport.Clock.self) ?? .real
        plan.setup = self.readString(fields["setup"], of: "setup", allowed: "a command")
        self.readApplication(fields, into: &plan)
        plan.traffic = self.readTraffic(fields, topology: topology)
        plan.probe = self.readProbe(fields["probe"])
        let delay = self.readReplicationDelay(fields["replication"])
        plan.choose(.init(replication: delay, capacity: self.readCapacity(fields["capacity"])))
        self.readConsistency(fields, into: &plan)
        if self.scenario == nil { self.readAndCheckSteps(fields, into: &plan) }
        plan.alarms = self.readAlarms(fields["alarms"], regions: topology.regions.map(\.name))
        self.readExpectations(fields["expect"], into: &plan)
        self.readScenarioExpectations(fields["scenarios"], into: &plan)
        return plan
    }

    mutating func readAndCheckSteps(_ fields: YAMLFields, into plan: inout ExperimentPlan) {
        plan.steps = self.readSteps(fields["steps"], topology: plan.topology)
        self.checkFailovers(plan, line: fields["steps"]?.line)
        self.validateRegionLossSteps(plan, line: fields["steps"]?.line)
        self.checkGlobalEndpointUse(plan, fields: fields)
    }

    /// A list, or one for each kind of table: `{both: […], eventual: […], strong: […]}`.
    mutating func readExpectations(_ node: YAMLNode?, into plan: inout ExperimentPlan) {
        guard let node, case .mapping = node.content else {
            plan.expectations = self.readExpectationList(node, of: plan)
            return
        }
        let known = TableConsistencyMode.OptionValue.allCases.map(\.rawValue)
        guard let fields = self.readFields(node, of: "expect", known: known) else { return }
        plan.expectations = self.readExpectationList(fields["both"], of: plan)
        for kind in TableConsistencyMode.allCases {
            plan.expectationsByKind[kind] = self.readExpectationList(
                fields[kind.rawValue],
                of: plan
            )
        }
    }

    private mutating func readExpectationList(_ node: YAMLNode?, of plan: ExperimentPlan)
        -> [Expectation]
    {
        let allowed = "a list such as [rto < 20s, lost = 0]"
        return self.readStringList(node, of: "expect", allowed: allowed).compactMap { text, line in
            do throws(ExperimentSyntaxError) {
                return try ExpectationParser(plan).parse(text)
            } catch {
                self.reportError(line: line, error.message)
                return nil
            }
        }
    }

    static func experimentName(forPath path: String) -> String {
        let file = path.split(separator: "/").last.map(String.init) ?? path
        return file.split(separator: ".").first.map(String.init) ?? file
    }

    /// The texts of a list, with their lines; a single text is a list of one.
    mutating func readStringList(
        _ node: YAMLNode?,
        of name: String,
        allowed: String
    ) -> [(text: String, line: Int)] {
        guard let node else { return [] }
        let nodes = if case .sequence(let items) = node.content { items } else { [node] }
        guard nodes.count <= ExperimentLimits.listMax else {
            self.reportError(
                line: node.line,
                "\(name) has more than \(ExperimentLimits.listMax) lines"
            )
            return []
        }
        return nodes.compactMap { item in
            self.readString(item, of: name, allowed: allowed).map { ($0, item.line) }
        }
    }

    // MARK: The cluster

    /// Returns a topology of AWS regions with three nodes each and measured latencies.
    static func makeTopologyYAML(regions: [String]) -> [UInt8] {
        let list = regions.map { "\n  - " + TextEscaper.quoteForYAML($0) }.joined()
        return Array("regions:\(list)\nnetwork: {latency: aws}\n".utf8)
    }

    private mutating func readTopology(
        _ fields: YAMLFields
    ) throws(TopologyError) -> (Topology, [UInt8])? {
        if let regions = fields["regions"] {
            if let other = fields["topology"] {
                self.reportError(line: other.line, "use regions or topology, not both")
            }
            let errorCount = self.errors.count
            let allowed = "a list of region names; use topology for their settings"
            let names = self.readStringList(regions, of: "regions", allowed: allowed)
            if names.isEmpty, self.errors.count > errorCount { return nil }
            // Let the topology reader validate the regions.
            let text =
                Self.makeTopologyYAML(regions: names.map(\.text))
                + self.daxSettingsYAML(fields["dax"])
                + self.globalEndpointYAML(fields["global-endpoint"], regions: names.map(\.text))
            do throws(TopologyError) {
                return (try Topology(yaml: text, path: self.path, defaultName: "experiment"), text)
            } catch {
                for diagnostic in error.diagnostics {
                    self.reportError(line: regions.line, diagnostic.message)
                }
                return nil
            }
        }
        if let dax = fields["dax"] {
            self.reportError(
                line: dax.line,
                "dax requires regions; with topology, define caches in the topology file"
            )
        }
        if let node = fields["global-endpoint"] {
            self.reportError(
                line: node.line,
                "global-endpoint requires regions; with topology, define it in the topology file"
            )
        }
        let allowed = "a topology's name or file"
        let word = self.readString(fields["topology"], of: "topology", allowed: allowed)
        let source =
            if let word { try self.sources.topology(named: word, near: self.path) } else {
                try self.sources.defaultTopology()
            }
        return (source.topology, source.bytes)
    }

    /// The key `dax` as a line of a topology.
    private mutating func daxSettingsYAML(_ node: YAMLNode?) -> [UInt8] {
        let count = self.errors.count
        guard let dax = self.readDaxSettings(node, overriding: nil), self.errors.count == count
        else { return [] }
        let line =
            "dax: {nodes: \(dax.nodeCount), item-ttl: \(dax.itemLifetime)ns, "
            + "query-ttl: \(dax.pageLifetime)ns, memory: \(dax.bytesMax)B}\n"
        return Array(line.utf8)
    }

    // MARK: Traffic

    private mutating func readTraffic(
        _ fields: YAMLFields,
        topology: Topology
    ) -> ExperimentPlan.WorkloadSource? {
        let program = self.readString(fields["program"], of: "program", allowed: "a command")
        if let load = fields["load"] {
            if program != nil { self.reportError(line: load.line, "use program or load, not both") }
            return self.readLoadPlan(load, topology: topology).map { .load($0) }
        }
        return program.map { .program($0) }
    }

    private static let loadKeys = [
        "reads", "reading", "items", "keys", "writers", "triggers", "reconnects",
    ]

    private mutating func readLoadPlan(_ node: YAMLNode, topology: Topology) -> GeneratedLoadPlan? {
        let regions = topology.regions.map(\.name)
        guard let fields = self.readFields(node, of: "load", known: regions + Self.loadKeys) else {
            return nil
        }
        var load = GeneratedLoadPlan(rates: [])
        for entry in fields.entries where regions.contains(entry.key) {
            let allowed = "a request rate such as 200/s, at most \(ExperimentLimits.rateMax)/s"
            guard let text = self.readString(entry.value, of: entry.key, allowed: allowed) else {
                continue
            }
            let digits = text.prefix { !$0.isWhitespace && $0 != "/" }
            let unit = text[digits.endIndex...].filter { !$0.isWhitespace }
            let number = unit == "/s" ? Int(digits) : nil
            guard let number, (1...ExperimentLimits.rateMax).contains(number) else {
                self.reportError(
                    line: entry.line,
                    "\(entry.key) is \(Self.quoted(text)); expected \(allowed)"
                )
                continue
            }
            load.rates.append((entry.key, number))
        }
        load.reads = self.readPercent(fields["reads"], of: "reads") ?? load.reads
        load.reconnects = self.readPercent(fields["reconnects"], of: "reconnects") ?? 0
        load.readsStrongly =
            self.readEnum(fields["reading"], of: "reading", as: TableConsistencyMode.self)
            == .strong
        load.items =
            self.readEnum(fields["items"], of: "items", as: GeneratedLoadPlan.KeyDistribution.self)
            ?? .own
        load.triggers = self.readRegionList(fields["triggers"], of: "triggers", among: regions)
        self.readSharedItemSettings(fields, into: &load, among: regions)
        if load.rates.isEmpty {
            self.reportError(line: node.line, "load names no region; write {\(regions[0]): 200/s}")
        }
        return load
    }

    private mutating func readPercent(_ node: YAMLNode?, of key: String) -> Int? {
        let allowed = "a whole percentage such as 50%"
        guard let share = self.readString(node, of: key, allowed: allowed) else { return nil }
        guard let parts = try? UnitValueParser.parsePartsPerMillion(share),
            parts.isMultiple(of: 10_000)
        else {
            self.reportError(
                line: node?.line,
                "\(key) is \(Self.quoted(share)); expected \(allowed)"
            )
            return nil
        }
        return Int(parts / 10_000)
    }

    private mutating func readSharedItemSettings(
        _ fields: YAMLFields,
        into load: inout GeneratedLoadPlan,
        among regions: [String]
    ) {
        for word in ["keys", "writers"] where fields[word] != nil && load.items != .shared {
            self.reportError(line: fields[word]?.line, "\(word) requires items: shared")
        }
        load.keys = self.readInteger(fields["keys"], of: "keys", in: 1...ExperimentLimits.itemsMax)
        guard let writers = fields["writers"] else { return }
        load.writers = self.readRegionList(writers, of: "writers", among: regions)
    }

    private mutating func readRegionList(
        _ node: YAMLNode?,
        of key: String,
        among regions: [String]
    ) -> [String] {
        let names = self.readStringList(node, of: key, allowed: "a list of regions")
        return names.filter { self.checkRegion($0.text, among: regions, line: $0.line) }.map(\.text)
    }

    /// Returns whether a name is a region, and reports an error if not.
    mutating func checkRegion(_ name: String, among regions: [String], line: Int) -> Bool {
        if regions.contains(name) { return true }
        let error = ExperimentSyntaxError.unknownName(
            kind: "region",
            name,
            among: regions,
            heading: "regions are"
        )
        self.reportError(line: line, error.message)
        return false
    }
}
