// swift-tools-version: 6.2
import PackageDescription

/// How a release build optimizes a target; `scripts/swiftpm` has the other build variants.
///
/// Every module emits the small helpers that it needs, and the linker keeps the first copy in the
/// order of the targets' names. Run `scripts/bench optimization` after changing a level.
enum Optimization {
    /// For the data path, the simulator and the checkers.
    case full
    /// For code that processes many records, but that no DynamoDB request passes.
    case compact
    /// For code that runs all the time and does little: LLVM optimizes it, but Swift does not.
    case cold
    /// For commands, control planes and tests: this takes half the build time of `cold`.
    case off

    init(module: String, folder: String) {
        switch module {
        case "AWSProtocols", "Audit", "DNSFailover", "ExperimentMetrics", "ImportSources",
            "LoadEngine", "Overload", "ServiceRouting":
            self = .compact
        case "CommandKit", "DataCommands", "DemoScripts", "Emulators", "ObjectStore", "Supervisor",
            "Telemetry", "Timeline", "UserText":
            self = .cold
        case "AWSServiceHosts", "AWSServices", "Agent", "ClusterProcesses", "ExploreAnalysis",
            "Faults", "RunReports", "Salvage", "YAML":
            self = .off
        case "Tracing":
            self = .full
        default:
            self = ["ControlPlane", "Lab", "CLI"].contains(folder) ? .off : .full
        }
    }

    var flags: [String] {
        switch self {
        case .full: ["-cross-module-optimization"]
        case .compact: ["-Osize"]
        case .cold: ["-Osize", "-Xfrontend", "-disable-sil-perf-optzns"]
        // Without the second flag, another compiler process expands every macro a second time.
        case .off: ["-Onone", "-no-emit-module-separately-wmo"]
        }
    }
}

func settings(_ optimization: Optimization) -> [SwiftSetting] {
    let hasLineTables = Context.environment["ATOLL_LINE_TABLES"] != nil
    let frontend = [
        // This overrides SwiftPM's own `-g`. Backtraces and profiles still name their functions.
        hasLineTables ? "-gline-tables-only" : "-gnone",
        // These verify the compiler's own intermediate code, not the program.
        "-disable-llvm-verify", "-sil-verify-none",
    ].flatMap { ["-Xfrontend", $0] }
    return [
        .swiftLanguageMode(.v6),
        .enableUpcomingFeature("ExistentialAny"),
        .enableUpcomingFeature("MemberImportVisibility"),
        .enableUpcomingFeature("InternalImportsByDefault"),
        .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
        // SwiftPM has no safe setting for the optimization of one target.
        .unsafeFlags(frontend + optimization.flags, .when(configuration: .release)),
    ]
}

/// A Swift target with a README.
///
/// `dependencies` must name every imported module: SwiftPM recompiles a target only when a direct
/// dependency changes. `files` are part of the binary through `CEmbedded`.
func module(_ name: String, _ dependencies: [Target.Dependency] = [], files: String? = nil)
    -> Target
{
    .target(
        name: name,
        dependencies: dependencies,
        exclude: ["README.md", files].compactMap { $0 }
    )
}

func executable(_ name: String, _ dependencies: [Target.Dependency]) -> Target {
    .executableTarget(name: name, dependencies: dependencies, exclude: ["README.md"])
}

/// The tests of one target; `fixtures` are folders that tests read by path.
func tests(_ name: String, _ dependencies: [Target.Dependency] = [], fixtures: [String] = [])
    -> Target
{
    .testTarget(
        name: name,
        dependencies: dependencies,
        exclude: fixtures,
        swiftSettings: settings(.off)
    )
}

/// Puts targets into a folder of `Sources`, and their tests into the same folder of `Tests`.
///
/// A target imports only from its own folder and the folders that precede it in this file.
func folder(_ name: String, _ targets: [Target]) -> [Target] {
    for target in targets {
        target.path = "\(target.isTest ? "Tests" : "Sources")/\(name)/\(target.name)"
        if name != "CShims" && !target.isTest {
            target.swiftSettings = settings(Optimization(module: target.name, folder: name))
        }
    }
    return targets
}

