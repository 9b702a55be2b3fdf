import DataModel
public import GlobalReplication
public import Primitives

/// What a partition's leader decides about the shards of its streams, and what changes leave there.
extension Partition {
    // MARK: Changes

    /// What the open shard will tell of a change.
    func streamPart(
        in shard: StreamShard,
        replacing old: ItemRecord?,
        by new: ItemRecord,
        _ clocks: Clocks
    ) -> StreamPart {
        let event: StreamEvent?
        switch (old?.isTombstone ?? true, new.isTombstone) {
        case (true, true): event = nil
        case (true, false): event = .insert
        case (false, true): event = .remove
        case (false, false):
            event = old?.hasSameImage(as: new) == true ? nil : .modify
        }
        let showsFormer = event != nil && event != .insert && shard.images.contains(.old)
        return StreamPart(
            event: event,
            // Clocks may be set back, also by another leader's being behind.
            at: max(clocks.wall, self.pending.streamedAt),
            former: showsFormer ? old.map { FormerImage($0, before: new) } : nil
        )
    }

    /// A change was applied while a shard was open.
    mutating func noteStreamed(_ part: StreamPart, _ key: ItemKey, _ record: ItemRecord) {
        self.streamed.bytes += UInt64(WriteCommand.size(key, record))
        self.streamed.bytes += UInt64(part.former?.size ?? 0)
        self.streamed.at = part.at
    }

    // MARK: Shards

    /// Which stream is to show a table's changes from now on.
    public struct WantedStream: Equatable, Sendable {
        public var id: StreamID
        public var images: StreamImages

        public init(_ id: StreamID, _ images: StreamImages) {
            self.id = id
            self.images = images
        }
    }

    /// When a shard gives way to the next, and for how long it is kept after that.
    public struct ShardLimits: Equatable, Sendable {
        /// The service closes shards after about four hours.
        public var ageMax: Nanoseconds = 4 * 3_600_000_000_000
        public var keptFor: Nanoseconds = 24 * 3_600_000_000_000
        /// Of all shards of one partition together.
        public var bytesMax: UInt64 = 256 << 20

        public init() {}
    }

    /// The command that makes the shards what they are to be; nil when they are, or will be.
    ///
    /// `wanted` is the stream that a version of the catalog has; one that is older than the last
    /// that had a say is only late. `seals` says that the table was deleted. The open shard gives
    /// way at once if the entry `rolls` has opened it.
    public func streamProposal(
        _ wanted: WantedStream?,
        catalog: UInt64,
        seals: Bool = false,
        rolls: UInt64? = nil,
        _ limits: ShardLimits,
        _ clocks: Clocks
    ) -> Proposal? {
        precondition(self.isLeading, "only a leader decides")
        let shards = self.pending.streams
        let isToSeal = seals && !shards.isSealed
        guard self.pending.stage != .inheriting else { return nil }
        let wanted = seals || shards.isSealed || self.pending.stage == .closed ? nil : wanted
        guard wanted != nil || !shards.all.isEmpty || isToSeal else { return nil }
        var command = StreamCommand(at: clocks.wall, catalog: max(catalog, shards.catalog))
        let open = shards.open
        let isWanted = open?.stream == wanted?.id && open?.images == wanted?.images
        command.seals = isToSeal
        if isToSeal {
            command.closes = open != nil
        } else if !isWanted, catalog >= shards.catalog {
            command.closes = open != nil
            command.opening = wanted.map { .init(stream: $0.id, images: $0.images) }
        } else if let open, open.start == rolls || self.isFull(open, limits, clocks.wall) {
            command.closes = true
            command.opening = .init(stream: open.stream, images: open.images)
        }
        self.forget(&command, shards, limits)
        guard command.closes || command.opening != nil || command.keptFrom > 0 || isToSeal else {
            return nil
        }
        return Proposal(payload: Command.streamChanged(command).encoded, streams: command)
    }

    private func isFull(_ shard: StreamShard, _ limits: ShardLimits, _ now: WallTime) -> Bool {
        let age = now.nanoseconds - min(now.nanoseconds, shard.openedAt.nanoseconds)
        // A quarter, so that what is forgotten is never more than that.
        return age >= limits.ageMax || self.bytes(since: shard) >= limits.bytesMax / 4
    }

    /// Shards that are too old go, and the oldest of those that are too much.
    private func forget(
        _ command: inout StreamCommand,
        _ shards: StreamShards,
        _ limits: ShardLimits
    ) {
        let oldest = command.at.nanoseconds - min(command.at.nanoseconds, limits.keptFor)
        for shard in shards.all {
            guard let closedAt = shard.closedAt else { return }
            let isOld = closedAt.nanoseconds < oldest
            guard isOld || self.bytes(since: shard) > limits.bytesMax else { return }
            command.keptFrom = shard.start + 1
            if !isOld { command.isEarly = true }
        }
    }

    /// What was written into a shard and all that followed it.
    private func bytes(since shard: StreamShard) -> UInt64 {
        self.streamed.bytes - min(self.streamed.bytes, shard.bytesBefore)
    }

    /// What the shards take that are kept.
    public var shardBytes: UInt64 { self.streams.all.first.map(self.bytes) ?? 0 }

    /// What those of one stream take.
    public func shardBytes(of stream: StreamID) -> UInt64 {
        let shards = self.streams.all
        guard let first = shards.firstIndex(where: { $0.stream == stream }) else { return 0 }
        let next = shards[first...].first { $0.stream != stream }
        return self.bytes(since: shards[first]) - (next.map(self.bytes) ?? 0)
    }

    /// The first log entry that a stream may still be asked for; nil without streams.
    public var streamedFrom: UInt64? { self.streams.all.first?.start }
}
