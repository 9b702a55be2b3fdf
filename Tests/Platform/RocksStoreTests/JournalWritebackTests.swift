import PartitionStore
import RocksStore
import Testing

@Suite("Syncing segments in the background")
struct JournalWritebackTests {
    /// A file that opens but cannot be synced.
    static let failing = "/dev/null"

    @Test("a failed sync is reported once") func reportsFailure() throws {
        let writeback = JournalWriteback(delay: .zero)
        writeback.add(Self.failing)
        #expect(throws: StoreError.self) { try writeback.finish() }
        try writeback.finish()
    }

    @Test("a recent or recycled segment is skipped") func skips() {
        let (recent, recycled) = (JournalWriteback(), JournalWriteback(delay: .zero))
        recent.add(Self.failing)
        recycled.add(Self.failing + "/missing")
        #expect(throws: Never.self) { try recent.finish() }
        #expect(throws: Never.self) { try recycled.finish() }
    }
}
