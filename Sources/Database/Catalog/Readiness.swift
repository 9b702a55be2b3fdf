import Placement
import Primitives

/// What the partitions of a table or an index say while it is made, filled or left, as the leader
/// of the catalog hears it.
///
/// Partitions repeat their reports every round. An old report counts no more: the partition may
/// have lost the majority of its copies since.
struct Readiness {
    private struct Word {
        var partition: PartitionID
        var heardAt: Instant?
        /// Since when it has been listened for without a break, and when that was last.
        var awaitedSince: Instant
        var askedAt: Instant
    }

    private struct Loss {
        var partition: PartitionID
        var node: NodeID
        var heardAt: Instant
    }

    private var words: [TableID: [Word]] = [:]
    private var losses: [TableID: [Loss]] = [:]

    /// The tables and indexes of which anything was said.
    var tables: [TableID] { Array(self.words.keys) + Array(self.losses.keys) }

    /// Takes in that a partition is ready for the table or index `id`.
    ///
    /// - Returns: whether that is news.
    mutating func heard(_ partition: PartitionID, for id: TableID, now: Instant) -> Bool {
        let place = self.place(of: partition, id, now: now)
        let before = self.words[id]![place].heardAt
        self.words[id]![place].heardAt = now
        return !Self.counts(before, now: now)
    }

    /// Whether all these partitions are ready; without a time, whether each was at some time.
    func isReady(_ id: TableID, _ partitions: [PlacedPartition], now: Instant?) -> Bool {
        let words = self.words[id] ?? []
        return partitions.allSatisfy { partition in
            words.contains { word in
                word.partition == partition.id && word.heardAt != nil
                    && now.map { Self.counts(word.heardAt, now: $0) } != false
            }
        }
    }

    /// Whether a partition would have been heard of if it had a leader: it is asked about every
    /// round, and has said nothing for too long since.
    mutating func isSilent(_ id: TableID, _ partition: PartitionID, now: Instant) -> Bool {
        let place = self.place(of: partition, id, now: now)
        let word = self.words[id]![place]
        let hasPaused = !Self.counts(word.askedAt, now: now)
        if hasPaused { self.words[id]![place].awaitedSince = now }
        self.words[id]![place].askedAt = now
        return !hasPaused && !Self.counts(word.awaitedSince, now: now)
            && !Self.counts(word.heardAt, now: now)
    }

    /// A node that is to have a copy of a partition says that no leader can come of it.
    mutating func heardLost(
        _ partition: PartitionID,
        of id: TableID,
        by node: NodeID,
        now: Instant
    ) {
        self.losses[id, default: []].removeAll { $0.partition == partition && $0.node == node }
        self.losses[id]!.append(Loss(partition: partition, node: node, heardAt: now))
    }

    /// Whether a partition is gone for good: every node that is to have a copy says so.
    ///
    /// A leader needs a majority of some configuration that one of them knows.
    func isGone(_ id: TableID, _ partition: PlacedPartition, now: Instant) -> Bool {
        guard let losses = self.losses[id] else { return false }
        return partition.replicas.allSatisfy { replica in
            losses.contains {
                $0.partition == partition.id && $0.node == replica.node
                    && Self.counts($0.heardAt, now: now)
            }
        }
    }

    mutating func forget(_ id: TableID) {
        self.words[id] = nil
        self.losses[id] = nil
    }

    /// So long counts what a partition said of something that is being made; who has been silent
    /// for longer has no leader.
    private static let patience: Nanoseconds = .seconds(2)

    private static func counts(_ time: Instant?, now: Instant) -> Bool {
        time.map { now.since($0) <= Self.patience } == true
    }

    private mutating func place(of partition: PartitionID, _ id: TableID, now: Instant) -> Int {
        if let place = self.words[id]?.firstIndex(where: { $0.partition == partition }) {
            return place
        }
        let word = Word(partition: partition, awaitedSince: now, askedAt: now)
        self.words[id, default: []].append(word)
        return self.words[id]!.count - 1
    }
}
