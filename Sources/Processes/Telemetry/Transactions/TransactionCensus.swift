import ClusterProcesses
import CommandKit
import EventLoop
public import JSON

/// What all nodes together know of transactions.
///
/// A transaction is whole in the region that took the call. Its items go to other regions one by
/// one, to partitions that different nodes lead: until the last is there, a reader sees a part. How
/// long that was only the region's nodes together can tell.
public struct TransactionCensus: Sendable {
    /// What became of transactions of one table.
    public struct Table: Sendable {
        var committed: UInt64 = 0
        var cancelled: UInt64 = 0
        public var conflicts: UInt64 = 0
        public var recovered: UInt64 = 0
    }

    /// From one region to another.
    public struct Way: Hashable, Comparable, Sendable {
        public var source: String
        public var destination: String

        public static func < (lhs: Self, rhs: Self) -> Bool {
            (lhs.source, lhs.destination) < (rhs.source, rhs.destination)
        }
    }

    /// One transaction as it came in.
    struct Arrival {
        var began = UInt64.max
        var writes = 0
        var count = 0
        var first: UInt64?
        var last: UInt64?
        var reads: [UInt64] = []
    }

    /// Items that transactions hold which nobody coordinates any more.
    struct Held {
        var region: String
        var partition: String
        /// The partition that has to say what becomes of them.
        var waitsFor: String
        var items: Int
        var age: UInt64?
    }

    private var tables: [String: Table] = [:]
    private var held: [Held] = []
    private var arrivals: [Way: [String: Arrival]] = [:]
    /// By region: all parts of younger transactions were seen by some node that answers; nil where
    /// one does not.
    private var completeSince: [String: UInt64?] = [:]
    /// When the youngest process began to count.
    private var countedSince: UInt64?
    /// Whatever was committed before these moments of the machine's clock has arrived.
    private let arrivedThrough: [Way: UInt64]
    private var hasForgotten = false
    /// By region: a node showed more items of others' transactions than it remembers.
    private var hasForgottenReads: Set<String> = []

    /// - Parameters:
    ///   - backlogs: what has not arrived.
    ///   - countedAt: since when that is known, in nanoseconds of the machine's clock.
    public init(_ backlogs: [LagReport.Route: Backlog], countedAt: UInt64) {
        var arrived: [Way: UInt64] = [:]
        for (route, backlog) in backlogs {
            let way = Way(source: route.source, destination: route.destination)
            var through = countedAt
            if backlog.changes.most != 0 {
                let age = backlog.age.most.map { min(countedAt, ($0 + 1) * 1_000) }
                through = countedAt - (age ?? countedAt)
            }
            arrived[way] = min(arrived[way] ?? countedAt, through)
        }
        self.arrivedThrough = arrived
    }

    /// Takes what a node of a region answered; nil when it did not.
    public mutating func take(_ answer: JSONValue?, of region: String) {
        guard let answer, let startedAt = answer["startedAtNs"]?.uint64 else {
            self.completeSince[region] = .some(nil)
            return
        }
        self.countedSince = max(self.countedSince ?? 0, startedAt)
        let complete = answer["completeSinceNs"]?.uint64 ?? startedAt
        if let known = self.completeSince[region] {
            self.completeSince[region] = .some(known.map { max($0, complete) })
        } else {
            self.completeSince[region] = complete
        }
        if answer["forgotten"]?.bool == true { self.hasForgotten = true }
        if answer["readsForgotten"]?.bool == true { self.hasForgottenReads.insert(region) }
        for entry in answer.list("tables") {
            guard let name = entry["table"]?.string else { continue }
            self.tables[name, default: Table()].committed += entry["committed"]?.uint64 ?? 0
            self.tables[name, default: Table()].cancelled += entry["cancelled"]?.uint64 ?? 0
            self.tables[name, default: Table()].conflicts += entry["conflicts"]?.uint64 ?? 0
            self.tables[name, default: Table()].recovered += entry["recovered"]?.uint64 ?? 0
        }
        for entry in answer.list("held") {
            self.held.append(
                Held(
                    region: region,
                    partition: entry["partition"]?.string ?? "",
                    waitsFor: entry["waitsFor"]?.string ?? "",
                    items: entry["items"]?.int ?? 0,
                    age: entry["ageNs"]?.uint64
                )
            )
        }
        for entry in answer.list("arrivals") {
            guard let id = entry["id"]?.string, let source = entry["source"]?.string,
                let writes = entry["writes"]?.int, writes > 1
            else { continue }
            let way = Way(source: source, destination: region)
            var arrival = self.arrivals[way]?[id] ?? Arrival()
            arrival.began = min(arrival.began, entry["beganNs"]?.uint64 ?? 0)
            arrival.writes = writes
            arrival.count += entry["count"]?.int ?? 0
            arrival.first = [arrival.first, entry["firstNs"]?.uint64].compactMap { $0 }.min()
            arrival.last = [arrival.last, entry["lastNs"]?.uint64].compactMap { $0 }.max()
            arrival.reads += entry.list("readsNs").compactMap(\.uint64)
            self.arrivals[way, default: [:]][id] = arrival
        }
    }

