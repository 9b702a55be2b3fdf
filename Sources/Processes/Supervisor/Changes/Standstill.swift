import ClusterProcesses
import CommandKit
import EventLoop
import Primitives
import Topology

/// Notices the parts of a change that do not get on, whatever the cause.
///
/// They may only be slow, so nothing is given up for it: it is told, and lets a further change in.
@MainLoop final class Standstill {
    private struct Sight {
        var marks: [UInt64]
        var since: UInt64
    }

    private let cluster: ClusterContext
    private var sights: [String: Sight] = [:]

    static let patience: Nanoseconds = .seconds(15)

    init(of cluster: ClusterContext) { self.cluster = cluster }

    /// Whether the figures that tell how far a part is, and the charter, have long been the same.
    func hasLasted(_ part: String, at figures: [UInt64]) -> Bool {
        let now = self.cluster.loop.now
        let marks: [UInt64] = figures + [self.cluster.charter.version]
        guard let sight = self.sights[part], sight.marks == marks else {
            self.sights[part] = Sight(marks: marks, since: now)
            return false
        }
        return now - sight.since > Self.patience
    }
}
