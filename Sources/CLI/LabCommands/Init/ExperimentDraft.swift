import Functions
import TableTemplates
import UserText

/// The text of a first experiment for a project, with a comment at each part that needs attention.
struct ExperimentDraft {
    private(set) var lines: [String] = []
    /// The requests to the user, each with its line number.
    private(set) var openItems: [(line: Int, text: String)] = []
    private let survey: ProjectSurvey
    let routing: RoutingDraft

    private static let marker = "TODO"
    private static let skippedMax = 10

    init(_ survey: ProjectSurvey) {
        self.survey = survey
        self.routing = RoutingDraft(survey.records, regions: survey.servingRegions)
        self.lines = [
            "title: The application "
                + (survey.input == nil ? "loses a region" : "meets a fault of DynamoDB"),
            "regions: \(Self.formatList(survey.regions))",
        ]
        self.addClock()
        if survey.needsSynthesis {
            self.ask(
                "Run cdk synth, then atoll init with a new file name, to use the CDK's stacks."
            )
        }
        if let folder = survey.folderWithoutPlan {
            let place =
                folder.isEmpty ? "" : " in " + TextEscaper.escapeForTerminal(folder, max: 200)
            self.ask(
                "To use Terraform's resources, run terraform plan -out plan && terraform show "
                    + "-json plan > plan.json\(place), then atoll init with a new file name."
            )
        }
        self.addParameters()
        self.addTables()
        if let setup = survey.setup { self.lines.append("setup: \(Self.quote(setup))") }
        self.addServices()
        if let input = survey.input { self.addSender(to: input) } else { self.addCustomers() }
        for reason in survey.skipped.prefix(Self.skippedMax) {
            self.lines.append("# Not used: " + TextEscaper.escapeForTerminal(reason, max: 400))
        }
    }

    private mutating func addSender(to input: TemplateOutline.Input) {
        let sender = SenderDraft(input, tables: self.survey.tables)
        self.ask(sender.request)
        if !sender.lines.isEmpty {
            self.lines += ["program: |", "  python3 - <<'END'"]
            self.lines += (sender.lines + ["END"]).map { "  " + $0 }
        }
        var limits = ["lost = 0", "failed messages = 0", "dead letters = 0"]
        var fault = "endpoint \(self.survey.regions[0]) --shape errors --for 10s"
        switch input {
        case .stream(let table):
            // The program itself needs DynamoDB, so the fault must leave the endpoint alone.
            limits = ["lost = 0"]
            fault = "pause-stream \(table) --for 10s"
        case .schedule: fault = "endpoint \(self.survey.regions[0]) --shape errors --for 2m"
        case .queue, .topic, .bus: break
        }
        self.lines += [
            "steps:", "  - {at: 5s, fault: \(fault)}",
            "expect: [\(limits.joined(separator: ", "))]",
        ]
    }

    private mutating func addCustomers() {
        self.addRouter()
        self.lines += [
            "customers:", "  regions: all", "  rate: 2/s",
            "  journey:  # each customer has its own {n} and {uuid}; recheck runs again at the end",
        ]
        self.addJourney()
        let (region, outage) = (self.routing.busiestRegion, self.routing.outage)
        self.lines += [
            "steps:", "  - {at: 5s, fault: region-down \(region) --for \(outage)s}",
            "# The limit on downtime is the time that this routing needs. Use your own objective.",
            "expect: [rto < \(self.routing.downtimeLimit)s, lost = 0]",
            "scenarios:  # an MREC table loses the last writes of a region that never returns",
            "  region-lost:",
            "    expect: [rto < \(self.routing.downtimeLimit)s, lost >= 0, missing >= 0]",
        ]
    }

    var text: String { self.lines.map { $0 + "\n" }.joined() }

    private static func quote(_ text: String) -> String {
        let isPlain =
            text.first?.isLetter == true && text.last != " "
            && text.utf8.allSatisfy { $0 < 128 }
            && text.allSatisfy { $0.isLetter || $0.isNumber || " ./-_$=".contains($0) }
        return isPlain ? text : TextEscaper.quoteForYAML(text)
    }

    private static func formatList(_ words: [String]) -> String {
        "[" + words.map(self.quote).joined(separator: ", ") + "]"
    }

    private mutating func ask(_ text: String, indent: Int = 0) {
        self.lines.append(String(repeating: " ", count: indent) + "# \(Self.marker): \(text)")
        self.openItems.append((self.lines.count, text))
    }

    private mutating func addClock() {
        guard let blocker = ClockBlocker(self.survey) else {
            return self.lines.append("clock: skip  # leaves out the time in which everything waits")
        }
        self.lines.append("clock: real  # \(blocker.rawValue) cannot skip the waiting")
    }

    private mutating func addRouter() {
        for request in self.routing.requests {
            self.ask(TextEscaper.escapeForTerminal(request, max: 400))
        }
        let service = Self.quote(self.survey.services.first?.name ?? "api")
        self.lines.append("router: {service: \(service), \(self.routing.routerKeys)}")
        switch self.routing.trigger {
        case .endpointCheck, .connectionCheck: break
        case .routingControl: self.lines.append(RoutingDraft.operatorLine)
        case .nothing: self.lines.append("# " + RoutingDraft.operatorLine)
        }
    }

    private mutating func addParameters() {
        guard !self.survey.parameters.isEmpty else { return }
        self.ask("These parameters have no default, so their values are guesses.")
        self.lines.append("template-parameters:")
        for (name, value) in self.survey.parameters.sorted(by: <) {
            self.lines.append("  \(name): \(Self.quote(value))")
        }
    }

