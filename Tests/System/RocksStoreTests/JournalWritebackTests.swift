import Foundation
import PartitionStore
import RocksStore
import Testing

@Suite("Syncing segments in the background")
struct JournalWritebackTests {
    /// A file that opens but cannot be synced.
    static let failing = "/dev/null"

    @Test("a failed sync is never forgotten") func reportsFailure() throws {
        let writeback = JournalWriteback()
        writeback.add(Self.failing, isFullSegment: true)
        #expect(throws: StoreError.self) { try writeback.finish() }
        #expect(throws: StoreError.self) { try writeback.finish() }
    }

    @Test("a recycled segment is skipped") func skips() {
        let writeback = JournalWriteback()
        writeback.add(Self.failing + "/missing", isFullSegment: true)
        #expect(throws: Never.self) { try writeback.finish() }
    }

    @Test("segments that wait for a slow disk are debt until they are synced or removed")
    func backlog() throws {
        let workspace = Workspace()
        try FileManager.default.createDirectory(
            atPath: workspace.path,
            withIntermediateDirectories: true
        )
        // Opening a pipe blocks until it has a writer.
        let pipe = workspace.path + "/pipe"
        try #require(mkfifo(pipe, 0o600) == 0)
        let writeback = JournalWriteback()
        writeback.add(pipe, isFullSegment: true)
        #expect(writeback.debt < 1)
        for name in ["a", "b"] { writeback.add("\(workspace.path)/\(name)", isFullSegment: true) }
        #expect(writeback.debt >= 2)
        writeback.remove(workspace.path + "/a")
        #expect((1..<2).contains(writeback.debt))
        close(open(pipe, O_WRONLY))
        #expect(throws: StoreError.self) { try writeback.finish() }
        #expect(writeback.debt == 0)
    }
}
