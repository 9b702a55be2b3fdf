import ClusterProcesses
import CommandKit
import EventLoop
import Primitives
import Topology

/// Detects the parts of a change that make no progress, whatever the cause.
///
/// A part may only be slow, so a stall aborts nothing: it is reported and admits another change.
@MainLoop final class Standstill {
    private struct Sight {
        var marks: [UInt64]
        var since: UInt64
    }

    private let cluster: ClusterContext
    private var sights: [String: Sight] = [:]

    static let patience: Nanoseconds = .seconds(15)

    init(of cluster: ClusterContext) { self.cluster = cluster }

    /// Whether a part's counters and the charter have been unchanged for longer than the timeout.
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
