public import CommandKit
public import ControlAPI
import EventLoop
public import LabKit
import OperatingSystem
import Primitives
import RunReports
public import ServiceRouting
public import Topology

/// The copies of an experiment's services and their router, following the faults of a cluster.
@MainLoop public final class RunningApplication {
    /// The router, once it has started.
    public private(set) var router: ServiceRouter?
    /// More variables for the copies that start afterwards, by name and then by region.
    public var regionalVariables: [String: [String: String]] = [:]
    /// Notified whenever a copy changes its state.
    public let copyChanges: ChangeNotifier
    private let cluster: TestClusterHandle
    private let registration: ApplicationRegistration
    private let log: (String) -> Void
    private let network: CopyNetwork
    private var copies: [ServiceCopy] = []
    private var reservations: [PortReservation] = []
    private var routerSettings: RouterSettings?
    private var desired = ApplicationDesiredState()
    private var isPaused = false
    private var isStopped = false
    private var loop: EventLoop { self.cluster.loop }

    private static let stopGrace: Nanoseconds = .seconds(3)
    /// The number of exits after which a copy with `restart` has failed to start.
    private static let startAttemptsMax = 3

    public init(cluster: TestClusterHandle, log: @escaping (String) -> Void) {
        (self.cluster, self.log) = (cluster, log)
        self.copyChanges = ChangeNotifier(on: cluster.loop)
        self.network = CopyNetwork(on: cluster.loop)
        self.registration = ApplicationRegistration(cluster)
    }

    /// The reason that the copies may have missed a fault or lost their endpoints, if any.
    public var problem: String? { self.registration.problem }

    /// Describes a call that bypassed the network between the regions, if one was seen.
    public var directCall: String? { self.network.directCalls.min() }

    public var outcomes: [ServiceCopyOutcome] {
        self.copies.map {
            var outcome = $0.outcome
            outcome.lastOutput = $0.process?.lastOutput ?? ""
            return outcome
        }
    }

    /// The URLs of the router and of each copy, for commands outside the regions.
    public var variables: [String: String] {
        var variables: [String: String] = [:]
        for (location, port) in self.router?.locations ?? [] {
            variables[VariableText.urlName("service", location)] = "http://127.0.0.1:\(port)"
        }
        for copy in self.copies {
            variables[VariableText.urlName(copy.outcome.service, copy.outcome.region)] = copy.url
        }
        variables[VariableText.urlName("service")] = self.router?.url
        return variables
    }

    /// Returns the variables that point SDKs at the services which emulate AWS in a region.
    public func providerVariables(in region: String) -> [String: String] {
        var variables: [String: String] = [:]
        for copy in self.copies where copy.outcome.region == region {
            for name in copy.settings.provides {
                for other in AWSServiceNames.variables(for: name) where variables[other] == nil {
                    variables[other] = copy.url
                }
                variables[VariableText.endpointName(of: name)] = copy.url
            }
        }
        return variables
    }

    /// Whether a copy is ready, and neither frozen nor killed.
    public func isRunning(_ service: String, in region: String) -> Bool {
        self.copies.contains {
            $0.settings.name == service && $0.outcome.region == region && $0.state == .running
        }
    }

    /// Lets a lost region's emulators respond, so that their contents can be read before the stop.
    public func thawProviders(in region: String) {
        for copy in self.copies
        where copy.outcome.region == region && !copy.settings.provides.isEmpty {
            copy.process?.signal(SIGCONT)
        }
    }

    /// Returns the port of an endpoint whose requests the history records as `name@region`.
    public func openEndpoint(
        for name: String,
        in region: String,
        role: GatewayAPI.CallerRole? = nil
    ) async throws(ClusterError)
        -> UInt16
    {
        try await self.registration.openEndpoint(for: name, in: region, role: role)
    }

    /// The messages with which the roles of endpoints denied requests, by the endpoints' names.
    public var denials: [String: [String]] { self.registration.denials }

    // MARK: Starting

    /// Gives each copy its port and its log, without starting it.
    public func addCopies(
        of services: [ServiceSettings],
        router: RouterSettings?,
        logDirectory: String
    ) throws(ClusterError) {
        self.routerSettings = router
        let fixed = services.flatMap(\.fixedPorts.values) + [router?.port].compactMap { $0 }
        var ports = ServicePorts(loop: self.loop, taken: Set(fixed))
        defer { self.reservations = ports.reservations }
        try ports.requireFree(router?.port, for: "the router")
        // Other services may call an emulated AWS service while they start.
        for service in services.filter({ !$0.provides.isEmpty })
            + services.filter(\.provides.isEmpty)
        {
            for (region, name) in zip(service.regions, service.copyNames) {
                guard self.cluster.state.regions.contains(where: { $0.name == region }) else {
                    throw ClusterError(
                        "cannot start \(name): \(self.cluster.state.name) has no such region",
                        hint: "Omit --cluster, or give the experiment the cluster's regions."
                    )
                }
                try ports.requireFree(service.fixedPorts[region], for: name)
                let port =
                    if let fixed = service.fixedPorts[region] { fixed } else {
                        try ports.takeFreePort()
                    }
                var settings = service
                for name in service.extraPorts {
                    settings.environment[name] = "\(try ports.takeFreePort())"
                }
                let outcome = ServiceCopyOutcome(
                    service: service.name,
                    region: region,
                    port: port,
                    mayExit: service.restartsOnExit,
                    logPath: "\(logDirectory)/\(name).log"
                )
                let copy = ServiceCopy(settings, outcome: outcome, log: self.log, on: self.loop)
                copy.onStateChange = { [copyChanges] in copyChanges.notify() }
                self.copies.append(copy)
            }
        }
    }

