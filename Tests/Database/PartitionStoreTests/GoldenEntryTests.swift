import DataModel
import GlobalReplication
import PartitionStore
import Primitives
import TestSupport
import Testing

@Suite("Log entries and stored records keep their formats") struct GoldenEntryTests {
    private static let index = IndexDefinition(
        name: "by-v",
        keys: IndexKeys(partition: [KeyAttribute(name: [0x76], type: .number)], sort: []),
        projection: .all
    )

    /// A partition through which much of what a log can hold has gone.
    private func rig() throws -> Rig {
        var rig = Rig(region: 0, id: 60, mode: .wall)
        var other = Rig(region: 1, id: 50, mode: .wall)
        var cursor = ReplicationCursor()
        func write(_ round: Int) throws {
            (rig.wall, other.wall) = (UInt64(round) << 32, UInt64(round) << 32 + 1)
            try rig.run(Rig.put("a", round, 1))
            try rig.run(Rig.put("b", round, 2))
            try other.run(Rig.put("a", round, 3))
            try other.run(Rig.delete("b", round))
            _ = try rig.receive(try #require(try other.batch(after: cursor)))
            cursor = try other.collect(after: cursor).cursor
            try rig.settle()
        }
        try write(1)
        rig.append(
            rig.partition.makeStartIndexProposal(TableID(7), definition: Self.index, isAdded: true)
        )
        try write(2)
        rig.append(rig.partition.makeIndexCursorProposal(for: TableID(7), upTo: 5))
        let stream = Partition.DesiredStream(StreamID(WallTime(nanoseconds: 9)), [.old, .new])
        let begun = rig.partition.makeShardLifecycleProposal(
            stream,
            catalog: 1,
            seals: false,
            rolls: nil,
            .init(),
            now: rig.clocks.wall
        )
        rig.append(try #require(begun))
        try rig.settle()
        try write(3)
        rig.append(rig.partition.makeDropIndexProposal(TableID(7)))
        rig.append(rig.partition.makeRemoveReaderProposal(4 as UInt64))
        let place = OutboundCursor(to: RegionID(1), since: .zero, ReplicationCursor())
        rig.append(rig.partition.makeReplicationCursorProposal(place))
        rig.wall = 4 << 32
        for (number, isWhole) in [(1, true), (2, false)] {
            let tag = OriginTransactionInfo(
                TransactionID(time: 5, number: UInt64(number)),
                writes: 2
            )
            let share = PartitionSubtransaction(
                tag,
                home: PartitionID(60),
                token: nil,
                isSinglePartition: isWhole,
                actions: [Rig.put("t", number, 1), Rig.put("u", number, 1)]
            )
            let decided = try rig.partition.evaluatePrepare(
                share,
                clocks: &rig.clocks,
                store: rig.store
            )
            if case .proposals(let proposals, _) = decided {
                for proposal in proposals { rig.append(proposal) }
            }
            try rig.settle()
        }
        return rig
    }

    /// Space, key and value of all that is stored.
    private func records(_ rig: Rig) throws -> [[UInt8]] {
        var records: [[UInt8]] = []
        for space in StoreKeyspace.allCases {
            try rig.store.scan(space, from: [], to: [0xFF], reverse: false) { key, value in
                records.append([space.rawValue] + key + value)
                return true
            }
        }
        return records
    }

    @Test("the same writes make the same entries and records") func written() throws {
        let rig = try self.rig()
        let format = FormatVersions.own.written
        #expect(Set(rig.log.compactMap(\.first)).count >= 12)
        try #require(try GoldenBytes("entries").differences(rig.log, from: format) == [])
        #expect(try GoldenBytes("records").differences(self.records(rig), from: format) == [])
        // The log of every format makes the same items.
        for format in FormatVersions.own.oldest...FormatVersions.own.written {
            var follower = Rig(region: 0, id: 60, mode: .wall)
            follower.log = try GoldenBytes("entries").lines(of: format)
            try follower.restart()
            try follower.commitTurn()
            #expect(try follower.records() == rig.records())
        }
    }

    @Test("an archived partition's entries and blocks match their golden bytes") func archived()
        throws
    {
        var rig = Rig(region: 0, id: 60, mode: .wall)
        rig.wall = 1 << 32
        rig.append(
            try #require(
                rig.partition.makeArchiveProposal(switchingTo: 7, catalog: 3, clocks: rig.clocks)
            )
        )
        let write = try rig.partition.evaluateWrite(
            Rig.put("a", 1, 1),
            clocks: &rig.clocks,
            store: rig.store
        )
        guard case .proposal(let proposal, _) = write else {
            Issue.record("the write made no entry")
            return
        }
        let dated = rig.partition.makeLogPayload(for: proposal, clocks: rig.clocks)
        let raised = rig.partition.makeArchiveProposal(
            .reached(WallTime(nanoseconds: 2 << 32), cursor: 1)
        )
        var partition = Rig(region: 0, id: 60, mode: .wall).partition
        let entries = rig.log + [dated, raised.payload]
        var block = ArchiveBlock(of: partition, after: 0, watermark: WallTime(nanoseconds: 0))
        for (index, entry) in zip((1 as UInt64)..., entries) {
            try partition.applyLogEntry(entry, at: index, rig.store)
            try block.append(entry, at: index)
        }
        partition.persistMetadata(into: rig.store)
        try rig.store.commit(turn: 1)
        var copied = ByteWriter()
        try #require(try PartitionCheckpointMetadata(partition.id, in: rig.store)).encode(
            into: &copied
        )
        let samples = entries + [block.encoded, copied.bytes]
        #expect(try GoldenBytes("archive").differences(samples, from: FormatVersions.backups) == [])
    }

    @Test("an MRSC partition's entries and records match their golden bytes") func shared() throws {
        var rig = Rig(region: 0, id: 60, mode: .wall)
        let entries = [[], [1, 2], [3]].map { MRSCSharedLogState.Entry(term: 2, payload: $0) }
        let commands: [SharedLogCommand] = [
            .opened(id: 1 << 60, catalog: 3), .voted(term: 2, RegionID(1)),
            .appended(from: 1, entries, latest: 1 << 50),
            .advanced(applied: 2, base: .init(index: 1, term: 2)), .ended(at: 3),
        ]
        for command in commands { rig.append(rig.partition.makeSharedLogProposal(command)) }
        try rig.settle()
        let closed = rig.partition.makeSharedLogProposal(SharedLogCommand.closed(catalog: 4))
        let samples = try rig.log + [closed.payload] + self.records(rig)
        let golden = GoldenBytes("shared-log")
        #expect(try golden.differences(samples, from: FormatVersions.strongTables) == [])
        let named = SharedLogCommand.survivorChosen(survivor: RegionID(2), at: 3)
        rig.append(rig.partition.makeSharedLogProposal(named))
        try rig.settle()
        let later = try rig.log + self.records(rig)
        #expect(
            try GoldenBytes("survivor").differences(later, from: FormatVersions.survivors) == []
        )
    }

    @Test("data in a newer format is reported as newer, not as corrupt") func later() throws {
        var rig = Rig()
        #expect(throws: StoreError.newerFormat("a log entry of kind 200")) {
            try rig.partition.applyLogEntry([200, 1, 2], at: 1, rig.store)
        }
        #expect(throws: StoreError.newerFormat("an item record with the flags 128")) {
            try ItemRecord([128] + [UInt8](repeating: 0, count: 30))
        }
    }
}
