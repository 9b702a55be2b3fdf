public import CommandKit
public import ControlAPI
public import Dashboard

/// The state of an MRSC table in its three regions, as their voters report it.
public struct StrongTable: Sendable {
    typealias Log = NodeAPI.StrongTable.Log

    /// The state of a region, which is the worst state among its partitions.
    enum State: String, CaseIterable {
        /// The table was dissolved, and this remaining replica serves without the others.
        case alone
        case level
        case electing
        /// A partition's voter is not reporting: it has no local leader, or is being created.
        case unknown
        case catchingUp = "catching up"
        case noQuorum = "no quorum"
        /// The table was dissolved, and this region does not keep it.
        case leaving
        /// The region's data was abandoned, and the other two regions continue without it.
        case gone

        init(_ log: Log?) {
            guard let log, log.over != true else {
                self = log == nil ? .unknown : .alone
                return
            }
            let hasLeader = log.leader.flatMap { $0 } != nil
            self =
                log.heard?.isEmpty != false
                ? .noQuorum : !hasLeader ? .electing : log.level == true ? .level : .catchingUp
        }
    }

    private let name: String
    private let voters: [String]
    private let witness: String?
    private var gone: Set<String> = []
    /// The regions that are known to be leaving, by reporting region.
    private var leaving: [String: Set<String>] = [:]
    /// The report of each partition's voter, by region.
    private var logs: [String: [Int: Log]] = [:]
    private let partitionCount: Int

    /// One node's report of the MRSC tables in its region.
    public struct Voice {
        public var region: String
        public var catalogVersion: UInt64
        public var tables: [NodeAPI.StrongTable]

        public init(region: String, catalogVersion: UInt64, tables: [NodeAPI.StrongTable]) {
            (self.region, self.catalogVersion, self.tables) = (region, catalogVersion, tables)
        }
    }

    /// Collects the tables from the regions of `GET /v1/status`.
    public static func all(in regions: [ClusterStatus.Region]) -> [StrongTable] {
        let voices = regions.flatMap { region in
            region.nodes.compactMap(\.report).map { node in
                Voice(
                    region: region.name,
                    catalogVersion: node.catalog.version,
                    tables: node.strongTables ?? []
                )
            }
        }
        return self.all(by: voices)
    }

    public static func all(by voices: [Voice]) -> [StrongTable] {
        let latest = Dictionary(voices.map { ($0.region, $0.catalogVersion) }) { max($0, $1) }
        var tables: [StrongTable] = []
        for voice in voices {
            for told in voice.tables {
                // A witness region can reuse the name, so the voters are part of the identity.
                var place = tables.firstIndex {
                    $0.name == told.name && $0.voters == told.voters
                }
                if place == nil, voice.catalogVersion == latest[voice.region] {
                    place = tables.count
                    tables.append(StrongTable(told))
                }
                if let place { tables[place].take(told, of: voice.region) }
            }
        }
        return tables.sorted { $0.name < $1.name }
    }

    private init(_ told: NodeAPI.StrongTable) {
        self.name = told.name
        self.voters = told.voters
        self.witness = told.witness
        self.partitionCount = told.logs.count
    }

    private mutating func take(_ told: NodeAPI.StrongTable, of region: String) {
        self.gone.formUnion(told.gone)
        self.leaving[region, default: []].formUnion(told.leaving)
        for (place, log) in told.logs.enumerated() where log != nil {
            self.logs[region, default: [:]][place] = log
        }
    }

    private func state(of region: String) -> State {
        guard !self.gone.contains(region) else { return .gone }
        // A region's own view applies; the others' views stand in if it does not respond.
        let told = self.leaving[region] ?? Set(self.leaving.values.joined())
        guard !told.contains(region) else { return .leaving }
        let states = (0..<self.partitionCount).map { State(self.logs[region]?[$0]) }
        return State.allCases.last(where: states.contains) ?? .unknown
    }

    /// Whether a replica is known to reject writes and strongly consistent reads.
    public var isRefusing: Bool {
        self.voters.contains {
            $0 != self.witness && [.noQuorum, .catchingUp].contains(self.state(of: $0))
        }
    }

    /// Returns a region's logs; nil if any of them is unreported or has ended.
    private func sharedLogs(of region: String) -> [Int: Log]? {
        let logs = (self.logs[region] ?? [:]).filter { $1.over != true }
        return logs.count == self.partitionCount ? logs : nil
    }

    private func logsLed(by region: String) -> Int? {
        self.sharedLogs(of: region)?.values.count {
            $0.leader == region && $0.heard?.isEmpty == false
        }
    }

    /// Returns the table's state for a timeline sample of these regions.
    public func figures(_ regions: [String]) -> Moment.Strong {
        let voters = self.voters.compactMap { name in
            regions.firstIndex(of: name).map {
                Moment.Strong.Voter(
                    region: $0,
                    isWitness: name == self.witness,
                    state: self.state(of: name).rawValue,
                    leads: self.logsLed(by: name)
                )
            }
        }
        return Moment.Strong(table: self.name, voters: voters)
    }

    public var status: ClusterStatus.StrongTable {
        let regions = self.voters.map { region in
            let behind = self.sharedLogs(of: region)?.map { place, log -> UInt64 in
                let commit = self.logs.values.compactMap { $0[place]?.commit }.max() ?? 0
                return commit - min(commit, log.applied ?? 0)
            }
            return ClusterStatus.StrongRegion {
                ($0.region, $0.role) = (region, region == self.witness ? "witness" : "replica")
                ($0.state, $0.leads) = (self.state(of: region).rawValue, self.logsLed(by: region))
                $0.entriesBehind = behind?.reduce(0, +)
            }
        }
        return .init {
            ($0.table, $0.partitions, $0.regions) = (self.name, self.partitionCount, regions)
        }
    }

    /// Renders the ``status`` of all tables.
    public static func text(_ tables: [ClusterStatus.StrongTable], _ style: TextStyle) -> String {
        guard !tables.isEmpty else { return "" }
        var table = ReportTable(
            headings: ["MRSC table", "region", "role", "state", "log leaders", "entries behind"]
        )
        for entry in tables {
            for region in entry.regions {
                let state = State(rawValue: region.state) ?? .unknown
                let word = state == .level ? "caught up" : state.rawValue
                table.row([
                    .plain(entry.table), .plain(region.region), .plain(region.role),
                    state == .level || state == .alone
                        ? .good(word) : state == .noQuorum ? .bad(word) : .warning(word),
                    .count(region.leads), .count(region.entriesBehind),
                ])
            }
        }
        return "\n" + table.rendered(style)
    }
}
