import Primitives
import RaftGroups

/// Counts and rate-limits the bytes that are copied to moving replicas.
struct RebalanceThrottle {
    private(set) var bytesSent: UInt64 = 0
    private(set) var bytesReceived: UInt64 = 0
    /// The bytes that may still be sent in this tick; an overdraft carries over.
    private var allowance = 0

    var canSend: Bool { self.allowance > 0 }

    mutating func replenishAllowance(bytesPerSecond: Int) {
        let share = max(1, bytesPerSecond / Int(.seconds(1) / FailoverTiming.tick))
        // Cap the debt: log entries are not throttled and must not starve snapshots.
        self.allowance = min(share, max(self.allowance, -bytesPerSecond) + share)
    }

    mutating func recordSent(bytes: Int) {
        self.bytesSent += UInt64(bytes)
        self.allowance -= bytes
    }

    mutating func recordReceived(bytes: Int) { self.bytesReceived += UInt64(bytes) }
}
