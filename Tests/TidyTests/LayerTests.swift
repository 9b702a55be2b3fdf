import Foundation
import Testing

/// The layers of the architecture: which target may import which, and what the core may not name.
@Suite("Layers") struct LayerTests {
    /// The core, and what judges it: no I/O, no clock, no threads.
    static let core: Set<String> = [
        "Primitives", "DataModel", "Expressions", "PartiQL", "Placement", "Consensus", "Quorum",
        "Replication", "Tables", "Journaling", "Groups", "Service", "Catalog", "NodeCore", "HTTP",
        "History", "Throttling", "Archive", "Caching",
        "Checkers", "Measures", "Simulation", "Pricing", "Interchange",
        "Protocols", "Monitoring", "Backups",
        "Scaling", "FaultInjection", "DaxControl", "KeyService", "DaxWire", "Routing",
        "Signatures", "Policies", "Access", "Audit", "Views",
    ]

    /// What each target may import; system modules included.
    static let allowed: [String: Set<String>] = [
        "Primitives": ["CDeflate", "CEmbedded"],
        "DataModel": ["Primitives"],
        "Expressions": ["Primitives", "DataModel"],
        "PartiQL": ["Primitives", "DataModel", "Expressions"],
        "Placement": ["Primitives"],
        "Consensus": ["Primitives"],
        "Quorum": ["Primitives", "Consensus"],
        "Replication": ["Primitives"],
        "Throttling": ["Primitives"],
        "Tables": ["Primitives", "DataModel", "Expressions", "Replication"],
        "Journaling": ["Primitives", "Consensus", "Tables"],
        "Archive": ["Primitives", "DataModel", "Tables"],
        "Groups": [
            "Quorum",
            "Primitives", "DataModel", "Placement", "Consensus", "Replication", "Tables",
            "Journaling",
        ],
        "Service": [
            "HTTP", "Primitives", "DataModel", "Expressions", "PartiQL", "Replication",
            "Throttling",
        ],
        "Catalog": ["Primitives", "DataModel", "Placement", "Replication", "Service"],
        "NodeCore": [
            "Primitives", "DataModel", "Expressions", "Placement", "Consensus", "Replication",
            "Tables", "Journaling", "Groups", "Service", "Catalog", "PartiQL", "Throttling",
            "Quorum",
        ],
        "HTTP": ["Primitives", "CText"],
        "DaxWire": ["Primitives", "DataModel", "Expressions", "Service", "Protocols"],
        "Protocols": ["Primitives", "HTTP"],
        "Monitoring": ["Primitives", "HTTP", "Protocols"],
        "FaultInjection": ["Primitives", "HTTP", "Protocols"],
        "KeyService": ["Primitives", "HTTP", "Protocols"],
        "DaxControl": ["Primitives", "HTTP", "Protocols"],
        "Backups": ["Primitives", "HTTP", "Protocols"],
        "Routing": ["Primitives", "HTTP"],
        "Signatures": ["CCrypto", "Primitives", "HTTP"],
        "Policies": ["Primitives", "HTTP"],
        "Access": [
            "Primitives", "DataModel", "Expressions", "PartiQL", "HTTP", "Service", "Policies",
        ],
        "Audit": ["Primitives", "HTTP"],
        "Doorkeeper": [
            "Gateway", "EventLoop", "HTTP", "Primitives", "Service", "Topology", "Signatures",
            "Policies", "Access", "Audit", "Glibc", "Protocols", "Monitoring", "FaultInjection",
        ],
        "Locksmith": [
            "Access", "Audit", "EventLoop", "CommandKit", "HTTP", "Policies", "Primitives",
            "Topology", "Glibc", "Ciphers",
        ],
        "Pricing": ["HTTP", "Primitives"],
        "Interchange": ["Primitives", "DataModel", "Expressions", "HTTP", "Service"],
        "Caching": ["Primitives", "DataModel", "Expressions", "Replication", "HTTP", "Service"],
        "Scaling": ["Primitives", "HTTP", "Protocols", "Monitoring"],
        "History": [],
        "Checkers": ["History"],
        "Measures": ["History", "Checkers"],
        "Simulation": [
            "Primitives", "DataModel", "Placement", "Consensus", "Replication", "Tables",
            "Journaling", "Groups", "Service", "Catalog", "NodeCore", "HTTP", "History", "Checkers",
            "Archive", "Caching", "Routing",
        ],
        "EventLoop": ["CUV", "Glibc", "Synchronization"],
        "Tracing": ["EventLoop", "HTTP", "Primitives", "Glibc"],
        "TLS": ["CTLS", "EventLoop", "Glibc"],
        "Ciphers": ["CCrypto", "Primitives", "Glibc", "Synchronization"],
        "Compression": ["CZlib", "CZstd", "HTTP"],
        "RocksStore": [
            "CRocksDB", "Primitives", "Tables", "Journaling", "Glibc", "Synchronization",
            "CRocksCipher", "CRocksRecovery", "Ciphers",
        ],
        "YAML": ["CYAML"],
        "Topology": ["HTTP", "Primitives", "Placement", "Routing", "Glibc", "YAML"],
        "NodeHost": [
            "Primitives", "DataModel", "Placement", "Journaling", "Groups", "Service", "Catalog",
            "NodeCore", "Tables", "HTTP", "EventLoop", "RocksStore", "Topology", "Replication",
            "History", "Throttling",
            "Compression", "Glibc", "Tracing", "Consensus", "Quorum", "KeyService", "TLS",
            "Ciphers",
        ],
        "CacheHost": [
            "Primitives", "DataModel", "Replication", "HTTP", "Service", "Caching", "EventLoop",
            "Compression", "Glibc", "DaxWire",
        ],
        "Gateway": [
            "EventLoop", "HTTP", "Compression", "Glibc", "Tracing", "Primitives", "Routing", "TLS",
            "Signatures",
        ],
        "Recorder": [
            "Gateway", "EventLoop", "HTTP", "DataModel", "Service", "PartiQL", "History", "Glibc",
        ],
        "Laboratory": [
            "Checkers", "CommandKit", "EventLoop", "Glibc", "HTTP", "History", "Measures",
            "Primitives", "Simulation", "Topology", "Placement",
        ],
        "TableFiles": [
            "CommandKit", "EventLoop", "HTTP", "Primitives", "Service", "Topology", "YAML",
        ],
        "Experiments": [
            "Checkers", "CommandKit", "Commands", "EventLoop", "FaultInjection", "Fleet", "Glibc",
            "HTTP", "History", "Laboratory", "Measures", "Monitoring", "Primitives", "Protocols",
            "Routing", "Scaling", "Service", "Simulation", "Synchronization", "TableFiles",
            "Throttling", "Topology", "Views", "YAML",
        ],
        "Replays": [
            "Checkers", "CommandKit", "EventLoop", "Experiments", "Fleet", "HTTP", "History",
            "Laboratory", "Measures", "Primitives", "Simulation", "Views",
        ],
        "Demonstrations": [
            "CommandKit", "EventLoop", "Experiments", "Fleet", "Glibc", "HTTP", "Primitives",
            "TableFiles", "Topology",
        ],
        "Costs": ["CommandKit", "Experiments", "HTTP", "Pricing", "Topology"],
        "Buckets": ["CCrypto", "Primitives", "EventLoop", "HTTP", "CommandKit", "Glibc"],
        "Views": ["HTTP", "Primitives"],
        "CommandKit": ["EventLoop", "Glibc", "HTTP", "Primitives", "Topology"],
        "Commands": [
            "CommandKit", "Fleet", "EventLoop", "Glibc", "HTTP", "Primitives", "Protocols",
            "Routing", "Topology",
        ],
        "Fleet": [
            "CommandKit", "Primitives", "EventLoop", "HTTP", "Placement", "Topology", "Views",
            "Glibc", "Ciphers",
            "Protocols", "Monitoring", "Throttling", "Tracing", "Pricing",
            "Scaling", "FaultInjection", "Backups", "DaxControl", "KeyService", "Routing", "TLS",
        ],
        "Agent": [
            "EventLoop", "CommandKit", "Fleet", "HTTP", "KeyService", "Primitives", "TLS",
            "Topology", "Glibc",
        ],
        "Snapshots": [
            "EventLoop", "HTTP", "CommandKit", "Fleet", "Primitives", "Topology", "Glibc",
            "Compression",
        ],
        "Porter": [
            "CSQLite", "Buckets", "Compression", "DataModel", "EventLoop", "CommandKit", "HTTP",
            "Interchange", "Primitives", "Service", "Topology", "Glibc", "YAML",
        ],
        "Jobs": [
            "Primitives", "DataModel", "Tables", "Archive", "RocksStore", "EventLoop", "HTTP",
            "Service", "CommandKit", "Interchange", "Buckets", "Compression", "Glibc", "Ciphers",
        ],
        "Manifests": ["CommandKit", "Primitives", "Topology", "Glibc", "YAML"],
        "Terminal": ["EventLoop", "HTTP", "Views", "CommandKit", "Glibc"],
        "Shell": [
            "CEdit", "EventLoop", "HTTP", "CommandKit", "PartiQL", "Primitives", "Topology",
            "Glibc",
        ],
        "Migration": [
            "Catalog", "CommandKit", "Consensus", "DataModel", "EventLoop", "Journaling",
            "Placement", "Primitives", "Replication", "RocksStore", "Service", "Tables", "Topology",
            "Glibc",
        ],
        "atoll": [
            "Snapshots", "Manifests", "NodeHost", "Gateway", "Recorder", "Service", "CommandKit",
            "Fleet", "Commands", "Laboratory", "Terminal", "Shell", "Porter", "Topology",
            "Primitives", "EventLoop", "HTTP", "Glibc", "Tracing", "Jobs", "CacheHost",
            "Doorkeeper", "Locksmith", "Agent", "TableFiles", "Experiments", "Replays",
            "Demonstrations", "Costs", "Migration", "Simulation",
        ],
    ]

