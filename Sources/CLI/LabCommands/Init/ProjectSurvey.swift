import CommandKit
import Functions
import JSON
import Primitives
import TableTemplates
import Topology
import UserText

/// The parts of an application that can be found in the current folder without running anything.
struct ProjectSurvey {
    struct Service {
        enum Source {
            case command(String)
            case template(String)
        }

        var name: String
        var source: Source
        /// The file from which a command was taken or guessed.
        var origin: String
        /// Whether the file states the command, so that it is no guess.
        var isStated = true
        /// The folder in which the command runs; nil for the project's own.
        var directory: String?
        /// The regions in which a template has routes, or else other inputs; nil for all.
        var regions: [String]?
    }

    private(set) var regions = Self.defaultRegions
    private(set) var tableFiles: [String] = []
    private(set) var tables: [TableCreationPlan] = []
    /// The services; the first one serves HTTP.
    private(set) var services: [Service] = []
    private(set) var setup: String?
    /// The guessed values of the templates' parameters that have no default.
    private(set) var parameters: [String: String] = [:]
    private(set) var routes: [TemplateOutline.Route] = []
    /// The input of a template that has no routes.
    private(set) var input: TemplateOutline.Input?
    /// The AWS services that an emulator must provide for the template's resources.
    private(set) var emulated: Set<String> = []
    /// The Route 53 records and health checks of all templates.
    private(set) var records: [Route53Record] = []
    /// The files that seem relevant but are not used, each with the reason.
    private(set) var skipped: [String] = []

    /// A Python file that creates a table, whose definition only running it would show.
    private(set) var tableScript: String?

    /// Whether the project is a CDK program that has written no `cdk.out` yet.
    private(set) var needsSynthesis = false

    /// The folder of a Terraform configuration that has neither a plan nor a state yet.
    private(set) var folderWithoutPlan: String?

    private var templatesWithoutRoutes: [(Service, TemplateOutline.Entrances)] = []

    private static let defaultRegions = ["us-east-1", "eu-west-1"]
    private static let limit = FileSizeLimit("a project file", mebibytes: 4)
    private static let (depthMax, entriesMax) = (4, 5_000)
    private static let ignoredFolders: Set = [
        "node_modules", "vendor", "venv", "target", "build", "dist", "events", "test", "tests",
        "__tests__", "__pycache__", "site-packages",
    ]
    private static let tableMarks = [
        "KeySchema", "AWS::Serverless::SimpleTable", "aws_dynamodb_table",
    ]
    private static let functionMarks = [
        "AWS::Serverless::Function", "AWS::Lambda::Function", "aws_lambda_function",
    ]
    private static let routingMarks = ["Route53", "aws_route53_"]
    private static let serverlessNames = [
        "/serverless.yml", "/serverless.yaml", "/serverless.json",
    ]

    init() {
        var (templates, routingFiles) = ([String](), [String]())
        let candidates = Self.listCandidates()
        // A file that serverless.yml includes is a part of it, and no template of its own.
        var parts: [String: Set<String>] = [:]
        for path in candidates
        where Self.serverlessNames.contains(where: ("/" + path).hasSuffix) && Files.size(path) > 0 {
            parts[path] = ServerlessOutline(at: path, region: self.regions[0])?.includedFiles
        }
        let included = Set(parts.values.joined())
        let hasPlan = candidates.contains {
            $0.hasSuffix(".json")
                && Self.readText(at: $0).firstRange(of: "\"planned_values\"".utf8) != nil
        }
        let hasState = candidates.contains { $0.hasSuffix(".tfstate") }
        if !hasPlan, !hasState, let source = candidates.first(where: { $0.hasSuffix(".tf") }) {
            self.folderWithoutPlan = String(source.reversed().drop { $0 != "/" }.reversed())
        }
        // A plan is newer than the state, and `sam package` leaves the code in S3.
        let skippedKinds = [".py", ".tf"] + (hasPlan ? [".tfstate"] : [])
        let isPackaged = { (path: String) in ("/" + path).contains("/packaged.") }
        for path in candidates.filter({ !isPackaged($0) }) + candidates.filter(isPackaged)
        where !skippedKinds.contains(where: path.hasSuffix) {
            guard parts[path] != nil || !included.contains(Files.resolvingSymlinks(path)) else {
                continue
            }
            let isAssembly = Files.isDirectory(path)
            let text = Self.readText(at: path) + parts[path, default: []].flatMap(Self.readText)
            let mentions = { (mark: String) in isAssembly || text.firstRange(of: mark.utf8) != nil }
            if Self.tableMarks.contains(where: mentions) { self.addTables(from: path) }
            if Self.routingMarks.contains(where: mentions) { routingFiles.append(path) }
            if parts[path] != nil || Self.functionMarks.contains(where: mentions) {
                templates.append(path)
            }
        }
        self.readProcfile()
        // A template that also has tables is more likely the application than a helper of it.
        let ordered =
            templates.filter(self.tableFiles.contains)
            + templates.filter { !self.tableFiles.contains($0) }
        for path in ordered { self.addFunctions(from: path) }
        for path in routingFiles { self.addRecords(from: path) }
        self.adoptRegionsOfRecords()
        let python = PythonSources(candidates.filter { $0.hasSuffix(".py") }, read: Self.readText)
        self.tableScript = python.tableScript
        self.needsSynthesis =
            Files.exists("cdk.json") && !candidates.contains { Files.isDirectory($0) }
        if self.services.isEmpty { self.guessCommand(python: python.server) }
        if self.services.isEmpty { self.adoptTemplateWithoutRoutes() }
    }

