import GlobalReplication
import PartitionStore
import Primitives
import Raft

/// Moves disabled streams from the log to the ``StreamLogCopy``, on leaders and followers alike.
extension PartitionReplica {
    /// The index after which streams need the log, or nil if they do not need it.
    var streamLogCursor: UInt64? {
        let (shards, copied) = (self.shards, self.streamCopy.committedThrough)
        guard let first = shards.first, copied > first.start else { return shards.first?.start }
        let cursor = shards.first { $0.end ?? .max > copied }.map { max($0.start, copied) }
        // The changes that a pause hides are listed from the log.
        guard let hidden = self.partition.readers[FeedPauseReaderID.stream]?.position else {
            return cursor
        }
        return min(cursor ?? .max, max(first.start + 1, hidden.entry) - 1)
    }

    /// Returns the size of the entries that belong to no shard but follow one that needs the log.
    ///
    /// Copying the shards through the index `after` releases them all.
    func unstreamedEntries() -> (bytes: UInt64, after: UInt64) {
        let shards = self.shards
        var found: (bytes: UInt64, after: UInt64) = (0, 0)
        for (offset, shard) in shards.enumerated() {
            let next = offset + 1 < shards.count ? shards[offset + 1].start : nil
            guard let end = shard.end, end != next, end > self.streamCopy.writtenThrough
            else { continue }
            let later = self.logBytes(after: end)
            found.bytes += later - min(later, next.map { self.logBytes(after: $0) } ?? 0)
            found.after = end
        }
        return found
    }

    /// Continues to copy the shards that end at or before `index`, until `budget` bytes are used.
    func copyShards(through index: UInt64, budget: inout Int, _ turn: inout EventLoopContext) {
        let last = min(index, self.partition.storeCursor.index)
        while budget > 0 {
            let copied = self.streamCopy.writtenThrough
            guard let shard = self.shards.first(where: { $0.end ?? .max > copied }),
                let end = shard.end, end <= last,
                let entries = self.stored.log.entries(
                    LogIndex(max(shard.start, copied) + 1),
                    through: LogIndex(end),
                    bytesMax: RaftGroupLimits.streamCopyRecordBytes
                )
            else { break }
            self.streamCopy.append(entries, to: self.stored)
            budget -= entries.reduce(0) { $0 + $1.size }
        }
        self.propagateLogError(&turn)
        if self.streamCopy.writtenThrough > self.streamCopy.committedThrough {
            turn.scheduler.addStoreCommitWaiter(self)
        }
    }

    func deleteCopiesOfTrimmedShards() {
        guard self.streamCopy.writtenThrough > 0 else { return }
        self.streamCopy.delete(through: self.shards.first?.start ?? .max, in: self.stored)
    }

    /// Reads at least the first of a shard's entries in `indexes`, from the copy or the log.
    func readShardEntries(_ indexes: ClosedRange<UInt64>, bytesMax: Int) throws(StreamReadError)
        -> [Entry]
    {
        let entries: [Entry]?
        do throws(StoreError) {
            if indexes.lowerBound <= self.streamCopy.committedThrough {
                entries = try self.streamCopy.readEntries(indexes, in: self.stored)
            } else {
                entries = self.stored.log.entries(
                    LogIndex(indexes.lowerBound),
                    through: LogIndex(indexes.upperBound),
                    bytesMax: bytesMax
                )
                if let failure = self.stored.log.failure { throw failure }
            }
        } catch {
            throw .store(error)
        }
        guard let entries else { throw .noShard }
        return entries
    }
}