    /// Starts the copies one after another, so that the first region wins any election.
    ///
    /// `prepare` may add variables, and returns the command of a copy whose settings have none.
    public func startCopies(
        in directory: String,
        environment: (ServiceSettings) -> ClientEnvironment,
        prepare: (ServiceCopyOutcome, inout ClientEnvironment) async throws(ClusterError) ->
            String?,
        isInterrupted: () -> Bool
    ) async throws(ClusterError) {
        try self.network.connect(self.copies)
        try await self.registration.register(
            status: { self.status },
            apply: {
                self.desired = $0
                await self.applyDesiredState()
            }
        )
        for copy in self.copies where !isInterrupted() {
            let (name, settings) = (copy.outcome.name, copy.settings)
            let folder = try settings.resolveDirectory(in: directory)
            let endpoint = try await self.openEndpoint(for: settings.name, in: copy.outcome.region)
            let base = environment(settings)
            var variables = try self.environment(of: copy, from: base, endpoint: endpoint)
            let mustListen =
                settings.name == self.routerSettings?.service || !settings.fixedPorts.isEmpty
                || self.routerSettings?.pathServices.contains(settings.name) == true
                || settings.healthPath != nil || settings.readyPath != nil
                || settings.functions != nil || !settings.provides.isEmpty
            self.log("starting \(name)" + (mustListen ? "  \(copy.url)" : ""))
            let command = try await prepare(copy.outcome, &variables) ?? settings.command
            copy.start(
                ServiceCopy.Launch(
                    command: command,
                    directory: folder,
                    environment: variables,
                    mustListen: mustListen
                )
            )
            try await self.awaitFirstStart(of: copy, isInterrupted: isInterrupted)
        }
    }

    private func environment(of copy: ServiceCopy, from base: ClientEnvironment, endpoint: UInt16)
        throws(ClusterError) -> ClientEnvironment
    {
        let region = copy.outcome.region
        var variables = [
            "PORT": "\(copy.outcome.port)", "AWS_REGION": region, "AWS_DEFAULT_REGION": region,
        ]
        let gateway = "://127.0.0.1:\(self.cluster.state.gatewayPort)"
        for line in base.lines where line.hasPrefix("AWS_ENDPOINT_URL") && line.hasSuffix(gateway) {
            let name = String(line.prefix { $0 != "=" })
            variables[name] = base[name].map {
                "\($0.dropLast(gateway.count))://127.0.0.1:\(endpoint)"
            }
        }
        variables.merge(self.providerVariables(in: region)) { $1 }
        // The ARNs that a template builds must name the emulator's resources.
        let hasTemplates = self.copies.contains {
            if case .template = $0.settings.functions?.source { true } else { false }
        }
        if hasTemplates, !copy.settings.provides.isEmpty {
            variables["MOTO_ACCOUNT_ID"] = EmulatedAccount.id
        }
        variables.merge(self.regionalVariables.compactMapValues { $0[region] }) { $1 }
        for other in self.copies where other.outcome.region == region {
            variables[VariableText.urlName(other.outcome.service)] = other.url
        }
        for other in self.copies {
            let name = VariableText.urlName(other.outcome.service, other.outcome.region)
            variables[name] = self.network.url(of: other, from: region)
        }
        let own = copy.settings.environment
        for name in copy.settings.extraPorts { variables[name] = own[name] }
        // The addresses that commands use would bypass the faults.
        let result = self.variables.keys.reduce(base) { $0.removingVariable($1) }.merging(variables)
        let (values, unset) = try VariableText.expandAll(own) { result[$0] }
        for name in unset where region == copy.settings.regions.first {
            self.log(
                "! the env of \(copy.settings.name) keeps the text ${\(name)}: "
                    + "no such variable is set"
            )
        }
        return result.merging(values)
    }

    private func awaitFirstStart(of copy: ServiceCopy, isInterrupted: () -> Bool)
        async throws(ClusterError)
    {
        var failed: ServiceCopy?
        let isInTime = await self.loop.wait(atMost: copy.settings.startTimeout) {
            failed = self.copies.first {
                $0.state == .exited
                    && (!$0.settings.restartsOnExit || $0.process?.couldNotRun != false
                        || $0 === copy && $0.outcome.exitCount >= Self.startAttemptsMax)
            }
            return failed != nil || copy.state == .running || isInterrupted()
        }
        if let failed {
            let advice =
                failed.process?.status == 0 ? "A service must stay in the foreground. " : ""
            throw ClusterError(
                "\(failed.outcome.name) did not start: \(failed.unreadyReason)",
                hint: advice + (failed.process?.outputExcerpt ?? "")
            )
        }
        guard !isInTime else { return }
        throw ClusterError(copy.timeoutMessage, hint: copy.process?.outputExcerpt ?? "")
    }

