import DataModel
import GlobalReplication
import PartitionStore
import Primitives
import Testing

/// A partition whose changes a stream shows.
@Suite("Streams") struct StreamTests {
    private static let wanted = Partition.DesiredStream(
        StreamID(WallTime(nanoseconds: 1_000_000)),
        [.old, .new]
    )

    private var rig = Rig()

    init() throws { try self.follow(Self.wanted, catalog: 1) }

    private mutating func follow(
        _ wanted: Partition.DesiredStream?,
        catalog: UInt64,
        seals: Bool = false,
        rolls: UInt64? = nil,
        _ limits: Partition.ShardLimits = .init()
    ) throws {
        let proposal = self.rig.partition.makeShardLifecycleProposal(
            wanted,
            catalog: catalog,
            seals: seals,
            rolls: rolls,
            limits,
            now: self.rig.clocks.wall
        )
        if let proposal { self.rig.append(proposal) }
        try self.rig.settle()
    }

    private func told() throws -> [StreamRecord] {
        try self.rig.log.enumerated().flatMap {
            try StreamRecord.decodeAll(in: $0.element, at: UInt64($0.offset + 1))
        }
    }

    @Test("stream records have the event type and both images, in order")
    mutating func events() throws {
        try self.rig.run(Rig.put("a", 1, 1))
        try self.rig.run(Rig.put("a", 1, 2))
        try self.rig.run(Rig.delete("a", 1))
        let told = try self.told()
        #expect(told.map(\.event) == [.insert, .modify, .remove])
        let (one, two) = (Rig.item("a", 1, 1), Rig.item("a", 1, 2))
        #expect(told.map(\.oldImage) == [nil, one, two])
        #expect(told.map(\.newImage) == [one, two, nil])
        #expect(told.map(\.position) == told.map(\.position).sorted())
    }

    @Test("each old image equals the previous new image under random writes")
    mutating func formerItems() throws {
        var random = SplitMix64(seed: 7)
        for _ in 0..<300 {
            guard random.next() % 8 > 0 else {
                try self.rig.run(Rig.delete("a", 1))
                continue
            }
            // Attributes come and go, in front and behind, and are of few lengths and letters.
            var map = Rig.item("a", 1).unpacked()
            for name in ["a", "q", "z"] where random.next() % 3 > 0 {
                let text = (0..<random.next() % 20).map { _ in UInt8(0x61 + random.next() % 2) }
                map[Array(name.utf8)] = .string(text)
            }
            try self.rig.run(WriteRequest(key: Rig.key("a", 1), action: .put(Item(map))))
        }
        let told = try self.told()
        let before = [nil] + told.map(\.newImage).dropLast()
        #expect(told.count > 200 && told.map(\.oldImage) == before)
    }

    @Test("unchanged attributes are stored once for both images")
    mutating func sharedBytes() throws {
        var map = Rig.item("a", 1).unpacked()
        map[Array("text".utf8)] = .string([UInt8](repeating: 0x61, count: 1_000))
        for value in 1...2 {
            map[Array("v".utf8)] = .number(DecimalNumber(value))
            try self.rig.run(WriteRequest(key: Rig.key("a", 1), action: .put(Item(map))))
        }
        let sizes = self.rig.log.suffix(2).map(\.count)
        #expect(sizes[1] < sizes[0] + 50)
        #expect(try self.told().last?.oldImage?.size ?? 0 > 1_000)
    }

    @Test("a write that changes nothing produces no stream record")
    mutating func unchanged() throws {
        for _ in 0..<3 { try self.rig.run(Rig.put("a", 1, 1)) }
        try self.rig.run(Rig.delete("a", 2))
        #expect(try self.told().count == 1)
    }

    @Test("old images reflect earlier writes that are proposed but not yet applied")
    mutating func pipelined() throws {
        for value in 1...3 { _ = try self.rig.evaluate(Rig.put("a", 1, value)) }
        try self.rig.settle()
        #expect(try self.told().map(\.oldImage) == [nil, Rig.item("a", 1, 1), Rig.item("a", 1, 2)])
    }

    @Test("a keys-only stream stores no old images")
    mutating func keysOnly() throws {
        let other = Partition.DesiredStream(StreamID(WallTime(nanoseconds: 9_000_000)), [])
        try self.follow(other, catalog: 2)
        try self.rig.run(Rig.put("a", 1, 1))
        try self.rig.run(Rig.put("a", 1, 2))
        #expect(try self.told().map(\.oldImage) == [nil, nil])
        #expect(self.rig.partition.streams.all.map { $0.end != nil } == [true, false])
    }

    @Test("a replicated change that arrives twice produces one stream record")
    mutating func remote() throws {
        var other = Rig(region: 1)
        try other.run(Rig.put("a", 1, 7))
        let batch = try #require(try other.batch(after: ReplicationCursor()))
        _ = try self.rig.receive(batch)
        try self.rig.settle()
        _ = try self.rig.receive(batch)
        try self.rig.settle()
        #expect(try self.told().map(\.newImage) == [Rig.item("a", 1, 7)])
    }

