import DataModel
import GlobalReplication
import Journaling
import PartitionStore
import Primitives
import Raft
import RaftGroups
import Testing

/// A partition's only replica, whose changes a stream shows.
private struct Loner {
    static let own = ReplicaID(node: NodeID(0), incarnation: 1)
    static let schema = KeySchema(partitionKey: KeyAttribute(name: [0x70], type: .string))

    let group: PartitionReplica
    var turn: EventLoopContext

    init() throws {
        let region = RegionID(0)
        let storage = try NodeStorage.inMemory()
        self.turn = EventLoopContext(
            RaftGroupSettings(region: region),
            storage,
            ClusterPeers(localNode: Self.own.node, regions: [region], now: .zero),
            HybridClock(mode: .hybrid, region: region),
            SplitMix64(seed: 1)
        )
        let id = PartitionID(7)
        let descriptor = TableDescriptor(
            id: TableID(1),
            name: "music",
            schema: Self.schema,
            isGlobal: false
        )
        let members = Configuration(voters: [Self.own])
        self.group = PartitionReplica(
            RaftGroupStorage(id, storage),
            Self.own,
            .initial(members),
            Partition(id: id, descriptor: descriptor, range: .whole, region: region),
            &self.turn
        )
        self.group.bootstrap(with: members)
        var readers = ChangeFeedSubscribers()
        readers.stream = .init(StreamID(WallTime(nanoseconds: 1)), .new)
        self.group.setInitialSubscribers(readers)
        self.turn.updateClocks(now: .zero, wall: WallTime(nanoseconds: 1_000_000_000))
        self.group.campaign(&self.turn)
        try self.settle()
        self.group.beginLeading(&self.turn)
        try self.settle()
    }

    /// Ends turns until nothing is left to do.
    mutating func settle() throws {
        for _ in 0..<3 {
            if self.group.flushRaft(&self.turn) { self.group.finishRaftFlush(&self.turn) }
            try self.turn.storage.commit(sync: false)
            self.group.storeDidCommit()
            _ = self.turn.takeOutputs()
        }
    }

    /// Writes the same item again and again: only the first write changes it.
    mutating func put(_ name: String, times: Int, at second: UInt64) throws {
        self.turn.updateClocks(now: .zero, wall: WallTime(nanoseconds: second * 1_000_000_000))
        var map = AttributeMap()
        map[[0x70]] = .string(Array(name.utf8))
        let item = Item(map)
        let write = WriteRequest(key: try ItemKey(Self.schema, from: item), action: .put(item))
        for _ in 0..<times {
            guard case .proposal(let proposal, _) = try self.group.evaluateWrite(write, &self.turn)
            else { continue }
            _ = try self.group.propose(proposal, &self.turn)
        }
        try self.settle()
    }

    var shard: UInt64 { self.group.shards.last!.start }

    func page(_ position: StreamPosition, logBytesMax: Int) throws -> StreamPage {
        try self.group.readStreamPage(
            ofShard: self.shard,
            from: position,
            recordsMax: 10,
            bytesMax: 1 << 20,
            logBytesMax: logBytesMax
        )
    }
}

@Suite("A page of a shard") struct ShardPageTests {
    private var loner: Loner

    /// Two changes, with hundreds of entries between them that tell nothing.
    init() throws {
        self.loner = try Loner()
        try self.loner.put("a", times: 400, at: 10)
        try self.loner.put("b", times: 400, at: 20)
    }

    @Test("a page ends at its log byte limit, even without records")
    func bounded() throws {
        var position = StreamPosition(entry: self.loner.shard)
        var counts: [Int] = []
        while true {
            let page = try self.loner.page(position, logBytesMax: 4_096)
            counts.append(page.records.count)
            position = try #require(page.next)
            if !page.hasMore { break }
        }
        #expect(counts.count > 10 && counts.reduce(0, +) == 2)
        let end = try self.loner.page(position, logBytesMax: 4_096)
        #expect(end.records.isEmpty && end.next == position && !end.hasMore)
        #expect(try self.loner.group.readAllStreamRecords()?.count == 2)
    }

    @Test("seeking by time skips no record, even at the log byte limit", arguments: [256, 1 << 20])
    func times(logBytesMax: Int) throws {
        let places = try [5, 15, 25].map { second in
            try self.loner.group.findStreamPosition(
                inShard: self.loner.shard,
                at: WallTime(nanoseconds: second * 1_000_000_000),
                logBytesMax: logBytesMax
            )
        }
        #expect(places.allSatisfy { $0.isFirst == (logBytesMax > 256) })
        for (place, count) in zip(places, [2, 1, 0]) {
            let page = try self.loner.page(place.position, logBytesMax: 1 << 20)
            // Nothing that is wanted is passed over.
            #expect(place.isFirst ? page.records.count == count : page.records.count >= count)
        }
    }
}
