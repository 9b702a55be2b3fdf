import ClusterFiles
public import CommandKit
import ControlAPI
import EventLoop
public import ExperimentMetrics
import JSON
public import LabKit
import Redaction
public import Services
import TableTemplates
public import Topology
import UserText

/// Deploys the services that consist of functions into one run, and reports what happened to them.
@MainLoop public final class FunctionDeployment {
    private struct Copy {
        var service: FunctionService
        var region: String
        var stack: FunctionStack
        var folder: String
        var invocationPort: UInt16
        /// The URLs and ARNs of the stack's resources in emulators.
        var addresses: [String: String]
        /// The queues whose dead-letter queues did not exist yet.
        var unconnectedQueues: [ProvidedResource]
        /// Receives the asynchronous invocations of the copy's functions.
        var eventServer: RequestServer
    }

    public let storedValues: StoredValueCreator
    public let messages: MessageDelivery
    /// The counts of each source's messages, once the deployment has stopped.
    public private(set) var messageOutcomes: [MessageSourceOutcome] = []
    private let services: [FunctionService]
    private let application: RunningApplication
    private let cluster: TestClusterHandle
    private let subscriptions: StreamSubscriptions
    private var copies: [Copy] = []
    private var consumerWarnings: [String] = []
    /// The event sources that may have had work for a function that never ran.
    private var undeliveredSources: Set<String> = []

    public init(
        _ services: [FunctionService],
        of application: RunningApplication,
        in cluster: TestClusterHandle
    ) {
        self.services = services
        self.application = application
        self.cluster = cluster
        self.storedValues = StoredValueCreator(services, of: application, on: cluster.loop)
        self.subscriptions = StreamSubscriptions(cluster)
        self.messages = MessageDelivery(on: cluster.loop)
    }

    /// Prepares a copy's functions, and returns its command; nil if it has no functions.
    ///
    /// It adds the manifest of the copy's host to `environment`.
    public func prepare(_ copy: ServiceCopyOutcome, environment: inout ClientEnvironment)
        async throws(ClusterError) -> String?
    {
        guard let service = self.services.first(where: { $0.name == copy.service }) else {
            return nil
        }
        let creator = self.makeCreator(in: copy.region)
        let resources = self.listResources(of: service, in: copy.region)
        let addresses = try await creator.create(resources)
        var stack: FunctionStack
        do {
            stack = try service.readStack(
                in: copy.region,
                environment: environment,
                addresses: self.storedValues.addingValues(in: copy.region, to: addresses)
            )
        } catch {
            throw ClusterError(error)
        }
        stack.leaveOutSources { $0.service.map { creator.port(of: $0) == nil } == true }
        for resource in stack.resources where !creator.isProvided(resource) {
            stack.omissions.append("\(resource.service.rawValue.uppercased()) \(resource.name)")
        }
        stack.omissions += try await self.storedValues.create(stack, in: copy.region)
        for (index, function) in stack.functions.enumerated()
        where UnappliedSetting.accepts(service.ignoredSettings, name: function.id + ".Role") {
            stack.functions[index].role = nil
            if function.role != nil { stack.omissions.append("the role of \(function.id)") }
        }
        let endpoints = try await self.openEndpoints(of: stack, for: copy)
        let eventServer = try self.openEventServer(forCopy: self.copies.count)
        let folder =
            Files.parentDirectory(of: Files.absolutePath(copy.logPath)) + "/\(copy.name).functions"
        let manifest = try CopyPackager(
            service: service,
            region: copy.region,
            environment: environment,
            folder: folder,
            eventPort: eventServer.port
        )
        .write(stack, port: copy.port, endpoints: endpoints)
        environment = HostManifest.payload.add(manifest, to: environment)
        self.copies.append(
            Copy(
                service: service,
                region: copy.region,
                stack: stack,
                folder: folder,
                invocationPort: environment.invocationPort,
                addresses: addresses,
                unconnectedQueues: await creator.setRedrivePolicies(of: resources),
                eventServer: eventServer
            )
        )
        let words = [AtollBinary.ownPath, FunctionHost.command, folder]
        return "exec " + words.map(TextEscaper.quoteForShellScript).joined(separator: " ")
    }

    /// Returns a stack's resources; a template's own definition replaces an assumed one.
    private func listResources(of service: FunctionService, in region: String) -> [ProvidedResource]
    {
        let declared = self.services.flatMap { $0.stacks[region]?.resources ?? [] }
            .filter { !$0.isAssumed }
        return (service.stacks[region]?.resources ?? []).map { resource in
            resource.isAssumed ? declared.first { $0.key == resource.key } ?? resource : resource
        }
    }

