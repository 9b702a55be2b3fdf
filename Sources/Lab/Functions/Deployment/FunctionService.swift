public import CommandKit
import JSON
import LabKit
import Primitives
public import Services
public import TableTemplates
import Topology
import UserText

/// A service that consists of Lambda functions, as read before any cluster starts.
public struct FunctionService: Sendable {
    let service: ServiceSettings
    let settings: FunctionSettings
    /// The folder against which the service's paths resolve.
    private let folder: String
    /// The experiment's values for the parameters of all templates.
    private let parameters: [String: String]
    /// The service's functions and event sources, by region.
    private(set) var stacks: [String: FunctionStack] = [:]
    /// The names that the functions get for the tables of their templates.
    public var tables = DeployedTables()
    /// The entries of the experiment's `ignore`, which can also switch off a function's role.
    public var ignoredSettings: [String] = []

    /// Reads and checks a service's template or handler; returns nil for a service with a command.
    ///
    /// `overrides` are the values of `--parameter`, which replace those of single regions too.
    public init?(
        _ service: ServiceSettings,
        in directory: String,
        parameters: [String: String],
        overrides: [String: String]
    ) throws(UsageError) {
        guard var settings = service.functions else { return nil }
        settings.parameters = settings.parameters.mapValues { $0.merging(overrides) { $1 } }
        self.service = service
        self.settings = settings
        self.folder = Self.resolve(service.directory ?? ".", in: Files.absolutePath(directory))
        self.parameters = parameters
        for region in service.regions {
            do { self.stacks[region] = try self.readStack(in: region) } catch {
                throw UsageError(
                    "cannot run \(service.name): \(error.description)",
                    hint: error.hint
                )
            }
        }
        try self.checkStacks()
    }

    public var name: String { self.service.name }

    /// The template's path, if it defines tables.
    public var tableFile: String? {
        guard case .template(let path) = self.settings.source,
            self.stacks.values.contains(where: { $0.tableCount > 0 })
        else { return nil }
        return Self.resolve(path, in: self.folder)
    }

    /// The template in each region; empty for a service with a handler.
    public var deployments: [StackDeployment] {
        guard case .template(let path) = self.settings.source else { return [] }
        return self.service.regions.map { self.makeDeployment(of: path, in: $0, environment: nil) }
    }

    private func makeDeployment(of path: String, in region: String, environment: ClientEnvironment?)
        -> StackDeployment
    {
        let parameters = self.parameters.merging(self.settings.parameters[region] ?? [:]) { $1 }
            .mapValues { text in
                VariableText.expand(text) { $0.hasPrefix("ATOLL_") ? environment?[$0] : nil }
            }
        return StackDeployment(
            service: self.name,
            path: Self.resolve(path, in: self.folder),
            region: region,
            parameters: parameters
        )
    }

    /// Whether any function serves HTTP requests.
    public var hasRoutes: Bool {
        self.stacks.values.contains { $0.routes.contains { $0.function != nil } }
    }

    private static func resolve(_ path: String, in folder: String) -> String {
        Files.resolvingSymlinks(path.hasPrefix("/") ? path : folder + "/" + path)
    }

    /// Reads one region's stack; `environment` supplies the variables in the parameters' values.
    func readStack(
        in region: String,
        environment: ClientEnvironment? = nil,
        addresses: [String: String] = [:]
    ) throws(InputError) -> FunctionStack {
        switch self.settings.source {
        case .handler(let handler): return try self.makeStack(handler: handler)
        case .template(let path):
            var stack = try FunctionTemplateReader(self.service, self.settings, region: region)
                .read(
                    self.makeDeployment(of: path, in: region, environment: environment),
                    tables: self.tables,
                    addresses: addresses
                )
            var unable: Set<String> = []
            for function in stack.functions where function.isOptional {
                guard let program = self.findMissingInterpreter(of: function) else { continue }
                stack.omissions.append("the function \(function.id) (\(program) was not found)")
                unable.insert(function.id)
            }
            stack.leaveOutSources { unable.contains($0.function) }
            stack.functions.removeAll { unable.contains($0.id) }
            return stack
        }
    }

