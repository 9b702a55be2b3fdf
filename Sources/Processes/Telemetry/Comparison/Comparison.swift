import ClusterProcesses
import ClusterReports
import CommandKit
public import ControlServer
import EventLoop
import FaultModel
import HTTP
import HTTPClient
import JSON
import Primitives
import Topology

/// What is to be compared.
public struct ComparisonRequest {
    /// One table; nil for all.
    public var table: String?
    public var regions: Set<String>
    /// How long what differs may take to arrive, in nanoseconds; nil for as long as it should take.
    public var wait: UInt64?
    /// Selects the rules and fields of the deprecated `/v1/verify`.
    var isVerify = false

    public init(table: String? = nil, regions: Set<String>, wait: UInt64?, isVerify: Bool = false) {
        (self.table, self.regions, self.wait, self.isVerify) = (table, regions, wait, isVerify)
    }
}

/// `atoll diff`: compares the regions of each table as of the moment when it was asked.
///
/// Clients may write on. What differs is given the time that it should take to arrive, or as long
/// as the operator says, before it is called different.
@MainLoop final class Comparison {
    private let telemetry: Telemetry
    private var processes: Processes { self.telemetry.processes }
    private var cluster: ClusterContext { self.telemetry.cluster }
    private let request: ComparisonRequest
    private let startedAt: UInt64
    private let askedAt = TimeText.now
    private let patience: UInt64
    private var running: [ComparedTable] = []
    private var cut: CommittedCut?
    /// Regions that can never serve again; nothing arrives there, nor comes from there.
    private var lost: Set<String> = []

    private static let slicesMax = 64
    private static let keysMax = 200_000
    /// Beyond its time a comparison may go on so long to read twice what differs.
    private static let overtime: UInt64 = 10_000_000_000

    init(_ request: ComparisonRequest, of telemetry: Telemetry) {
        self.telemetry = telemetry
        self.request = request
        self.startedAt = telemetry.cluster.loop.now
        self.patience = request.wait == 0 ? 0 : telemetry.arrivalTime(among: request.regions)
    }

    func run() async -> ControlAnswer {
        let deadline = self.startedAt + (self.request.wait ?? self.patience)
        while true {
            await self.telemetry.changes.look()
            self.lost = await self.telemetry.copies.deadRegions()
            self.follow()
            for index in self.running.indices where !self.running[index].comparison.isEqual {
                self.running[index] = await self.compared(self.running[index])
            }
            let now = self.cluster.loop.now
            let isDecided = self.running.allSatisfy {
                $0.comparison.isDecided(patience: self.patience)
            }
            let isOver = now >= deadline + (isDecided ? 0 : self.patience + Self.overtime)
            if self.isSettled || isOver || self.cluster.isStopping {
                if let table = self.request.table, self.running.isEmpty {
                    return .error(
                        404,
                        "there is no table \(table)",
                        hint: "atoll status lists them."
                    )
                }
                return ControlAnswer(200, self.report)
            }
            await self.cluster.loop.sleep(milliseconds: 50)
        }
    }

    /// Begins anew with a table whose regions changed.
    private func follow() {
        let census = self.telemetry.changes.census
        let tables = census.tables(among: self.request.regions, lost: self.lost).filter {
            self.request.table == nil || $0.name == self.request.table
        }
        let former = Dictionary(grouping: self.running, by: \.table.name)
        self.running = tables.map { table in
            let known = former[table.name]?.first { $0.comparison.regions == table.present }
            var running = known ?? ComparedTable(table, isVerify: self.request.isVerify)
            running.table = table
            return running
        }
        if self.cut == nil, !tables.isEmpty {
            self.cut = CommittedCut(tables, census)
        }
    }

    private var missing: [CommittedCut.Way] {
        (self.cut?.missing(self.telemetry.changes.census) ?? []).filter {
            !self.lost.contains($0.source) && !self.lost.contains($0.destination)
        }
    }

    /// Waiting longer would change nothing.
    private var isSettled: Bool {
        // A table that is asked for may still be made.
        guard !self.running.isEmpty else {
            return self.request.table == nil || self.request.wait == nil
        }
        return (self.missing.isEmpty || self.request.wait == 0)
            && self.running.allSatisfy { $0.isSettled(mayAnswer: self.processes.mayAnswer) }
    }

    // MARK: Asking

    private func compared(_ running: ComparedTable) async -> ComparedTable {
        var running = running
        let regions = running.comparison.regions
        guard !regions.isEmpty else { return running }
        let table = PercentCoding.encoded(running.table.name)
        let (digests, leaders) = await self.digests(of: table, in: regions)
        running.digests = digests
        running.comparison.take(digests)
        let slices = running.comparison.slicesToRead(max: Self.slicesMax)
        for slice in slices {
            guard let keys = await self.keys(of: table, slice, leaders) else { continue }
            running.comparison.take(keys, of: slice, now: self.cluster.loop.now)
        }
        if !slices.isEmpty, running.comparison.isEqual {
            // The counts shown are of the moment when all had arrived, not of the one before.
            running.digests = await self.digests(of: table, in: regions).digests
        }
        return running
    }

