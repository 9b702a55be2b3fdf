import Primitives
import Raft
import RaftGroups

/// Limits the bytes of other regions' large batches that a node has proposed but not committed.
///
/// The senders' windows are sized for long links. Proposed at once, their megabytes would delay the
/// followers until the leader steps down, which fails the writes of this region's clients.
struct ReplicationReceiveWindow {
    /// The heartbeat round trip above which the window has a quarter of its size.
    private static let slowRoundTrip: Nanoseconds = .milliseconds(40)
    /// Fractions of the send window, which simulations shrink: 2 MB and 32 KB by default.
    private static let divisors = (window: 8, smallBatch: 512)

    private var proposals: [(partition: PartitionID, term: Term, index: LogIndex, bytes: Int)] = []

    /// Returns whether a partition may propose a batch; it always may if it has none uncommitted.
    mutating func hasRoom(for partition: PartitionID, _ context: inout NodeContext) -> Bool {
        guard !self.proposals.isEmpty else { return true }
        self.proposals.removeAll { proposal in
            guard let group = context.groups[partition: proposal.partition] else { return true }
            return !group.isLeader || group.term != proposal.term
                || group.committed >= proposal.index
        }
        guard self.proposals.contains(where: { $0.partition == partition }) else { return true }
        var limit = context.settings.shippedBytesMax / Self.divisors.window
        if context.turn.peers.liveness.hasPeer(slowerThan: Self.slowRoundTrip) { limit /= 4 }
        return self.proposals.reduce(0) { $0 + $1.bytes } < limit
    }

    mutating func recordProposal(
        of batch: ReplicationBatch,
        at index: LogIndex,
        in group: PartitionReplica,
        sendWindow: Int
    ) {
        let bytes = batch.batch.count
        // A backfill has only one chunk in flight.
        guard batch.chunk == 0, bytes > sendWindow / Self.divisors.smallBatch else { return }
        self.proposals.append((group.id, group.term, index, bytes))
    }
}
