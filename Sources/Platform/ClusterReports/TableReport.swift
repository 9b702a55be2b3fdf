public import CommandKit
public import JSON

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
        public var lead: JSONValue?
    }

    public let name: String
    private let status: String
    /// What nodes tell of it while it has no permission to replicate.
    public let denial: JSONValue?
    private var awaited: Set<String> = []
    public private(set) var partitions: [Partition]

    /// The tables of a region, by `GET /v1/status`, as the latest catalog has them: a node that is
    /// cut off still tells of those that are gone.
    public static func all(in region: JSONValue) -> [TableReport] {
        let unled = Set(region.list("unled").compactMap(\.uint64))
        let nodes = region.list("nodes").compactMap { $0["report"] }.filter { $0 != .null }
        func version(_ node: JSONValue) -> UInt64 { node["catalog"]?["version"]?.uint64 ?? 0 }
        let latest = nodes.max { version($0) < version($1) }
        var reports = latest?.list("tables").map(TableReport.init) ?? []
        let places = Dictionary(zip(reports.map(\.name), reports.indices)) { first, _ in first }
        for table in nodes.flatMap({ $0.list("tables") }) {
            guard let place = table["name"]?.string.flatMap({ places[$0] }) else { continue }
            reports[place].take(table, unled)
        }
        return reports
    }

    private init(_ table: JSONValue) {
        self.name = table["name"]?.string ?? ""
        self.status = table["status"]?.string ?? "?"
        self.denial = table["denial"]
        self.partitions = table.list("partitions").enumerated().map { position, partition in
            Partition(
                id: partition["id"]?.uint64 ?? 0,
                place: partition["place"]?.int ?? position + 1
            )
        }
    }

    private mutating func take(_ table: JSONValue, _ unled: Set<UInt64>) {
        self.awaited.formUnion(table.texts("waitsFor"))
        for partition in table.list("partitions") {
            guard let id = partition["id"]?.uint64,
                let place = self.partitions.firstIndex(where: { $0.id == id })
            else { continue }
            guard partition["role"]?.string == "leader", !unled.contains(id) else { continue }
            // A leader that was cut off may not know yet that there is another one.
            let former = self.partitions[place].lead?["term"]?.uint64
            if partition["term"]?.uint64 ?? 0 >= former ?? 0 {
                self.partitions[place].lead = partition
            }
        }
    }

    public var led: Int { self.partitions.count { $0.lead != nil } }
    public var items: Measured { self.sum("items") }
    public var bytes: Measured { self.sum("bytes") }
    public var tombstones: Measured { self.sum("tombstones") }

    private func sum(_ name: String) -> Measured {
        let parts = self.partitions.map { partition -> Measured in
            partition.lead?[name]?.uint64.map { .exact($0) } ?? .unknown
        }
        return parts.dropFirst().reduce(parts.first ?? .exact(0), +)
    }

    public var leaders: [String] {
        Set(self.partitions.compactMap { $0.lead?["leader"]?.string }).sorted()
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
