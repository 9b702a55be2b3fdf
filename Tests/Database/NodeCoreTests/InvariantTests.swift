import Journaling
import NodeCore
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups
import Testing

@Suite("Invariants of a node")
struct InvariantTests {
    /// A region of one node, which leads its catalog.
    static func settled(_ storage: NodeStorage) throws -> Node {
        let member = ClusterLayout.Member(
            id: NodeID(0),
            name: "alone",
            region: RegionID(0),
            zone: "a"
        )
        let settings = NodeSettings(
            id: NodeID(0),
            incarnation: 1,
            layout: ClusterLayout(regions: ["here"], members: [member]),
            replicationFactor: 1,
            partitionsPerTable: 2,
            usesHybridClock: true,
            seed: 1
        )
        var node = try Node(settings: settings, storage: storage, now: .zero)
        var effects: [NodeSideEffect] = []
        for turn in 1...200 as ClosedRange<UInt64> {
            let now = Instant(nanoseconds: turn * FailoverTiming.tick)
            let wall = WallTime(nanoseconds: now.nanoseconds)
            node.step(.tick, now: now, wall: wall, into: &effects)
            node.endEventLoopTurn(now: now, wall: wall, into: &effects)
            try storage.commit(sync: false)
            node.storeDidCommit()
        }
        return node
    }

    @Test("a node that has loaded its catalog is ready and passes the invariant checks")
    func sound() throws {
        let node = try Self.settled(.inMemory())
        let isReady = node.isReady
        let broken = node.reporter.checkInvariants(sampleDigests: true)
        #expect(isReady && broken.isEmpty)
    }

    @Test("a vote that is not on disk is reported, and so is a log that is not")
    func disk() throws {
        for losesVote in [true, false] {
            let storage = try NodeStorage.inMemory()
            let node = try Self.settled(storage)
            let facts = try #require(storage.journal.metadata(of: .catalog))
            #expect(facts.term > .zero && facts.last.index > .zero)
            if losesVote {
                storage.journal.setVote(term: .zero, candidate: nil, of: .catalog)
            } else {
                storage.journal.resetLog(.catalog)
            }
            try storage.commit(sync: false)
            let inMemory = node.reporter.checkInvariants()
            let onDisk = node.reporter.checkInvariants(sampleDigests: true)
            #expect(inMemory.isEmpty && !onDisk.isEmpty)
        }
    }
}
