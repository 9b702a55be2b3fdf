import Journaling
import PartitionStore
import Primitives
import Raft
import TestSupport
import Testing

@Suite("The journal keeps its format") struct GoldenSegmentTests {
    private static let group = PartitionID(4)
    private static let entries = (1...6).map { index in
        let payload = [UInt8](repeating: UInt8(index), count: 100)
        return Entry(
            term: Term(2),
            index: LogIndex(UInt64(index)),
            kind: .command,
            payload: payload
        )
    }

    private func open(_ files: MemorySegmentFiles) throws(StoreError) -> NodeStorage {
        var settings = JournalSettings()
        settings.segmentBytes = 1_600
        return try NodeStorage(files, MemoryStore(losesUnflushed: true), owner: "me", settings)
    }

    private func segments() throws -> [[UInt8]] {
        let files = MemorySegmentFiles()
        let storage = try self.open(files)
        let replica = ReplicaID(node: NodeID(1), incarnation: 2)
        storage.journal.setVote(term: Term(2), candidate: replica, of: Self.group)
        storage.journal.setMembers(
            Configuration(voters: [replica], learners: []),
            at: .zero,
            of: Self.group
        )
        for entry in Self.entries {
            storage.journal.append([entry], to: Self.group)
            storage.journal.setAppliedIndex(entry.index, of: Self.group)
            storage.put(.item, [1], [2])
            try storage.commit(sync: true)
        }
        return try files.list().map { try files.read($0, at: 0, count: .max) }
    }

    private func files(_ segments: [[UInt8]]) throws -> MemorySegmentFiles {
        let files = MemorySegmentFiles()
        for (number, bytes) in zip(UInt64(1)..., segments) {
            files.create(number, bytes: bytes.count)
            try bytes.withUnsafeBytes { try files.write(number, at: 0, $0) }
        }
        return files
    }

    @Test("the same turns make the same segments, and those of every format are read")
    func kept() throws {
        let golden = GoldenBytes("segments")
        let segments = try self.segments()
        #expect(segments.count > 1, "one of them is sealed")
        try #require(try golden.differences(segments, from: FormatVersions.own.written) == [])
        for format in FormatVersions.own.oldest...FormatVersions.own.written {
            let journal = try self.open(self.files(golden.lines(of: format))).journal
            let found = try journal.readEntries(
                of: Self.group,
                from: LogIndex(1),
                through: LogIndex(6),
                bytesMax: .max
            )
            #expect(found == Self.entries)
        }
    }

    @Test("a segment of a later layout is called so, and not thrown away") func later() throws {
        var head = ByteWriter()
        head.writeRawBytes(Array("atolog02".utf8) + [UInt8](repeating: 1, count: 24))
        head.writeU64(XXHash64.hash(head.bytes))
        let files = try self.files([head.bytes + [UInt8](repeating: 7, count: 2_000)])
        #expect(throws: StoreError.newerFormat("segment 1 of the log")) { _ = try self.open(files) }
        #expect(files.list() == [1])
    }
}
