import PartitionStore
import Primitives
import Raft

/// Determines when readers can see the batches that a leader has applied for other regions.
///
/// Any voter serves eventually consistent reads, so a batch is visible once the last one has
/// applied it. A follower applies an entry when it has both the entry and a commit index that
/// covers it. Followers do not acknowledge commit indexes, so the leader takes the later of:
///
/// 1. The time at which it sent the commit index, plus the one-way delay.
/// 2. The time at which the entry's acknowledgement arrived, minus the one-way delay.
///
/// A follower that is lost or restores a snapshot serves no reads. Waiting for it adds no lag.
struct BatchVisibilityTracker {
    struct Batch {
        let index: LogIndex
        let info: ApplyResult.RemoteBatchInfo
        /// The latest apply time of any replica so far.
        var visibleAt: Instant
    }

    /// The entries for which a follower's two times are already included in `visibleAt`.
    private struct Follower {
        let id: ReplicaID
        var commitSent = LogIndex.zero
        var match = LogIndex.zero
    }

    /// The most batches that wait; older ones are measured with their lag so far.
    private static let batchesMax = 16_384

    /// In log order.
    private var batches: [Batch] = []
    private var followers: [Follower] = []

    var isEmpty: Bool { self.batches.isEmpty }

    mutating func recordApplied(
        _ info: ApplyResult.RemoteBatchInfo,
        at index: LogIndex,
        now: Instant
    ) {
        self.batches.append(Batch(index: index, info: info, visibleAt: now))
    }

    /// Removes and returns the batches that every serving follower among `peers` has applied.
    mutating func takeVisibleBatches(
        peers: [Replica.PeerStatus],
        liveness: PeerLiveness,
        now: Instant
    ) -> [Batch] {
        guard let last = self.batches.last?.index else { return [] }
        for slot in self.followers.indices.reversed() {
            let id = self.followers[slot].id
            if !peers.contains(where: { $0.peer == id }) { self.followers.remove(at: slot) }
        }
        var visible = last
        for peer in peers {
            let slot = self.followers.firstIndex { $0.id == peer.peer } ?? self.followers.count
            if slot == self.followers.count { self.followers.append(Follower(id: peer.peer)) }
            var follower = self.followers[slot]
            if peer.isVoter, peer.isConfirmed, !peer.isRestoring,
                let node = liveness[peer.peer.node], node.isConnected
            {
                let delay = node.oneWayDelay
                let storedAt = Instant(nanoseconds: now.nanoseconds - min(now.nanoseconds, delay))
                self.advance(&follower.commitSent, to: peer.commitSent, reachedAt: now + delay)
                self.advance(&follower.match, to: peer.match, reachedAt: storedAt)
            } else {
                (follower.commitSent, follower.match) = (last, last)
            }
            self.followers[slot] = follower
            visible = min(visible, follower.commitSent, follower.match)
        }
        var count = self.batches.firstIndex { $0.index > visible } ?? self.batches.count
        while self.batches.count - count > Self.batchesMax {
            self.batches[count].visibleAt = max(self.batches[count].visibleAt, now)
            count += 1
        }
        guard count > 0 else { return [] }
        guard count < self.batches.count else { return exchange(&self.batches, with: []) }
        defer { self.batches.removeFirst(count) }
        return Array(self.batches[..<count])
    }

    /// Moves a follower's cursor, and postpones the batches that it passes to at least `time`.
    private mutating func advance(
        _ cursor: inout LogIndex,
        to index: LogIndex,
        reachedAt time: Instant
    ) {
        guard index > cursor else { return }
        for position in self.batches.indices.reversed() {
            guard self.batches[position].index > cursor else { break }
            guard self.batches[position].index <= index else { continue }
            self.batches[position].visibleAt = max(self.batches[position].visibleAt, time)
        }
        cursor = index
    }
}
