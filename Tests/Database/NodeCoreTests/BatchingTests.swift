import DynamoAPI
import NodeCore
import Primitives
import RaftGroups
import Simulation
import Testing

/// Writes new items to a table with one partition, and counts the messages that they cause.
private final class WriteLoad {
    /// A round trip in a region takes at least twice this long, so writes this far apart overlap.
    private static let interval: Nanoseconds = .milliseconds(2)

    let cluster: Cluster
    let leader: Int
    private(set) var sent = 0
    private(set) var succeeded: [Int] = []
    /// The highest ordinal that region 1 has acknowledged to region 0.
    private(set) var acknowledgedOrdinal: UInt64 = 0
    private var messages = (raft: 0, acknowledgements: 0)

    init(seed: UInt64 = 1, regions: Int = 1, isImmediate: Bool = false) throws {
        var plan = Cluster.Plan(seed: seed)
        (plan.regions, plan.partitionsPerTable, plan.near) = (regions, 1, Self.interval)
        plan.far = .milliseconds(4)
        plan.tune = { $0.isImmediate = isImmediate }
        let cluster = Cluster.withTable("music", plan)
        cluster.spread("music", to: 1..<regions)
        cluster.run(for: .seconds(5))
        self.cluster = cluster
        self.leader = try #require(cluster.leader(of: "music", partition: 0))
        cluster.filter = { [weak self] message, from, _ in
            self?.record(message, isFromFirstRegion: from < 3)
            return true
        }
    }

    private func record(_ message: Message, isFromFirstRegion: Bool) {
        if isFromFirstRegion {
            if case .raft = message { self.messages.raft += 1 }
        } else if case .replicated(let response) = message,
            case .applied(let ordinal) = response.outcome
        {
            self.messages.acknowledgements += 1
            self.acknowledgedOrdinal = max(self.acknowledgedOrdinal, ordinal)
        }
    }

    func write(count: Int, overlaps: Bool = true) {
        for number in self.sent..<self.sent + count {
            let put = Requests.put("music", Requests.item("k\(number)", value: number))
            if overlaps {
                self.cluster.send(put, toNode: self.leader) { [weak self] in
                    if $0.isSuccess { self?.succeeded.append(number) }
                }
                self.cluster.run(for: Self.interval)
            } else if self.cluster.send(put, toNode: self.leader).isSuccess {
                self.succeeded.append(number)
            }
        }
        self.sent += count
    }

    /// Writes for long enough to start batching, then counts the messages of 100 more writes.
    func measureHundredWrites(overlaps: Bool = true) -> (raft: Int, acknowledgements: Int) {
        self.write(count: 400, overlaps: overlaps)
        self.messages = (0, 0)
        self.write(count: 100, overlaps: overlaps)
        return self.messages
    }
}

@Suite("Batching under load") struct BatchingTests {
    @Test("concurrent writes take fewer messages, and every replica has them within ticks")
    func concurrentLoad() throws {
        let load = try WriteLoad(regions: 2)
        let messages = load.measureHundredWrites()
        #expect(messages.raft < 300)
        #expect(messages.acknowledgements < 30)
        load.cluster.run(for: 4 * FailoverTiming.tick)
        #expect(load.succeeded.count == load.sent)
        #expect(load.acknowledgedOrdinal == UInt64(load.sent))
        for node in 0..<6 { #expect(load.cluster.held(of: "music", at: node) == UInt64(load.sent)) }
        #expect(load.cluster.hasConverged(on: "music", in: 0..<2))
        #expect(load.cluster.violations == [])
    }

    @Test("a sequential writer does not start batching") func sequentialWriter() throws {
        #expect(try WriteLoad().measureHundredWrites(overlaps: false).raft >= 400)
    }

    @Test("100 writes a second start batching in no region") func loneWriter() throws {
        let load = try WriteLoad(regions: 2)
        for count in 1...150 {
            load.write(count: 1)
            load.cluster.run(for: .milliseconds(8))
            // Without batching, a write takes at most 21 ms to reach the last replica.
            let held = (0..<6).map { Int(load.cluster.held(of: "music", at: $0)) }
            try #require(held.allSatisfy { $0 >= count - 2 }, "\(held) of \(count)")
        }
    }

    @Test("immediate mode does not batch") func immediateMode() throws {
        let messages = try WriteLoad(regions: 2, isImmediate: true).measureHundredWrites()
        #expect(messages.raft >= 400)
        #expect(messages.acknowledgements > 50)
    }

    @Test("batching ends with the concurrent load") func loadEnds() throws {
        let load = try WriteLoad()
        #expect(load.measureHundredWrites().raft < 300)
        #expect(load.measureHundredWrites(overlaps: false).raft >= 400)
    }

    @Test("no write is lost when a batching leader crashes in either region", arguments: 0..<2)
    func leaderCrash(region: Int) throws {
        for seed in Seeds.first(2) {
            let load = try WriteLoad(seed: seed, regions: 2)
            let cluster = load.cluster
            #expect(load.measureHundredWrites().raft < 300, "SEED=\(seed)")
            // Vary the time since the last tick, and so the number of deferred entries.
            load.write(count: Int(cluster.random.next(below: 10)))
            let leader = try #require(cluster.leader(of: "music", partition: 0, region: region))
            cluster.crashNode(leader)
            cluster.run(for: .seconds(2))
            cluster.startNode(leader)
            cluster.run(for: .seconds(5))
            #expect(cluster.hasConverged(on: "music", in: 0..<2), "SEED=\(seed)")
            let lost = load.succeeded.filter {
                let get = Requests.get("music", Requests.key("k\($0)"))
                return cluster.send(get, toNode: 3).item?.value != $0
            }
            #expect(load.succeeded.count > load.sent - 10 && lost.isEmpty, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }
}
