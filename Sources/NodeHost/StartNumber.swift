import EventLoop
import Glibc
import Tables

/// Which start of its cluster a node's data have last been in.
///
/// Data that were put back from an earlier day are sound by themselves. But other nodes count on
/// votes and writes that are not in them, and other regions take for old what such a node numbers
/// anew: its writes would be acknowledged, and never arrive there.
public struct StartNumber: Sendable {
    /// This start of the cluster.
    public var current: UInt64
    /// The latest one in which it came to serve.
    public var settled: UInt64

    public init(current: UInt64, settled: UInt64) {
        self.current = current
        self.settled = settled
    }

    private static func file(in data: String) -> String { data + "/start" }

    /// Refuses data that missed the latest start; those that tell nothing are let in.
    func admit(_ data: String) throws(StoreError) {
        guard let bytes = fileBytes(Self.file(in: data)),
            let last = UInt64(String(decoding: bytes.prefix { $0 != 0x0A }, as: UTF8.self)),
            last < self.settled
        else { return }
        throw .corrupt(
            "the data in \(data) are of an earlier start than the cluster's last one, such as a copy "
                + "that was put back: what this node has promised since is not in them"
        )
    }

    /// Notes that the data are in this start.
    func note(in data: String) throws(StoreError) {
        let path = Self.file(in: data)
        let bytes = Array("\(self.current)\n".utf8)
        let file = open(path + ".new", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644)
        let count = bytes.withUnsafeBytes { write(file, $0.baseAddress, $0.count) }
        close(file)
        guard count == bytes.count, rename(path + ".new", path) == 0 else {
            throw .noSpace("cannot write \(path): \(String(cString: strerror(errno)))")
        }
    }
}
