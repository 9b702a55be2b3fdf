import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import NodeCore
import Placement
import Primitives
import Simulation
import Testing

enum LagDisruption: CaseIterable {
    case none, partition, lostAcknowledgements, split, pressure, slowFollower, deadFollower,
        frozenFollower
}

/// Writes to a few keys in region 0, and times each write by reading from every node of region 1.
private final class ObservedRun {
    /// The interval between the oracle's reads.
    private static let step: Nanoseconds = .milliseconds(1)
    /// One step, and the jitter of a link within a region.
    private static let tolerance: Nanoseconds = .milliseconds(2)

    let cluster: Cluster
    private let writer: Int
    private let follower: Int
    private let keyCount: UInt64
    private var readers = [3, 4, 5]
    private var isCut = false
    private var sent = 0
    private var acknowledged = 0
    private var unseen: [(key: String, value: Int, sentAt: Instant)] = []
    /// The last value that each node returned for each key.
    private var seen: [Int: [String: Int]] = [:]
    private var lags: [Nanoseconds] = []

    init(seed: UInt64) throws {
        var plan = Cluster.Plan(seed: seed)
        (plan.regions, plan.partitionsPerTable, plan.near) = (2, 1, .milliseconds(2))
        plan.far = .milliseconds(4)
        let cluster = Cluster.withTable("music", plan)
        cluster.spread("music", to: 1..<2)
        cluster.run(for: .seconds(6))
        self.cluster = cluster
        self.writer = try #require(cluster.leader(of: "music", partition: 0))
        self.follower = cluster.leader(of: "music", partition: 0, region: 1) == 3 ? 4 : 3
        self.keyCount = 1 + cluster.random.next(below: 3)
    }

    func run(_ disruption: LagDisruption) throws {
        self.write(count: 10)
        self.waitUntilSeen()
        switch disruption {
        case .none: break
        case .pressure: self.write(count: 500, gapMax: 2)
        case .partition, .split: try self.writeDuringPartition(splits: disruption == .split)
        case .lostAcknowledgements:
            for to in 0..<3 { for from in 3..<6 { self.cluster.cutLink(from: from, to: to) } }
            self.write(count: 20)
            try self.writeDuringPartition(splits: false)
        case .slowFollower:
            let latency = Nanoseconds.milliseconds(20 + self.cluster.random.next(below: 60))
            for node in 3..<6 where node != self.follower {
                self.cluster.setLatency(from: node, to: self.follower, latency)
                self.cluster.setLatency(from: self.follower, to: node, latency)
            }
            self.cluster.run(for: .seconds(1))
        case .deadFollower:
            self.readers.removeAll { $0 == self.follower }
            self.cluster.crashNode(self.follower)
        case .frozenFollower:
            self.readers.removeAll { $0 == self.follower }
            self.cluster.pauseNode(self.follower)
        }
        self.write(count: 20)
        self.waitUntilSeen()
        self.cluster.run(for: .seconds(1))
        #expect(self.acknowledged == self.sent && self.unseen.isEmpty)
        #expect(self.cluster.violations == [])
    }

