public import ClusterReports
public import ControlAPI

/// Tracks the growth of DAX counters, which reset whenever a node restarts.
public struct CacheCounterTracker {
    /// The read capacity, in half units, that cache hits have saved one table in one region.
    public struct Saving: Equatable {
        public var region: String
        public var table: String
        public var halfUnits: UInt64
    }

    private struct Reading {
        var pid: Int32?
        var uptime: UInt64
        var hits: UInt64
        var misses: UInt64
        var saved: [String: UInt64]
    }

    private struct Delta {
        var at: UInt64
        /// The new hits, by node.
        var hits: [String: UInt64] = [:]
        var misses: UInt64 = 0
    }

    /// The window for hit rates, long enough to show reads that a user sends by hand.
    private static let window: UInt64 = 10_000_000_000

    /// The latest reading of each node.
    private var readings: [String: Reading] = [:]
    /// The recent deltas of each cluster.
    private var deltas: [String: [Delta]] = [:]
    private var savings: [UsageSubject: UInt64] = [:]
    private var ended: Set<String> = []

    public init() {}

    /// Records the latest reports of all clusters.
    public mutating func record(_ reports: [CacheReport], now: UInt64) {
        let (readings, growths) = (self.readings, self.deltas)
        (self.readings, self.deltas) = ([:], [:])
        for report in reports {
            var growth = Delta(at: now)
            for node in report.nodes {
                var before = readings[node.name]
                if before != nil, before?.pid != node.pid {
                    self.ended.insert(node.name)
                    before = nil
                }
                self.readings[node.name] = self.read(node, of: report, before, &growth)
            }
            self.deltas[report.id] =
                growths[report.id, default: []].filter { $0.at + Self.window > now } + [growth]
        }
    }

    private mutating func read(
        _ node: CacheReport.Node,
        of report: CacheReport,
        _ before: Reading?,
        _ growth: inout Delta
    ) -> Reading? {
        // Ignore a response that a later one has overtaken.
        guard let uptime = node.status?.uptimeNs, uptime >= before?.uptime ?? 0 else {
            return before
        }
        func increase(_ count: UInt64, _ former: UInt64?) -> UInt64 { count - min(count, former ?? 0) }
        var reading = Reading(
            pid: node.pid,
            uptime: uptime,
            hits: node.counts.hits,
            misses: node.counts.misses,
            saved: [:]
        )
        growth.hits[node.name] = increase(reading.hits, before?.hits)
        growth.misses &+= increase(reading.misses, before?.misses)
        for table in node.tables {
            let (name, saved) = (table.name, table.savedHalfUnits)
            reading.saved[name] = saved
            let more = increase(saved, before?.saved[name])
            guard more > 0 else { continue }
            self.savings[UsageSubject(region: report.region, table: name), default: 0] &+= more
        }
        return reading
    }

    /// Returns the hits and misses of the last ten seconds, or nil if a running node or every node
    /// is silent.
    public func recentCounts(of report: CacheReport) -> (hits: UInt64, misses: UInt64)? {
        guard report.representativeNode != nil, !report.nodes.contains(where: { $0.role == "silent" })
        else { return nil }
        let growths = self.deltas[report.id] ?? []
        let hits = growths.flatMap(\.hits.values).reduce(0, &+)
        return (hits, growths.reduce(0) { $0 &+ $1.misses })
    }

    /// Returns the nonempty node with the most recent hits, breaking ties by item count.
    ///
    /// Only the node that served an entry knows that it is in use. The primary may be empty if it
    /// started after the others.
    public func busiestNode(of report: CacheReport) -> String? {
        let growths = self.deltas[report.id] ?? []
        func weight(_ node: CacheReport.Node) -> (Int, UInt64, UInt64) {
            let hits = growths.reduce(0) { $0 &+ ($1.hits[node.name] ?? 0) }
            return (node.items ?? 0 > 0 ? 1 : 0, hits, node.items ?? 0)
        }
        guard let speaker = report.representativeNode else { return nil }
        return report.nodes.filter { $0.status != nil }
            .reduce(speaker) { weight($1) > weight($0) ? $1 : $0 }.name
    }

    /// Returns and resets the savings, and the nodes that exited with unreported counts.
    public mutating func takeSavings() -> (savings: [Saving], ended: [String]) {
        defer { (self.savings, self.ended) = ([:], []) }
        let savings = self.savings.sorted { $0.key < $1.key }.map {
            Saving(region: $0.key.region, table: $0.key.table, halfUnits: $0.value)
        }
        return (savings, self.ended.sorted())
    }
}
