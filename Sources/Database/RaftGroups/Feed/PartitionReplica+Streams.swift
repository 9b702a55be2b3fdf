import GlobalReplication
public import PartitionStore
public import Primitives
import Raft

/// A page of records read from a shard.
public struct StreamPage: Equatable, Sendable {
    public var records: [StreamRecord] = []
    /// The position at which to resume, or nil at the end of a closed shard.
    public var next: StreamPosition?
    /// Whether more log entries follow, which is possible even if the page is empty.
    public var hasMore = false
}

/// An error in reading a shard.
public enum StreamReadError: Error, Equatable, Sendable {
    /// The shard does not exist or was trimmed.
    case noShard
    case store(StoreError)
}

extension EventLoopContext {
    /// The time at which shards open, close and expire, which clock faults do not affect.
    var shardTime: WallTime {
        let now = self.settings.bug == .shardsAgeBySkewedClock ? self.wall : self.clocks.unskewed
        return self.settings.bug == .shardsShareNumbers ? now : StreamShard.taggedOpeningTime(now)
    }
}

/// Serves DynamoDB Streams from the partition's committed log.
///
/// Consumers have no cursor here. The recorded shards determine how much of the log is retained.
extension PartitionReplica {
    /// Opens and closes shards to match the catalog, and rolls over those that are full or old.
    ///
    /// `rolls` forces a rollover of the shard that started at that log index.
    func reconcileStreamShards(rollingOver: UInt64? = nil, _ turn: inout EventLoopContext) {
        guard self.isReadyLeader, self.partition.descriptor.entriesOf == nil else { return }
        self.applyStreamPause(&turn)
        var limits = turn.settings.shardLimits
        // Records that a pause hides must not expire.
        if self.feed.streamHold?.position != nil {
            (limits.keptFor, limits.bytesMax) = (.max, .max)
        }
        let partition = self.partition
        let proposal = partition.makeShardLifecycleProposal(
            self.subscribers.stream,
            catalog: self.subscribers.version,
            seals: self.subscribers.isSealed,
            rolls: rollingOver,
            limits,
            now: turn.shardTime
        )
        if let proposal { _ = try? self.propose(proposal, &turn) }
        self.removeUnusedCheckpoints(partition, &turn)
    }

    /// Returns the records of all shards for checks, or nil while a snapshot is being installed.
    public func readAllStreamRecords() throws(StreamReadError) -> [StreamRecord]? {
        guard !self.isInstalling else { return nil }
        var records: [StreamRecord] = []
        for shard in self.shards {
            var position: StreamPosition? = StreamPosition(entry: shard.start)
            while let from = position {
                let page = try self.readStreamPage(
                    ofShard: shard.start,
                    from: from,
                    recordsMax: 1_000,
                    bytesMax: 1 << 20,
                    ignoresPause: true
                )
                records += page.records
                position = page.hasMore ? page.next : nil
            }
        }
        return records
    }

    public var shards: [StreamShard] { self.partition.streams.all }
    /// The position from which a pause hides the stream's records.
    public var firstHidden: StreamPosition? { self.feed.streamHold?.position }
    /// The total size of the shards.
    public var shardBytes: UInt64 { self.partition.shardBytes }

    /// Whether the log has opened the shard that the catalog specifies, which binds later leaders
    /// too.
    public var hasDesiredStream: Bool {
        guard let open = self.partition.streams.open else { return false }
        return self.subscribers.stream == .init(open.stream, open.images)
    }

    /// Whether the table is deleted, according to the local catalog or the partition's log.
    public var isSealed: Bool {
        // Every write checks this. Passing the partition `inout` avoids copying it.
        func areStreamsSealed(_ partition: inout Partition) -> Bool { partition.streams.isSealed }
        return self.subscribers.isSealed || areStreamsSealed(&self.partition)
    }

    /// Whether the local catalog shows the table as deleted but the log, and perhaps the leader,
    /// does not.
    public var awaitsSeal: Bool {
        self.subscribers.isSealed && !self.partition.streams.isSealed
    }

    /// Handles a follower's report that the table is deleted.
    ///
    /// Waiting requests fail, because they may be meant for a new table of the same name.
    public func markTableDeleted(_ turn: inout EventLoopContext) {
        self.isTableDeleted = true
        self.failWaiters(&turn)
    }

    // MARK: Reader checkpoints

    /// Returns a reader's replicated checkpoint, or nil for a new reader.
    public func readerCheckpoint(for reader: UInt64) -> StreamReaderCheckpoint? {
        self.partition.readers[reader]
    }

    /// Proposes a reader's checkpoint, or returns false if the caller must retry.
    public func proposeReaderCheckpoint(
        _ checkpoint: StreamReaderCheckpoint,
        _ turn: inout EventLoopContext
    ) -> Bool {
        guard self.isReadyLeader else { return false }
        return (try? self.propose(self.partition.makeCheckpointProposal(checkpoint), &turn)) != nil
    }

