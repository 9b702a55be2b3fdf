import CommandKit
import EventLoop
import ExperimentMetrics
import JSON
import Services
import UserText

/// Creates one copy's subscriptions and rules in its region's emulators, and starts its consumers.
@MainLoop struct MessageConnector {
    typealias Failure = EmulatorClient.Failure

    /// The number of batches with which Lambda begins to poll a queue, whatever is reserved.
    private static let pollersMin = 5

    let service: FunctionService
    let stack: FunctionStack
    let creator: ResourceCreator
    /// The URLs and ARNs of the stack's resources in emulators.
    let addresses: [String: String]
    let invocationPort: UInt16
    let delivery: MessageDelivery
    let application: RunningApplication
    let loop: EventLoop

    func client(of service: ProvidedResource.Service) throws(Failure) -> EmulatorClient {
        guard let port = self.creator.port(of: service) else {
            throw Failure(reason: "nothing provides \(service.rawValue)")
        }
        return EmulatorClient(region: self.creator.region, port: port, loop: self.loop)
    }

    /// Returns the feeds that `after-start` has not connected with a rule of its own.
    func findMissingFeeds() async -> [QueueFeed] {
        var missing: [QueueFeed] = []
        for feed in self.stack.feeds {
            let client = try? self.client(of: feed.route.service)
            if await client?.hasRule(like: feed.route, toQueue: feed.queue) != true {
                missing.append(feed)
            }
        }
        return missing
    }

    func connect(_ feed: QueueFeed, number: Int) async throws(Failure) {
        try await self.client(of: feed.route.service)
            .connect(
                feed.route,
                toQueue: feed.queue,
                as: "atoll-\(self.service.name)-to-\(number)",
                transformer: feed.transformer
            )
    }

    /// Connects the routes that exist so far and that `after-start` cannot double.
    func connectEarly() async {
        for feed in self.stack.feeds where feed.route.service == .sns {
            try? await self.connect(feed, number: 0)
        }
        for (number, source) in self.stack.messageSources.enumerated() {
            guard case .route(let route) = source.origin else { continue }
            _ = try? await self.openInbox(of: route, number: number)
        }
    }

    /// Returns the queue in which a route's messages wait for a function; it may exist already.
    private func openInbox(of route: MessageRoute, number: Int) async throws(Failure)
        -> EmulatedQueue
    {
        // An emulator routes only into its own queues, whether or not it provides SQS.
        let client = try self.client(of: route.service)
        let name = "atoll-\(self.service.name)-\(number)"
        try await client.callSQS("CreateQueue", ["QueueName": .string(name)])
        try await client.connect(route, toQueue: name, as: name)
        return try await EmulatedQueue(name, in: client)
    }

    func start(_ source: MessageSource, number: Int) async throws(Failure) {
        switch source.origin {
        case .queue(let name, let mapping):
            let queue = try await EmulatedQueue(name, in: self.client(of: .sqs))
            let invoker = self.makeInvoker(for: source) { reserved in
                mapping.concurrency ?? reserved.map { max($0, Self.pollersMin) }
            }
            let deadLetters = await self.openQueue(queue.redrive?.queue)
            let poller = QueuePoller(queue, mapping: mapping, invoker: invoker)
            self.delivery.add(poller)
            if let deadLetters { self.delivery.countDeadLetters(in: deadLetters, of: poller) }
        case .route(let route):
            let inbox = try await self.openInbox(of: route, number: number)
            self.startAsynchronousInvoker(for: source, queue: inbox)
        case .schedule, .invocations: self.startAsynchronousInvoker(for: source, queue: nil)
        }
    }

    @discardableResult func startAsynchronousInvoker(
        for source: MessageSource,
        queue: EmulatedQueue?
    )
        -> AsynchronousInvoker
    {
        // A function that is switched off gets one invocation at a time, which it throttles.
        let invoker = self.makeInvoker(for: source) { $0.map { max($0, 1) } }
        let consumer = AsynchronousInvoker(source, queue: queue, invoker: invoker, connector: self)
        self.delivery.add(consumer)
        return consumer
    }

    func openQueue(_ name: String?) async -> EmulatedQueue? {
        guard let name, let client = try? self.client(of: .sqs) else { return nil }
        return try? await EmulatedQueue(name, in: client)
    }

    /// `concurrency` derives the source's limit on invocations from the function's reservation.
    private func makeInvoker(for source: MessageSource, concurrency: (Int?) -> Int?)
        -> FunctionInvoker
    {
        guard let function = self.stack.functions.first(where: { $0.id == source.function }) else {
            preconditionFailure("a source has no function")
        }
        let (name, region) = (self.service.name, self.creator.region)
        var outcome = MessageSourceOutcome(
            service: name,
            function: function.id,
            source: source.name,
            region: region
        )
        if case .schedule = source.origin { outcome.isSchedule = true }
        return FunctionInvoker(
            function,
            outcome: outcome,
            port: self.invocationPort,
            concurrency: concurrency(function.reservedConcurrency),
            processesMax: self.service.settings.concurrency,
            copyChanges: self.application.copyChanges,
            on: self.loop
        ) { [application] in application.isRunning(name, in: region) }
    }
}