/// Debian's C libraries, and our own C and C++ code.
let shims = folder(
    "CShims",
    [
        .systemLibrary(name: "CUV", pkgConfig: "libuv", providers: [.apt(["libuv1-dev"])]),
        .systemLibrary(name: "CRocksDB", providers: [.apt(["librocksdb-dev"])]),
        .systemLibrary(name: "CZlib", pkgConfig: "zlib", providers: [.apt(["zlib1g-dev"])]),
        .systemLibrary(
            name: "CDeflate",
            pkgConfig: "libdeflate",
            providers: [.apt(["libdeflate-dev"])]
        ),
        .systemLibrary(name: "CZstd", pkgConfig: "libzstd", providers: [.apt(["libzstd-dev"])]),
        .systemLibrary(name: "CCrypto", providers: [.apt(["libssl-dev"])]),
        .systemLibrary(name: "CTLS", providers: [.apt(["libssl-dev"])]),
        .systemLibrary(name: "CEdit", providers: [.apt(["libedit-dev"])]),
        .systemLibrary(name: "CSQLite", providers: [.apt(["libsqlite3-dev"])]),
        .systemLibrary(name: "CYAML", pkgConfig: "yaml-0.1", providers: [.apt(["libyaml-dev"])]),

        .systemLibrary(name: "CText"),
        .systemLibrary(name: "CLinux"),
        .target(name: "CEmbedded"),
        .target(name: "CClock", exclude: ["library"]),
        // RocksDB has a place for a cipher, but only in C++.
        .target(name: "CRocksCipher"),
        .target(name: "CRocksRecovery"),
    ]
)

/// Shared types and text formats.
let base = folder(
    "Base",
    [
        module("Primitives", ["CDeflate", "CEmbedded"]),
        module("HTTP", ["CText", "Primitives"]),
        module("JSON", ["CText", "Primitives"]),
        tests("JSONTests", ["JSON"]),
        tests("PrimitivesTests", ["Primitives"]),
    ]
)

/// DynamoDB as pure state machines.
let database = folder(
    "Database",
    [
        module("DataModel", ["Primitives"]),
        module("Expressions", ["DataModel", "Primitives"]),
        module("GlobalReplication", ["Primitives"]),
        module("Throttling", ["Primitives"]),
        module(
            "DynamoAPI",
            [
                "DataModel", "Expressions", "GlobalReplication", "HTTP", "JSON", "Primitives",
                "Throttling",
            ]
        ),
        module("Placement", ["Primitives"]),
        module(
            "Catalog",
            ["DataModel", "DynamoAPI", "GlobalReplication", "Placement", "Primitives"]
        ),
        module("Raft", ["Primitives"]),
        module("PartitionStore", ["DataModel", "Expressions", "GlobalReplication", "Primitives"]),
        module("Journaling", ["PartitionStore", "Primitives", "Raft"]),
        module(
            "RequestFaults",
            ["DataModel", "DynamoAPI", "Expressions", "JSON", "Primitives", "Throttling"]
        ),
        module(
            "RaftGroups",
            [
                "DataModel", "GlobalReplication", "Journaling", "PartitionStore", "Placement",
                "Primitives", "Raft", "RequestFaults",
            ]
        ),
        module(
            "NodeCore",
            [
                "Catalog", "DataModel", "DynamoAPI", "Expressions", "GlobalReplication",
                "Journaling", "PartitionStore", "Placement", "Primitives", "Raft", "RaftGroups",
                "RequestFaults", "Throttling",
            ]
        ),
        module("PITRArchive", ["DataModel", "PartitionStore", "Primitives"]),
        module(
            "Salvage",
            [
                "Catalog", "DataModel", "DynamoAPI", "GlobalReplication", "Journaling",
                "PartitionStore", "Placement", "Primitives", "Raft", "RaftGroups",
            ]
        ),
        tests("DataModelTests", ["DataModel", "Primitives", "TestSupport"]),
        tests(
            "DynamoAPITests",
            [
                "DataModel", "DynamoAPI", "Expressions", "GlobalReplication", "HTTP", "JSON",
                "NodeCore", "Primitives",
            ]
        ),
        tests("ExpressionsTests", ["DataModel", "Expressions", "Primitives"]),
        tests("GlobalConsensusTests", ["Primitives", "Raft", "RaftGroups"]),
        tests("GlobalReplicationTests", ["GlobalReplication", "Primitives"]),
        tests("ImportExportFormatsTests", ["DataModel", "DynamoAPI", "JSON", "Primitives"]),
        tests(
            "JournalingTests",
            ["Journaling", "PartitionStore", "Primitives", "Raft", "TestSupport"]
        ),
        tests(
            "NodeCoreTests",
            [
                "Catalog", "DataModel", "DynamoAPI", "Expressions", "GlobalReplication",
                "Journaling", "NodeCore", "PITRArchive", "PartitionStore", "Placement",
                "Primitives", "Raft", "RaftGroups", "RequestFaults", "Simulation", "TestSupport",
                "Throttling",
            ]
        ),
        tests(
            "PITRArchiveTests",
            ["DataModel", "GlobalReplication", "PITRArchive", "PartitionStore", "Primitives"]
        ),
        tests("PartiQLTests", ["DataModel", "Expressions", "Primitives"]),
        tests(
            "PartitionStoreTests",
            [
                "DataModel", "Expressions", "GlobalReplication", "PartitionStore", "Primitives",
                "TestSupport",
            ]
        ),
        tests("PlacementTests", ["Placement", "Primitives"]),
        tests(
            "RaftGroupsTests",
            [
                "DataModel", "GlobalReplication", "Journaling", "PartitionStore", "Primitives",
                "Raft", "RaftGroups",
            ]
        ),
        tests("RaftTests", ["Primitives", "Raft"], fixtures: ["Scripts"]),
        tests("RequestFaultsTests", ["DynamoAPI", "JSON", "RequestFaults"]),
        tests("ThrottlingTests", ["Primitives", "Throttling"]),
    ]
)

