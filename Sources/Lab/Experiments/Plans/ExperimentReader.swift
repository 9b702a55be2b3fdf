import CommandKit
import ExperimentMetrics
import Overload
import Primitives
import RunReports
import ServiceRouting
import Services
import TableTemplates
public import Topology
import YAML

/// Converts a YAML tree to an ``ExperimentPlan``, collecting all errors.
public struct ExperimentReader: YAMLConfigReader {
    /// The keys that describe the cluster and its data, which `atoll up` and pytest also read.
    static let clusterKeys =
        [
            "topology", "tables", "setup", "consistency", "witness", "parameters",
            "template-parameters", "add-replicas", "skip-unreadable", "ignore",
        ] + Self.topologyKeys
    static let keys =
        [
            "title", "program", "load", "steps", "expect", "alarms", "probe", "services", "router",
            "after-start", "verify", "customers", "operator", "outside", "clock", "scenarios",
            "production",
        ] + Self.clusterKeys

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
    /// Whether only the cluster, its tables and its setup are read.
    var isForCluster = false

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
        isForCluster: Bool = false,
        sources: any PlanSources
    )
        throws(TopologyError) -> ExperimentPlan
    {
        var reader = ExperimentReader(path: path, sources: sources)
        (reader.scenario, reader.isForTrials) = (scenario, isForTrials)
        reader.isForCluster = isForCluster
        var overrides = overrides
        var root = try Self.parseYAML(bytes, path: path)
        let settings = Self.applySettings(from: &overrides, to: &root)
        guard hasClients || isForCluster || !root.isNull && root.content != .mapping([]) else {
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
        plan?.disclosure.settingNames = Self.findSettingParameters(in: root).union(settings)
        if Self.leavesNodesOpen(root) { plan?.openSettings.insert("nodes") }
        if root["customers"]?["rate"] == nil, root["parameters"]?["rate"] == nil {
            plan?.openSettings.insert("rate")
        }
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
        plan.setup = self.readString(fields["setup"], of: "setup", allowed: "a command")
        let delay = self.readReplicationDelay(fields["replication"])
        plan.choose(.init(replication: delay, capacity: self.readCapacity(fields["capacity"])))
        guard !self.isForCluster else {
            self.readTableSources(fields, into: &plan)
            return plan
        }
        plan.clock = self.readEnum(fields["clock"], of: "clock", as: RunReport.Clock.self)
        self.readApplication(fields, into: &plan)
        plan.traffic = self.readTraffic(fields, topology: topology)
        plan.probe = self.readProbe(fields["probe"])
        plan.production = self.readProduction(fields["production"])
        self.readConsistency(fields, into: &plan)
        if self.scenario == nil { self.readAndCheckSteps(fields, into: &plan) }
        plan.alarms = self.readAlarms(fields["alarms"], regions: topology.regions.map(\.name))
        self.readExpectations(fields["expect"], into: &plan)
        self.readScenarioExpectations(fields["scenarios"], into: &plan)
        return plan
    }

    /// Reads the services if their templates can define tables, and the consistency of the tables.
    private mutating func readTableSources(_ fields: YAMLFields, into plan: inout ExperimentPlan) {
        let services = fields["services"]
        if services?.entries.contains(where: { $0.value["template"] != nil }) == true {
            plan.services = self.readServices(services, regions: plan.topology.regions.map(\.name))
        }
        guard plan.definesTables || !plan.services.isEmpty else { return }
        self.readConsistency(fields, into: &plan)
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
        "reads", "reading", "items", "keys", "writers", "triggers", "reconnects", "retries",
        "retry-budget", "capacity", "shed",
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
        load.retries = self.readLoadRetries(fields["retries"])
        load.retryBudget = self.readRetryBudget(fields["retry-budget"])
        load.capacity = self.readCapacity(fields, regions: regions)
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
