import Primitives
import RaftGroups

/// The bytes that fill replicas which move: how many there were, and whether more may leave now.
struct MoveTraffic {
    private(set) var bytesSent: UInt64 = 0
    private(set) var bytesReceived: UInt64 = 0
    /// What may still leave in this tick; what was too much is taken from the next ones.
    private var allowance = 0

    var hasRoom: Bool { self.allowance > 0 }

    mutating func tick(bytesPerSecond: Int) {
        let share = max(1, bytesPerSecond / Int(.seconds(1) / NodeTiming.tick))
        // Entries of the log are not held back, and must not hold snapshots back for long.
        self.allowance = min(share, max(self.allowance, -bytesPerSecond) + share)
    }

    mutating func sent(_ bytes: Int) {
        self.bytesSent += UInt64(bytes)
        self.allowance -= bytes
    }

    mutating func received(_ bytes: Int) { self.bytesReceived += UInt64(bytes) }
}
