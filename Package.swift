// swift-tools-version: 6.2
import PackageDescription

let strict: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .treatAllWarnings(as: .error),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
    // Backtraces and profiles need no more. To the frontend, since SwiftPM's own `-g` comes last.
    .unsafeFlags(["-Xfrontend", "-gline-tables-only"], .when(configuration: .release)),
]

let settings =
    strict + [.unsafeFlags(["-cross-module-optimization"], .when(configuration: .release))]

/// For what no request passes: optimised for size, it is built in half the time.
let compact = strict + [.unsafeFlags(["-Osize"], .when(configuration: .release))]

let offTheDataPath: Set = [
    "Protocols", "Monitoring", "FaultInjection", "Scaling", "Backups", "Pricing", "Topology",
    "Views", "DaxControl", "KeyService", "Audit", "Locksmith", "Manifests", "CommandKit", "Fleet",
    "Buckets", "Snapshots", "Terminal", "Shell", "Porter", "Laboratory", "Experiments", "Replays",
    "YAML",
]

/// For what does little work each time: without Swift's own optimiser it is built in a third of
/// the time again.
///
/// Not `-Onone`: of the helpers that every module emits the linker keeps the first, also for the
/// data path, so LLVM must still optimise them.
let plain =
    compact + [
        .unsafeFlags(["-Xfrontend", "-disable-sil-perf-optzns"], .when(configuration: .release))
    ]

let cold: Set = [
    "FaultInjection", "Backups", "Pricing", "DaxControl", "Snapshots", "Terminal", "Shell",
    "Locksmith", "KeyService", "Agent", "Manifests", "Commands", "TableFiles", "Demonstrations",
    "Costs", "Migration",
]

/// What tests spend their time in is in other targets: to optimise them too takes longer than it
/// saves.
let testSettings = strict + [.unsafeFlags(["-Onone"], .when(configuration: .release))]

/// A Swift target with the settings that every target of this package shares and a page.
///
/// `files` are part of the binary through `CEmbedded`.
func module(_ name: String, _ dependencies: [Target.Dependency] = [], files: String? = nil)
    -> Target
{
    .target(
        name: name,
        dependencies: dependencies,
        exclude: ["README.md", files].compactMap { $0 },
        swiftSettings: cold.contains(name)
            ? plain : offTheDataPath.contains(name) ? compact : settings
    )
}

/// The tests of one target; `fixtures` are folders that tests read by path.
func tests(_ name: String, _ dependencies: [Target.Dependency], fixtures: [String] = []) -> Target {
    .testTarget(
        name: name,
        dependencies: dependencies,
        exclude: fixtures,
        swiftSettings: testSettings
    )
}

