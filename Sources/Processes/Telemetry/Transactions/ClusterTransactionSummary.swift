import ClusterProcesses
import CommandKit
public import ControlAPI
import EventLoop

/// Merges the transaction reports of all nodes.
///
/// A transaction is atomic only in the region that executed it. Its items replicate one by one, to
/// partitions with different leaders, and readers see a partial transaction until the last arrives.
/// Measuring that interval takes the reports of all nodes of the destination.
public struct ClusterTransactionSummary: Sendable {
    public typealias Report = SupervisorAPI.TransactionStats

    /// A directed pair of regions.
    public struct DirectedRegionPair: Hashable, Comparable, Sendable {
        public var source: String
        public var destination: String

        public static func < (_ lhs: Self, _ rhs: Self) -> Bool {
            (lhs.source, lhs.destination) < (rhs.source, rhs.destination)
        }
    }

    /// The arrival of one transaction's writes in a region.
    struct ReplicatedTransaction {
        var began = UInt64.max
        var writes = 0
        var count = 0
        var first: UInt64?
        var last: UInt64?
        var reads: [UInt64] = []
    }

    private var tables: [String: NodeAPI.TransactionStats.Table] = [:]
    private var held: [Report.PendingIntents] = []
    private var arrivals: [DirectedRegionPair: [String: ReplicatedTransaction]] = [:]
    /// By region, the time since which responding nodes saw all arrivals; nil if a node does not
    /// respond.
    private var completeSince: [String: UInt64?] = [:]
    /// When the most recently started process began counting.
    private var countedSince: UInt64?
    /// The monotonic time before which all commits have arrived, by pair of regions.
    private let arrivedThrough: [DirectedRegionPair: UInt64]
    private var hasForgotten = false
    /// The regions in which a node has discarded records of reads of replicated transactions.
    private var hasForgottenReads: Set<String> = []

    /// - Parameters:
    ///   - backlogs: the unreplicated changes.
    ///   - countedAt: the time as of which the backlogs are known, in monotonic nanoseconds.
    public init(_ backlogs: [LagReport.TableRegionPair: ReplicationBacklog], countedAt: UInt64) {
        var arrived: [DirectedRegionPair: UInt64] = [:]
        for (route, backlog) in backlogs {
            let pair = DirectedRegionPair(source: route.source, destination: route.destination)
            var through = countedAt
            if backlog.changes.upperBound != 0 {
                let age = backlog.age.upperBound.map { min(countedAt, ($0 + 1) * 1_000) }
                through = countedAt - (age ?? countedAt)
            }
            arrived[pair] = min(arrived[pair] ?? countedAt, through)
        }
        self.arrivedThrough = arrived
    }

    /// Merges a node's response, which is nil if it did not respond.
    public mutating func merge(_ response: NodeAPI.TransactionStats?, of region: String) {
        guard let response else {
            self.completeSince[region] = .some(nil)
            return
        }
        self.countedSince = max(self.countedSince ?? 0, response.startedAtNs)
        let complete = response.completeSinceNs
        if let known = self.completeSince[region] {
            self.completeSince[region] = .some(known.map { max($0, complete) })
        } else {
            self.completeSince[region] = complete
        }
        if response.forgotten { self.hasForgotten = true }
        if response.readsForgotten { self.hasForgottenReads.insert(region) }
        self.addCounts(response.tables)
        self.held += response.held.map { entry in
            Report.PendingIntents {
                ($0.region, $0.partition, $0.waitsFor) = (region, entry.partition, entry.waitsFor)
                ($0.items, $0.ageNs) = (entry.items, entry.ageNs)
            }
        }
        for entry in response.arrivals where entry.writes > 1 {
            let pair = DirectedRegionPair(source: entry.source, destination: region)
            var arrival = self.arrivals[pair]?[entry.id] ?? ReplicatedTransaction()
            arrival.began = min(arrival.began, entry.beganNs)
            arrival.writes = entry.writes
            arrival.count += entry.count
            arrival.first = [arrival.first, entry.firstNs].compactMap { $0 }.min()
            arrival.last = [arrival.last, entry.lastNs].compactMap { $0 }.max()
            arrival.reads += entry.readsNs
            self.arrivals[pair, default: [:]][entry.id] = arrival
        }
    }

