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
        public var place: Int
        /// The leader's report; nil while no leader serves.
        public var lead: NodeAPI.Status.Partition?
    }

    public let name: String
    private let status: String
    /// Set while the replica lacks its replication permission.
    public let denial: NodeAPI.Status.Denial?
    private var awaited: Set<String> = []
    public private(set) var partitions: [Partition]

    /// Returns a region's tables according to its newest catalog, because an isolated node still
    /// reports deleted tables.
    public static func all(in region: ClusterStatus.Region) -> [TableReport] {
        let unled = Set(region.unled)
        let nodes = region.nodes.compactMap(\.report)
        let latest = nodes.max { $0.catalog.version < $1.catalog.version }
        var reports = latest?.tables.map(TableReport.init) ?? []
        let places = Dictionary(zip(reports.map(\.name), reports.indices)) { first, _ in first }
        for table in nodes.flatMap(\.tables) {
            if let place = places[table.name] { reports[place].take(table, unled) }
        }
        return reports
    }

    private init(_ table: NodeAPI.Status.Table) {
        (self.name, self.status, self.denial) = (table.name, table.status, table.denial)
        self.partitions = table.partitions.map { Partition(id: $0.id, place: $0.place) }
    }

    private mutating func take(_ table: NodeAPI.Status.Table, _ unled: Set<UInt64>) {
        self.awaited.formUnion(table.waitsFor)
        for lead in table.partitions where lead.role == "leader" && !unled.contains(lead.id) {
            // An isolated leader may not know yet that it has been replaced.
            guard let place = self.partitions.firstIndex(where: { $0.id == lead.id }),
                lead.term >= self.partitions[place].lead?.term ?? 0
            else { continue }
            self.partitions[place].lead = lead
        }
    }

    public var led: Int { self.partitions.count { $0.lead != nil } }
    public var items: Measured { self.sum { $0.items } }
    public var bytes: Measured { self.sum { $0.bytes } }
    public var tombstones: Measured { self.sum { $0.tombstones } }

    private func sum(_ count: (NodeAPI.Status.Partition) -> Int?) -> Measured {
        let parts = self.partitions.map { partition -> Measured in
            partition.lead.flatMap(count).map { .exact(UInt64(clamping: $0)) } ?? .unknown
        }
        return parts.dropFirst().reduce(parts.first ?? .exact(0), +)
    }

    public var leaders: [String] {
        Set(self.partitions.compactMap { $0.lead?.leader }).sorted()
    }

    /// Whether the table's KMS key is unusable, which denies a replica without any injected fault.
    public var isKeyless: Bool { self.status == Self.keyless }

    public static let keyless = "INACCESSIBLE_ENCRYPTION_CREDENTIALS"

    /// The status to display, including pending regions and missing leaders.
    public var standing: TableCell {
        if self.denial != nil, self.status == "ACTIVE" { return .bad("REPLICATION_NOT_AUTHORIZED") }
        if self.isKeyless { return .bad(self.status) }
        if !self.awaited.isEmpty {
            return .plain(
                "\(self.status), waiting for \(self.awaited.sorted().joined(separator: ", "))"
            )
        }
        guard self.status == "ACTIVE", self.led < self.partitions.count else {
            return .plain(self.status)
        }
        return self.led == 0 ? .bad("no leaders") : .warning(self.status)
    }

    /// The number of partitions that have a leader: `4`, or `2 of 4`.
    public var ledText: TableCell {
        let count = self.partitions.count
        return self.led == count ? .number("\(count)") : .warningNumber("\(self.led) of \(count)")
    }
}