    /// Returns the port of each function's own DynamoDB endpoint.
    private func openEndpoints(of stack: FunctionStack, for copy: ServiceCopyOutcome)
        async throws(ClusterError) -> [String: UInt16]
    {
        let (routed, triggered) = (Set(stack.routes.map(\.function)), stack.triggeredFunctions)
        var endpoints: [String: UInt16] = [:]
        for function in stack.functions {
            // The meters treat the requests of a trigger as background work.
            let isBackground = triggered.contains(function.id) && !routed.contains(function.id)
            let owner =
                isBackground || routed.isEmpty ? GatewayAPI.Caller.triggerAppID : copy.service
            let name = "\(owner)/\(function.id)"
            endpoints[function.id] =
                try await self.application.openEndpoint(
                    for: name,
                    in: copy.region,
                    role: function.role
                )
        }
        return endpoints
    }

    private func openEventServer(forCopy index: Int) throws(ClusterError) -> RequestServer {
        do throws(LoopError) {
            return try RequestServer(on: self.cluster.loop) { [weak self] request, pending in
                let payload: JSONValue? =
                    request.body.isEmpty ? [:] : try? JSONValue(parsing: request.body)
                guard let self, let payload else {
                    return pending.respond(OutgoingResponse(status: 400))
                }
                let isQueued = self.makeConnector(for: self.copies[index])
                    .invokeLater(String(request.path.dropFirst()), with: payload)
                pending.respond(OutgoingResponse(status: isQueued ? 202 : 404))
            }
        } catch {
            throw ClusterError(error)
        }
    }

    private func makeCreator(in region: String) -> ResourceCreator {
        ResourceCreator(
            region: region,
            providers: self.application.providerVariables(in: region),
            loop: self.cluster.loop
        )
    }

    /// Deletes the code that was unpacked or inline; call it after the copies have stopped.
    public func removeUnpackedCode() {
        for copy in self.copies { try? Files.remove(CopyPackager.archivesFolder(in: copy.folder)) }
    }

    /// Leaves out the consumers that did not start, and keeps the others' messages from now on.
    public func collectMessages() async {
        for index in self.copies.indices {
            let broken = IncidentLog(in: self.copies[index].folder).incidents.filter {
                $0.kind == .initializationFailure
            }.map(\.function)
            self.copies[index].stack.leaveOutSources { broken.contains($0.function) }
            await self.makeConnector(for: self.copies[index]).connectEarly()
        }
    }

    /// Connects topics and buses to their targets, and starts to deliver messages to functions.
    ///
    /// Call it after `after-start`, which may create queues, topics, subscriptions and rules.
    public func connectMessageSources() async throws(ClusterError) {
        let connectors = self.copies.map(self.makeConnector)
        var feeds: [[QueueFeed]] = []
        for connector in connectors { feeds.append(await connector.findMissingFeeds()) }
        for (index, connector) in connectors.enumerated() {
            let unconnected = self.copies[index].unconnectedQueues
            for queue in await connector.creator.setRedrivePolicies(of: unconnected) {
                self.leaveOut("the dead-letter queue of \(queue.name)", ofCopy: index)
            }
            for (number, feed) in feeds[index].enumerated() {
                do { try await connector.connect(feed, number: number) } catch {
                    self.leaveOut(
                        "the route from the \(feed.route.name) to the queue \(feed.queue) "
                            + "(\(error.reason))",
                        ofCopy: index,
                        isNeeded: connector.creator.port(of: feed.route.service) != nil
                    )
                }
            }
            for (number, source) in self.copies[index].stack.messageSources.enumerated() {
                do { try await connector.start(source, number: number) } catch {
                    try self.leaveOut(source, ofCopy: index, because: error.reason)
                }
            }
        }
    }

    private func makeConnector(for copy: Copy) -> MessageConnector {
        MessageConnector(
            service: copy.service,
            stack: copy.stack,
            creator: self.makeCreator(in: copy.region),
            addresses: copy.addresses,
            invocationPort: copy.invocationPort,
            delivery: self.messages,
            application: self.application,
            loop: self.cluster.loop
        )
    }

    /// Lists a part that the emulator did not accept, which excludes a pass if the run needs it.
    private func leaveOut(_ part: String, ofCopy index: Int, isNeeded: Bool = true) {
        self.copies[index].stack.omissions.append(part)
        if isNeeded { self.undeliveredSources.insert("\(self.copies[index].service.name)/\(part)") }
    }

    /// Lists a template's source as not run; a handler cannot run without its source.
    private func leaveOut(_ source: MessageSource, ofCopy index: Int, because reason: String)
        throws(ClusterError)
    {
        let copy = self.copies[index]
        guard copy.service.settings.eventSource == nil else {
            throw ClusterError(
                "cannot connect \(copy.service.name) to its \(source.name) in \(copy.region): "
                    + TextEscaper.escapeForTerminal(reason, max: 500),
                hint: "The emulator must also serve SQS, as moto_server does."
            )
        }
        self.copies[index].stack.idleConsumers.append(source.idleConsumer)
        self.copies[index].stack.omissions.append(
            "the \(source.name) of \(source.function) (\(reason))"
        )
    }