let package = Package(
    name: "atoll",
    products: [.executable(name: "atoll", targets: ["atoll"])],
    targets: [
        // C libraries, from Debian's packages, and a header of our own.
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
        .target(name: "CEmbedded"),
        // RocksDB has a place for a cipher, but only in C++.
        .target(name: "CRocksCipher", cxxSettings: [.unsafeFlags(["-std=c++17"])]),
        .target(name: "CRocksRecovery", cxxSettings: [.unsafeFlags(["-std=c++17"])]),

        // The core: no I/O, no clock, no threads, no Foundation.
        module("Primitives", ["CDeflate", "CEmbedded"]),
        module("DataModel", ["Primitives"]),
        module("Expressions", ["Primitives", "DataModel"]),
        module("PartiQL", ["Primitives", "DataModel", "Expressions"]),
        module("Placement", ["Primitives"]),
        module("Consensus", ["Primitives"]),
        module("Quorum", ["Primitives", "Consensus"]),
        module("Replication", ["Primitives"]),
        module("Throttling", ["Primitives"]),
        module("Tables", ["Primitives", "DataModel", "Expressions", "Replication"]),
        module("Journaling", ["Primitives", "Consensus", "Tables"]),
        module("Archive", ["Primitives", "DataModel", "Tables"]),
        // HTTP/1.1 and JSON text.
        module("HTTP", ["Primitives", "CText"]),
        module(
            "Service",
            [
                "HTTP", "Primitives", "DataModel", "Expressions", "PartiQL", "Replication",
                "Throttling",
            ]
        ),
        module(
            "Catalog",
            ["Primitives", "DataModel", "Placement", "Replication", "Service"]
        ),
        module(
            "Groups",
            [
                "Primitives", "DataModel", "Placement", "Consensus", "Replication", "Tables",
                "Journaling", "Quorum",
            ]
        ),
        module(
            "NodeCore",
            [
                "Primitives", "DataModel", "Expressions", "Placement", "Consensus", "Replication",
                "Tables", "Journaling", "Groups", "Service", "Catalog", "PartiQL", "Throttling",
                "Quorum",
            ]
        ),

        // The services beside DynamoDB, as values: nothing of the core.
        module("Protocols", ["Primitives", "HTTP"]),
        module("Monitoring", ["Primitives", "HTTP", "Protocols"]),
        module("FaultInjection", ["Primitives", "HTTP", "Protocols"]),
        module("DaxControl", ["Primitives", "HTTP", "Protocols"]),
        module("KeyService", ["Primitives", "HTTP", "Protocols"]),
        module("Scaling", ["Primitives", "HTTP", "Protocols", "Monitoring"]),

        // A cache in front of a region, by the rules of DAX.
        module(
            "Caching",
            ["Primitives", "DataModel", "Expressions", "Replication", "HTTP", "Service"]
        ),

        // The files of exports and imports.
        module("Interchange", ["Primitives", "DataModel", "Expressions", "HTTP", "Service"]),

        // What the clients of DAX send, and are answered.
        module("DaxWire", ["Primitives", "DataModel", "Expressions", "Service", "Protocols"]),

        // Which backups there are and which jobs run, as a value.
        module("Backups", ["Primitives", "HTTP", "Protocols"]),

        // Where a global name leads, by the rules of Route 53.
        module("Routing", ["Primitives", "HTTP"]),

        // Whose request it is, and whether they may.
        module("Signatures", ["CCrypto", "Primitives", "HTTP"]),
        module("Policies", ["Primitives", "HTTP"]),
        module(
            "Access",
            ["Primitives", "DataModel", "Expressions", "PartiQL", "HTTP", "Service", "Policies"]
        ),
        module("Audit", ["Primitives", "HTTP"]),

        // What traffic would cost on the service.
        module("Pricing", ["HTTP", "Primitives"], files: "Data"),

        // Histories and their judges: nothing of the core.
        module("History"),
        module("Checkers", ["History"]),
        module("Measures", ["History", "Checkers"]),

        // A cluster in one process, under virtual time: no I/O, no clock, no threads either.
        module(
            "Simulation",
            [
                "Primitives", "DataModel", "Consensus", "Replication", "Tables", "Journaling",
                "Groups", "NodeCore", "HTTP", "History", "Checkers", "Service", "Catalog",
                "Placement", "Archive", "Caching", "Routing",
            ]
        ),

        // The I/O edge and the hosts.
        module("EventLoop", ["CUV"]),
        module(
            "RocksStore",
            [
                "CRocksDB", "CRocksCipher", "CRocksRecovery", "Ciphers", "Primitives", "Tables",
                "Journaling",
            ]
        ),
        module("Compression", ["CZlib", "CZstd", "HTTP"]),
        module("TLS", ["CTLS", "EventLoop"]),
        module("Ciphers", ["CCrypto", "Primitives"]),
        module("YAML", ["CYAML"]),
        module("Tracing", ["EventLoop", "HTTP", "Primitives"]),
        module(
            "Topology",
            ["HTTP", "Primitives", "Placement", "Routing", "YAML"],
            files: "Data"
        ),
        module(
            "NodeHost",
            [
                "Primitives", "DataModel", "Journaling", "Groups", "NodeCore", "Tables", "HTTP",
                "EventLoop",
                "RocksStore", "Topology", "Replication", "History", "Compression", "Service",
                "Catalog", "Placement", "Throttling", "Tracing", "Consensus", "Quorum", "TLS",
                "Ciphers",
                "KeyService",
            ]
        ),
        module(
            "CacheHost",
            [
                "Primitives", "DataModel", "Replication", "HTTP", "Service", "Caching", "EventLoop",
                "Compression", "DaxWire",
            ]
        ),
        module(
            "Gateway",
            [
                "EventLoop", "HTTP", "Compression", "Tracing", "Primitives", "Routing", "TLS",
                "Signatures",
            ]
        ),
        module(
            "Recorder",
            ["Gateway", "EventLoop", "HTTP", "DataModel", "Service", "PartiQL", "History"]
        ),
        module(
            "Doorkeeper",
            [
                "Gateway", "EventLoop", "HTTP", "Primitives", "Service", "Topology", "Signatures",
                "Policies", "Access", "Audit", "Protocols", "Monitoring", "FaultInjection",
            ]
        ),
        module("Views", ["HTTP", "Primitives"], files: "Page"),
        module("CommandKit", ["EventLoop", "HTTP", "Primitives", "Topology"]),
        module(
            "Fleet",
            [
                "CommandKit", "Primitives", "EventLoop", "HTTP", "Placement", "Topology", "Views",
                "Ciphers",
                "Protocols", "Monitoring", "Throttling", "Tracing", "Pricing",
                "Scaling", "FaultInjection", "Backups", "DaxControl", "KeyService", "Routing",
                "TLS",
            ]
        ),
        module(
            "Commands",
            [
                "CommandKit", "Fleet", "EventLoop", "HTTP", "Primitives", "Protocols", "Routing",
                "Topology",
            ]
        ),

        module(
            "Agent",
            [
                "EventLoop", "CommandKit", "Fleet", "HTTP", "KeyService", "Primitives", "TLS",
                "Topology",
            ]
        ),
        module("Buckets", ["CCrypto", "Primitives", "EventLoop", "HTTP", "CommandKit"]),
        module(
            "Snapshots",
            ["EventLoop", "HTTP", "CommandKit", "Compression", "Fleet", "Primitives", "Topology"]
        ),
        module(
            "Jobs",
            [
                "Primitives", "DataModel", "Tables", "Archive", "RocksStore", "EventLoop", "HTTP",
                "Service", "CommandKit", "Interchange", "Buckets", "Compression", "Ciphers",
            ]
        ),
        module(
            "Locksmith",
            [
                "Access", "Audit", "Ciphers", "EventLoop", "CommandKit", "HTTP", "Policies",
                "Primitives", "Topology",
            ]
        ),
        module("Manifests", ["CommandKit", "Primitives", "Topology", "YAML"]),
        module("Terminal", ["EventLoop", "HTTP", "Views", "CommandKit"]),
        module(
            "Shell",
            ["CEdit", "EventLoop", "HTTP", "CommandKit", "PartiQL", "Primitives", "Topology"]
        ),

        module(
            "Porter",
            [
                "CSQLite", "Buckets", "Compression", "DataModel", "EventLoop", "CommandKit", "HTTP",
                "Interchange", "Primitives", "Service", "Topology", "YAML",
            ]
        ),

        // Commands that judge, simulate and compare.
        module(
            "Laboratory",
            [
                "Checkers", "CommandKit", "EventLoop", "HTTP", "History", "Measures", "Primitives",
                "Simulation", "Topology", "Placement",
            ]
        ),
        module(
            "TableFiles",
            ["CommandKit", "EventLoop", "HTTP", "Primitives", "Service", "Topology", "YAML"]
        ),
        module(
            "Experiments",
            [
                "Checkers", "CommandKit", "Commands", "EventLoop", "FaultInjection", "Fleet",
                "HTTP", "History", "Laboratory", "Measures", "Monitoring", "Primitives",
                "Protocols", "Routing", "Scaling", "Service", "Simulation", "TableFiles",
                "Throttling", "Topology", "Views", "YAML",
            ],
            files: "Reports/Data"
        ),
        module(
            "Replays",
            [
                "Checkers", "CommandKit", "EventLoop", "Experiments", "Fleet", "HTTP", "History",
                "Laboratory", "Measures", "Primitives", "Simulation", "Views",
            ]
        ),
        module(
            "Demonstrations",
            [
                "CommandKit", "EventLoop", "Experiments", "Fleet", "HTTP", "Primitives",
                "TableFiles", "Topology",
            ]
        ),
        module(
            "Costs",
            ["CommandKit", "Experiments", "HTTP", "Pricing", "Topology"]
        ),
        module(
            "Migration",
            [
                "Catalog", "CommandKit", "Consensus", "DataModel", "EventLoop", "Journaling",
                "Placement", "Primitives", "Replication", "RocksStore", "Service", "Tables",
                "Topology",
            ]
        ),
        .executableTarget(
            name: "atoll",
            dependencies: [
                "Snapshots", "Manifests", "NodeHost", "Gateway", "Recorder", "CommandKit", "Fleet",
                "Commands", "Laboratory", "Terminal", "Shell", "Porter", "Topology", "Primitives",
                "HTTP", "Tracing", "Jobs", "CacheHost", "Doorkeeper", "Locksmith", "Agent",
                "TableFiles", "Experiments", "Replays", "Demonstrations", "Costs", "Migration",
            ],
            exclude: ["README.md"],
            swiftSettings: settings
        ),

        // What several of the test targets say.
        .target(
            name: "TestSupport",
            dependencies: ["EventLoop", "HTTP", "Service"],
            path: "Tests/TestSupport",
            swiftSettings: settings
        ),
        // What the fuzzers do with an input.
        .target(
            name: "Fuzzing",
            dependencies: [
                "Primitives", "DataModel", "Expressions", "PartiQL", "HTTP", "Service", "NodeCore",
                "Tables", "Journaling", "Protocols", "Monitoring", "Scaling", "FaultInjection",
                "DaxControl", "DaxWire", "Caching", "Interchange", "Routing", "Signatures",
                "Policies", "Access", "History", "Compression", "Topology", "Catalog", "Placement",
                "Consensus", "KeyService", "Audit", "Tracing", "Fleet", "Buckets", "Snapshots",
                "Porter", "Experiments", "TableFiles", "YAML",
            ],
            path: "Tests/Fuzzing",
            exclude: ["Seeds", "Finds"],
            swiftSettings: testSettings
        ),
        tests("FuzzingTests", ["Fuzzing", "Service"]),
        tests("PrimitivesTests", ["Primitives"]),
        tests("EventLoopTests", ["EventLoop", "TestSupport"]),
        tests(
            "RocksStoreTests",
            [
                "RocksStore", "Journaling", "Tables", "Primitives", "EventLoop", "TestSupport",
                "Ciphers",
            ]
        ),
        tests("AgentTests", ["Agent", "Fleet", "Primitives"]),
        tests("CiphersTests", ["Ciphers", "TestSupport"]),
        tests("TLSTests", ["TLS", "EventLoop"]),
        tests(
            "JournalingTests",
            ["Journaling", "Consensus", "Tables", "Primitives", "TestSupport"]
        ),
        tests("DataModelTests", ["DataModel", "Primitives"]),
        tests("ExpressionsTests", ["Expressions", "DataModel", "Primitives"]),
        tests("PartiQLTests", ["PartiQL", "Expressions", "DataModel", "Primitives"]),
        tests("ConsensusTests", ["Consensus", "Primitives"], fixtures: ["Scripts"]),
        tests("QuorumTests", ["Quorum", "Consensus", "Primitives"]),
        tests("ReplicationTests", ["Replication", "Primitives"]),
        tests(
            "TablesTests",
            ["Tables", "Replication", "Expressions", "DataModel", "Primitives", "TestSupport"]
        ),
        tests(
            "GroupsTests",
            [
                "Groups", "Journaling", "Tables", "DataModel", "Replication", "Consensus",
                "Primitives",
            ]
        ),
        tests(
            "NodeCoreTests",
            [
                "Simulation", "NodeCore", "Groups", "Journaling", "Tables", "Replication",
                "Consensus",
                "Placement", "Expressions", "DataModel", "Primitives", "Service", "Catalog",
                "TestSupport", "Throttling", "Archive",
            ]
        ),
        tests("ArchiveTests", ["Archive", "Tables", "Replication", "DataModel", "Primitives"]),
        tests("DaxWireTests", ["DaxWire", "DataModel", "Primitives", "Service"]),
        tests("ThrottlingTests", ["Throttling", "Primitives"]),
        tests("ProtocolsTests", ["Protocols", "HTTP"]),
        tests("MonitoringTests", ["Monitoring", "Protocols", "HTTP", "Primitives"]),
        tests("ScalingTests", ["Scaling", "Monitoring", "Protocols", "HTTP", "Primitives"]),
        tests("KeyServiceTests", ["KeyService", "Protocols", "HTTP", "Primitives"]),
        tests("DaxControlTests", ["DaxControl", "Protocols", "HTTP", "Primitives"]),
        tests("SignaturesTests", ["Signatures", "HTTP", "Primitives"], fixtures: ["Examples"]),
        tests("PoliciesTests", ["Policies", "HTTP", "Primitives"], fixtures: ["Cases"]),
        tests("AccessTests", ["Access", "Audit", "Policies", "Service", "HTTP", "Primitives"]),
        tests("RoutingTests", ["Routing", "Primitives"]),
        tests("BackupsTests", ["Backups", "HTTP", "Primitives"]),
        tests("PlacementTests", ["Placement", "Primitives"]),
        tests("YAMLTests", ["YAML"]),
        tests("TopologyTests", ["Topology", "Placement", "Primitives"]),
        tests(
            "ServiceTests",
            ["HTTP", "NodeCore", "DataModel", "Primitives", "Replication", "Service"]
        ),
        tests("TidyTests", []),
        tests(
            "PorterTests",
            ["Porter", "DataModel", "CommandKit", "Commands", "HTTP"],
            fixtures: ["Dumps"]
        ),
        tests("FaultInjectionTests", ["FaultInjection", "Protocols", "HTTP", "Primitives"]),
        tests("ViewsTests", ["Views", "HTTP"]),
        tests("TerminalTests", ["Terminal", "Views", "HTTP"], fixtures: ["Screens"]),
        tests("SimulationTests", ["Simulation", "History", "Primitives", "HTTP", "Service"]),
        tests("CompressionTests", ["Compression", "HTTP", "Primitives"]),
        tests("InterchangeTests", ["Interchange", "DataModel", "HTTP", "Primitives", "Service"]),
        tests("CachingTests", ["Caching", "DataModel", "Primitives", "Service"]),
        tests("PricingTests", ["Pricing", "HTTP"]),
        tests("TracingTests", ["Tracing"]),
        tests("HistoryTests", ["History", "Primitives"]),
        tests("CheckersTests", ["Checkers", "History", "Primitives"]),
        tests("MeasuresTests", ["Measures", "Checkers", "History"]),
        tests(
            "LaboratoryTests",
            [
                "Checkers", "CommandKit", "Commands", "Demonstrations", "Experiments", "HTTP",
                "History", "Laboratory", "Measures", "Porter", "Primitives", "Replays",
                "Simulation", "TableFiles", "Topology", "Views",
            ]
        ),
        tests(
            "GatewayTests",
            [
                "TestSupport", "Gateway", "Recorder", "EventLoop", "HTTP", "NodeCore", "DataModel",
                "Compression", "History", "Service",
            ]
        ),
        tests(
            "NodeHostTests",
            [
                "TestSupport", "NodeHost", "NodeCore", "EventLoop", "HTTP", "Topology",
                "Primitives", "Service", "Placement", "Throttling",
            ]
        ),
        tests(
            "FleetTests",
            [
                "TestSupport", "CommandKit", "Fleet", "Commands", "EventLoop", "Topology", "HTTP",
                "Primitives",
            ]
        ),
    ]
)