/// The other AWS services, as pure state machines.
let aws = folder(
    "AWS",
    [
        module("AWSProtocols", ["HTTP", "JSON", "Primitives"]),
        module("Audit", ["JSON", "Primitives"]),
        module("Emulators", ["JSON", "Primitives"]),
        module("IAMPolicy", ["HTTP", "JSON", "Primitives"]),
        module(
            "Authorization",
            ["DataModel", "DynamoAPI", "Expressions", "IAMPolicy", "JSON", "Primitives"]
        ),
        module(
            "AWSServices",
            ["AWSProtocols", "HTTP", "JSON", "Primitives"],
            files: "Pricing/Data"
        ),
        module("DNSFailover", ["JSON", "Primitives"]),
        module(
            "Dax",
            [
                "AWSProtocols", "DataModel", "DynamoAPI", "Expressions", "GlobalReplication",
                "JSON", "Primitives",
            ]
        ),
        module("SigV4", ["CCrypto", "HTTP", "Primitives"]),
        tests("AWSProtocolsTests", ["AWSProtocols", "JSON"]),
        tests(
            "AuthorizationTests",
            ["Audit", "Authorization", "DynamoAPI", "IAMPolicy", "JSON", "Primitives"]
        ),
        tests("AutoScalingServiceTests", ["AWSProtocols", "AWSServices", "JSON", "Primitives"]),
        tests("BackupServiceTests", ["AWSServices", "JSON", "Primitives"]),
        tests("CloudWatchServiceTests", ["AWSProtocols", "AWSServices", "JSON", "Primitives"]),
        tests("DNSFailoverTests", ["DNSFailover", "Primitives"]),
        tests("DaxControlTests", ["AWSProtocols", "AWSServices", "JSON", "Primitives"]),
        tests("DaxCoreTests", ["DataModel", "Dax", "DynamoAPI", "Primitives"]),
        tests("DaxWireTests", ["DataModel", "Dax", "DynamoAPI", "Primitives"]),
        tests("FISServiceTests", ["AWSProtocols", "AWSServices", "JSON", "Primitives"]),
        tests("IAMPolicyTests", ["IAMPolicy", "JSON", "Primitives"], fixtures: ["Cases"]),
        tests("KMSServiceTests", ["AWSProtocols", "AWSServices", "JSON", "Primitives"]),
        tests("PricingTests", ["AWSServices", "JSON"]),
        tests("SigV4Tests", ["HTTP", "Primitives", "SigV4"], fixtures: ["Examples"]),
    ]
)

/// Histories, their checkers, and deterministic simulation.
let verification = folder(
    "Verification",
    [
        module("ClockControl"),
        tests("ClockControlTests", ["ClockControl", "Primitives"]),
        module("History"),
        module("Checkers", ["History"]),
        module("Overload", ["Primitives"]),
        module("ExperimentMetrics", ["Checkers", "History", "Overload"]),
        module(
            "Simulation",
            [
                "Catalog", "Checkers", "DNSFailover", "DataModel", "Dax", "DynamoAPI",
                "GlobalReplication", "History", "JSON", "Journaling", "NodeCore", "Overload",
                "PITRArchive", "PartitionStore", "Placement", "Primitives", "Raft", "RaftGroups",
                "RequestFaults", "Salvage",
            ]
        ),
        module("ExploreAnalysis", ["ExperimentMetrics", "JSON", "Primitives", "RequestFaults"]),
        module(
            "RunReports",
            ["DNSFailover", "ExperimentMetrics", "History", "JSON", "Overload", "Primitives"]
        ),
        tests("CheckersTests", ["Checkers", "History", "Primitives"]),
        tests(
            "ExperimentMetricsTests",
            [
                "Checkers", "ExperimentMetrics", "GeneratedApplications", "History", "Primitives",
                "RunReports",
            ]
        ),
        tests("ExploreAnalysisTests", ["ExploreAnalysis", "JSON", "RequestFaults"]),
        tests("HistoryTests", ["History", "Primitives"]),
        tests("OneCopyTests", ["JSON", "Primitives", "RunReports"]),
        tests("OutageAnalysisTests", ["ExperimentMetrics", "History", "Primitives"]),
        tests("OverloadTests", ["Overload", "Primitives"]),
        tests("RunReportsTests", ["ExperimentMetrics", "JSON", "Primitives", "RunReports"]),
        tests("RunSetAnalysisTests", ["JSON", "Primitives", "RunReports"]),
        tests("SimulationTests", ["History", "JSON", "Primitives", "Simulation"]),
    ]
)