    private mutating func adoptTemplateWithoutRoutes() {
        for (service, entrances) in self.templatesWithoutRoutes where self.services.isEmpty {
            let path = service.origin
            guard let input = entrances.inputs.first else {
                self.skip(path, because: "nothing that Atoll runs invokes one of its functions")
                continue
            }
            (self.input, self.emulated) = (input, entrances.emulated)
            self.parameters = self.parameters(adding: path)
            self.services = [service]
        }
    }

    /// The regions in which the service that gets the calls runs.
    var servingRegions: [String] { self.services.first?.regions ?? self.regions }

    /// The stages of the template that gets the calls; none for a command.
    var stages: Set<String> {
        guard case .template(let path) = self.services.first?.source else { return [] }
        let region = self.servingRegions[0]
        return TemplateOutline.readStages(from: path, region: region, parameters: self.parameters)
    }

    /// Returns the files that may be templates, tables or servers; shallow ones first.
    private static func listCandidates() -> [String] {
        var (found, folders, count) = ([String](), [""], 0)
        for _ in 0..<self.depthMax {
            let paths = folders.flatMap { folder in
                Files.entryNames(in: folder + ".").filter {
                    !$0.hasPrefix(".") && !self.ignoredFolders.contains($0)
                }.map { folder + $0 }
            }.prefix(self.entriesMax - count)
            (folders, count) = ([], count + paths.count)
            for path in paths {
                if !Files.isDirectory(path) {
                    let kinds = [".json", ".yaml", ".yml", ".template", ".tf", ".tfstate", ".py"]
                    if kinds.contains(where: path.hasSuffix) { found.append(path) }
                } else if path.hasSuffix("cdk.out") {
                    found.append(path)
                } else {
                    folders.append(path + "/")
                }
            }
        }
        return found
    }

    /// Returns a file's text; empty for a folder, a pipe or a file that cannot be read.
    static func readText(at path: String) -> [UInt8] {
        guard Files.size(path) > 0, let file = try? TextFile(path, limit: self.limit) else {
            return []
        }
        return file.bytes
    }

    private mutating func skip(_ path: String, because reason: String) {
        self.skipped.append(
            "\(path): " + reason.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        )
    }

    private func parameters(adding path: String) -> [String: String] {
        TemplateOutline
            .guessRequiredParameters(at: path, regions: Self.defaultRegions + ["us-west-2"])
            .merging(self.parameters) { $1 }
    }

    /// Returns the settings with the stack in the region where it creates the most tables.
    private func chooseSettings(for path: String) -> TableDefinitionFile.Settings {
        let parameters = self.parameters(adding: path)
        let others =
            self.tableFiles.isEmpty
            ? StackRegions.findCompared(in: path, parameters: parameters) : []
        let candidates = ([self.regions[0]] + others.prefix(8)).map { home in
            var settings =
                TableDefinitionFile.Settings(regions: [home] + self.regions.filter { $0 != home })
            (settings.fallbackRegion, settings.parameters) = (home, parameters)
            settings.isForExperiment = true
            return settings
        }
        guard candidates.count > 1 else { return candidates[0] }
        let counts = candidates.map { (try? TableDefinitionFile.read(path, $0).tables.count) ?? 0 }
        return candidates[counts.firstIndex { $0 == counts.max() } ?? 0]
    }

    private mutating func addTables(from path: String) {
        var settings = self.chooseSettings(for: path)
        do {
            let others = try TableDefinitionFile.read(path, settings).replacedRegions.sorted()
            (settings.regions, settings.fallbackRegion) = (settings.regions + others, nil)
            let found = try TableDefinitionFile.read(path, settings).tables
            if let twin = found.first(where: { table in
                self.tables.contains { $0.name == table.name }
            }) {
                return self.skip(path, because: "another file also defines the table \(twin.name)")
            }
            self.tableFiles.append(path)
            self.tables += found
            self.parameters = settings.parameters
        } catch {
            return self.skip(path, because: "\(error.message) \(error.hint)")
        }
        // A default region is kept only if a table is in it, or to have a second region.
        let declared =
            self.tables.flatMap { $0.declaredRegions ?? [] }
            + self.tableFiles.flatMap(StackRegions.findPinned)
        var seen: Set<String> = []
        self.regions = (settings.regions + declared).filter {
            declared.contains($0) && seen.insert($0).inserted
        }
        self.regions += Self.defaultRegions.filter { !declared.contains($0) }.prefix(
            max(0, 2 - self.regions.count)
        )
    }