    private func makeStack(handler: String) throws(InputError) -> FunctionStack {
        guard var function = FunctionDefinition(handler: handler, in: self.folder) else {
            throw InputError(
                self.folder,
                "has no file for the handler \(TextEscaper.escapeForTerminal(handler))",
                hint:
                    "app.main is the function main in app.py or app.js. "
                    + "A program must be executable."
            )
        }
        function.timeout = self.settings.timeout
        let isREST = self.settings.payload == .version1
        var stack = FunctionStack(functions: [function])
        if let source = self.settings.eventSource {
            stack.add(source, of: function)
            return stack
        }
        stack.routes = (isREST ? ["/", "/{proxy+}"] : [HTTPRoute.defaultPath]).map {
            HTTPRoute(
                api: isREST ? .rest : .http,
                method: HTTPRoute.anyMethod,
                path: $0,
                function: function.id,
                payload: self.settings.payload,
                stage: isREST ? "Prod" : "$default",
                authorizer: isREST ? .cognito : .jwt
            )
        }
        return stack
    }

    private func checkStacks() throws(UsageError) {
        let declared = Set(self.stacks.values.flatMap(\.declaredFunctions)).sorted()
        if let name = self.settings.skipped.first(where: { !declared.contains($0) }) {
            throw UsageError(
                "\(self.name) skips \(TextEscaper.escapeForTerminal(name)), "
                    + "which is no function of its template",
                hint: "Its functions are " + NameListFormatter.format(declared, max: 20) + "."
            )
        }
        for region in self.service.regions {
            guard let stack = self.stacks[region] else { continue }
            guard !stack.triggeredFunctions.isDisjoint(with: stack.functions.map(\.id)) else {
                let parts = stack.omissions + stack.unappliedSettings.map(\.name)
                throw UsageError(
                    "\(self.name) has no function in \(region) that an HTTP route, "
                        + "a DynamoDB stream, a message or a schedule invokes",
                    hint: parts.isEmpty
                        ? "Check the template, or limit the service with the key regions."
                        : "Atoll does not run " + Self.list(parts) + "."
                )
            }
            for function in stack.functions {
                guard let program = self.findMissingInterpreter(of: function) else { continue }
                throw UsageError(
                    "the function \(function.id) of \(self.name) needs "
                        + "\(TextEscaper.escapeForTerminal(program, max: 300)), "
                        + "which was not found",
                    hint: "Install it, or name another program with the service's key interpreter."
                )
            }
        }
    }

    private func findMissingInterpreter(of function: FunctionDefinition) -> String? {
        let path = self.service.environment["PATH"]
        guard let program = self.interpreter(of: function), path?.contains("$") != true else {
            return nil
        }
        let searchPath = path ?? ClientEnvironment.current["PATH"] ?? ""
        return Files.isProgram(program, searchPath: searchPath, directory: self.folder)
            ? nil : program
    }

    /// Returns the program that runs a function's code; nil if the code is a program itself.
    func interpreter(of function: FunctionDefinition) -> String? {
        guard function.runtime != .executable else { return nil }
        guard let program = self.settings.interpreter else {
            return function.runtime == .python ? "python3" : "node"
        }
        // Resolving links would take a virtual environment's interpreter out of that environment.
        return program.contains("/") && !program.hasPrefix("/")
            ? self.folder + "/" + program : program
    }

    static func list(_ parts: [String]) -> String {
        parts.map { TextEscaper.escapeForTerminal($0, max: 200) }.joined(separator: ", ")
    }
}

extension FunctionStack {
    /// Adds the source of the key `event-source`, with AWS's default settings.
    fileprivate mutating func add(
        _ source: FunctionSettings.EventSource,
        of function: FunctionDefinition
    ) {
        let origin: MessageSource.Origin =
            switch source.kind {
            case .queue: .queue(source.name, QueueMapping())
            case .topic: .route(.topic(source.name, attributes: [:]))
            case .bus: .route(.bus(source.name, pattern: ["source": [["prefix": ""]]], target: [:]))
            }
        let added = MessageSource(function: function.id, origin: origin)
        self.messageSources.append(added)
        guard let service = added.service else { return }
        var resource = ProvidedResource(service: service, name: source.name, isAssumed: true)
        if source.name.hasSuffix(".fifo") {
            resource.attributes["ContentBasedDeduplication"] = "true"
        }
        // Lambda accepts no queue whose visibility timeout is shorter than the function's timeout.
        let seconds = Int((function.timeout + .seconds(1) - 1) / .seconds(1))
        if service == .sqs, seconds > EmulatedQueue.defaultVisibilitySeconds {
            resource.attributes["VisibilityTimeout"] = String(seconds)
        }
        self.resources.append(resource)
    }
}