/// Wrappers of the operating system and of libraries.
let system = folder(
    "System",
    [
        module("Compression", ["CZlib", "CZstd", "HTTP"]),
        module("UserText", ["Compression", "JSON", "OperatingSystem", "Primitives"]),
        module("Ciphers", ["CCrypto", "OperatingSystem", "Primitives", "UserText"]),
        module("EventLoop", ["CTLS", "CUV", "HTTP", "JSON", "OperatingSystem"]),
        module("YAML", ["CYAML"]),
        module(
            "RocksStore",
            [
                "CRocksCipher", "CRocksDB", "CRocksRecovery", "Ciphers", "Journaling",
                "OperatingSystem", "PartitionStore", "Primitives",
            ]
        ),
        module("SkippingClock", ["CClock", "ClockControl", "OperatingSystem"]),
        module("OperatingSystem", ["CLinux", "CUV"]),
        tests("CiphersTests", ["Ciphers", "TestSupport"]),
        tests("CompressionTests", ["Compression", "HTTP", "Primitives"]),
        tests("EventLoopTests", ["EventLoop", "OperatingSystem", "TestSupport"]),
        tests("HTTPClientTests", ["EventLoop", "HTTP", "TestSupport"]),
        tests("OperatingSystemTests", ["OperatingSystem"]),
        tests(
            "RocksStoreTests",
            [
                "Ciphers", "EventLoop", "Journaling", "PartitionStore", "Primitives", "Raft",
                "RocksStore", "TestSupport",
            ]
        ),
        tests("TLSTests", ["EventLoop"]),
        tests("UserTextTests", ["Compression", "Primitives", "UserText"]),
        tests("YAMLTests", ["YAML"]),
    ]
)

/// What the supervisor and the commands share.
let controlPlane = folder(
    "ControlPlane",
    [
        module(
            "Topology",
            [
                "DNSFailover", "JSON", "OperatingSystem", "Placement", "Primitives", "UserText",
                "YAML",
            ],
            files: "Data"
        ),
        module("ControlAPI", ["EventLoop", "HTTP", "JSON", "Primitives", "Topology"]),
        module(
            "CommandKit",
            [
                "ControlAPI", "EventLoop", "HTTP", "JSON", "OperatingSystem", "Primitives",
                "Topology", "UserText",
            ]
        ),
        module("Tracing", ["ControlAPI", "EventLoop", "HTTP", "OperatingSystem", "Primitives"]),
        module(
            "ClusterFiles",
            [
                "Ciphers", "CommandKit", "ControlAPI", "Emulators", "EventLoop", "JSON",
                "OperatingSystem", "Primitives", "Topology", "Tracing", "UserText",
            ]
        ),
        module(
            "Dashboard",
            ["Compression", "ControlAPI", "HTTP", "JSON", "Primitives"],
            files: "Page"
        ),
        module(
            "ClusterReports",
            [
                "CommandKit", "ControlAPI", "DNSFailover", "Dashboard", "EventLoop",
                "ExperimentMetrics", "History", "JSON", "OperatingSystem", "Placement",
                "Primitives", "RunReports", "UserText",
            ]
        ),
        module(
            "ControlServer",
            ["AWSProtocols", "CommandKit", "ControlAPI", "EventLoop", "HTTP", "JSON"]
        ),
        module(
            "FaultModel",
            [
                "ClusterFiles", "CommandKit", "ControlAPI", "History", "JSON", "Primitives",
                "RequestFaults",
                "Topology", "UserText",
            ]
        ),
        module(
            "ObjectStore",
            [
                "CCrypto", "CommandKit", "EventLoop", "HTTP", "JSON", "OperatingSystem",
                "Primitives", "UserText",
            ]
        ),
        module(
            "LoadEngine",
            [
                "CommandKit", "ControlAPI", "EventLoop", "ExperimentMetrics", "HTTP", "JSON",
                "Overload", "Primitives",
            ]
        ),
        tests("ClusterFilesTests", ["ClusterFiles", "CommandKit", "Topology"]),
        tests(
            "ClusterReportsTests",
            ["ClusterReports", "CommandKit", "ControlAPI", "Dashboard", "Primitives"]
        ),
        tests("ControlAPITests", ["ControlAPI", "HTTP", "JSON"]),
        tests(
            "ControlServerTests",
            ["CommandKit", "ControlAPI", "ControlServer", "EventLoop", "HTTP", "JSON"]
        ),
        tests("DashboardTests", ["ControlAPI", "Dashboard", "JSON"]),
        tests(
            "FaultModelTests",
            ["ClusterFiles", "ControlAPI", "FaultModel", "HTTP", "JSON", "Primitives", "Topology"]
        ),
        tests("TopologyTests", ["Placement", "Primitives", "Topology"]),
        tests("TracingTests", ["Tracing"]),
    ]
)

