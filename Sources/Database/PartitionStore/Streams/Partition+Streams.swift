import DataModel
import GlobalReplication
public import Primitives

/// Produces stream data for writes and manages the partition's shards.
extension Partition {
    // MARK: Changes

    /// Returns the stream data to log with a write while `shard` is open.
    func makeStreamWriteInfo(
        in shard: StreamShard,
        replacing old: ItemRecord?,
        by new: ItemRecord,
        _ clocks: NodeClocks
    ) -> StreamWriteInfo {
        precondition(shard.end == nil, "only an open shard takes records")
        let event: StreamEvent?
        switch (old?.isTombstone ?? true, new.isTombstone) {
        case (true, true): event = nil
        case (true, false): event = .insert
        case (false, true): event = .remove
        case (false, false):
            event = old?.hasSameImage(as: new) == true ? nil : .modify
        }
        let showsFormer = event != nil && event != .insert && shard.images.contains(.old)
        return StreamWriteInfo(
            event: event,
            // Keep record times monotonic even if the clock is set back or a new leader's is
            // behind.
            at: max(clocks.unskewed, self.pending.streamedAt),
            former: showsFormer ? old.map { OldImageDiff($0, before: new) } : nil
        )
    }

    /// Updates the stream's size and last record time for an applied write.
    mutating func updateStreamStats(_ part: StreamWriteInfo, key: ItemKey, record: ItemRecord) {
        self.streamed.bytes += UInt64(WriteCommand.changeSize(key: key, record: record))
        self.streamed.bytes += UInt64(part.former?.size ?? 0)
        self.streamed.at = part.at
    }

    // MARK: Shards

    /// The stream that should record a table's changes from now on.
    public struct DesiredStream: Equatable, Sendable {
        public var id: StreamID
        public var images: StreamImages

        public init(_ id: StreamID, _ images: StreamImages) {
            self.id = id
            self.images = images
        }
    }

    /// The limits for shard rollover and retention.
    public struct ShardLimits: Equatable, Sendable {
        /// DynamoDB closes shards after about four hours.
        public var ageMax: Nanoseconds = 4 * 3_600_000_000_000
        public var keptFor: Nanoseconds = 24 * 3_600_000_000_000
        /// The limit for all shards of one partition together.
        public var bytesMax: UInt64 = 256 << 20

        public init() {}
    }

    /// Returns a proposal to open, close or trim shards, or nil if none is needed.
    ///
    /// `desired` is the stream in catalog version `catalog`, and is ignored if a newer version has
    /// been seen. `seals` means that the table was deleted. The open shard rolls over at once if it
    /// started at the index `rolls`.
    public func makeShardLifecycleProposal(
        _ desired: DesiredStream?,
        catalog: UInt64,
        seals: Bool = false,
        rolls: UInt64? = nil,
        _ limits: ShardLimits,
        now: WallTime
    ) -> PartitionLogProposal? {
        precondition(self.isLeading, "only a leader decides")
        let shards = self.pending.streams
        let isToSeal = seals && !shards.isSealed
        guard self.pending.stage != .inheriting else { return nil }
        let desired = seals || shards.isSealed || self.pending.stage == .closed ? nil : desired
        guard desired != nil || !shards.all.isEmpty || isToSeal else { return nil }
        var command = StreamCommand(at: now, catalog: max(catalog, shards.catalog))
        let open = shards.open
        let isWanted = open?.stream == desired?.id && open?.images == desired?.images
        command.seals = isToSeal
        if isToSeal {
            command.closes = open != nil
        } else if !isWanted, catalog >= shards.catalog {
            command.closes = open != nil
            command.opening = desired.map { .init(stream: $0.id, images: $0.images) }
        } else if let open,
            open.start == rolls || self.shouldRollOverShard(open, limits: limits, now: now)
        {
            command.closes = true
            command.opening = .init(stream: open.stream, images: open.images)
        }
        precondition(
            command.opening == nil || self.pending.stage == .open && !shards.isSealed,
            "a closed or sealed partition opens no shard"
        )
        self.planShardTrim(&command, shards: shards, limits: limits)
        guard command.closes || command.opening != nil || command.keptFrom > 0 || isToSeal else {
            return nil
        }
        return PartitionLogProposal(
            payload: PartitionCommand.streamChanged(command).encoded,
            streams: command
        )
    }

    private func shouldRollOverShard(_ shard: StreamShard, limits: ShardLimits, now: WallTime)
        -> Bool
    {
        precondition(shard.end == nil, "only an open shard rolls over")
        let age = now.nanoseconds - min(now.nanoseconds, shard.openedAt.nanoseconds)
        // Roll over at a quarter of the limit, so that trimming one shard drops only that much.
        return age >= limits.ageMax || self.streamBytesWritten(since: shard) >= limits.bytesMax / 4
    }

    /// Trims expired shards, and the oldest closed shards while the size limit is exceeded.
    private func planShardTrim(
        _ command: inout StreamCommand,
        shards: StreamShards,
        limits: ShardLimits
    ) {
        let oldest = command.at.nanoseconds - min(command.at.nanoseconds, limits.keptFor)
        for shard in shards.all {
            guard let closedAt = shard.closedAt else { return }
            let isOld = closedAt.nanoseconds < oldest
            guard isOld || self.streamBytesWritten(since: shard) > limits.bytesMax else { return }
            command.keptFrom = shard.start + 1
            if !isOld { command.isEarly = true }
        }
    }

    /// Returns the bytes written to a shard and all later ones.
    private func streamBytesWritten(since shard: StreamShard) -> UInt64 {
        self.streamed.bytes - min(self.streamed.bytes, shard.bytesBefore)
    }

    /// The total size of the retained shards.
    public var shardBytes: UInt64 { self.streams.all.first.map(self.streamBytesWritten) ?? 0 }

    /// Returns the total size of one stream's shards.
    public func shardBytes(of stream: StreamID) -> UInt64 {
        let shards = self.streams.all
        guard let first = shards.firstIndex(where: { $0.stream == stream }) else { return 0 }
        let next = shards[first...].first { $0.stream != stream }
        return self.streamBytesWritten(since: shards[first])
            - (next.map(self.streamBytesWritten) ?? 0)
    }

    /// The first log index that stream readers may still request, or nil without shards.
    public var streamedFrom: UInt64? { self.streams.all.first?.start }
}