    /// Creates the triggers of all copies' stream events.
    public func subscribeToStreams() async throws(ClusterError) {
        var missing: [StreamEventSource] = []
        var found: Set<String> = []
        for (index, copy) in self.copies.enumerated() {
            let connector = self.makeConnector(for: copy)
            for source in copy.stack.streams {
                if try await self.subscriptions.subscribe(source, through: connector) {
                    found.insert(source.table)
                    continue
                }
                missing.append(source)
                self.copies[index].stack.omissions.append(
                    "\(source.function) in \(copy.region), which has no table \(source.table)"
                )
            }
        }
        guard let source = missing.first(where: { !found.contains($0.table) }) else { return }
        throw ClusterError(
            "\(source.function) reads the stream of "
                + "\(TextEscaper.escapeForTerminal(source.table)), but there is no such table",
            hint: "Add the table's file to the experiment's tables."
        )
    }

    /// Ends the stream events and the messages; pass true if the cluster outlives the run.
    public func stop(deletesTriggers: Bool) async {
        await self.subscriptions.stop(deletesTriggers: deletesTriggers)
        for copy in self.copies { copy.eventServer.close() }
        self.messageOutcomes = await self.messages.stop(thaw: self.application.thawProviders)
        self.consumerWarnings =
            await self.describeIdleConsumers()
            + FunctionNotices.describeUnusedSources(self.messageOutcomes)
    }

    /// Returns a sentence for each consumer that did not run, unless its queue stayed empty.
    private func describeIdleConsumers() async -> [String] {
        let hasIdleProducers = self.copies.contains(where: \.stack.hasIdleProducers)
        // Whether the source is known to have had messages, by the sentence's first part.
        var findings: [String: Bool] = [:]
        for copy in self.copies where !copy.stack.idleConsumers.isEmpty {
            let urls = copy.stack.idleConsumers.map { consumer in
                consumer.queue.flatMap {
                    copy.addresses[ProvidedResource(service: .sqs, name: $0).key]
                }
            }
            let messages = await self.makeCreator(in: copy.region)
                .findMessages(inQueues: urls.compactMap { $0 })
            for (consumer, url) in zip(copy.stack.idleConsumers, urls) {
                let hasMessages = url.flatMap { messages[$0] }
                guard hasMessages != false || hasIdleProducers else { continue }
                let subject =
                    "The function \(consumer.function) of \(copy.service.name) never ran for its "
                    + consumer.source
                self.undeliveredSources.insert("\(copy.service.name)/\(consumer.source)")
                findings[subject] = findings[subject] == true || hasMessages == true
            }
        }
        return findings.sorted { $0.key < $1.key }.map { subject, hasMessages in
            TextEscaper.escapeForTerminal(subject, max: 400)
                + (hasMessages
                    ? ", which received messages. " : ", which may have had work for it. ")
                + "Atoll could not deliver those events, so the verdict does not cover that work."
        }
    }

    /// Sentences about the parts of the templates that did not run as on AWS.
    public var assumptions: [String] {
        self.services.flatMap { service in
            FunctionNotices.describeAssumptions(
                of: service,
                stacks: self.copies.filter { $0.service.name == service.name }.map(\.stack)
            ) + FunctionNotices.describeConsumers(of: service, in: self.messageOutcomes)
        } + (self.messages.hasShortenedRetries ? [FunctionNotices.shortenedRetries] : [])
    }

    /// The reason that Atoll itself may have changed the run's outcome, if any.
    public var problem: String? {
        FunctionNotices.describeProblem(
            self.copies.flatMap { IncidentLog(in: $0.folder).incidents }
        )
    }

    /// The services, hosts, routes and event sources that functions needed, and nothing provides.
    public var unprovided: Set<String> {
        let incidents = self.copies.flatMap { IncidentLog(in: $0.folder).incidents }
        return self.undeliveredSources.union(
            incidents.filter { [.unprovided, .omittedRoute].contains($0.kind) }.map(\.subject)
        )
    }

    /// Sentences about the incidents of the functions.
    public var warnings: [String] {
        FunctionNotices.describeDenials(self.application.denials) + self.consumerWarnings
            + self.storedValues.rejections.sorted()
            + self.services.flatMap { service in
                let copies = self.copies.filter { $0.service.name == service.name }
                return FunctionNotices.describeIncidents(
                    Set(copies.flatMap { IncidentLog(in: $0.folder).incidents }),
                    of: service,
                    functions: copies.flatMap(\.stack.functions)
                )
            }
    }
}