    /// Starts the router, if there is one, and waits until it knows which copies are unhealthy.
    public func startRouter(in topology: Topology, isInterrupted: () -> Bool)
        async throws(ClusterError)
    {
        guard let settings = self.routerSettings, !isInterrupted() else { return }
        let copies = self.routedCopies
        let router = try ServiceRouter(
            settings,
            topology: topology,
            ports: self.copies.reduce(into: [:]) {
                $0[$1.outcome.region, default: [:]][$1.outcome.service] = $1.outcome.port
            },
            healthPath: copies.first?.settings.healthPath,
            on: self.loop
        )
        try router.start()
        self.router = router
        self.network.recordCalls(in: router)
        self.log("router  \(router.url)")
        await self.registration.awaitSync()
        await self.awaitRouter(isInterrupted: isInterrupted) { router, healthy in
            !settings.hasChecks
                || router.status.regions.allSatisfy { $0.healthy == healthy.contains($0.region) }
        }
    }

    // MARK: Waiting

    /// Waits for evacuations and for restarted copies; returns why a copy is not ready, if any.
    public func awaitReady(isInterrupted: () -> Bool) async -> String? {
        await self.registration.awaitSync()
        for copy in self.copies where copy.isComingUp {
            self.log("waiting for \(copy.outcome.name) to start")
            let isInTime = await self.loop.wait(atMost: copy.settings.startTimeout) {
                !copy.isComingUp || isInterrupted()
            }
            if !isInTime { return "after the heal, " + copy.timeoutMessage }
        }
        guard !self.desired.routingOff.isEmpty else { return nil }
        await self.awaitRouter(isInterrupted: isInterrupted) { router, _ in
            !router.targets.contains(where: self.desired.routingOff.contains)
        }
        return nil
    }

    /// Waits until the router sends calls to a healthy copy, for at most one failover.
    public func awaitHealthyRoute(isInterrupted: () -> Bool) async {
        await self.awaitRouter(isInterrupted: isInterrupted) { router, healthy in
            healthy.isEmpty || router.targets.allSatisfy(healthy.contains)
        }
    }

    private var routedCopies: [ServiceCopy] {
        self.copies.filter { $0.settings.name == self.routerSettings?.service }
    }

    private func awaitRouter(
        isInterrupted: () -> Bool,
        until isMet: (ServiceRouter, _ healthyRegions: [String]) -> Bool
    ) async {
        guard let router = self.router, let settings = self.routerSettings else { return }
        let deadline = self.loop.now + settings.switchTime
        var hasLogged = false
        while self.loop.now < deadline, !isInterrupted() {
            var healthy: [String] = []
            let cutOff = self.desired.regions.filter { $0.reachability != .reachable }.map(\.region)
            for copy in self.routedCopies where !cutOff.contains(copy.outcome.region) {
                let failure = await copy.check(settings.healthPath ?? copy.settings.healthPath)
                if failure == nil { healthy.append(copy.outcome.region) }
            }
            if isMet(router, healthy) { return }
            if !hasLogged { self.log("waiting for the router's health checks and TTL") }
            hasLogged = true
            await self.loop.sleep(milliseconds: 250)
        }
    }

    // MARK: Following the faults

    private var status: ApplicationStatus {
        var status = ApplicationStatus()
        (status.router, status.generation) = (self.router?.status, self.desired.generation)
        status.copies = self.copies.map { copy in
            .init {
                ($0.service, $0.region) = (copy.outcome.service, copy.outcome.region)
                ($0.port, $0.restarts) = (copy.outcome.port, copy.outcome.restarts)
                $0.state = copy.state.rawValue
                $0.durable = copy.settings.provides.isEmpty ? nil : true
            }
        }
        return status
    }

    private func applyDesiredState() async {
        guard !self.isStopped else { return }
        self.network.apply(self.desired)
        self.router?.setReachability(self.desired.regions)
        self.router?.setRoutingControls(off: self.desired.routingOff)
        for var desired in self.desired.copies {
            if self.isPaused, desired.state == .running { desired.state = .frozen }
            self.copies.first { $0.outcome.name == desired.name }?.apply(desired)
        }
        await self.loop.wait(atMost: .seconds(5)) { self.copies.allSatisfy(\.isSettled) }
    }

    /// Freezes or thaws the copies that no fault affects.
    public func setPaused(_ isPaused: Bool) async {
        self.isPaused = isPaused
        await self.applyDesiredState()
    }

    /// Ends every process; it is also valid after a failed start.
    public func stop() async {
        self.isStopped = true
        self.router?.stop()
        for copy in self.copies { copy.beginStop() }
        await self.loop.wait(atMost: Self.stopGrace) { !self.copies.contains(where: \.isAlive) }
        for copy in self.copies { await copy.process?.killAndWait() }
        self.network.stop()
        self.reservations = []
        await self.registration.unregister()
    }
}
