import EventLoop
import Glibc
import JSON
import KMSService
import NodeCore
import Primitives
import Topology

/// The keys of KMS: a node reads them from the supervisor's file before it serves, and again when
/// it is told to.
extension NodeHost {
    /// - Returns: false if the file is there and cannot be read; the former keys stay.
    @discardableResult
    func readKeys() -> Bool {
        guard let saved = self.savedKeys else {
            log("cannot read the KMS keys; keeping their last known state")
            return false
        }
        var book = KeyBook(RegionKeys.all(saved: saved))
        book.isComplete = self.topology.security.atRest == .encrypted
        self.submit(.keys(book))
        return true
    }

    /// It is found beside the charter: an option would be one that earlier binaries refuse.
    private var savedKeys: JSONValue? {
        guard let charter = self.options.charter else { return [:] }
        let folder = charter.lastIndex(of: "/").map { charter[...$0] } ?? ""
        guard let bytes = fileBytes("\(folder)services/\(RegionKeys.shelfName).json") else {
            return errno == ENOENT ? [:] : nil
        }
        return try? JSONValue(parsing: bytes)
    }
}
