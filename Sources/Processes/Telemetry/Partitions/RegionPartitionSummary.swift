import CommandKit
public import ControlAPI

/// The partitions of one region's tables, merged from its nodes' reports.
///
/// The newest catalog lists the partitions, and their leaders report the sizes. The load is the sum
/// over all replicas, because any replica can serve an eventually consistent read.
public struct RegionPartitionSummary: Sendable {
    public typealias Report = NodeAPI.PartitionsResponse
    public typealias Listing = SupervisorAPI.PartitionsResponse

    public let region: String
    /// The response with the newest catalog; nil if no node responded.
    public let latest: Report?
    public let responders: Set<String>
    private var replicas: [UInt64: [(node: String, report: Report.Replica)]] = [:]
    /// The catalog leader's report of each hot partition, by ID.
    private var hot: [UInt64: Report.Partition] = [:]
    /// The nodes that have measured for a whole period.
    private var measuring: Set<String> = []

    private static let keysMax = 5

    public init(region: String, _ responses: [(node: String, response: Report)]) {
        (self.region, self.responders) = (region, Set(responses.map(\.node)))
        self.latest = responses.map(\.response).max {
            ($0.catalogVersion, $0.listsPartitions ? 1 : 0)
                < ($1.catalogVersion, $1.listsPartitions ? 1 : 0)
        }
        for (node, response) in responses {
            if response.periodNs != nil { self.measuring.insert(node) }
            for table in response.tables {
                for replica in table.replicas {
                    self.replicas[replica.id, default: []].append((node, replica))
                }
                for partition in table.partitions where partition.hotForNs != nil {
                    self.hot[partition.id] = partition
                }
            }
        }
    }

    /// The tables and global secondary indexes in the newest catalog.
    public var tables: [Report.Table] { self.latest?.tables ?? [] }

    /// Returns the partition's leader with the highest term, and its report.
    public func leader(of partition: UInt64) -> (node: String, report: Report.LeaderStats)? {
        (self.replicas[partition] ?? [])
            .compactMap { node, replica in replica.lead.map { (node: node, report: $0) } }
            .max { $0.report.term < $1.report.term }
    }

    /// One entry for each table and global index.
    public var listing: [Listing.Table] {
        self.tables.map { table in
            Listing.Table {
                ($0.region, $0.table, $0.index) = (self.region, table.table, table.index)
                ($0.bornWith, $0.history) = (table.bornWith, table.history)
                $0.partitions = table.partitions.enumerated().map(self.describePartition)
                $0.underWay = table.underWay.map(self.repartitionProgress)
                $0.retired = table.retired.map(self.describeRetiredPartition)
            }
        }
    }

    private func describePartition(at position: Int, _ partition: Report.Partition)
        -> Listing.Partition
    {
        let (lead, hot) = (self.leader(of: partition.id), self.hot[partition.id])
        let replicas = (self.replicas[partition.id] ?? []).map(\.report)
        let measured = partition.nodes.map(self.measuring.contains)
        func sumReplicaRates(_ count: (Report.Replica) -> UInt64?) -> ExactOrBoundedValue {
            let sum = Self.roundUpToCapacityUnits(
                thousandths: replicas.compactMap(count).reduce(0, +)
            )
            return !measured.contains(false)
                ? .exact(sum) : measured.contains(true) ? .atLeast(sum) : .unknown
        }
        let isLarge = lead?.report.bytes ?? 0 > self.latest?.limits.bytes ?? .max
        return Listing.Partition {
            ($0.from, $0.to, $0.id) = (partition.from, partition.to, partition.id)
            ($0.fromKey, $0.toKey) = (partition.fromKey, partition.toKey)
            ($0.nodes, $0.place, $0.leader) = (partition.nodes, position + 1, lead?.node)
            ($0.items, $0.bytes) = (lead?.report.items, lead?.report.bytes)
            ($0.readUnits, $0.readUnitsMin, $0.readUnitsMax) = sumReplicaRates(\.reads).bounds
            ($0.writeUnits, $0.writeUnitsMin, $0.writeUnitsMax) = sumReplicaRates(\.writes).bounds
            ($0.position, $0.hotForNs) = (partition.position, hot?.hotForNs)
            if isLarge { $0.obstacle = lead?.report.obstacle }
            if case let blocker?? = hot?.obstacle { $0.obstacle = blocker }
            $0.hottestKeys = Self.hottestKeys(in: replicas, isComplete: !measured.contains(false))
        }
    }

    /// Converts thousandths to units, rounding up so that light traffic does not show as zero.
    private static func roundUpToCapacityUnits(thousandths: UInt64) -> UInt64 {
        (thousandths + 999) / 1_000
    }

    /// Merges the sketches of all replicas.
    ///
    /// A key without a counter in a sketch took between zero and that sketch's `othersMax`.
    private static func hottestKeys(in replicas: [Report.Replica], isComplete: Bool) -> [Listing
        .HotKey]
    {
        let others = replicas.compactMap(\.othersMax).reduce(0, +)
        var keys: [String: (least: UInt64, most: UInt64)] = [:]
        for replica in replicas {
            let own = replica.othersMax ?? 0
            for counter in replica.keys ?? [] {
                let (least, most) = keys[counter.key] ?? (0, others)
                keys[counter.key] = (least + counter.least, most + max(own, counter.most) - own)
            }
        }
        let sorted = keys.sorted { ($1.value.least, $0.key) < ($0.value.least, $1.key) }
        return sorted.prefix(Self.keysMax).map { key, rate in
            Listing.HotKey {
                ($0.key, $0.unitsMin) = (key, rate.least / 1_000)
                $0.unitsMax = isComplete ? Self.roundUpToCapacityUnits(thousandths: rate.most) : nil
            }
        }
    }

    private func repartitionProgress(of repartition: NodeAPI.RepartitionStatus)
        -> Listing.InFlightRepartition
    {
        func totalBytes(_ partitions: [UInt64]) -> UInt64? {
            let known = partitions.compactMap { self.leader(of: $0)?.report.bytes }
            return known.count == partitions.count ? known.reduce(0, +) : nil
        }
        let sizes = (totalBytes(repartition.parents), totalBytes(repartition.heirs))
        return .init(repartition, Listing.CopyProgress { ($0.bytes, $0.bytesCopied) = sizes })
    }

    private func describeRetiredPartition(_ partition: Report.RetiredPartitionInfo)
        -> Listing.Retired
    {
        let lead = self.leader(of: partition.id)
        var entry = partition
        if lead == nil { entry.waitsFor.append("a leader") }
        if lead?.report.hasShards == true { entry.waitsFor.append("the end of its shards") }
        if lead?.report.hasConflicts == true { entry.waitsFor.append("the end of its conflicts") }
        return .init(entry, Listing.Leader { $0.leader = lead?.node })
    }
}

extension RegionPartitionSummary.Report {
    /// False if the node left its partitions out, at the request of `listsOnLeaderOnly`.
    var listsPartitions: Bool { self.tables.allSatisfy { !$0.partitions.isEmpty } }
}