/// The processes of a cluster.
let processes = folder(
    "Processes",
    [
        module(
            "ClusterProcesses",
            [
                "ClusterFiles", "ClusterReports", "CommandKit", "ControlAPI", "DNSFailover",
                "Dashboard", "EventLoop", "FaultModel", "HTTP", "JSON", "OperatingSystem",
                "Primitives", "Topology", "Tracing", "UserText",
            ]
        ),
        module(
            "Telemetry",
            [
                "AWSServices", "ClusterFiles", "ClusterProcesses", "ClusterReports", "CommandKit",
                "ControlAPI", "Dashboard", "EventLoop", "FaultModel", "JSON", "Primitives",
                "RequestFaults", "Throttling", "Topology", "UserText",
            ]
        ),
        module(
            "Faults",
            [
                "ClusterFiles", "ClusterProcesses", "ClusterReports", "CommandKit", "ControlAPI",
                "DNSFailover", "Dashboard", "EventLoop", "FaultModel", "History", "JSON",
                "OperatingSystem", "Primitives", "Telemetry", "Topology", "UserText",
            ]
        ),
        module(
            "AWSServiceHosts",
            [
                "AWSProtocols", "AWSServices", "ClusterFiles", "ClusterProcesses", "ClusterReports",
                "CommandKit", "ControlAPI", "ControlServer", "DNSFailover", "EventLoop",
                "FaultModel", "Faults", "HTTP", "JSON", "OperatingSystem", "Primitives",
                "Telemetry", "Throttling", "Topology", "UserText",
            ]
        ),
        module(
            "Agent",
            [
                "AWSServices", "ClusterFiles", "ClusterReports", "CommandKit", "ControlAPI",
                "ControlServer", "EventLoop", "JSON", "OperatingSystem", "Primitives", "RocksStore",
                "Topology",
            ]
        ),
        module(
            "DaxHost",
            [
                "Compression", "ControlAPI", "DataModel", "Dax", "DynamoAPI", "EventLoop",
                "GlobalReplication", "HTTP", "JSON", "OperatingSystem", "Primitives", "UserText",
            ]
        ),
        module(
            "Gateway",
            [
                "AWSProtocols", "AWSServices", "Audit", "Authorization", "Compression",
                "ControlAPI", "DNSFailover", "DataModel", "DynamoAPI", "Emulators", "EventLoop",
                "Expressions", "GlobalReplication", "HTTP", "History", "IAMPolicy", "JSON",
                "OperatingSystem", "Primitives", "RequestFaults", "SigV4", "Topology", "Tracing",
                "UserText",
            ]
        ),
        module(
            "NodeHost",
            [
                "AWSServices", "Catalog", "Ciphers", "Compression", "ControlAPI", "DataModel",
                "DynamoAPI", "EventLoop", "GlobalReplication", "HTTP", "History", "JSON",
                "Journaling", "NodeCore", "OperatingSystem", "PartitionStore", "Placement",
                "Primitives", "Raft", "RaftGroups", "RequestFaults", "RocksStore", "Throttling",
                "Topology", "Tracing",
            ]
        ),
        module(
            "Timeline",
            [
                "ClusterFiles", "ClusterProcesses", "ClusterReports", "CommandKit", "ControlAPI",
                "ControlServer", "DNSFailover", "Dashboard", "EventLoop", "FaultModel", "Faults",
                "HTTP", "History", "JSON", "OperatingSystem", "Primitives", "Telemetry", "Topology",
            ]
        ),
        module(
            "Supervisor",
            [
                "AWSServiceHosts", "ClusterFiles", "ClusterProcesses", "ClusterReports",
                "CommandKit", "ControlAPI", "ControlServer", "DNSFailover", "Dashboard",
                "EventLoop", "ExperimentMetrics", "FaultModel", "Faults", "Gateway",
                "HTTP", "History", "JSON", "LoadEngine", "OperatingSystem", "Overload", "Placement",
                "Primitives", "RunReports", "Telemetry", "Timeline", "Topology", "Tracing",
                "UserText",
            ]
        ),
        module(
            "TableJobs",
            [
                "Ciphers", "CommandKit", "Compression", "ControlAPI", "DataModel", "DynamoAPI",
                "EventLoop", "HTTP", "JSON", "ObjectStore", "OperatingSystem", "PITRArchive",
                "PartitionStore", "Primitives", "RocksStore", "UserText",
            ]
        ),
        tests("AgentTests", ["Agent", "ControlAPI", "Primitives", "Supervisor"]),
        tests("ClusterProcessesTests", ["ClusterProcesses", "Primitives"]),
        tests(
            "FaultsTests",
            [
                "ClusterFiles", "ClusterProcesses", "CommandKit", "ControlAPI", "EventLoop",
                "FaultModel", "Faults", "JSON", "Primitives", "Telemetry", "Topology",
            ]
        ),
        tests(
            "GatewayTests",
            [
                "Compression", "ControlAPI", "DataModel", "DynamoAPI", "EventLoop", "Gateway",
                "HTTP", "History", "JSON", "NodeCore", "NodeHost", "Primitives", "RequestFaults",
                "TestSupport",
            ]
        ),
        tests(
            "NodeHostTests",
            [
                "ControlAPI", "DynamoAPI", "EventLoop", "HTTP", "JSON", "NodeCore", "NodeHost",
                "Placement", "Primitives", "RaftGroups", "TestSupport", "Topology",
            ]
        ),
        tests(
            "SupervisorTests",
            [
                "ClusterCommands", "ClusterFiles", "ClusterProcesses", "ClusterReports",
                "CommandKit", "ControlAPI", "JSON", "LoadEngine", "Primitives", "Supervisor",
            ]
        ),
        tests(
            "TelemetryTests",
            [
                "ClusterCommands", "ClusterReports", "CommandKit", "ControlAPI", "Dashboard",
                "JSON", "Primitives", "Telemetry", "Topology",
            ]
        ),
        tests(
            "TimelineTests",
            [
                "CommandKit", "ControlAPI", "ControlServer", "Dashboard", "EventLoop", "HTTP",
                "JSON", "Telemetry", "Timeline",
            ]
        ),
    ]
)