    @Test("record times never decrease across a shard roll, even if the clock is set back")
    mutating func rolls() throws {
        try self.rig.run(Rig.put("a", 1, 1))
        self.rig.wall = 5
        let open = try #require(self.rig.partition.streams.open).start
        // An operator who asks again means the same shard.
        for _ in 0..<2 { try self.follow(Self.wanted, catalog: 1, rolls: open) }
        try self.rig.run(Rig.put("a", 1, 2))
        let shards = self.rig.partition.streams.all
        #expect(shards.count == 2 && shards[0].end == shards[1].start)
        #expect(shards[0].openedAt < shards[1].openedAt)
        #expect(shards.map(\.subShards[0].parent) == [nil, shards[0].openedAt])
        let told = try self.told()
        #expect(told[0].at <= told[1].at)
        #expect(told.map { $0.position.entry > shards[1].start } == [false, true])
    }

    @Test("a stream closes when disabled, but not on an outdated catalog")
    mutating func ends() throws {
        try self.follow(nil, catalog: 0)
        #expect(self.rig.partition.streams.open != nil)
        try self.follow(nil, catalog: 2)
        #expect(self.rig.partition.streams.open == nil)
        try self.rig.run(Rig.put("a", 1, 1))
        #expect(try self.told().isEmpty)
    }

    @Test("shards are trimmed by age and by size")
    mutating func forgotten() throws {
        var limits = Partition.ShardLimits()
        (limits.ageMax, limits.keptFor) = (1_000_000_000, 3_000_000_000)
        for second in 1...10 as ClosedRange<UInt64> {
            self.rig.wall = second * 1_000_000_000
            try self.rig.run(Rig.put("a", 1, Int(second)))
            try self.follow(Self.wanted, catalog: 1, limits)
        }
        #expect((3...5).contains(self.rig.partition.streams.all.count))
        #expect(self.rig.partition.streamedFrom == self.rig.partition.streams.all[0].start)
        // A consumer that did not read the parent has missed something.
        #expect(self.rig.partition.streams.all[0].subShards[0].parent != nil)
        #expect(self.rig.partition.streams.shortenedAt == nil)
        limits.bytesMax = 4
        try self.follow(Self.wanted, catalog: 1, limits)
        try self.follow(Self.wanted, catalog: 1, limits)
        #expect(self.rig.partition.streams.all.count <= 2)
        #expect(self.rig.partition.streams.shortenedAt == self.rig.clocks.wall)
    }

    @Test("a deleted table keeps only its stream records, until they expire")
    mutating func seals() throws {
        try self.rig.run(Rig.put("a", 1, 1))
        try self.rig.run(Rig.delete("a", 1))
        try self.rig.run(Rig.put("a", 2, 2))
        let former = self.rig.partition
        try self.follow(nil, catalog: 2, seals: true)
        let shard = try #require(self.rig.partition.streams.all.first)
        #expect(shard.end == UInt64(self.rig.log.count))
        for _ in 0..<2 {
            let sealed = self.rig.partition
            #expect(sealed.streams.isSealed && sealed.streams.all == [shard])
            #expect(sealed.itemCount + sealed.tombstoneCount + sealed.sizeBytes == 0)
            #expect(
                sealed.shardBytes == former.shardBytes
                    && sealed.newestTimestamp == former.newestTimestamp
            )
            #expect(try sealed.verifyAgainstStore(self.rig.store) == [])
            #expect(sealed.checkInvariants() == [])
            try self.rig.restart()
        }
        let length = self.rig.log.count
        try self.follow(nil, catalog: 3, seals: true)
        #expect(self.rig.log.count == length)
        self.rig.wall += 2 * Partition.ShardLimits().keptFor
        try self.follow(nil, catalog: 3, seals: true)
        #expect(self.rig.partition.streams.all.isEmpty && self.rig.partition.streamedFrom == nil)
    }

    @Test("a stream trimmed by size is not trimmed again without new writes")
    mutating func sizes() throws {
        var limits = Partition.ShardLimits()
        limits.bytesMax = 4_000
        for value in 1...200 {
            try self.rig.run(Rig.put("a", 1, value))
            try self.follow(Self.wanted, catalog: 1, limits)
        }
        let shards = self.rig.partition.streams
        #expect((3...6).contains(shards.all.count))
        try self.follow(Self.wanted, catalog: 1, limits)
        #expect(self.rig.partition.streams == shards)
    }

    @Test("shards and old images survive a restart")
    mutating func restart() throws {
        try self.rig.run(Rig.put("a", 1, 1))
        let shards = self.rig.partition.streams
        try self.rig.restart()
        #expect(self.rig.partition.streams == shards)
        try self.rig.run(Rig.put("a", 1, 2))
        #expect(try self.told().last?.oldImage == Rig.item("a", 1, 1))
    }
}
