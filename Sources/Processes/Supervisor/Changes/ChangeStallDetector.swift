import ClusterProcesses
import CommandKit
import EventLoop
import Primitives
import Topology

/// Detects the parts of a change that make no progress, whatever the cause.
///
/// A stall is reported and admits another change. ``ClusterChange`` decides when to give up.
@MainLoop final class ChangeStallDetector {
    private struct ProgressSample {
        var counters: [UInt64]
        var since: UInt64
    }

    private let cluster: ClusterContext
    private var observations: [String: ProgressSample] = [:]

    static let timeout: Nanoseconds = .seconds(15)

    init(of cluster: ClusterContext) { self.cluster = cluster }

    /// Whether a part's counters and the membership have been unchanged for longer than the
    /// timeout.
    func isStalled(_ part: String, counters metrics: [UInt64]) -> Bool {
        let now = self.cluster.loop.now
        let counters: [UInt64] = metrics + [self.cluster.membershipRecord.version]
        guard let observation = self.observations[part], observation.counters == counters else {
            self.observations[part] = ProgressSample(counters: counters, since: now)
            return false
        }
        return now - observation.since > Self.timeout
    }
}