    /// Where the keys of one partition can be read.
    private struct Leader {
        var span: KeySpan
        var partition: UInt64
        var port: UInt16
    }

    /// By region, what the leader of each partition says, and which node that is.
    private func digests(
        of table: String,
        in regions: [String]
    ) async -> (digests: [[PartitionDigest]], leaders: [[Leader]]) {
        var digests = [[UInt64: PartitionDigest]](repeating: [:], count: regions.count)
        var leaders = [[Leader]](repeating: [], count: regions.count)
        let nodes = self.processes.nodes
        for (node, answer) in zip(
            nodes,
            await self.processes.askAll("/_atoll/digest?table=\(table)")
        ) {
            guard let region = regions.firstIndex(of: node.region) else { continue }
            for entry in answer?["partitions"]?.array ?? [] {
                guard entry["leader"]?.bool == true, let id = entry["id"]?.uint64 else { continue }
                let digest = PartitionDigest(json: entry)
                digests[region][id] = digest
                leaders[region].append(Leader(span: digest.span, partition: id, port: node.port))
            }
        }
        return (digests.map { Array($0.values) }, leaders)
    }

    /// The keys of a slice in each region, from as many partitions as have them there; nil when
    /// one of these is not led any more.
    private func keys(
        of table: String,
        _ slice: KeySpan,
        _ leaders: [[Leader]]
    ) async -> [[KeyState]]? {
        var keys = [[KeyState]](repeating: [], count: leaders.count)
        var next = leaders.map { _ in slice.from }
        while true {
            var asked: [(region: Int, end: String, request: HTTPClient.Request)] = []
            for region in next.indices where next[region] < slice.to {
                let from = next[region]
                let leader = leaders[region].first { $0.span.from <= from && from < $0.span.to }
                guard let leader else { return nil }
                let end = min(leader.span.to, slice.to)
                let page =
                    "/_atoll/digest?table=\(table)&partition=\(leader.partition)&from=\(from)"
                    + (end == KeySpan.whole.to ? "" : "&to=\(end)")
                asked.append((region, end, HTTPClient.Request("GET", page, port: leader.port)))
            }
            guard !asked.isEmpty else { return keys }
            for (asked, result) in zip(asked, await self.cluster.http.gather(asked.map(\.request)))
            {
                guard let json = result.okJSON, keys[asked.region].count < Self.keysMax else {
                    return nil
                }
                keys[asked.region] += json.list("keys").compactMap(KeyState.init(json:))
                next[asked.region] = json["next"]?.string ?? asked.end
            }
        }
    }

    private var report: JSONValue {
        let now = self.cluster.loop.now
        let missing = self.missing
        let results = self.running.map { $0.result(patience: self.patience) }
        var result = results.max() ?? .equal
        if let wait = self.request.wait, wait > 0, !missing.isEmpty {
            result = max(result, .undecided)
        }
        return [
            "result": .string(result.word), "equal": .bool(result == .equal),
            "asOfNs": .integer(self.askedAt),
            "waitedMs": .integer((now - self.startedAt) / 1_000_000),
            "backlogChanges": .integer(missing.reduce(0) { $0 + $1.missing }),
            "drained": .bool(missing.isEmpty), "missing": .array(missing.map(\.json)),
            "stranded": self.telemetry.stranded(),
            "tables": .array(self.running.map { $0.json(patience: self.patience, now: now) }),
        ]
    }
}

extension Telemetry {
    public func compare(_ request: ComparisonRequest) async -> ControlAnswer {
        await Comparison(request, of: self).run()
    }

    /// How long a change and its acknowledgement should take between regions, as the links are now.
    func arrivalTime(among regions: Set<String>) -> UInt64 {
        var longest: UInt64 = 0
        for (target, node) in self.processes.nodes.enumerated() where regions.contains(node.region)
        {
            for (source, link) in self.processes.plan.links.inbound(to: target)
            where !link.isCut && regions.contains(self.processes.nodes[source].region) {
                let isLossy = link.lossPerMillion > 0
                let lossy = isLossy ? Link.retransmission(latency: link.latency) : 0
                longest = max(longest, link.latency + link.jitter + lossy)
            }
        }
        longest = 2 * longest + self.cluster.topology.replication.longest
        // Two commits, on a machine that is busy.
        return min(longest + 750_000_000, 10_000_000_000)
    }
}