/// The engines that run and examine applications.
let lab = folder(
    "Lab",
    [
        module(
            "TableTemplates",
            [
                "CommandKit", "DynamoAPI", "EventLoop", "JSON", "OperatingSystem", "Primitives",
                "Topology", "UserText", "YAML",
            ]
        ),
        module(
            "LabKit",
            [
                "Checkers", "ClusterFiles", "CommandKit", "ControlAPI", "Emulators", "EventLoop",
                "ExperimentMetrics", "HTTP", "History", "JSON", "OperatingSystem", "Primitives",
                "RunReports", "Simulation", "Topology", "UserText",
            ]
        ),
        module(
            "Redaction",
            [
                "CCrypto", "CommandKit", "HTTP", "JSON", "LabKit", "OperatingSystem", "Primitives",
                "Topology", "UserText",
            ]
        ),
        module(
            "Experiments",
            [
                "AWSProtocols", "AWSServices", "Checkers", "ClusterFiles", "ClusterReports",
                "CommandKit", "ControlAPI", "DNSFailover", "Dashboard", "DynamoAPI", "EventLoop",
                "ExperimentMetrics", "FaultModel", "Functions", "HTTP", "History", "JSON",
                "Journeys", "LabKit", "LoadEngine", "OperatingSystem", "Overload", "Primitives",
                "Redaction", "RequestFaults", "RunReports", "ServiceRouting", "Services",
                "Simulation", "SkippingClock", "TableTemplates", "Throttling", "Topology",
                "UserText", "YAML",
            ],
            files: "Reports/Data"
        ),
        module(
            "Demos",
            [
                "ClusterFiles", "CommandKit", "ControlAPI", "ControlServer", "Dashboard",
                "DemoScripts", "EventLoop", "Experiments", "HTTP", "JSON", "LabKit", "Primitives",
                "Topology",
            ],
            files: "Data"
        ),
        module(
            "Explore",
            [
                "ClusterFiles", "CommandKit", "ControlAPI", "DynamoAPI", "Emulators", "EventLoop",
                "ExperimentMetrics", "ExploreAnalysis", "HTTP", "JSON", "LabKit", "OperatingSystem",
                "Primitives", "Redaction", "RequestFaults", "Topology", "UserText",
            ],
            files: "Adapters"
        ),
        module(
            "DemoScripts",
            [
                "Catalog", "ClusterReports", "CommandKit", "ControlAPI", "DataModel", "DynamoAPI",
                "EventLoop", "Expressions", "FaultModel", "GlobalReplication", "HTTP", "JSON",
                "LabKit", "NodeCore", "PartitionStore", "Placement", "Primitives", "Raft",
                "RaftGroups", "RunReports", "Simulation", "Topology", "UserText", "YAML",
            ]
        ),
        module(
            "Functions",
            [
                "AWSProtocols", "AWSServices", "ClusterFiles", "CommandKit", "Compression",
                "ControlAPI", "DataModel", "DynamoAPI", "EventLoop", "ExperimentMetrics", "HTTP",
                "IAMPolicy", "JSON", "Journeys", "LabKit", "OperatingSystem", "Primitives",
                "Redaction", "RequestFaults", "ServiceRouting", "Services", "SkippingClock",
                "TableTemplates", "Topology", "UserText", "YAML",
            ],
            files: "Runtimes"
        ),
        module(
            "Journeys",
            [
                "CommandKit", "EventLoop", "ExperimentMetrics", "HTTP", "JSON", "Overload",
                "Primitives", "Redaction", "RunReports", "ServiceRouting", "Topology", "YAML",
            ]
        ),
        module(
            "ServiceRouting",
            [
                "CommandKit", "ControlAPI", "DNSFailover", "EventLoop", "ExperimentMetrics", "HTTP",
                "OperatingSystem", "Overload", "Primitives", "SkippingClock", "Topology", "YAML",
            ]
        ),
        module(
            "Services",
            [
                "CommandKit", "ControlAPI", "EventLoop", "ExperimentMetrics", "HTTP", "LabKit",
                "OperatingSystem", "Overload", "Primitives", "Redaction", "RunReports",
                "ServiceRouting", "Topology", "UserText", "YAML",
            ]
        ),
        module(
            "RunSets",
            [
                "Checkers", "ClusterFiles", "CommandKit", "ControlAPI", "Dashboard", "EventLoop",
                "ExperimentMetrics", "Experiments", "History", "JSON", "LabKit", "OperatingSystem",
                "Overload", "Primitives", "Redaction", "RunReports", "Simulation", "Topology",
                "UserText",
            ]
        ),
        tests(
            "TableTemplatesTests",
            ["CommandKit", "JSON", "Primitives", "TableTemplates", "UserText"]
        ),
        tests(
            "ExperimentsTests",
            [
                "Checkers", "ClusterCommands", "CommandKit", "ControlAPI", "DNSFailover",
                "Dashboard", "DataCommands", "ExperimentMetrics", "Experiments",
                "FaultModel", "History", "JSON", "LabCommands", "LabKit", "Primitives",
                "RunReports", "RunSets", "ServiceRouting", "Simulation", "Topology",
            ]
        ),
        tests("RedactionTests", ["JSON", "Primitives", "Redaction"]),
        tests(
            "RunSetsTests",
            [
                "CommandKit", "ExperimentMetrics", "Experiments", "Primitives", "RunReports",
                "RunSets",
            ]
        ),
    ]
)