    private mutating func addFunctions(from path: String) {
        let parameters = self.parameters(adding: path)
        do {
            let pinned = StackRegions.findPinned(in: path).filter { !self.regions.contains($0) }
            var (routes, regions) = ([TemplateOutline.Route](), [String]())
            var (emulated, inputs) = (Set<String>(), [TemplateOutline.Input]())
            var fedRegions: [String] = []
            for region in self.regions + pinned {
                let found = try TemplateOutline.read(
                    from: Files.absolutePath(path),
                    region: region,
                    parameters: parameters
                )
                emulated.formUnion(found.emulated)
                if region == self.regions[0] { inputs = found.inputs }
                if !found.inputs.isEmpty, !pinned.contains(region) { fedRegions.append(region) }
                if routes.isEmpty { routes = found.routes }
                if !found.routes.isEmpty { regions.append(region) }
            }
            guard !routes.isEmpty else {
                let entrances = TemplateOutline.Entrances(inputs: inputs, emulated: emulated)
                var service = Service(name: "app", source: .template(path), origin: path)
                service.regions = fedRegions == self.regions ? nil : fedRegions
                return self.templatesWithoutRoutes.append((service, entrances))
            }
            guard self.services.isEmpty else {
                return self.skip(path, because: "add it as a service if its routes are needed")
            }
            (self.routes, self.parameters, self.emulated) = (routes, parameters, emulated)
            self.regions += pinned.filter(regions.contains)
            var service = Service(name: "api", source: .template(path), origin: path)
            service.regions = regions == self.regions ? nil : regions
            self.services = [service]
        } catch {
            guard self.services.isEmpty, self.tableFiles.contains(path) else {
                return self.skip(path, because: "\(error.message) \(error.hint)")
            }
            // Its code is usually not built yet, which a check of the experiment reports.
            self.services = [Service(name: "api", source: .template(path), origin: path)]
        }
    }

    private mutating func addRecords(from path: String) {
        let guesses = self.parameters(adding: path)
        do {
            self.records +=
                try Route53Record.read(path, regions: self.servingRegions, guesses: guesses)
        } catch {
            guard !self.skipped.contains(where: { $0.hasPrefix(path + ": ") }) else { return }
            self.skip(path, because: "\(error.message) \(error.hint)")
        }
    }

    /// Replaces the default regions with those of latency records, unless a table needs others.
    private mutating func adoptRegionsOfRecords() {
        var seen: Set<String> = []
        let named = self.records.compactMap { $0[.latencyRegion] }.filter {
            NameValidator.isAlphanumeric($0, allowing: "-") && seen.insert($0).inserted
        }
        let declared = self.tables.flatMap { $0.declaredRegions ?? [] }
        guard self.servingRegions == Self.defaultRegions, named.count >= 2,
            !named.allSatisfy(self.regions.contains), declared.allSatisfy(named.contains)
        else { return }
        self.regions = named.filter(declared.contains) + named.filter { !declared.contains($0) }
    }

    /// Reads the lines `NAME: COMMAND`, where `web` serves HTTP and `release` runs once.
    private mutating func readProcfile() {
        let text = String(decoding: Self.readText(at: "Procfile"), as: UTF8.self)
        var found: [Service] = []
        for line in text.split(whereSeparator: \.isNewline) {
            let parts = line.split(separator: ":", maxSplits: 1).map {
                $0.drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace).reversed()
            }.map { String($0) }
            guard parts.count == 2, !parts[0].hasPrefix("#") else { continue }
            let name = String(parts[0].lowercased().map { $0 == "_" ? "-" : $0 })
            if name == "release" {
                self.setup = parts[1]
            } else if !found.contains(where: { $0.name == name }) {
                found.append(Service(name: name, source: .command(parts[1]), origin: "Procfile"))
            }
        }
        self.services = found.filter { $0.name == "web" } + found.filter { $0.name != "web" }
    }

    private mutating func guessCommand(python: Service?) {
        let package = try? TextFile.readJSON("package.json", limit: Self.limit)
        let usual = [
            ("manage.py", "python3 manage.py runserver --noreload $PORT"),
            ("app.py", "python3 app.py"), ("main.py", "python3 main.py"),
            ("server.py", "python3 server.py"), ("server.js", "node server.js"),
            ("main.go", "go run ."), ("config.ru", "rackup --port $PORT"),
        ]
        let hasScript = package?["scripts"]?["start"] != nil
        if !hasScript, let python { return self.services = [python] }
        // The program that cdk.json names writes templates, and serves nothing.
        let stackFiles = TemplateOutline.readCDKCommand(at: "cdk.json").split(separator: " ").map {
            String($0.dropFirst($0.hasPrefix("./") ? 2 : 0))
        }
        let guess =
            hasScript
            ? ("package.json", "npm start")
            : usual.first { Files.exists($0.0) && !stackFiles.contains($0.0) }
        guard let (file, command) = guess else { return }
        self.services = [
            Service(name: "api", source: .command(command), origin: file, isStated: false)
        ]
    }
}
