import Services
import TableTemplates
public import UserText
import YAML

/// Reads the parts of a template that a first experiment for it must name.
public enum TemplateOutline {
    public struct Route: Equatable, Sendable {
        /// The method, or nil for any.
        public var method: String?
        /// The path, with parameters such as `{id}`.
        public var path: String
    }

    /// A way other than HTTP in which work reaches a function.
    public enum Input: Equatable, Sendable {
        case queue(String)
        case topic(String)
        case bus(String)
        /// The stream of a table.
        case stream(String)
        case schedule
    }

    /// The ways into a template's functions, and the services that an emulator must provide.
    public struct Entrances: Sendable {
        public var routes: [Route]
        public var inputs: [Input]
        public var emulated: Set<String>

        public init(routes: [Route] = [], inputs: [Input] = [], emulated: Set<String> = []) {
            (self.routes, self.inputs, self.emulated) = (routes, inputs, emulated)
        }
    }

    /// The command of the emulator that Atoll recommends.
    public static let emulatorCommand = "moto_server -p $PORT"

    /// A function's least memory, which is also valid as a timeout or a capacity.
    private static let numberGuess = "128"

    /// Returns a valid value, where one is known, for each parameter without a default.
    ///
    /// A parameter that the template uses as a region gets one of `regions`.
    public static func guessRequiredParameters(at path: String, regions: [String]) -> [String:
        String]
    {
        guard let root = try? StackTemplate.parseDocument(at: path) else { return [:] }
        let outline = ServerlessOutline(at: path, region: regions[0])
        var values = outline?.parameters.filter { VariableText.isName($0.key) } ?? [:]
        let regional = StackRegions.findRegionParameters(in: root).compactMap { name in
            root["Parameters"]?[name].map { (name: name, node: $0) }
        }
        let free = regions.filter { region in
            !regional.contains { $0.node["Default"]?.text == region }
        }
        let open = regional.filter { $0.node["Default"] == nil && $0.node["AllowedValues"] == nil }
        for (parameter, region) in zip(open, free) where VariableText.isName(parameter.name) {
            values[parameter.name] = region
        }
        for entry in root["Parameters"]?.entries ?? []
        where entry.value["Default"] == nil && VariableText.isName(entry.key)
            && values[entry.key] == nil
        {
            // Parameters with the same choices, such as two regions, usually must differ.
            let allowed = entry.value["AllowedValues"]?.elements.compactMap(\.text) ?? []
            let other =
                entry.value["Type"]?.text == "Number"
                ? entry.value["MinValue"]?.text ?? Self.numberGuess : "example"
            values[entry.key] =
                allowed.first { !values.values.contains($0) } ?? allowed.first ?? other
        }
        return values
    }

    /// Returns the `app` of a `cdk.json`, which may repeat the key `//` for comments; or else "".
    public static func readCDKCommand(at path: String) -> String {
        (try? StackTemplate.parseDocument(at: path))?["app"]?.text ?? ""
    }

    /// Returns the names of the APIs' stages, which precede their paths on AWS.
    ///
    /// Unlike the routes, they do not need the functions' code.
    public static func readStages(from path: String, region: String, parameters: [String: String])
        -> Set<String>
    {
        let deployment =
            StackDeployment(service: "", path: path, region: region, parameters: parameters)
        // SAM's implicit REST API has this stage.
        var stages: Set = ["Prod"]
        for var template in (try? StackTemplate.open(deployment, tables: DeployedTables())) ?? [] {
            for resource in template.resources {
                let name = try? template.text(of: resource.value["Properties"]?["StageName"])
                if let name { stages.insert(name) }
            }
        }
        return stages
    }

    /// Lists the routes and other inputs that Atoll can serve.
    public static func read(from path: String, region: String, parameters: [String: String])
        throws(InputError) -> Entrances
    {
        let service = ServiceSettings(name: "api", template: path, region: region)
        guard let settings = service.functions else { return Entrances() }
        let deployment =
            StackDeployment(
                service: service.name,
                path: path,
                region: region,
                parameters: parameters
            )
        let stack = try FunctionTemplateReader(service, settings, region: region)
            .read(deployment, tables: DeployedTables(), addresses: [:])
        let routes = stack.routes.filter { $0.function != nil }.map {
            Route(
                method: $0.method == HTTPRoute.anyMethod ? nil : $0.method,
                path: $0.path == HTTPRoute.defaultPath ? "/" : $0.path
            )
        }
        return Entrances(
            routes: routes,
            inputs: self.listInputs(of: stack),
            emulated: stack.neededEmulators.union(stack.storedValues.map(\.store.rawValue))
        )
    }

    /// Returns the inputs, beginning with those that a program outside the template likely feeds.
    private static func listInputs(of stack: FunctionStack) -> [Input] {
        let convert = { (route: MessageRoute) -> Input in
            switch route {
            case .topic(let name, _): .topic(name)
            case .bus(let name, _, _): .bus(name)
            }
        }
        var (messages, schedules) = (stack.feeds.map { convert($0.route) }, [Input]())
        for source in stack.messageSources {
            switch source.origin {
            case .queue(let name, _): messages.append(.queue(name))
            case .route(let route): messages.append(convert(route))
            case .schedule: schedules.append(.schedule)
            case .invocations: break
            }
        }
        return messages + stack.streams.map { .stream($0.table) } + schedules
    }
}
