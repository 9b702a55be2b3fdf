public import HTTP

/// How the three regions of a strong table stand, by what their voters say.
public struct StrongTable: Sendable {
    /// Of a region, the worst of its partitions counts.
    enum State: String, CaseIterable {
        case level
        case electing
        /// A partition has no voter that tells: it has no leader in the region, or is being made.
        case unknown
        case catchingUp = "catching up"
        case noQuorum = "no quorum"
        /// Its data were given up; the other two go on without a third.
        case gone

        init(_ log: JSONValue?) {
            guard let log else {
                self = .unknown
                return
            }
            let hasLeader = log["leader"]?.string != nil
            self =
                log.list("heard").isEmpty
                ? .noQuorum : !hasLeader ? .electing : log["level"] == true ? .level : .catchingUp
        }
    }

    private let name: String
    private let voters: [String]
    private let witness: String?
    private var gone: Set<String> = []
    /// By region, what the voter of each partition says.
    private var logs: [String: [Int: JSONValue]] = [:]
    private let partitionCount: Int

    /// From the regions of `GET /v1/status`.
    public static func all(in regions: [JSONValue]) -> [StrongTable] {
        var tables: [StrongTable] = []
        for region in regions {
            let nodes = region.list("nodes").compactMap { $0["report"] }
            func version(_ node: JSONValue) -> UInt64 { node["catalog"]?["version"]?.uint64 ?? 0 }
            let latest = nodes.map(version).max()
            for node in nodes {
                for told in node.list("strongTables") {
                    // A name is free in the region of a witness; a name and three regions are not.
                    var place = tables.firstIndex {
                        $0.name == told["name"]?.string && $0.voters == told.texts("voters")
                    }
                    if place == nil, version(node) == latest {
                        place = tables.count
                        tables.append(StrongTable(told))
                    }
                    if let place { tables[place].take(told, of: region["name"]?.string ?? "") }
                }
            }
        }
        return tables.sorted { $0.name < $1.name }
    }

    private init(_ told: JSONValue) {
        self.name = told["name"]?.string ?? ""
        self.voters = told.texts("voters")
        self.witness = told["witness"]?.string
        self.partitionCount = told.list("logs").count
    }

    private mutating func take(_ told: JSONValue, of region: String) {
        self.gone.formUnion(told.texts("gone"))
        for (place, log) in told.list("logs").enumerated() where log != .null {
            self.logs[region, default: [:]][place] = log
        }
    }

    private func state(of region: String) -> State {
        guard !self.gone.contains(region) else { return .gone }
        let states = (0..<self.partitionCount).map { State(self.logs[region]?[$0]) }
        return State.allCases.last(where: states.contains) ?? .unknown
    }

    /// Whether a replica is known to refuse writes and strong reads.
    var isRefusing: Bool {
        self.voters.contains {
            $0 != self.witness && [.noQuorum, .catchingUp].contains(self.state(of: $0))
        }
    }

    public var json: JSONValue {
        let regions = self.voters.map { region -> JSONValue in
            let logs = self.logs[region] ?? [:]
            let leads = logs.values.count {
                $0["leader"]?.string == region && !$0.list("heard").isEmpty
            }
            let behind = logs.map { place, log in
                let commit = self.logs.values.compactMap { $0[place]?["commit"]?.uint64 }.max() ?? 0
                return commit - min(commit, log["applied"]?.uint64 ?? 0)
            }
            let isWhole = logs.count == self.partitionCount
            return [
                "region": .string(region), "role": region == self.witness ? "witness" : "replica",
                "state": .string(self.state(of: region).rawValue),
                "leads": isWhole ? .integer(leads) : .null,
                "entriesBehind": isWhole ? .integer(behind.reduce(0, +)) : .null,
            ]
        }
        return [
            "table": .string(self.name), "partitions": .integer(self.partitionCount),
            "regions": .array(regions),
        ]
    }

    /// ``json`` of all, for people.
    static func text(_ tables: [JSONValue], _ style: TextStyle) -> String {
        guard !tables.isEmpty else { return "" }
        var table = ReportTable(
            headings: ["strong table", "region", "role", "state", "logs led", "entries behind"]
        )
        for entry in tables {
            for region in entry.list("regions") {
                let state = State(rawValue: region["state"]?.string ?? "") ?? .unknown
                let word = state.rawValue
                table.row(
                    [entry["table"], region["region"], region["role"]].map {
                        .plain($0?.string ?? "")
                    } + [
                        state == .level
                            ? .good(word) : state == .noQuorum ? .bad(word) : .warning(word)
                    ]
                        + ["leads", "entriesBehind"].map { .number(region[$0]?.numberText ?? "–") }
                )
            }
        }
        return "\n" + table.rendered(style)
    }
}