// For `scripts/fuzz`. The sanitizers' checks make optimising slow, so it is done for size, and by
// LLVM alone where a parser is a small part of its target.
if Context.environment["ATOLL_FUZZ"] != nil {
    let large = cold.union([
        "NodeCore", "Groups", "Catalog", "Monitoring", "Scaling", "Topology", "Consensus", "Quorum",
        "Placement", "Throttling", "Caching", "Tables", "Fuzzing",
    ])
    // Not at all where it is a tiny part, or where the target is only linked.
    let huge: Set = [
        "Fleet", "Laboratory", "Simulation", "Checkers", "Measures", "Views", "Pricing", "Backups",
        "Porter", "EventLoop", "CommandKit", "Commands", "Experiments", "TableFiles",
    ]
    for target in package.targets where target.swiftSettings != nil {
        let name = target.name
        target.swiftSettings =
            huge.contains(name) ? testSettings : large.contains(name) ? plain : compact
    }
    package.targets.append(
        .executableTarget(
            name: "Fuzzer",
            dependencies: ["Fuzzing", "HTTP", "Primitives"],
            path: "Tests/Fuzzer",
            swiftSettings: plain + [.enableExperimentalFeature("Extern")]
        )
    )
}

// For `scripts/build --quick`. A release build reads each module once, where a debug build reads it
// for each batch of files.
if Context.environment["ATOLL_QUICK"] != nil {
    for target in package.targets where target.swiftSettings != nil {
        target.swiftSettings = strict.dropLast() + [.unsafeFlags(["-Onone"])]
    }
}

// For the quick tier of `scripts/test`, which compiles only the test targets that it runs.
if let names = Context.environment["ATOLL_QUICK_TESTS"]?.split(separator: " ") {
    package.targets.removeAll {
        ($0.isTest || $0.name == "Fuzzing") && !names.contains($0.name[...])
    }
}

// For `scripts/test one` and `sanitizers`: all tests are linked into one program, so to build a few
// the package must have no others. Without the optimiser unsafe buffers check their bounds, too.
if let chosen = Context.environment["ATOLL_TEST_TARGETS"] {
    func needed(by name: String) -> Set<String> {
        let target = package.targets.first { $0.name == name }
        return (target?.dependencies ?? []).reduce(into: [name]) { names, dependency in
            guard case .byNameItem(let other, _) = dependency, !names.contains(other) else {
                return
            }
            names.formUnion(needed(by: other))
        }
    }
    let kept = Set(chosen.split(separator: " ").flatMap { needed(by: String($0)) })
    package.targets.removeAll { !kept.contains($0.name) }
    package.products = []
    for target in package.targets where target.swiftSettings != nil {
        target.swiftSettings = testSettings
    }
}
