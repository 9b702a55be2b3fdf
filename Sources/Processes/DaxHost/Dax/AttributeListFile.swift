import DaxWire
import EventLoop
import Glibc

/// The lists of attribute names of one cluster, in a file that all of its nodes append to.
///
/// A client keeps the numbers of lists while nodes come and go. The file is bounded as the lists
/// are: a node writes only what it holds, and has not read there. Without the file a node still
/// serves, but a later one may not know a number.
final class AttributeListFile {
    let lists = AttributeLists()
    private let file: AppendFile?
    /// The end of the last whole line that was read.
    private var offset = 0

    init(path: String) {
        self.file = try? AppendFile(path, emptied: false)
        if self.file == nil { Self.warn("cannot open \(path)") }
        self.file?.onFailure = { Self.warn($0.description) }
        self.catchUp()
    }

    private static func warn(_ trouble: String) {
        let line = "\(trouble): new attribute lists will be lost when this node stops\n"
        _ = write(STDERR_FILENO, line, line.utf8.count)
    }

    /// Learns what other nodes have written.
    func catchUp() {
        guard let file = self.file else { return }
        let end = min(file.size, self.offset + 4 * AttributeLists.bytesMax)
        guard end > self.offset, let bytes = try? file.read(self.offset..<end),
            let last = bytes.lastIndex(of: UInt8(ascii: "\n"))
        else { return }
        self.lists.learn(bytes[...last])
        self.offset += last + 1
    }

    /// Before a client hears of a new list.
    func save() {
        guard self.lists.hasUnsaved else { return }
        self.catchUp()
        let lines = self.lists.takeUnsaved()
        guard !lines.isEmpty else { return }
        // The first line's end closes what a node that was killed may have left half written.
        self.file?.append { $0 += [UInt8(ascii: "\n")] + lines }
        self.file?.flush()
    }
}
