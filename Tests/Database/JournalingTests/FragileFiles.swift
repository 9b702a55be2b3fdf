import Journaling
import PartitionStore

/// Files that outlive a process, and can be cut short, damaged and exchanged.
final class FragileFiles: SegmentFiles {
    private(set) var files: [UInt64: [UInt8]] = [:]
    /// Files of segments that were given up, with what is in them.
    private var spares: [[UInt8]] = []
    /// The process dies once it has written so many more bytes.
    var bytesLeft: Int?
    private(set) var created = 0
    /// Power is lost in the last of so many syncs, when of each segment only the latest write has
    /// reached the disk.
    var syncsLeft: Int?
    private var unsynced: [(number: UInt64, former: [UInt8], offset: Int)] = []

    var hasUnsyncedWrites: Bool { !self.unsynced.isEmpty }

    func list() -> [UInt64] { Array(self.files.keys) }

    func create(_ number: UInt64, bytes: Int) {
        self.created += 1
        var content = self.spares.popLast() ?? []
        content += [UInt8](repeating: 0, count: max(0, bytes - content.count))
        self.files[number] = content
    }

    func write(
        _ number: UInt64,
        at offset: Int,
        _ bytes: UnsafeRawBufferPointer
    ) throws(StoreError) {
        let count = min(bytes.count, self.bytesLeft ?? .max)
        if let left = self.bytesLeft { self.bytesLeft = left - count }
        var content = self.files[number] ?? []
        if content.count < offset + count {
            content += [UInt8](repeating: 0, count: offset + count - content.count)
        }
        let former = Array(content[offset..<offset + count])
        self.unsynced.append((number, former, offset))
        content.replaceSubrange(offset..<offset + count, with: bytes[..<count])
        self.files[number] = content
        if count < bytes.count { throw .io("the process died") }
    }

    func sync(_ number: UInt64) throws(StoreError) {
        let lost = self.unsynced.filter { $0.number == number }.dropLast()
        self.unsynced.removeAll { $0.number == number }
        guard let left = self.syncsLeft else { return }
        self.syncsLeft = left > 1 ? left - 1 : nil
        guard left == 1 else { return }
        for write in lost.reversed() {
            let range = write.offset..<write.offset + write.former.count
            self.files[number]?.replaceSubrange(range, with: write.former)
        }
        throw .io("power was lost")
    }

    func read(_ number: UInt64, at offset: Int, count: Int) -> [UInt8] {
        let content = self.files[number] ?? []
        guard offset < content.count else { return [] }
        return Array(content[offset..<offset + min(count, content.count - offset)])
    }

    func remove(_ number: UInt64) {
        guard let content = self.files.removeValue(forKey: number) else { return }
        if self.spares.count < 2 { self.spares.append(content) }
    }

    /// Does what no process does.
    func set(_ number: UInt64, _ bytes: [UInt8]?) { self.files[number] = bytes }
}
