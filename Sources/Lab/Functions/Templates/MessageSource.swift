import AWSServices
import DynamoAPI
import JSON
import Primitives

/// A queue, a topic, an event bus, a schedule or the functions that invoke a function.
struct MessageSource: Sendable {
    enum Origin: Sendable {
        case queue(String, QueueMapping)
        case route(MessageRoute)
        case schedule(String, ScheduleExpression)
        /// Other functions invoke it asynchronously, or have it as their destination.
        case invocations
    }

    var function: String
    var origin: Origin
    var transformer: EventTransformer?

    /// The origin, as a noun phrase without an article.
    var name: String {
        switch self.origin {
        case .queue(let name, _): "queue \(name)"
        case .route(let route): route.name
        case .schedule(let text, _): "schedule \(text)"
        case .invocations: "asynchronous invocations"
        }
    }

    /// The service whose emulator holds the messages, if one does.
    var service: ProvidedResource.Service? {
        switch self.origin {
        case .queue: .sqs
        case .route(let route): route.service
        case .schedule, .invocations: nil
        }
    }

    var idleConsumer: IdleConsumer {
        var consumer = IdleConsumer(function: self.function, source: self.name)
        if case .queue(let name, _) = self.origin { consumer.queue = name }
        return consumer
    }
}

/// The settings of an event source mapping for a queue.
struct QueueMapping: Sendable {
    var batchSize = 10
    var window: Nanoseconds = 0
    var reportsFailures = false
    /// The patterns of which a message must match one; empty for none.
    var filters: [EventPattern] = []
    var concurrency: Int?
}

/// The messages of a topic or a bus that a subscription or a rule selects.
enum MessageRoute: Sendable {
    /// `attributes` are those of the `Subscribe` request.
    case topic(String, attributes: [String: String])
    /// `target` has the members of a `PutTargets` entry, except its ID, its ARN and its input.
    case bus(String, pattern: JSONValue, target: JSONValue)

    var name: String {
        switch self {
        case .topic(let name, _): "topic \(name)"
        case .bus(let name, _, _): "bus \(name)"
        }
    }

    var service: ProvidedResource.Service { if case .topic = self { .sns } else { .eventbridge } }
}

/// A subscription or a rule that sends to one of the application's queues.
struct QueueFeed: Sendable {
    var route: MessageRoute
    var queue: String
    var transformer: EventTransformer?
}

/// The receiver of a dead letter, or of the record of an invocation, in the function's region.
enum MessageDestination: Sendable {
    case queue(String), topic(String), bus(String)
    /// A function, by its logical ID.
    case function(String)
}

/// The settings with which Lambda handles an asynchronous invocation.
struct AsynchronousRetries: Sendable {
    var count = 2
    var ageMax: Nanoseconds = .seconds(21_600)
    /// The receiver of the event itself after its last attempt.
    var deadLetters: MessageDestination?
    /// The receivers of a record of the invocation after its last attempt.
    var onFailure, onSuccess: MessageDestination?
}

extension FunctionStack {
    /// Lists the selected sources as consumers that never ran, and removes unused functions.
    mutating func leaveOutSources(where isLeftOut: (MessageSource) -> Bool) {
        for source in self.messageSources where isLeftOut(source) {
            self.idleConsumers.append(source.idleConsumer)
            self.omissions.append("the \(source.name) of \(source.function)")
        }
        self.messageSources.removeAll(where: isLeftOut)
        let used = Set(self.messageSources.map(\.function))
        self.functions.removeAll { $0.isOptional && !$0.isInvocable && !used.contains($0.id) }
    }
}
