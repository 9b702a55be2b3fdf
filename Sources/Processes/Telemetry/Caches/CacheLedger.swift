public import ClusterReports
public import ControlAPI

/// How much the counters of caches have grown, although each begins anew with its process.
public struct CacheLedger {
    /// Half units that hits have saved a table of a region.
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

    private struct Growth {
        var at: UInt64
        /// By node.
        var hits: [String: UInt64] = [:]
        var misses: UInt64 = 0
    }

    /// Long enough to give a rate to reads that somebody makes by hand.
    private static let window: UInt64 = 10_000_000_000

    /// By node.
    private var readings: [String: Reading] = [:]
    /// By cluster.
    private var growths: [String: [Growth]] = [:]
    private var savings: [UsageSubject: UInt64] = [:]
    private var ended: Set<String> = []

    public init() {}

    /// Takes what all clusters have said.
    public mutating func take(_ reports: [CacheReport], now: UInt64) {
        let (readings, growths) = (self.readings, self.growths)
        (self.readings, self.growths) = ([:], [:])
        for report in reports {
            var growth = Growth(at: now)
            for node in report.nodes {
                var before = readings[node.name]
                if before != nil, before?.pid != node.pid {
                    self.ended.insert(node.name)
                    before = nil
                }
                self.readings[node.name] = self.read(node, of: report, before, &growth)
            }
            self.growths[report.id] =
                growths[report.id, default: []].filter { $0.at + Self.window > now } + [growth]
        }
    }

    private mutating func read(
        _ node: CacheReport.Node,
        of report: CacheReport,
        _ before: Reading?,
        _ growth: inout Growth
    ) -> Reading? {
        // Of two questions the earlier may be answered later.
        guard let uptime = node.status?.uptimeNs, uptime >= before?.uptime ?? 0 else {
            return before
        }
        func grown(_ count: UInt64, _ former: UInt64?) -> UInt64 { count - min(count, former ?? 0) }
        var reading = Reading(
            pid: node.pid,
            uptime: uptime,
            hits: node.counts.hits,
            misses: node.counts.misses,
            saved: [:]
        )
        growth.hits[node.name] = grown(reading.hits, before?.hits)
        growth.misses &+= grown(reading.misses, before?.misses)
        for table in node.tables {
            let (name, saved) = (table.name, table.savedHalfUnits)
            reading.saved[name] = saved
            let more = grown(saved, before?.saved[name])
            guard more > 0 else { continue }
            self.savings[UsageSubject(region: report.region, table: name), default: 0] &+= more
        }
        return reading
    }

    /// Of the last ten seconds; nil while a node may serve and does not tell, or none tells.
    public func recent(_ report: CacheReport) -> (hits: UInt64, misses: UInt64)? {
        guard report.speaker != nil, !report.nodes.contains(where: { $0.role == "silent" })
        else { return nil }
        let growths = self.growths[report.id] ?? []
        let hits = growths.flatMap(\.hits.values).reduce(0, &+)
        return (hits, growths.reduce(0) { $0 &+ $1.misses })
    }

    /// Of the nodes that hold items the one with the most hits of late, then with the most items.
    ///
    /// Only the node that has served an entry knows that it is used. The primary need not hold
    /// anything: it may have been started after the others.
    public func busiest(_ report: CacheReport) -> String? {
        let growths = self.growths[report.id] ?? []
        func weight(_ node: CacheReport.Node) -> (Int, UInt64, UInt64) {
            let hits = growths.reduce(0) { $0 &+ ($1.hits[node.name] ?? 0) }
            return (node.items ?? 0 > 0 ? 1 : 0, hits, node.items ?? 0)
        }
        guard let speaker = report.speaker else { return nil }
        return report.nodes.filter { $0.status != nil }
            .reduce(speaker) { weight($1) > weight($0) ? $1 : $0 }.name
    }

    /// What was saved since the last call, and which nodes have taken their last counts along.
    public mutating func takeSavings() -> (savings: [Saving], ended: [String]) {
        defer { (self.savings, self.ended) = ([:], []) }
        let savings = self.savings.sorted { $0.key < $1.key }.map {
            Saving(region: $0.key.region, table: $0.key.table, halfUnits: $0.value)
        }
        return (savings, self.ended.sorted())
    }
}
