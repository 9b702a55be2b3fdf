import Foundation
import Testing

/// The layering rules, which follow from the folders of `Sources`.
@Suite("Layers") struct LayerTests {
    /// A target imports only from its own folder and from earlier ones.
    static let folders = [
        "CShims", "Base", "Database", "AWS", "Verification", "System", "ControlPlane", "Processes",
        "Lab", "CLI",
    ]

    /// The targets that use no I/O, clock, threads or randomness.
    static let pure = SourceTree.targets.filter { folders.prefix(5).contains($0.folder) }

    static let folderOfModule: [String: String] = Dictionary(
        uniqueKeysWithValues: folders.flatMap { folder in
            SourceTree.entries(of: "Sources/\(folder)").map { ($0, folder) }
        } + [("Glibc", "System"), ("Synchronization", "System")]
    )

    /// The C libraries that only compute, which pure targets may use.
    static let pureShims: Set = ["CCrypto", "CDeflate", "CEmbedded", "CText"]

    /// Words that bring clocks, threads, chance or unordered walks into the core.
    static let banned = [
        #"\basync\b"#, #"\bawait\b"#, #"\bTask\b"#, #"\bDate\("#, #"\.now\(\)"#, #"\bUUID\("#,
        #"random\(in: [^)]*\)(?!, using)"#, #"\.shuffled\(\)"#, #"\.randomElement\(\)"#,
        #"\bSystemRandomNumberGenerator\b"#, #"\bContinuousClock\b"#, #"\bprint\("#,
    ]

    @Test("every target is in one of the folders, and its tests are in the same one")
    func foldersAreKnown() {
        #expect(SourceTree.entries(of: "Sources") == Self.folders.sorted())
        for folder in Self.folders {
            let modules = SourceTree.entries(of: "Sources/\(folder)")
            // A test target is named after a module, or after one of a module's folders.
            let subjects =
                modules + modules.flatMap { SourceTree.entries(of: "Sources/\(folder)/\($0)") }
            for tests in SourceTree.entries(of: "Tests/\(folder)") {
                #expect(subjects.contains(String(tests.dropLast("Tests".count))), "\(tests)")
            }
        }
    }

    @Test(arguments: SourceTree.targets) func importsOnlyDownward(target: SourceTree.Target) throws
    {
        let allowed = Self.folders.prefix { $0 != target.folder } + [target.folder]
        let isPure = Self.pure.contains { $0.name == target.name }
        for file in try SourceTree.swiftFiles(of: target) {
            for name in file.imports {
                let folder = Self.folderOfModule[name] ?? "outside the package"
                #expect(allowed.contains(folder), "\(file.path) imports \(name) from \(folder)")
                guard isPure, folder == "CShims" else { continue }
                #expect(Self.pureShims.contains(name), "\(file.path) imports \(name)")
            }
        }
    }

    /// An incremental build would otherwise keep code for an outdated layout of a type.
    @Test("the manifest lists every module that a target imports") func directDependencies() throws
    {
        let path = SourceTree.root.appendingPathComponent("Package.swift")
        let manifest = try String(contentsOf: path, encoding: .utf8).filter { !$0.isWhitespace }
        for target in SourceTree.targets {
            let call = target.name == "atoll" ? "executable" : "module"
            let parts = manifest.components(separatedBy: "\(call)(\"\(target.name)\"")
            let listed = Set((parts.last ?? "").prefix { $0 != ")" }.components(separatedBy: "\""))
            let imports = Set(try SourceTree.swiftFiles(of: target).flatMap(\.imports))
            let missing = imports.subtracting(listed).subtracting(["Glibc", "Synchronization"])
            #expect(missing.isEmpty, "Package.swift lacks dependencies of \(target)")
        }
    }