    private mutating func addTables() {
        guard self.survey.tableFiles.isEmpty else {
            return self.lines.append("tables: \(Self.formatList(self.survey.tableFiles))")
        }
        let found = self.survey.tableScript.map {
            "The code in \(TextEscaper.escapeForTerminal($0, max: 200)) defines one table or more."
        }
        self.ask(
            (found ?? "No table was found.")
                + " Give each table's name and key, or the path of a template."
        )
        self.lines.append("tables: [{name: items, key: id}]  # id:N is a number; sort adds a key")
    }

    private mutating func addServices() {
        self.lines.append("services:  # Atoll runs one copy of each in every region")
        if self.survey.services.isEmpty {
            self.lines.append("  api:")
            self.ask("No server was found. Give the command that starts it on $PORT.", indent: 4)
            self.lines.append("    command:")
            self.addHealthCheck()
        }
        for (index, service) in self.survey.services.enumerated() {
            self.lines.append("  \(Self.quote(service.name)):")
            if !service.isStated {
                let guess =
                    "This command is a guess from \(service.origin). It must listen on $PORT."
                self.ask(guess, indent: 4)
            }
            switch service.source {
            case .command(let line): self.lines.append("    command: \(Self.quote(line))")
            case .template(let path): self.lines.append("    template: \(Self.quote(path))")
            }
            if let folder = service.directory { self.lines.append("    directory: \(folder)") }
            if let regions = service.regions {
                let parts = self.survey.input == nil ? "routes" : "consumers"
                self.ask("The template has \(parts) only in these regions.", indent: 4)
                self.lines.append("    regions: \(Self.formatList(regions))")
            }
            if index == 0, self.survey.input == nil { self.addHealthCheck() }
        }
        guard !self.survey.emulated.isEmpty else { return }
        self.lines.append("  aws:")
        self.ask("Install this emulator for the template: pip install 'moto[server]'", indent: 4)
        self.lines += [
            "    command: \(TemplateOutline.emulatorCommand)",
            "    provides: \(Self.formatList(self.survey.emulated.sorted()))",
        ]
    }

    private mutating func addHealthCheck() {
        guard case .endpointCheck(let stated) = self.routing.trigger else { return }
        if let path = stated.map(self.removingStage) {
            let paths = self.paths(for: "GET")
            if !paths.isEmpty, !paths.contains(String(path.prefix { $0 != "?" })) {
                self.ask("Route 53 checks this path. Make sure that a route serves it.", indent: 4)
            }
            return self.lines.append("    health: \(TextEscaper.quoteForYAML(path))")
        }
        let path = self.paths(for: "GET").first {
            !$0.contains("{")
                && $0.lowercased().split(separator: "/").last?.hasPrefix("health") == true
        }
        if let path { return self.lines.append("    health: \(TextEscaper.quoteForYAML(path))") }
        self.ask(
            "Give the path that your health check calls. Without one, it calls GET /.",
            indent: 4
        )
        self.lines.append("    # health: /health")
    }

    /// Removes an API's stage or base path, which the paths of a template's service do not have.
    private func removingStage(from path: String) -> String {
        let (first, paths) = (path.dropFirst().prefix { $0 != "/" }, self.paths(for: "GET"))
        let rest = path.dropFirst(1 + first.count)
        let inner = rest.isEmpty ? "/" : String(rest)
        let isStage = self.survey.stages.contains(String(first))
        let isBasePath = !rest.isEmpty && paths.contains(inner)
        return !paths.contains(path) && (isStage || isBasePath) ? inner : path
    }

    private func paths(for method: String) -> [String] {
        self.survey.routes.filter { $0.method ?? method == method }.map(\.path)
    }

    /// Adds a write and the read that shows it, using the template's routes if it has such a pair.
    private mutating func addJourney() {
        let value = "item-{n}"
        let isItem = { (path: String) in
            path.count { $0 == "{" } == 1 && path.hasSuffix("}") && !path.hasSuffix("+}")
        }
        var calls: (write: String, read: String)?
        for path in self.paths(for: "GET") where calls == nil && isItem(path) {
            let prefix = String(path.prefix { $0 != "{" })
            let collection = prefix == "/" ? prefix : String(prefix.dropLast())
            if let method = ["POST", "PUT"].first(where: {
                self.paths(for: $0).contains(collection)
            }) {
                calls = ("\(method) \(collection)", "GET \(prefix)\(value)")
            } else if let method = ["PUT", "POST"].first(where: {
                self.paths(for: $0).contains(path)
            }) {
                calls = ("\(method) \(prefix)\(value)", "GET \(prefix)\(value)")
            }
        }
        if calls == nil {
            self.ask(
                "Replace these calls with a write of your API, and a read that shows it.",
                indent: 4
            )
            let known = self.survey.routes.prefix(12).map { "\($0.method ?? "ANY") \($0.path)" }
            if !known.isEmpty {
                let list = TextEscaper.escapeForTerminal(known.joined(separator: ", "), max: 600)
                self.lines.append("    # Its routes: \(list)")
            }
        } else {
            self.ask(
                "Check the body. If the API chooses the ID, add save: {id: $.id} and read {id}.",
                indent: 4
            )
        }
        let (write, read) = calls ?? ("POST /items", "GET /items/\(value)")
        let key = TextEscaper.quoteForYAML(self.survey.tables.first?.keyNames.first ?? "id")
        self.lines += [
            "    - {call: \(Self.quote(write)), body: {\(key): \"\(value)\"}}",
            "    - {call: \(Self.quote(read)), match: \"\(value)\", recheck: true}",
        ]
    }
}
