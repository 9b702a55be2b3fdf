import DataModel
import DynamoAPI
import GlobalReplication
import NodeCore
import Primitives
import RaftGroups
import Simulation
import Testing

/// Parts of a backfill that are made by hand, and what the region that gets them answers.
@Suite("Changes of another region that do not fit") struct InboundTests {
    private static let chunk: UInt64 = 77

    /// Two regions of one node, and a message that the first has sent to the second.
    private static func cluster() throws -> (Cluster, ReplicationBatch) {
        var plan = Cluster.Plan(seed: 1)
        plan.regions = 2
        plan.nodesPerRegion = 1
        plan.replicationFactor = 1
        plan.partitionsPerTable = 1
        let cluster = Cluster.withTable("music", plan)
        var seen: ReplicationBatch?
        cluster.filter = { message, from, _ in
            if case .replicate(let batch) = message, from == 0 { seen = batch }
            return true
        }
        cluster.spread("music", to: 1..<2)
        cluster.filter = nil
        return (cluster, try #require(seen))
    }

    /// Gives the second region tombstones that are later than all it has.
    ///
    /// - Returns: what it held whenever it acknowledged them.
    private static func backfill(
        deleting keys: [[UInt8]],
        _ cluster: Cluster,
        like sample: ReplicationBatch
    ) throws -> [UInt64] {
        let timestamp = HybridTimestamp(time: 1 << 62, region: RegionID(0))
        var reader = ByteReader(sample.batch)
        var batch = try ChangeBatch(from: &reader)
        batch.changes = keys.map {
            RemoteChange(
                ordinal: 0,
                key: $0,
                version: VersionVector(timestamp),
                image: nil,
                committedAt: .zero
            )
        }
        var writer = ByteWriter()
        batch.encode(into: &writer)
        var message = sample
        message.batch = writer.bytes
        message.chunk = Self.chunk
        var held: [UInt64] = []
        cluster.filter = { [unowned cluster] message, _, _ in
            if case .replicated(let response) = message,
                response.outcome == .appliedChunk(Self.chunk)
            {
                cluster.schedule(after: .zero) { held.append(cluster.held(of: "music", at: 1)) }
            }
            return true
        }
        cluster.deliverEvent(.message(.replicate(message), from: NodeID(0)), to: 1)
        cluster.run(for: .milliseconds(200))
        return held
    }

    @Test("a small part that replaces more than a log entry holds is taken in piece by piece")
    func large() throws {
        let (cluster, sample) = try Self.cluster()
        cluster.deliverEvent(.pauseReplication(to: [RegionID(0)]), to: 1)
        // The stream tells what each item was.
        let items = (0..<22).map { Requests.item("k\($0)", value: 1, padding: 400_000) }
        for item in items { cluster.insist(Requests.put("music", item), of: 1) }
        let keys = try items.map { try ItemKey(Requests.plain, from: $0).bytes }
        #expect(try Self.backfill(deleting: keys, cluster, like: sample) == [0])
        #expect(cluster.violations == [])
    }

    @Test("a replicated change with an invalid key is reported and not acknowledged") func foreign()
        throws
    {
        let (cluster, sample) = try Self.cluster()
        #expect(try Self.backfill(deleting: [[1, 2, 3]], cluster, like: sample) == [])
        #expect(cluster.broken.contains { $0.hasSuffix("region-0 sent cannot be applied") })
    }
}
