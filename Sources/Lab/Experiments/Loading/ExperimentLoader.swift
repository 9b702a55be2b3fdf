public import CommandKit
import Functions
public import Primitives
import TableTemplates
import Topology

/// Finds and reads an experiment or an FIS template, and returns its plan.
public struct ExperimentLoader {
    /// Replaces the file's program, unless it is empty.
    public var program: [String] = []
    /// Whether the caller will add a probe, which changes the default steps and expectations.
    public var hasProbe = false
    /// The region in which an FIS template starts.
    public var region: String?
    /// The regions of the running cluster that the experiment will use.
    public var clusterRegions: [String]?
    /// The values for the parameters of templates, which override the file's.
    public var templateParameters: [String: String] = [:]
    /// Files with tables to create, in addition to the experiment's.
    public var tables: [String] = []
    public var timeScale: TimeScale?
    public var waitsForProgram = false
    public var isImmediate = false
    public var keepsCredentials = false
    /// Whether `--all-orders` was given.
    public var isForTrials = false
    /// The values of `--set`.
    public var parameters: [String: String] = [:]
    /// The name or file of the scenario that replaces the steps.
    public var scenario: String?
    /// The values of `--expect`, on which the length of a scenario depends.
    public var expectations: [String] = []

    public init() {}

    var hasProgram: Bool { !self.program.isEmpty || self.hasProbe }

    /// Loads a file or a built-in experiment; nil selects the default experiment.
    ///
    /// The default experiment runs on the cluster of `atoll.yaml`, if there is such a file.
    public func loadPlan(named name: String?) throws(UsageError) -> ExperimentPlan {
        var scenario: FailureScenario?
        if let argument = self.scenario { scenario = try ScenarioCatalog.load(argument) }
        var plan: ExperimentPlan
        do { plan = try self.readPlan(named: name, for: scenario) } catch {
            throw UsageError(experiment: error)
        }
        try self.readFunctions(of: &plan)
        // The reader has checked the names if the file has parameters, a router or production.
        if plan.parameters.isEmpty, plan.router == nil, plan.production.rate == nil,
            self.parameters.keys.contains(where: { scenario?.accepts($0) != true })
        {
            throw UsageError(
                "--set needs an experiment file with parameters",
                hint: "For the parameters of a CloudFormation template, use --parameter."
            )
        }
        guard let scenario else { return plan }
        guard
            plan.traffic != nil || plan.hasProbe || self.hasProbe || !plan.services.isEmpty
                || self.clusterRegions != nil
        else {
            throw UsageError(
                "a scenario needs a workload",
                hint: "Add a program, a load or services to the experiment."
            )
        }
        // The default experiment suits a test suite, but a scenario stops its program.
        (plan.waitsForProgram, plan.healsAtLimit) = (self.waitsForProgram, false)
        if name == nil {
            (plan.name, plan.title, plan.expectations) = ("program", "The program", [])
        }
        try plan.overrideExpectations(self.expectations)
        try plan.apply(scenario, overrides: self.parameters)
        return plan
    }

    private func readPlan(named name: String?, for scenario: FailureScenario?) throws(TopologyError)
        -> ExperimentPlan
    {
        let sources = FilePlanSources(templateParameters: self.templateParameters)
        var plan: ExperimentPlan
        if let name {
            let files = ExperimentFiles.standard
            // An experiment's own name may contain `#`.
            let isWholeName = (try? files.resolvePath(of: name)) != nil
            let (file, id) = isWholeName ? (name, nil) : FilePlanSources.splitTemplateID(name)
            var path = try files.resolvePath(of: file)
            try ExperimentFiles.requireFile(path)
            if let id { path += "#" + id }
            if let found = try FISPlanLoader(options: self, sources: sources).loadPlan(at: path) {
                plan = found
            } else {
                let bytes = try ExperimentFiles.readFile(at: path)
                plan = try ExperimentReader.parsePlan(
                    bytes,
                    path: path,
                    time: self.timeScale,
                    parameters: self.parameters,
                    hasClients: self.hasProgram || self.clusterRegions != nil,
                    scenario: scenario,
                    isForTrials: self.isForTrials,
                    sources: sources
                )
            }
        } else {
            // A running cluster has its tables already.
            let usesProject = self.clusterRegions == nil && Files.exists(ProjectFile.fileName)
            let cluster =
                usesProject
                ? try self.readCluster(at: ProjectFile.fileName, for: scenario)
                : try ExperimentPlan.defaultCluster(sources: sources)
            plan = self.hasProbe ? cluster.withProbedOutage : cluster.withDefaultOutage
        }
        plan.topology = plan.topology.withTimeScale(self.timeScale)
        if !self.program.isEmpty { plan.traffic = .command(self.program) }
        plan.waitsForProgram = plan.waitsForProgram || self.waitsForProgram
        plan.templateParameters.merge(self.templateParameters) { $1 }
        plan.tables += self.tables.map { Files.absolutePath($0) }
        plan.isImmediate = self.isImmediate
        plan.keepsCredentials = self.keepsCredentials
        return plan
    }

    /// Reads the cluster, the tables and the setup of a file; ``readFunctions(of:)`` completes it.
    func readCluster(at path: String, for scenario: FailureScenario? = nil) throws(TopologyError)
        -> ExperimentPlan
    {
        var plan = try ExperimentReader.parsePlan(
            try ExperimentFiles.readFile(at: path),
            path: path,
            time: nil,
            parameters: self.parameters,
            scenario: scenario,
            isForCluster: true,
            sources: FilePlanSources(templateParameters: self.templateParameters)
        )
        plan.projectPath = path
        return plan
    }

    private static func findNoEchoValues(of plan: ExperimentPlan) -> [String] {
        let deployments = plan.functionServices.flatMap(\.deployments)
        let templates =
            plan.tables.map { ($0, plan.templateParameters) }
            + deployments.map { ($0.path, $0.parameters) }
        return templates.flatMap { TemplateParameters.findNoEchoValues(inFileAt: $0, given: $1) }
    }

    /// Reads the services' templates, which also define the tables if the experiment lists none.
    func readFunctions(of plan: inout ExperimentPlan) throws(UsageError) {
        for service in plan.services {
            var functions = try FunctionService(
                service,
                in: plan.directory,
                parameters: plan.templateParameters,
                overrides: self.templateParameters
            )
            functions?.ignoredSettings = plan.ignoredSettings
            if let functions { plan.functionServices.append(functions) }
        }
        defer {
            plan.nameDeployedTables()
            plan.disclosure.noEchoValues = Self.findNoEchoValues(of: plan)
            // The services of a project only supply its tables.
            if plan.projectPath != nil { (plan.services, plan.functionServices) = ([], []) }
        }
        guard plan.tables.count == self.tables.count, plan.tableSketches.isEmpty else { return }
        for file in plan.functionServices.compactMap(\.tableFile) where !plan.tables.contains(file)
        {
            plan.tables.append(file)
        }
    }
}
