import Foundation
import PartitionStore
import RocksStore
import Testing

/// The text of the error that a body throws.
private func rejection(_ body: () throws -> Void) -> String {
    do {
        try body()
    } catch {
        return "\(error)"
    }
    return "nothing was thrown"
}

@Suite("Data directories")
struct DirectoryTests {
    @Test("reopening keeps committed writes and drops pending ones")
    func reopen() throws {
        let workspace = Workspace()
        var store: RocksStore? = try workspace.open()
        store?.put(.item, "a=1")
        store?.put(.ledger, "b=2")
        try store?.commit(turn: 1)
        store?.put(.item, "c=3")
        store = nil
        let again = try workspace.open(create: false)
        #expect(try again.texts(.item) == ["a=1"])
        #expect(try again.texts(.ledger) == ["b=2"])
        #expect(try StoreIdentity.read(from: workspace.path) == Workspace.identity)
    }

    @Test("a directory that does not exist is made only when asked")
    func missing() throws {
        let workspace = Workspace()
        let text = rejection { _ = try workspace.open(create: false) }
        #expect(text.contains("holds no data of cluster test, node us-east-1-a"), "\(text)")
        #expect(!FileManager.default.fileExists(atPath: workspace.path))
        #expect(try StoreIdentity.read(from: workspace.path) == nil)
    }

    @Test("another node's, cluster's or incarnation's directory is refused")
    func foreign() throws {
        let workspace = Workspace()
        _ = try workspace.open()
        for other in [
            StoreIdentity(cluster: "other", node: "us-east-1-a", incarnation: 1),
            StoreIdentity(cluster: "test", node: "us-east-1-b", incarnation: 1),
            StoreIdentity(cluster: "test", node: "us-east-1-a", incarnation: 2),
        ] {
            let text = rejection { _ = try workspace.open(other) }
            #expect(
                text.contains("belongs to \(Workspace.identity), and this is \(other)"),
                "\(text)"
            )
        }
    }

    @Test("the stored membership is replaced each time the store opens with a new one")
    func membership() throws {
        let workspace = Workspace()
        var identity = Workspace.identity
        for membership in ["one line\n", "region a a-1 a-2\ngone b b-1\n", ""] {
            identity.membership = membership
            try workspace.open(identity).close()
            #expect(try StoreIdentity.read(from: workspace.path) == identity)
        }
    }

    @Test("a directory with other files is refused and left alone")
    func otherFiles() throws {
        let workspace = Workspace()
        try FileManager.default.createDirectory(
            atPath: workspace.path,
            withIntermediateDirectories: true
        )
        try "hello".write(
            toFile: workspace.path + "/letter.txt",
            atomically: false,
            encoding: .utf8
        )
        let text = rejection { _ = try workspace.open() }
        #expect(text.contains("letter.txt"), "\(text)")
        let names = try FileManager.default.contentsOfDirectory(atPath: workspace.path)
        #expect(names == ["letter.txt"])
    }

    @Test(
        "another format is refused by its number alone",
        arguments: [(1, "older"), (99, "newer")]
    )
    func others(format: Int, word: String) throws {
        let workspace = Workspace()
        _ = try workspace.open()
        try "atoll data directory\nformat \(format)\nsomething else\n".write(
            toFile: workspace.path + "/identity",
            atomically: false,
            encoding: .utf8
        )
        let text = rejection { _ = try workspace.open() }
        #expect(text.contains("\(word) Atoll") && text.contains("format \(format)"), "\(text)")
    }

    @Test("a damaged identity is corrupt, at whatever byte")
    func damagedIdentity() throws {
        let workspace = Workspace()
        _ = try workspace.open()
        let file = workspace.path + "/identity"
        let whole = try Data(contentsOf: URL(fileURLWithPath: file))
        for offset in whole.indices {
            var bytes = whole
            // Stays a digit when it was one, so that checks of form alone do not catch it.
            bytes[offset] ^= 1
            try bytes.write(to: URL(fileURLWithPath: file))
            let failure = #expect(throws: StoreError.self, "byte \(offset)") {
                try workspace.open()
            }
            guard case .corrupt = failure else {
                Issue.record("byte \(offset): \(String(describing: failure))")
                continue
            }
        }
        try whole.prefix(40).write(to: URL(fileURLWithPath: file))
        #expect(rejection { _ = try workspace.open() }.contains("is damaged"))
        try whole.write(to: URL(fileURLWithPath: file))
        _ = try workspace.open()
    }

    @Test("a directory that lost its database is corrupt, not empty")
    func lostDatabase() throws {
        let workspace = Workspace()
        _ = try workspace.open()
        try FileManager.default.removeItem(atPath: workspace.path + "/db")
        let text = rejection { _ = try workspace.open() }
        #expect(text.contains("corrupt") && text.contains("lost its database"), "\(text)")
    }

    @Test("a directory whose making was interrupted is made again")
    func interrupted() throws {
        let workspace = Workspace()
        _ = try workspace.open()
        let file = workspace.path + "/identity"
        let ready = try String(contentsOfFile: file, encoding: .utf8)
        let text = String(ready[..<ready.range(of: "checksum")!.lowerBound])
            .replacingOccurrences(of: "stage ready", with: "stage creating")
        #expect(text.contains("stage creating"))
        try (text + "checksum \(checksum(text))\n").write(
            toFile: file,
            atomically: false,
            encoding: .utf8
        )
        try FileManager.default.removeItem(atPath: workspace.path + "/db")
        let store = try workspace.open()
        store.put(.item, "a=1")
        try store.commit(turn: 1)
        store.close()
        #expect(try workspace.open(create: false).texts(.item) == ["a=1"])
    }

    @Test("a leftover temporary identity file does not prevent opening")
    func interruptedAtOnce() throws {
        let workspace = Workspace()
        let path = workspace.path
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        #expect(FileManager.default.createFile(atPath: path + "/identity.new", contents: nil))
        try workspace.open().close()
        #expect(try StoreIdentity.read(from: path) == Workspace.identity)
    }

    @Test("turns that change no item are on disk once the store was flushed")
    func flushesTurns() throws {
        let workspace = Workspace()
        let store = try workspace.open()
        store.put(.item, "a=1")
        try store.commit(turn: 1)
        try store.flush(waits: true)
        #expect(try store.lastFlushedCommit() == 1)
        for turn in 2...5 as ClosedRange<UInt64> { try store.commit(turn: turn) }
        try store.flush(waits: true)
        #expect(try store.lastFlushedCommit() == 5)
    }

    @Test("a directory in use is refused")
    func inUse() throws {
        let workspace = Workspace()
        let store = try workspace.open()
        let text = rejection { _ = try workspace.open() }
        #expect(text.contains("is in use by"), "\(text)")
        store.close()
        _ = try workspace.open()
    }

    @Test("memory is counted, and memtables become tables when flushed")
    func memory() throws {
        let workspace = Workspace()
        let store = try workspace.open()
        #expect(store.memoryUsage.total < 10 << 20)
        for number in 0..<1000 {
            store.put(.item, bytes("key \(number)"), [UInt8](repeating: 7, count: 1000))
        }
        try store.commit(turn: 1)
        // A range read first writes all committed rows to RocksDB.
        #expect(try store.texts(.item, limit: 1).count == 1)
        #expect(store.memoryUsage.memtables > 1_000_000)
        #expect(store.diskBytes == 0)
        try store.flush(waits: true)
        #expect(store.memoryUsage.memtables < 1_000_000)
        #expect(store.diskBytes > 1_000_000)
    }
}
