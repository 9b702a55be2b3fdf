public import CommandKit
public import ControlAPI
public import Dashboard

/// The state of an MRSC table in its three regions, as their voters report it.
public struct MRSCTableReport: Sendable {
    typealias Log = NodeAPI.MRSCTableStatus.SharedLogStatus

    /// The state of a region, which is the worst state among its partitions.
    enum RegionQuorumState: String, CaseIterable {
        /// The table was dissolved, and this remaining replica serves without the others.
        case alone
        case caughtUp = "level"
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
                ? .noQuorum : !hasLeader ? .electing : log.level == true ? .caughtUp : .catchingUp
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
    public struct NodeReport {
        public var region: String
        public var catalogVersion: UInt64
        public var tables: [NodeAPI.MRSCTableStatus]

        public init(region: String, catalogVersion: UInt64, tables: [NodeAPI.MRSCTableStatus]) {
            (self.region, self.catalogVersion, self.tables) = (region, catalogVersion, tables)
        }
    }

    /// Collects the tables from the regions of `GET /v1/status`.
    public static func collectTables(in regions: [ClusterStatus.Region]) -> [MRSCTableReport] {
        let reports = regions.flatMap { region in
            region.nodes.compactMap(\.report).map { node in
                NodeReport(
                    region: region.name,
                    catalogVersion: node.catalog.version,
                    tables: node.strongTables ?? []
                )
            }
        }
        return self.collectTables(from: reports)
    }

    public static func collectTables(from reports: [NodeReport]) -> [MRSCTableReport] {
        let latest = Dictionary(reports.map { ($0.region, $0.catalogVersion) }) { max($0, $1) }
        var tables: [MRSCTableReport] = []
        for report in reports {
            for reported in report.tables {
                // A witness region can reuse the name, so the voters are part of the identity.
                var index = tables.firstIndex {
                    $0.name == reported.name && $0.voters == reported.voters
                }
                if index == nil, report.catalogVersion == latest[report.region] {
                    index = tables.count
                    tables.append(MRSCTableReport(reported))
                }
                if let index { tables[index].merge(reported, from: report.region) }
            }
        }
        return tables.sorted { $0.name < $1.name }
    }

    private init(_ reported: NodeAPI.MRSCTableStatus) {
        self.name = reported.name
        self.voters = reported.voters
        self.witness = reported.witness
        self.partitionCount = reported.logs.count
    }

    private mutating func merge(_ reported: NodeAPI.MRSCTableStatus, from region: String) {
        self.gone.formUnion(reported.gone)
        self.leaving[region, default: []].formUnion(reported.leaving)
        for (index, log) in reported.logs.enumerated() where log != nil {
            self.logs[region, default: [:]][index] = log
        }
    }

    private func state(of region: String) -> RegionQuorumState {
        guard !self.gone.contains(region) else { return .gone }
        // A region's own view applies; the others' views stand in if it does not respond.
        let reported = self.leaving[region] ?? Set(self.leaving.values.joined())
        guard !reported.contains(region) else { return .leaving }
        let states = (0..<self.partitionCount).map { RegionQuorumState(self.logs[region]?[$0]) }
        return RegionQuorumState.allCases.last(where: states.contains) ?? .unknown
    }

    /// Whether a replica is known to reject writes and strongly consistent reads.
    public var isRejecting: Bool {
        self.voters.contains {
            $0 != self.witness && [.noQuorum, .catchingUp].contains(self.state(of: $0))
        }
    }

    /// Returns a region's logs; nil if any of them is unreported or has ended.
    private func activePartitionLogs(of region: String) -> [Int: Log]? {
        let logs = (self.logs[region] ?? [:]).filter { $1.over != true }
        return logs.count == self.partitionCount ? logs : nil
    }

    private func countPartitionLeaders(in region: String) -> Int? {
        self.activePartitionLogs(of: region)?.values.count {
            $0.leader == region && $0.heard?.isEmpty == false
        }
    }

    /// Returns the table's state for a timeline sample of these regions.
    public func makeTimelineSampleState(regions: [String]) -> TimelineSample.MRSCTableState {
        let voters = self.voters.compactMap { name in
            regions.firstIndex(of: name).map {
                TimelineSample.MRSCTableState.Voter(
                    region: $0,
                    isWitness: name == self.witness,
                    state: self.state(of: name).rawValue,
                    leads: self.countPartitionLeaders(in: name)
                )
            }
        }
        return TimelineSample.MRSCTableState(table: self.name, voters: voters)
    }

    public var status: ClusterStatus.MRSCTableStatus {
        let regions = self.voters.map { region in
            let behind = self.activePartitionLogs(of: region)?.map { index, log -> UInt64 in
                let commit = self.logs.values.compactMap { $0[index]?.commit }.max() ?? 0
                return commit - min(commit, log.applied ?? 0)
            }
            return ClusterStatus.MRSCRegionStatus {
                ($0.region, $0.role) = (region, region == self.witness ? "witness" : "replica")
                ($0.state, $0.leads) = (
                    self.state(of: region).rawValue, self.countPartitionLeaders(in: region)
                )
                $0.entriesBehind = behind?.reduce(0, +)
            }
        }
        return .init {
            ($0.table, $0.partitions, $0.regions) = (self.name, self.partitionCount, regions)
        }
    }

    /// Renders the ``status`` of all tables.
    public static func renderStatus(_ tables: [ClusterStatus.MRSCTableStatus], style: TextStyle)
        -> String
    {
        guard !tables.isEmpty else { return "" }
        var table = ReportTable(
            headings: ["MRSC table", "region", "role", "state", "log leaders", "entries behind"]
        )
        for entry in tables {
            for region in entry.regions {
                let state = RegionQuorumState(rawValue: region.state) ?? .unknown
                let word = state == .caughtUp ? "caught up" : state.rawValue
                table.addRow([
                    .plain(entry.table), .plain(region.region), .plain(region.role),
                    state == .caughtUp || state == .alone
                        ? .good(word) : state == .noQuorum ? .bad(word) : .warning(word),
                    .count(region.leads), .count(region.entriesBehind),
                ])
            }
        }
        return "\n" + table.rendered(style)
    }
}
