import ControlAPI
import JSON
import Primitives
import Services
import TableTemplates

/// The parts of a template that run in one region, and a list of those that do not.
struct FunctionStack: Sendable {
    /// The functions that a route, a stream, a message or another function invokes.
    var functions: [FunctionDefinition] = []
    var routes: [HTTPRoute] = []
    var storedValues: [StoredValue] = []
    var streams: [StreamEventSource] = []
    var messageSources: [MessageSource] = []
    var feeds: [QueueFeed] = []
    /// The handling of each function's asynchronous invocations, by its logical ID.
    var retries: [String: AsynchronousRetries] = [:]
    var resources: [ProvidedResource] = []
    var idleConsumers: [IdleConsumer] = []
    /// Whether a part that Atoll does not run, such as a rule, can send to a queue.
    var hasIdleProducers = false
    var tableCount = 0
    /// The logical IDs of all functions, including those that do not run.
    var declaredFunctions: [String] = []
    /// The parts that do not run and have no effect unless the run needs them, as noun phrases.
    var omissions: [String] = []
    var unappliedSettings: [UnappliedSetting] = []

    /// The names under `provides` of the services that hold the template's messages.
    var neededEmulators: Set<String> {
        let services = self.resources.map(\.service) + self.messageSources.compactMap(\.service)
        return Set(services.filter { $0 != .s3 }.map(\.signingName))
    }

    /// The logical IDs of the functions that a route, a stream or a message invokes.
    var triggeredFunctions: Set<String> {
        Set(
            self.routes.compactMap(\.function) + self.streams.map(\.function)
                + self.messageSources.map(\.function)
        )
    }
}

/// A Lambda function.
struct FunctionDefinition: Codable, Sendable {
    enum Runtime: String, Codable {
        case python, node
        /// A program that implements Lambda's Runtime API itself.
        case executable
    }

    /// The logical ID, which names the function in logs and reports.
    var id: String
    /// The name that the function would have on AWS.
    var name: String
    var runtime: Runtime
    /// The runtime's identifier, such as `python3.12`, if a template names it.
    var runtimeName: String?
    var handler: String
    /// The folder of the code; a copy replaces it with its own if the code is inline.
    var folder: String
    var inlineCode: String?
    var layers: [String] = []
    var variables: [String: String] = [:]
    var timeout: Nanoseconds = .seconds(3)
    var memoryMegabytes = 128
    /// The concurrency above which Lambda throttles the function.
    var reservedConcurrency: Int?
    /// The role that limits the function's requests; nil allows them all.
    var role: GatewayAPI.CallerRole?
    /// Whether no route and no stream invokes the function, so that a run can go on without it.
    var isOptional = false
    /// Whether another function can know its name, or has it as a destination.
    var isInvocable = false
    /// Whether the function has no process before its first invocation.
    var startsOnDemand = false
    /// The program and its arguments; empty until a copy is prepared.
    var command: [String] = []

    /// Returns the function's name in a name, an ARN or an integration's URI.
    static func name(in text: String) -> String {
        let start = text.firstRange(of: ":function:")?.upperBound ?? text.startIndex
        return String(text[start...].prefix { $0 != ":" && $0 != "/" })
    }

    func arn(in region: String) -> String {
        "arn:aws:lambda:\(region):\(EmulatedAccount.id):function:\(self.name)"
    }
}

/// A method and a path of an API, with the function that serves them.
struct HTTPRoute: Codable, Sendable {
    /// The front end, which decides the statuses of errors.
    enum API: String, Codable { case rest, http, functionURL }

    static let anyMethod = "ANY"
    /// The path of the route that serves all otherwise unmatched requests.
    static let defaultPath = "$default"

    var api: API
    var method: String
    /// A pattern such as `/cart/{id}` or `/{proxy+}`.
    var path: String
    /// The function's logical ID; nil if Atoll does not run the route's integration.
    var function: String?
    var payload = FunctionSettings.Payload.version1
    var stage = "$default"
    var stageVariables: [String: String] = [:]
    var binaryMediaTypes: [String] = []
    var authorizer: RouteAuthorizer?
    /// The integration's timeout, if it differs from the API's default.
    var timeout: Nanoseconds?

    var key: String { self.path == Self.defaultPath ? self.path : "\(self.method) \(self.path)" }
}

/// A function's subscription to a table's stream.
struct StreamEventSource: Sendable {
    var function: String
    var table: String
    /// The other members of the `CreateEventSourceMapping` request.
    var settings: JSONValue
    /// The receiver of a record of each batch that is discarded.
    var onFailure: MessageDestination?
}

/// A function whose messages or events Atoll does not deliver.
struct IdleConsumer: Sendable {
    var function: String
    /// The source of the events, as a noun phrase without an article.
    var source: String
    /// The name of the source, if it is a queue in the function's region.
    var queue: String?
}

/// A queue, a topic, a bucket or an event bus that an emulator can serve.
struct ProvidedResource: Sendable {
    enum Service: String {
        case sqs, sns, s3, eventbridge

        var signingName: String { self == .eventbridge ? "events" : self.rawValue }
    }

    var service: Service
    var name: String
    /// The attributes of a queue or a topic, by their names in the service's API.
    var attributes: [String: String] = [:]
    /// Whether only the key `event-source` names the resource, so that its attributes are a guess.
    var isAssumed = false

    /// The key of the resource's address among those that emulators returned.
    var key: String { "\(self.service.rawValue):\(self.name)" }
}
