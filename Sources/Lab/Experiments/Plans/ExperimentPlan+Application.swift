public import CommandKit
import ControlAPI
import FaultModel
import Functions
import Journeys
import Primitives
import ServiceRouting
import Services
import Topology
import YAML

extension ExperimentPlan {
    /// Resolves the targets of faults, including the copies of services.
    var faultTargets: FaultTargetResolver {
        FaultTargetResolver(self.topology, copies: self.services.flatMap(\.copyNames))
    }

    /// The services whose copies are expected to read or write items under their own names.
    var servicesThatUseTables: [String] {
        let workers = self.functionServices.filter { !$0.hasRoutes }.map(\.name)
        return self.services.filter { $0.provides.isEmpty && !workers.contains($0.name) }.map(
            \.name
        )
    }

    /// Whether requests can follow the measured period, so that the history must be cut.
    var outlastsMeasurement: Bool { !self.services.isEmpty || self.verify != nil }

    /// Sentences about the options of fault steps that do not reach the user's programs.
    var faultScopeNotes: [String] {
        let notes = self.steps.compactMap {
            $0.fault?.spec.scopeNote(in: self.topology, hasServices: !self.services.isEmpty)
        }
        return Set(notes).sorted()
    }

    /// The first setting that a simulation would ignore, if any.
    public var realOnlySetting: String? {
        [
            ("outside", !self.outside.isEmpty),
            ("services", !self.services.isEmpty), ("verify", self.verify != nil),
            ("--hold", self.isHeld), ("--keep", self.keepsCluster),
            ("a scenario", self.scenario != nil),
        ].first(where: \.1)?.0
    }

    /// Points a probe's path at the router, and rejects a workload that does not fit.
    public mutating func connectWorkloadToRouter() throws(UsageError) {
        guard self.router != nil else {
            guard self.probe?.needsRouter == true else { return }
            throw UsageError(
                "the probe has only a path, but the experiment has no router",
                hint: "Add router: {service: NAME}, or give a whole URL."
            )
        }
        self.probe = self.probe?.preferringRouter()
        if self.hasLoad {
            throw UsageError(
                "load calls DynamoDB directly, so the router would carry no calls",
                hint: "Replace it with a probe, or with a program that calls $ATOLL_SERVICE_URL."
            )
        }
        guard self.traffic == nil, self.probe == nil, self.journey == nil, !self.isHeld else {
            return
        }
        throw UsageError(
            "nothing calls the router",
            hint: "Add a journey, a probe or a program, or use --hold and call it yourself."
        )
    }
}

extension FaultTargetResolver {
    init(_ topology: Topology, copies: [String]) {
        self.init(topology)
        self.serviceCopies = copies
    }
}

extension ExperimentReader {
    /// Reads `services`, `outside`, `router`, `customers`, `operator`, `after-start` and `verify`.
    mutating func readApplication(_ fields: YAMLFields, into plan: inout ExperimentPlan) {
        let regions = plan.topology.regions.map(\.name)
        plan.services = self.readServices(fields["services"], regions: regions)
        plan.outside = self.readOutside(fields["outside"], of: plan)
        let routed = plan.services.first { $0.name == fields["router"]?["service"]?.text }
        plan.router = self.readRouter(fields["router"], regions: routed?.regions ?? regions)
        let candidates = plan.services.filter(\.provides.isEmpty)
        let hasImpliedRouter = self.isForTrials && fields["router"] == nil && candidates.count == 1
        if hasImpliedRouter { plan.router = RouterSettings(for: candidates[0].name) }
        for key in ["customers", "operator"]
        where fields[key] != nil && fields["router"] == nil && !hasImpliedRouter {
            self.reportError(line: fields[key]?.line, "\(key) needs a router; add router: SERVICE")
        }
        if let router = plan.router {
            self.checkServices(of: router, among: plan.services, line: fields["router"]?.line)
            let customers = self.readCustomers(fields["customers"], of: router, in: plan.topology)
            plan.router?.customers = customers
            let functions = plan.services.filter { $0.functions != nil }.map(\.name)
            plan.journey = self.readJourney(
                of: fields["customers"],
                locations: self.isForTrials ? 2 : customers.regions.count,
                reachesFunctions: {
                    router.services(reachedBy: $0).contains(where: functions.contains)
                }
            )
        }
        plan.failoverOperator = fields["operator"].flatMap { self.readOperator($0) }
        plan.afterStart =
            self.readString(fields["after-start"], of: "after-start", allowed: "a command")
        if let node = fields["after-start"], fields["services"] == nil {
            self.reportError(line: node.line, "after-start requires services; use setup instead")
        }
        plan.verify = fields["verify"].flatMap { self.readVerify($0) }
        self.serviceCopies = plan.services.flatMap(\.copyNames)
        self.hasRouter = fields["router"] != nil
    }

    private mutating func checkServices(
        of router: RouterSettings,
        among services: [ServiceSettings],
        line: Int?
    ) {
        let regions = services.first { $0.name == router.service }?.regions ?? []
        for name in [router.service] + router.pathServices {
            guard let service = services.first(where: { $0.name == name }) else {
                let hint = self.suggestionSuffix(
                    for: name,
                    among: services.map(\.name),
                    otherwise: "; add it to services"
                )
                self.reportError(line: line, "router: unknown service \(Self.quoted(name))\(hint)")
                continue
            }
            guard let missing = regions.first(where: { !service.regions.contains($0) }) else {
                continue
            }
            self.reportError(
                line: line,
                "router: DNS sends all paths to one region, so \(name) needs a copy in \(missing)"
            )
        }
    }

    private mutating func readVerify(_ node: YAMLNode) -> ExperimentPlan.VerifyCommand? {
        guard case .mapping = node.content else {
            return self.readString(node, of: "verify", allowed: "a command").map {
                .init(command: $0)
            }
        }
        let fields = self.readFields(node, of: "verify", known: ["command", "timeout"])
        if fields?["command"] == nil { self.reportError(line: node.line, "verify needs a command") }
        let command = self.readString(fields?["command"], of: "command", allowed: "a command")
        var verify = ExperimentPlan.VerifyCommand(command: command ?? "")
        verify.timeout =
            self.readDuration(fields?["timeout"], of: "timeout", max: ExperimentLimits.timeMax)
            ?? verify.timeout
        return verify
    }
}