    private func writeDuringPartition(splits: Bool) throws {
        self.waitUntilSeen()
        self.cluster.cut(0..<3, from: 3..<6)
        self.isCut = true
        self.write(count: 40 + Int(self.cluster.random.next(below: 40)), gapMax: 30)
        if splits {
            let parent = try #require(
                self.cluster.machines[3].process?.loop.node.reporter.partitionDigests(of: "music")?
                    .first
            )
            for node in 3..<6 {
                self.cluster.deliverEvent(
                    .reshape(.split(parent.id, at: KeyBoundary(1 << 63))),
                    to: node
                )
            }
            self.cluster.run(for: .seconds(3))
            #expect(self.cluster.leaders(of: "music", in: 1).count == 2)
        }
        let backlog = try #require(
            self.cluster.machines[self.writer].process?.loop.node.reporter.outboundLag(
                now: self.cluster.now
            ).first
        )
        // The backlog starts at the commit, one round trip after the request.
        let oldest = try #require(self.unseen.first).sentAt + .milliseconds(7)
        #expect(backlog.watermarkAge >= self.cluster.now.since(oldest))
        self.cluster.healAll()
        self.isCut = false
    }

    private func write(count: Int, gapMax: UInt64 = 10) {
        for _ in 0..<count {
            self.sent += 1
            let key = "k\(self.cluster.random.next(below: self.keyCount))"
            self.unseen.append((key, self.sent, self.cluster.now))
            let put = Requests.put("music", Requests.item(key, value: self.sent))
            self.cluster.send(put, toNode: self.writer) { [weak self] in
                if $0.isSuccess { self?.acknowledged += 1 }
            }
            for _ in 0...self.cluster.random.next(below: gapMax) { self.readEverywhere() }
        }
    }

    private func waitUntilSeen() {
        for _ in 0..<10_000 where !self.unseen.isEmpty { self.readEverywhere() }
    }

    private func readEverywhere() {
        let readAt = self.cluster.now
        for key in Set(self.unseen.map(\.key)).sorted() where !self.isCut {
            for node in self.readers {
                let get = Requests.get("music", Requests.key(key), isConsistent: false)
                self.cluster.send(get, toNode: node) { [weak self] in
                    self?.seen[node, default: [:]][key] = $0.item?.value
                }
            }
        }
        self.cluster.run(for: Self.step)
        self.unseen = self.unseen.filter { write in
            let isSeen = self.readers.allSatisfy { self.seen[$0]?[write.key] ?? 0 >= write.value }
            if isSeen { self.lags.append(readAt.since(write.sentAt)) }
            return !isSeen
        }
    }

    /// The statistics in which the nodes' windows or usage counters differ from what readers saw.
    func differences() -> [String: String] {
        var (window, usage) = (Histogram(), Histogram())
        for node in self.readers {
            let lags = self.cluster.machines[node].process?.loop.node.reporter.inboundLag(
                lastSeconds: 60,
                now: self.cluster.now
            )
            for lag in lags ?? [] { window.merge(lag.histogram) }
            for cell in self.cluster.takeUsageCounters(of: node) {
                for arrivals in cell.arrivals { usage.merge(arrivals.lags) }
            }
        }
        let lags = self.lags.sorted()
        var found: [String: String] = [:]
        func compare(_ name: String, _ measured: UInt64, with observed: UInt64, within: UInt64) {
            guard max(measured, observed) - min(measured, observed) > within else { return }
            found[name] = "\(measured), not \(observed)"
        }
        for histogram in [window, usage] {
            let count = UInt64(lags.count)
            compare("count", histogram.count, with: count, within: 0)
            compare("mean", histogram.mean, with: lags.reduce(0, +) / count, within: Self.tolerance)
            for percent in [10, 50, 90, 99, 100] {
                let observed = lags[(lags.count * percent + 99) / 100 - 1]
                let measured = histogram.quantile(perMille: UInt64(percent * 10))
                compare(
                    "p\(percent)",
                    measured,
                    with: observed,
                    within: Self.tolerance + observed / 100
                )
            }
        }
        return found
    }
}

@Suite("Replication lag equals what readers observe") struct LagOracleTests {
    @Test(arguments: LagDisruption.allCases) func measuredLagMatchesWhatReadersObserve(
        disruption: LagDisruption
    ) throws {
        for seed in Seeds.first(2) {
            let run = try ObservedRun(seed: seed)
            try run.run(disruption)
            #expect(run.differences() == [:], "SEED=\(seed)")
        }
    }

    @Test("the oracle finds a sender that drops coalesced writes") func injectedBug() throws {
        for seed in Seeds.first(2) {
            let run = try ObservedRun(seed: seed)
            run.cluster.filter = { [unowned cluster = run.cluster] message, from, to in
                guard case .replicate(var replicated) = message else { return true }
                var reader = ByteReader(replicated.batch)
                guard var batch = try? ChangeBatch(from: &reader) else { return true }
                for index in batch.changes.indices { batch.changes[index].coalescedWrites = [] }
                replicated.batch = batch.encoded
                let event = NodeEvent.message(.replicate(replicated), from: NodeID(UInt16(from)))
                cluster.schedule(after: .milliseconds(4)) { cluster.deliverEvent(event, to: to) }
                return false
            }
            try run.run(.partition)
            #expect(
                Set(run.differences().keys).isSuperset(of: ["count", "mean", "p50", "p90"]),
                "SEED=\(seed)"
            )
        }
    }
}
