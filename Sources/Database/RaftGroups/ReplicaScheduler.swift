import GlobalReplication
public import Primitives

/// Tracks which of a node's replicas need a flush, a tick or a commit notification.
public struct ReplicaScheduler {
    /// The groups to flush at the end of the turn, each queued once until it is flushed.
    public private(set) var dirty: [RaftGroupReplica] = []
    /// How many of the dirty groups were flushed so far.
    private var flushedCount = 0
    /// Groups that the last turn flushed: no other group has changed in it.
    public private(set) var flushed: [RaftGroupReplica] = []
    /// Groups with deferred messages, or with more to apply than one turn takes.
    private var unfinished: [RaftGroupReplica] = []
    /// The groups whose Raft state needs ticks.
    public private(set) var ticking: [RaftGroupReplica] = []
    /// Groups that applied something since the last commit.
    public private(set) var committing: [RaftGroupReplica] = []
    /// The groups to reload after the turn commits, because a snapshot finished or was abandoned.
    public private(set) var installed: [PartitionID] = []
    /// The earliest time at which the replication delay may release a change; nil if it holds none.
    public private(set) var nextRelease: Instant?

    public mutating func markDirty(_ group: RaftGroupReplica) {
        guard !group.isDirty else { return }
        group.isDirty = true
        self.dirty.append(group)
    }

    /// Whether a replica still waits to be flushed in this turn.
    public var hasNext: Bool { self.flushedCount < self.dirty.count }

    /// Whether a replica waits to be flushed, or has work left from an earlier turn.
    public var hasWork: Bool { self.hasNext || !self.unfinished.isEmpty }

    /// The next replica to flush; nil ends the turn.
    public mutating func nextReplicaToFlush() -> RaftGroupReplica? {
        guard self.flushedCount < self.dirty.count else {
            if self.dirty.isEmpty, self.flushed.isEmpty { return nil }
            precondition(self.flushedCount == self.dirty.count, "each queued flush runs once")
            swap(&self.flushed, &self.dirty)
            self.dirty.clearKeepingCapacity()
            self.flushedCount = 0
            return nil
        }
        self.flushedCount += 1
        return self.dirty[self.flushedCount - 1]
    }

    mutating func flushLater(_ group: RaftGroupReplica) {
        guard !group.awaitsTickFlush else { return }
        group.awaitsTickFlush = true
        self.unfinished.append(group)
    }

    mutating func requestTicks(_ group: RaftGroupReplica) {
        guard !group.needsTicks else { return }
        group.needsTicks = true
        self.ticking.append(group)
    }

    mutating func requestRelease(at instant: Instant) {
        self.nextRelease = min(self.nextRelease ?? instant, instant)
    }

    mutating func addStoreCommitWaiter(_ group: RaftGroupReplica) { self.committing.append(group) }

    mutating func markSnapshotEnded(_ group: PartitionID) { self.installed.append(group) }

    // MARK: The host's turns

    /// Schedules the groups that have work left from an earlier turn.
    public mutating func scheduleDeferredFlushes() {
        guard !self.unfinished.isEmpty else { return }
        for group in self.unfinished {
            group.awaitsTickFlush = false
            group.isTickFlushDue = true
            if group.isHosted { self.markDirty(group) }
        }
        self.unfinished.removeAll(keepingCapacity: true)
    }

    public mutating func takeReplicasToTick() -> [RaftGroupReplica] {
        guard !self.ticking.isEmpty else { return [] }
        let taken = self.ticking.filter(\.isHosted)
        self.ticking.removeAll(keepingCapacity: true)
        for group in taken { group.needsTicks = false }
        return taken
    }

    /// Returns whether ``nextRelease`` has come, and clears it if so.
    ///
    /// The caller must then call ``PartitionReplica/releaseDelayedChanges(_:)`` on every partition.
    public mutating func takeDueRelease(now: Instant) -> Bool {
        guard let release = self.nextRelease, release <= now else { return false }
        self.nextRelease = nil
        return true
    }

    /// Notifies the groups that applied entries that the turn's batch is durable.
    public mutating func notifyStoreCommitted() {
        guard !self.committing.isEmpty else { return }
        for group in self.committing { group.storeDidCommit() }
        self.committing.clearKeepingCapacity()
    }

    public mutating func takeReplicasToReload() -> [PartitionID] {
        exchange(&self.installed, with: [])
    }

    public func checkInvariants(_ groups: RaftReplicaRegistry) -> [String] {
        var broken = InvariantViolations()
        for case let group? in groups.slots {
            let isDirty = self.dirty.contains { $0 === group }
            broken.recordUnless(
                isDirty || !group.isDirty,
                "group \(group.id.number) is not flushed"
            )
            let isTicking = self.ticking.contains { $0 === group }
            broken.recordUnless(
                isTicking || !group.needsTicks,
                "group \(group.id.number) gets no ticks"
            )
            for region in (group as? PartitionReplica)?.feed.regions ?? [] {
                guard let held = region.stream.heldUntil else { continue }
                broken.recordUnless(
                    self.nextRelease ?? .distantFuture <= held,
                    "group \(group.id.number) gets no tick to release its delayed changes"
                )
            }
        }
        return broken.list
    }
}
