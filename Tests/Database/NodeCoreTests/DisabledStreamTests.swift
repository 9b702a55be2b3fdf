import DynamoAPI
import Journaling
import NodeCore
import PartitionStore
import Primitives
import Raft
import RaftGroups
import Simulation
import Testing

@Suite("Disabled streams") struct DisabledStreamTests {
    /// Returns a cluster in which 400 writes follow a disabled stream with the values 1 to 20.
    private func makeCluster(seed: UInt64, limit: UInt64 = 8 << 10) -> Cluster {
        var plan = Cluster.Plan(seed: seed)
        plan.partitionsPerTable = 1
        plan.tune = {
            ($0.logRetained, $0.streamBytesMax) = (8, limit)
            $0.shardLimits.keptFor = .seconds(200)
        }
        let cluster = Cluster.withTable("music", plan)
        self.write(1...20, isStreamed: true, to: cluster)
        self.write(101...500, isStreamed: false, to: cluster)
        return cluster
    }

    private func write(_ values: ClosedRange<Int>, isStreamed: Bool, to cluster: Cluster) {
        var update = UpdateTableRequest(table: "music")
        update.stream = isStreamed ? .enable(.newImage) : .disable
        cluster.insist(.table(.update(update)), of: 0)
        cluster.run(for: .seconds(2))
        for value in values {
            cluster.insist(Requests.put("music", Requests.item("\(value)", value: value)), of: 0)
        }
        cluster.run(for: .seconds(2))
    }

    private func logLengths(_ cluster: Cluster) -> [UInt64] {
        cluster.machines.flatMap { $0.process?.loop.node.reporter.groupViews ?? [] }
            .filter { $0.id != .catalog }.map { $0.last.index.value - $0.base.index.value }
    }

    private func readStreams(_ cluster: Cluster) throws -> [[Int]] {
        let consumer = StreamConsumer(cluster: cluster)
        return try consumer.list("music").map { try consumer.values($0) }
    }

    private func countCopiedRecords(_ cluster: Cluster) throws -> Int {
        var count = 0
        for process in cluster.machines.compactMap(\.process) {
            try process.storage.items.scan(.meta, from: [], to: nil, reverse: false) { key, _ in
                if key.count == 17, key[8] == 0x82 { count += 1 }
                return true
            }
        }
        return count
    }

    @Test("the copy is deleted after the retention period, also by a restarted node")
    func retention() throws {
        let cluster = self.makeCluster(seed: 1)
        cluster.crashNode(0)
        cluster.startNode(0)
        cluster.run(for: .seconds(180))
        #expect(try self.readStreams(cluster) == [Array(1...20)])
        #expect(try self.countCopiedRecords(cluster) >= 3)
        cluster.run(for: .seconds(30))
        #expect(try self.countCopiedRecords(cluster) == 0)
        #expect(cluster.violations == [])
    }

    @Test("below the limit, the stream stays in the log") func belowLimit() {
        let cluster = self.makeCluster(seed: 1, limit: 1 << 20)
        #expect(self.logLengths(cluster).count { $0 > 420 } == 3)
    }

    @Test("the records outlive the log, crashes and the loss of every disk") func faults() throws {
        for seed in Seeds.first(4) {
            let cluster = self.makeCluster(seed: seed)
            #expect(self.logLengths(cluster).count { $0 < 100 } == 3, "SEED=\(seed)")
            for step in 0..<6 {
                if step < 3 { cluster.crashNode(step) } else { cluster.loseDisk(step % 3) }
                cluster.startNode(step % 3)
                #expect(cluster.run(within: .seconds(30)) { cluster.isFullyReplicated(0) } != nil)
                #expect(try self.readStreams(cluster) == [Array(1...20)], "SEED=\(seed)")
            }
            #expect(cluster.violations == [])
        }
    }

    @Test("successive streams stay readable after the table is deleted") func successive() throws {
        let cluster = self.makeCluster(seed: 1)
        self.write(21...30, isStreamed: true, to: cluster)
        self.write(501...900, isStreamed: false, to: cluster)
        self.write(31...40, isStreamed: true, to: cluster)
        #expect(self.logLengths(cluster).count { $0 < 100 } == 3)
        cluster.insist(.table(.delete("music")), of: 0)
        cluster.run(for: .seconds(2))
        #expect(try self.readStreams(cluster) == [Array(1...20), Array(21...30), Array(31...40)])
        #expect(cluster.violations == [])
    }
}
