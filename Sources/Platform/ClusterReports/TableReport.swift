public import CommandKit
public import ControlAPI

/// One table of a region, put together from what its nodes say; of each partition its leader's word
/// counts.
///
/// What a partition without a leader holds is unknown: copies there may lack its latest writes.
public struct TableReport: Sendable {
    public struct Partition: Sendable {
        /// The region's own number of it.
        public var id: UInt64
        /// In the table, from 1 on: how people call it.
        public var place: Int
        /// What its leader says; nil while there is none that serves.
        public var lead: NodeAPI.Status.Partition?
    }

    public let name: String
    private let status: String
    /// What nodes tell of it while it has no permission to replicate.
    public let denial: NodeAPI.Status.Denial?
    private var awaited: Set<String> = []
    public private(set) var partitions: [Partition]

    /// The tables of a region, by `GET /v1/status`, as the latest catalog has them: a node that is
    /// cut off still tells of those that are gone.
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
            // A leader that was cut off may not know yet that there is another one.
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

    /// Its key of KMS cannot be used; a replica is denied then, and no fault has done it.
    public var isKeyless: Bool { self.status == Self.keyless }

    public static let keyless = "INACCESSIBLE_ENCRYPTION_CREDENTIALS"

    /// For people: its status, whom one that leaves waits for, or that nobody serves it.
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

    /// `4`, or `2 of 4`.
    public var ledText: TableCell {
        let count = self.partitions.count
        return self.led == count ? .number("\(count)") : .warningNumber("\(self.led) of \(count)")
    }
}