    /// Removes the checkpoints of readers that the catalog no longer lists.
    private func removeUnusedCheckpoints(_ partition: Partition, _ turn: inout EventLoopContext) {
        precondition(self.isReadyLeader, "only a ready leader removes checkpoints")
        for checkpoint in partition.readers.all
        where checkpoint.catalog <= self.subscribers.version
            && !self.subscribers.triggers.contains(checkpoint.reader)
        {
            _ = try? self.propose(partition.makeRemoveReaderProposal(checkpoint.reader), &turn)
        }
    }

    /// Reads records from `position` on, in the shard that starts at log index `start`.
    ///
    /// Only entries visible in the store are returned, because those applied in this turn may still
    /// be lost. The page ends after `logBytesMax` bytes of log, even if they hold no changes, and
    /// before the first record that a pause hides.
    public func readStreamPage(
        ofShard start: UInt64,
        from position: StreamPosition,
        recordsMax: Int,
        bytesMax: Int,
        logBytesMax: Int = RaftGroupLimits.shardPageLogBytes,
        ignoresPause: Bool = false
    ) throws(StreamReadError) -> StreamPage {
        let (last, isWhole) = try self.lastVisibleEntry(ofShard: start)
        let first = self.raft.bug == .shardBeginsLate ? start + 2 : start + 1
        var next = max(position, StreamPosition(entry: first))
        let hidden = ignoresPause ? nil : self.firstHidden
        var page = StreamPage()
        var (bytes, logBytes) = (0, 0)
        var isFull: Bool { page.records.count >= recordsMax || bytes >= bytesMax }
        reading: while next.entry <= last, logBytes < logBytesMax {
            // Consumers poll at the first hidden record.
            let isHidden = hidden.map { $0 <= next } == true
            let entries = try self.readShardEntries(
                next.entry...last,
                bytesMax: min(
                    isHidden ? 4 << 10 : RaftGroupLimits.batchBytes,
                    logBytesMax - logBytes
                )
            )
            for entry in entries {
                for record in try Self.decodeStreamRecords(of: entry) where record.position >= next
                {
                    if let hidden, record.position >= hidden {
                        page.next = record.position
                        return page
                    }
                    guard !isFull else {
                        next = record.position
                        break reading
                    }
                    page.records.append(record)
                    bytes += record.size
                }
                next = StreamPosition(entry: entry.index.value + 1)
                logBytes += entry.size
                if isFull { break reading }
            }
        }
        precondition(next >= position, "a shard iterator never moves back")
        page.hasMore = next.entry <= last
        page.next = isWhole && !page.hasMore ? nil : next
        return page
    }

    private static func decodeStreamRecords(of entry: Entry) throws(StreamReadError)
        -> [StreamRecord]
    {
        guard entry.kind == .command else { return [] }
        do throws(StoreError) {
            return try StreamRecord.decodeAll(in: entry.payload, at: entry.index.value)
        } catch {
            throw .store(error)
        }
    }

    /// Returns a shard's last entry that is visible in the store, and whether the shard ends there.
    private func lastVisibleEntry(
        ofShard start: UInt64
    ) throws(StreamReadError) -> (last: UInt64, isWhole: Bool) {
        guard let shard = self.partition.streams.all.first(where: { $0.start == start })
        else { throw .noShard }
        let settled = self.partition.storeCursor.index
        guard let end = shard.end, end <= settled else { return (settled, false) }
        return (end - 1, true)
    }

    /// Returns a position in a shard before which all changes are older than `time`.
    ///
    /// Times never decrease along a log, so this is a binary search. A long stretch without changes
    /// ends it early. In that case `isFirst` is false, and older changes may still follow the
    /// position.
    public func findStreamPosition(
        inShard start: UInt64,
        at time: WallTime,
        logBytesMax: Int = RaftGroupLimits.shardProbeLogBytes
    ) throws(StreamReadError) -> (position: StreamPosition, isFirst: Bool) {
        var low = start + 1
        var high = try self.lastVisibleEntry(ofShard: start).last + 1
        while low < high {
            let middle = low + (high - low) / 2
            let page = try self.readStreamPage(
                ofShard: start,
                from: StreamPosition(entry: middle),
                recordsMax: 1,
                bytesMax: 1,
                logBytesMax: logBytesMax,
                ignoresPause: true
            )
            if let record = page.records.first, record.position.entry < high {
                if record.at < time { low = record.position.entry + 1 } else { high = middle }
            } else if page.records.isEmpty, let next = page.next, next.entry < high {
                return (StreamPosition(entry: low), false)
            } else {
                high = middle
            }
        }
        return (StreamPosition(entry: low), true)
    }
}