    @Test("commands reach a cluster through its API; only the executable imports its processes")
    func commandsImportNoProcess() throws {
        for target in SourceTree.targets
        where ["Lab", "CLI"].contains(target.folder) && target.name != "atoll" {
            for file in try SourceTree.swiftFiles(of: target) {
                for name in file.imports {
                    #expect(
                        Self.folderOfModule[name] != "Processes",
                        "\(file.path) imports \(name)"
                    )
                }
            }
        }
    }

    @Test(
        "planning and judging an experiment do no I/O",
        arguments: [
            "Plans/", "Probes/ProbeReading", "ScalingModel/ScalingModelPlan",
            "Reports/ExperimentVerdict", "Reports/ExpectationFailureText",
            "Reports/FaultTimingCheck", "Reports/RunRecord",
        ]
    )
    func plansAndVerdictsDoNoIO(prefix: String) throws {
        let modules: Set = ["OperatingSystem", "EventLoop", "ClusterFiles"]
        // CommandKit, LabKit, Topology and UserText have both pure types and these.
        let names = [
            #"Files\."#, #"\b(TextFile|TopologySource|Topology\.load)[.(]"#,
            #"\b(FilePlanSources|ExperimentLoader|RunDirectory|ClusterDirectory)\b"#,
            #"\b(Console|ControlClient|MainLoop|LocalTimeFormat|RunProgress)\b"#,
            #"\b(TemporaryCluster|TestClusterHandle|ExecEnvironment|PythonHooks)\b"#,
            #"\b(JavaCommandShim|InstalledLanguageAdapter|HistoryFileLoader|SavedScenario)\b"#,
            #"\b(SimWorkerProcess|SimulationProgressLine|StopSignalBlocker)\b"#,
            #"\b(processor|monotonic)Seconds\("#,
        ]
        let banned = (Self.banned + names).joined(separator: "|")
        let folder = "Sources/Lab/Experiments"
        let files = try SourceTree.files(below: folder, ending: ".swift").filter {
            $0.path.hasPrefix("\(folder)/\(prefix)")
        }
        #expect(!files.isEmpty)
        for file in files {
            #expect(modules.isDisjoint(with: file.imports), "\(file.path)")
            for (number, line) in file.codeLines
            where line.range(of: banned, options: .regularExpression) != nil {
                Issue.record("\(file.path):\(number) does I/O; move it to Loading: \(line)")
            }
        }
    }

    @Test("the checkers share no code with the database that they check")
    func checkersAreIndependent() throws {
        let checkers = ["History", "Checkers", "ExperimentMetrics"]
        for name in checkers {
            // The metrics of load judge the customers' calls, and say nothing about the data.
            let allowed = checkers + (name == "ExperimentMetrics" ? ["Overload"] : [])
            for file in try SourceTree.swiftFiles(of: .init(folder: "Verification", name: name)) {
                #expect(Set(file.imports).isSubset(of: allowed), "\(file.path)")
            }
        }
    }

    @Test(arguments: pure) func coreNamesNoClockThreadOrChance(target: SourceTree.Target) throws {
        let banned = Self.banned.joined(separator: "|")
        for file in try SourceTree.swiftFiles(of: target) {
            for (number, line) in file.codeLines {
                guard let found = line.range(of: banned, options: .regularExpression) else {
                    continue
                }
                Issue.record("\(file.path):\(number) uses \(line[found]): \(line)")
            }
        }
    }

    @Test("only simulations enable an injected bug") func hostsHaveNoBugs() throws {
        let hosts = ["Lab/LabKit/SimulationHost", "Lab/RunSets/Replays", "CLI/LabCommands"]
        let allowed = (Self.pure.map(\.description) + hosts).map { "Sources/\($0)/" }
        for target in SourceTree.targets {
            for file in try SourceTree.swiftFiles(of: target)
            where !allowed.contains(where: file.path.hasPrefix) {
                for (number, line) in file.codeLines
                where line.range(of: #"\.bug\b|\bInjectedBug[.(]"#, options: .regularExpression)
                    != nil
                {
                    Issue.record("\(file.path):\(number) names a bug: \(line)")
                }
            }
        }
    }

    @Test("only HTTPClient and the gateway's hot path parse HTTP responses")
    func oneHTTPClient() throws {
        let allowed = [
            "Base/HTTP/", "System/EventLoop/HTTPClient/",
            "Processes/Gateway/ClientConnection.swift",
            "Processes/Gateway/ClientConnection+Channel.swift",
            "Processes/Gateway/NodeConnectionPool.swift",
            // The node pool's other caller shares its connections and relays its responses.
            "Processes/Gateway/InternalNodeRequest.swift",
        ]
        for file in try SourceTree.files(below: "Sources", ending: ".swift")
        where !allowed.contains(where: { file.path.hasPrefix("Sources/" + $0) }) {
            for (number, line) in file.lines.enumerated() where line.contains("ResponseParser") {
                Issue.record("\(file.path):\(number + 1) names ResponseParser; use HTTPClient")
            }
        }
    }

    @Test("only the modules that wrap libuv, RocksDB and libyaml import them")
    func librariesStayAtTheEdge() throws {
        let owners = [
            "CUV": ["EventLoop", "OperatingSystem"], "CRocksDB": ["RocksStore"], "CYAML": ["YAML"],
        ]
        for target in SourceTree.targets {
            for file in try SourceTree.swiftFiles(of: target) {
                for name in file.imports {
                    guard let allowed = owners[name] else { continue }
                    #expect(allowed.contains(target.name), "\(file.path) imports \(name)")
                }
            }
        }
    }
}