/// The commands.
let cli = folder(
    "CLI",
    [
        module(
            "ImportSources",
            [
                "CSQLite", "CommandKit", "DataModel", "DynamoAPI", "JSON", "ObjectStore",
                "OperatingSystem", "Primitives", "Topology", "UserText", "YAML",
            ]
        ),
        module(
            "ClusterCommands",
            [
                "AWSProtocols", "Audit", "Authorization", "Catalog", "Ciphers", "ClusterFiles",
                "ClusterReports", "CommandKit", "Compression", "ControlAPI", "DNSFailover",
                "Dashboard", "DataModel", "DynamoAPI", "EventLoop", "ExperimentMetrics",
                "Experiments", "FaultModel", "GlobalReplication", "HTTP", "History", "IAMPolicy",
                "JSON",
                "Journaling", "LabKit", "OperatingSystem", "PartitionStore", "Placement",
                "Primitives", "Raft", "RocksStore", "RunReports", "Salvage", "Throttling",
                "Topology", "UserText", "YAML",
            ]
        ),
        module(
            "DataCommands",
            [
                "CommandKit", "Compression", "ControlAPI", "DataModel", "DynamoAPI", "EventLoop",
                "Expressions", "HTTP", "ImportSources", "JSON", "ObjectStore", "OperatingSystem",
                "Primitives", "TableTemplates", "Topology", "UserText",
            ]
        ),
        module(
            "SQLShell",
            [
                "CEdit", "CommandKit", "ControlAPI", "EventLoop", "Expressions", "JSON",
                "OperatingSystem", "Topology", "UserText",
            ]
        ),
        module(
            "LabCommands",
            [
                "AWSServices", "Checkers", "ClusterFiles", "CommandKit", "ControlAPI",
                "ControlServer", "DNSFailover", "Dashboard", "DemoScripts", "Demos",
                "Emulators", "EventLoop", "ExperimentMetrics", "Experiments", "Explore",
                "ExploreAnalysis", "Functions", "HTTP", "History", "JSON", "LabKit",
                "OperatingSystem", "Placement", "Primitives", "Redaction", "RunReports", "RunSets",
                "Simulation", "SkippingClock", "TableTemplates", "Topology", "UserText", "YAML",
            ]
        ),
        executable(
            "atoll",
            [
                "AWSServices", "Agent", "ClusterCommands", "ClusterFiles", "CommandKit",
                "DataCommands", "Dax", "DaxHost", "Demos", "DynamoAPI", "Emulators",
                "EventLoop", "Experiments", "Functions", "Gateway", "JSON", "LabCommands",
                "NodeHost", "OperatingSystem", "Primitives", "RequestFaults", "SQLShell",
                "Services", "SkippingClock", "Supervisor", "TableJobs", "Topology", "UserText",
            ]
        ),
        tests(
            "ImportSourcesTests",
            [
                "CommandKit", "DataCommands", "DataModel", "ImportSources", "JSON", "ObjectStore",
                "Primitives", "UserText",
            ],
            fixtures: ["Dumps"]
        ),
        tests(
            "ClusterCommandsTests",
            [
                "ClusterCommands", "ClusterFiles", "ClusterReports", "CommandKit", "ControlAPI",
                "ControlServer", "EventLoop", "FaultModel", "HTTP", "JSON", "LabKit", "Primitives",
                "TestSupport", "Topology", "UserText",
            ]
        ),
        tests(
            "DataCommandsTests",
            ["ClusterCommands", "CommandKit", "ControlAPI", "DataCommands", "JSON"]
        ),
        tests(
            "TopUITests",
            ["ClusterCommands", "ControlAPI", "Dashboard", "JSON"],
            fixtures: ["Screens"]
        ),
    ]
)