    // MARK: Reports

    public var json: JSONValue {
        [
            "tables": .array(
                self.tables.sorted { $0.key < $1.key }.map { name, table in
                    [
                        "table": .string(name), "committed": .integer(table.committed),
                        "cancelled": .integer(table.cancelled),
                        "conflicts": .integer(table.conflicts),
                        "recovered": .integer(table.recovered),
                    ]
                }
            ),
            "held": .array(
                self.held.sorted { ($0.region, $0.partition) < ($1.region, $1.partition) }.map {
                    [
                        "region": .string($0.region), "partition": .string($0.partition),
                        "waitsFor": .string($0.waitsFor), "items": .integer($0.items),
                        "ageNs": $0.age.map { .integer($0) } ?? .null,
                    ]
                }
            ),
            "ways": .array(self.arrivals.sorted { $0.key < $1.key }.map(self.json)),
            "forgotten": .bool(self.hasForgotten),
            "countedSinceNs": self.countedSince.map { .integer($0) } ?? .null,
            "silent": .array(
                self.completeSince.filter { $0.value == nil }.map(\.key).sorted()
                    .map { .string($0) }
            ),
        ]
    }

    private func json(_ way: Way, _ arrivals: [String: Arrival]) -> JSONValue {
        let complete = self.completeSince[way.destination] ?? nil
        var spans: [UInt64] = []
        var reads = 0
        var apart = 0
        var untold = 0
        for arrival in arrivals.values {
            guard let first = arrival.first, let last = arrival.last else { continue }
            if arrival.count >= arrival.writes {
                spans.append(last - first)
                reads += arrival.reads.count { first <= $0 && $0 < last }
            } else if let complete, complete < arrival.began {
                apart += 1
                reads += arrival.reads.count { first <= $0 }
            } else if first >= self.arrivedThrough[way] ?? 0 {
                // The rest may have come to a node that has forgotten it, was started since, or
                // does not answer; or with the first copy of a new replica.
                untold += 1
            }
        }
        spans.sort()
        // The least that so many do not exceed, as in every other figure.
        let quantile = { (perMille: Int) -> JSONValue in
            guard !spans.isEmpty else { return .null }
            return .integer(spans[(spans.count * perMille + 999) / 1_000 - 1] / 1_000)
        }
        return [
            "source": .string(way.source), "destination": .string(way.destination),
            "count": .integer(spans.count), "p50Us": quantile(500), "p99Us": quantile(990),
            "maxUs": quantile(1_000), "reads": .integer(reads),
            "moreReads": .bool(self.hasForgottenReads.contains(way.destination)),
            "apart": .integer(apart),
            "untold": .integer(untold),
        ]
    }
}

extension Telemetry {
    public func transactions() async -> JSONValue {
        let answers = await self.processes.askAll("/_atoll/transactions")
        let countedAt = self.cluster.loop.now
        await self.changes.look()
        var census = TransactionCensus(
            self.changes.census.backlogs(now: self.cluster.loop.now),
            countedAt: countedAt
        )
        for (node, answer) in zip(self.processes.nodes, answers) {
            census.take(node.onOwnClock(answer), of: node.region)
        }
        return census.json
    }
}