    mutating func addCounts(_ tables: [NodeAPI.TransactionStats.Table]) {
        for var entry in tables {
            entry.add(self.tables[entry.table] ?? .init())
            self.tables[entry.table] = entry
        }
    }

    // MARK: Reports

    public var report: Report {
        var report = Report()
        report.tables = self.tables.values.sorted { $0.table < $1.table }
        report.held = self.held.sorted { ($0.region, $0.partition) < ($1.region, $1.partition) }
        report.ways = self.arrivals.sorted { $0.key < $1.key }.map(self.summarizeRoute)
        (report.forgotten, report.countedSinceNs) = (self.hasForgotten, self.countedSince)
        report.silent = self.completeSince.filter { $0.value == nil }.map(\.key).sorted()
        return report
    }

    private func summarizeRoute(
        _ pair: DirectedRegionPair,
        arrivals: [String: ReplicatedTransaction]
    )
        -> Report.PartialReplicationDurations
    {
        let complete = self.completeSince[pair.destination] ?? nil
        var spans: [UInt64] = []
        var reads = 0
        var partial = 0
        var unknown = 0
        for arrival in arrivals.values {
            guard let first = arrival.first, let last = arrival.last else { continue }
            if arrival.count >= arrival.writes {
                spans.append(last - first)
                reads += arrival.reads.count { first <= $0 && $0 < last }
            } else if let complete, complete < arrival.began {
                partial += 1
                reads += arrival.reads.count { first <= $0 }
            } else if first >= self.arrivedThrough[pair] ?? 0 {
                // The other writes may have reached a node that has discarded them, restarted or
                // stopped responding, or may have come with a new replica's backfill.
                unknown += 1
            }
        }
        spans.sort()
        // Quantiles use the nearest-rank method, like all other metrics.
        let quantile = { (perMille: Int) -> UInt64? in
            spans.isEmpty ? nil : spans[(spans.count * perMille + 999) / 1_000 - 1] / 1_000
        }
        return Report.PartialReplicationDurations {
            ($0.source, $0.destination, $0.count) = (pair.source, pair.destination, spans.count)
            ($0.p50Us, $0.p99Us, $0.maxUs) = (quantile(500), quantile(990), quantile(1_000))
            ($0.reads, $0.apart, $0.untold) = (reads, partial, unknown)
            $0.moreReads = self.hasForgottenReads.contains(pair.destination)
        }
    }
}

extension Telemetry {
    public func reportTransactions() async -> SupervisorAPI.TransactionStats {
        let responses = await self.processes.pollNodes(NodeAPI.transactions)
        let countedAt = self.cluster.loop.now
        await self.replication.poll()
        var summary = ClusterTransactionSummary(
            self.replication.summary.backlogs(now: self.cluster.loop.now),
            countedAt: countedAt
        )
        var reported: [String: UInt64] = [:]
        for (node, response) in zip(self.processes.nodes, responses) {
            reported[node.name] = response?.boot
            var page = response
            for (index, arrival) in (response?.arrivals ?? []).enumerated() {
                page?.arrivals[index].firstNs = arrival.firstNs.map { node.toSupervisorClock($0) }
                page?.arrivals[index].lastNs = arrival.lastNs.map { node.toSupervisorClock($0) }
                page?.arrivals[index].readsNs = arrival.readsNs.map { node.toSupervisorClock($0) }
            }
            summary.merge(page, of: node.region)
        }
        summary.addCounts(
            self.totals.transactions.counts(except: reported, in: self.replication.summary)
        )
        return summary.report
    }
}