/// Test code that spans the folders.
let sharedTests: [Target] = [
    .target(
        name: "TestSupport",
        dependencies: ["EventLoop", "HTTP", "JSON"],
        path: "Tests/TestSupport",
        swiftSettings: settings(.full)
    ),
    .target(
        name: "Fuzzing",
        dependencies: [
            "AWSProtocols", "AWSServices", "Audit", "Authorization", "Catalog", "ClusterCommands",
            "Compression", "ControlAPI", "DNSFailover", "DataModel", "Dax", "DynamoAPI",
            "Experiments", "Expressions", "FaultModel", "Gateway", "HTTP", "History", "IAMPolicy",
            "ImportSources", "JSON", "Journaling", "Journeys", "NodeCore", "ObjectStore",
            "PartitionStore", "Placement", "Primitives", "Raft", "ServiceRouting", "SigV4",
            "TableTemplates", "Topology", "Tracing", "UserText", "YAML",
        ],
        path: "Tests/Fuzzing",
        exclude: ["Seeds", "Finds"],
        swiftSettings: settings(.off)
    ),
    tests("FuzzingTests", ["DynamoAPI", "Fuzzing", "Primitives"]),
    .target(
        name: "GeneratedApplications",
        dependencies: ["DNSFailover", "ExperimentMetrics", "History", "Primitives", "RunReports"],
        path: "Tests/GeneratedApplications",
        swiftSettings: settings(.compact)
    ),
    .executableTarget(
        name: "MeterCheck",
        dependencies: ["ExperimentMetrics", "GeneratedApplications", "RunReports"],
        path: "Tests/MeterCheck",
        swiftSettings: settings(.off)
    ),
    tests("TidyTests"),
]

let package = Package(
    name: "atoll",
    products: [.executable(name: "atoll", targets: ["atoll"])],
    targets: Array(
        [
            shims, base, database, aws, verification, system, controlPlane, processes, lab, cli,
            sharedTests,
        ].joined()
    ),
    cxxLanguageStandard: .cxx17
)

// SwiftPM links all test targets into one program, and has no flag to build only some.
if let names = Context.environment["ATOLL_TEST_TARGETS"]?.split(separator: " ") {
    package.targets.removeAll { $0.isTest && !names.contains($0.name[...]) }
}
