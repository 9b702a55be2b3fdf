import CommandKit
import EventLoop
import ExperimentMetrics
import JSON
import Services
import UserText

/// Creates one copy's subscriptions and rules in its region's emulators, and starts its consumers.
@MainLoop struct MessageConnector {
    typealias Failure = EmulatorClient.Failure

    let service: FunctionService
    let stack: FunctionStack
    let creator: ResourceCreator
    let invocationPort: UInt16
    let application: RunningApplication
    let loop: EventLoop

    private func client(of service: ProvidedResource.Service) throws(Failure) -> EmulatorClient {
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

    func start(_ source: MessageSource, number: Int, in delivery: MessageDelivery)
        async throws(Failure)
    {
        var inbox: EmulatedQueue?
        switch source.origin {
        case .queue(let name, let mapping):
            let client = try self.client(of: .sqs)
            let attributes = self.stack.queueAttributes[name] ?? [:]
            let queue = try await EmulatedQueue(name, attributes: attributes, in: client)
            let invoker = self.makeInvoker(for: source, concurrency: mapping.concurrency)
            let deadLetters = await self.openQueue(queue.redrive?.queue)
            return delivery.add(
                QueuePoller(queue, mapping: mapping, invoker: invoker),
                deadLetterQueues: deadLetters.map { [$0] } ?? []
            )
        case .route(let route): inbox = try await self.openInbox(of: route, number: number)
        case .schedule: break
        }
        let invoker = self.makeInvoker(for: source, concurrency: nil)
        let consumer = AsynchronousInvoker(source, queue: inbox, invoker: invoker)
        consumer.deadLetterQueue = await self.openQueue(source.retries.deadLetterQueue)
        consumer.failureDestination = await self.openQueue(source.retries.failureDestination)
        // A function with both sends each event to both, and the event counts once.
        let counted = consumer.deadLetterQueue ?? consumer.failureDestination
        delivery.add(consumer, deadLetterQueues: counted.map { [$0] } ?? [])
    }

    private func openQueue(_ name: String?) async -> EmulatedQueue? {
        guard let name, let client = try? self.client(of: .sqs) else { return nil }
        return try? await EmulatedQueue(name, in: client)
    }

    private func makeInvoker(for source: MessageSource, concurrency: Int?) -> FunctionInvoker {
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
        outcome.isSchedule = source.service == nil
        return FunctionInvoker(
            function,
            outcome: outcome,
            port: self.invocationPort,
            concurrency: [concurrency, function.reservedConcurrency].compactMap { $0 }.min(),
            processesMax: self.service.settings.concurrency,
            copyChanges: self.application.copyChanges,
            on: self.loop
        ) { [application] in application.isRunning(name, in: region) }
    }
}