    /// Words that bring clocks, threads, chance or unordered walks into the core.
    static let banned = [
        #"\basync\b"#, #"\bawait\b"#, #"\bTask\b"#, #"\bDate\("#, #"\.now\(\)"#, #"\bUUID\("#,
        #"random\(in: [^)]*\)(?!, using)"#, #"\.shuffled\(\)"#, #"\.randomElement\(\)"#,
        #"\bSystemRandomNumberGenerator\b"#, #"\bContinuousClock\b"#, #"\bprint\("#,
    ]

    @Test(arguments: SourceTree.targets) func importsOnlyDownward(target: String) throws {
        let allowed = try #require(
            Self.allowed[target],
            "name the layer of \(target) in LayerTests.allowed"
        )
        for file in try SourceTree.swiftFiles(of: target) {
            for name in file.imports where !allowed.contains(name) {
                Issue.record("\(file.path) imports \(name), which \(target) may not")
            }
        }
    }

    @Test(arguments: SourceTree.targets.filter(core.contains))
    func coreNamesNoClockThreadOrChance(target: String) throws {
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

    @Test("only simulations switch a bug of the zoo on") func hostsHaveNoBugs() throws {
        let may = Self.core.union(["Simulation", "Laboratory", "Replays"])
        for target in SourceTree.targets where !may.contains(target) {
            for file in try SourceTree.swiftFiles(of: target) {
                for (number, line) in file.codeLines
                where line.range(of: #"\.bug\b|\bBug[.(]"#, options: .regularExpression) != nil {
                    Issue.record("\(file.path):\(number) names a bug: \(line)")
                }
            }
        }
    }

    @Test("only EventLoop sees libuv, only RocksStore RocksDB, only YAML libyaml")
    func librariesStayAtTheEdge() throws {
        let owners = ["CUV": "EventLoop", "CRocksDB": "RocksStore", "CYAML": "YAML"]
        for target in SourceTree.targets {
            for file in try SourceTree.swiftFiles(of: target) {
                for name in file.imports {
                    guard let owner = owners[name] else { continue }
                    #expect(owner == target, "\(file.path) imports \(name)")
                }
            }
        }
    }
}
