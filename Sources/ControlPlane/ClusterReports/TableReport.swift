public import CommandKit
public import ControlAPI

/// One table of a region, merged from its nodes' reports, with each partition's leader as source.
///
/// The contents of a leaderless partition are unknown, because followers may lack recent writes.
public struct TableReport: Sendable {
    public struct Partition: Sendable {
        /// The partition's ID within the region.
        public var id: UInt64
        /// The position in the table, from 1, by which users refer to the partition.
        public var position: Int
        /// The leader's report; nil while no leader serves.
        public var leaderReport: NodeAPI.Status.Partition?
    }

    public let name: String
    private let status: String
    /// Set while the replica lacks its replication permission.
    public let denial: NodeAPI.Status.ReplicationDenialStatus?
    private var awaitedRegions: Set<String> = []
    public private(set) var partitions: [Partition]

    /// Returns a region's tables according to its newest catalog, because an isolated node still
    /// reports deleted tables.
    public static func collectTables(in region: ClusterStatus.Region) -> [TableReport] {
        let unled = Set(region.unled)
        let nodes = region.nodes.compactMap(\.report)
        let latest = nodes.max { $0.catalog.version < $1.catalog.version }
        var reports = latest?.tables.map(TableReport.init) ?? []
        let indexes = Dictionary(zip(reports.map(\.name), reports.indices)) { first, _ in first }
        for table in nodes.flatMap(\.tables) {
            if let index = indexes[table.name] { reports[index].merge(table, leaderless: unled) }
        }
        return reports
    }

    private init(_ table: NodeAPI.Status.Table) {
        (self.name, self.status, self.denial) = (table.name, table.status, table.denial)
        self.partitions = table.partitions.map { Partition(id: $0.id, position: $0.place) }
    }

    private mutating func merge(_ table: NodeAPI.Status.Table, leaderless unled: Set<UInt64>) {
        self.awaitedRegions.formUnion(table.waitsFor)
        for lead in table.partitions where lead.role == "leader" && !unled.contains(lead.id) {
            // An isolated leader may not know yet that it has been replaced.
            guard let index = self.partitions.firstIndex(where: { $0.id == lead.id }),
                lead.term >= self.partitions[index].leaderReport?.term ?? 0
            else { continue }
            self.partitions[index].leaderReport = lead
        }
    }

    public var ledCount: Int { self.partitions.count { $0.leaderReport != nil } }
    public var items: ExactOrBoundedValue { self.sumOverPartitions { $0.items } }
    public var bytes: ExactOrBoundedValue { self.sumOverPartitions { $0.bytes } }
    public var tombstones: ExactOrBoundedValue { self.sumOverPartitions { $0.tombstones } }

    private func sumOverPartitions(_ count: (NodeAPI.Status.Partition) -> Int?)
        -> ExactOrBoundedValue
    {
        let parts = self.partitions.map { partition -> ExactOrBoundedValue in
            partition.leaderReport.flatMap(count).map { .exact(UInt64(clamping: $0)) } ?? .unknown
        }
        return parts.dropFirst().reduce(parts.first ?? .exact(0), +)
    }

    public var leaders: [String] {
        Set(self.partitions.compactMap { $0.leaderReport?.leader }).sorted()
    }

    /// Whether the table's KMS key is unusable, which denies a replica without any injected fault.
    public var isKeyless: Bool { self.status == Self.keyless }

    public var isDeleting: Bool { self.status == "DELETING" }

    public static let keyless = "INACCESSIBLE_ENCRYPTION_CREDENTIALS"

    /// The status to display, including pending regions and missing leaders.
    public var statusCell: TableCell {
        if self.denial != nil, self.status == "ACTIVE" { return .bad("REPLICATION_NOT_AUTHORIZED") }
        if self.isKeyless { return .bad(self.status) }
        if !self.awaitedRegions.isEmpty {
            return .plain(
                "\(self.status), "
                    + "waiting for \(self.awaitedRegions.sorted().joined(separator: ", "))"
            )
        }
        guard self.status == "ACTIVE", self.ledCount < self.partitions.count else {
            return .plain(self.status)
        }
        return self.ledCount == 0 ? .bad("no leaders") : .warning(self.status)
    }

    /// The number of partitions that have a leader: `4`, or `2 of 4`.
    public var ledText: TableCell {
        let count = self.partitions.count
        return self.ledCount == count
            ? .number("\(count)") : .warningNumber("\(self.ledCount) of \(count)")
    }
}
