public import Primitives

/// Which replicas of a node have something to do, and when.
public struct Schedule {
    /// Groups to be flushed at the end of the turn, each once until then.
    public private(set) var dirty: [GroupReplica] = []
    /// How many of the dirty groups were flushed so far.
    private var flushedCount = 0
    /// Groups that the last turn flushed: no other group has changed in it.
    public private(set) var flushed: [GroupReplica] = []
    /// Groups that have more to apply than one turn takes.
    private var unfinished: [GroupReplica] = []
    /// Groups whose consensus wants ticks.
    public private(set) var restless: [GroupReplica] = []
    /// Groups that applied something since the last commit.
    public private(set) var committing: [GroupReplica] = []
    /// Groups whose snapshot is complete, or given up: read back once the turn is committed.
    public private(set) var installed: [PartitionID] = []

    public mutating func markDirty(_ group: GroupReplica) {
        guard !group.isDirty else { return }
        group.isDirty = true
        self.dirty.append(group)
    }

    /// Whether a replica still waits to be flushed in this turn.
    public var hasNext: Bool { self.flushedCount < self.dirty.count }

    /// Whether a replica waits to be flushed, or has work left from an earlier turn.
    public var hasWork: Bool { self.hasNext || !self.unfinished.isEmpty }

    /// The next replica to flush; nil ends the turn.
    public mutating func next() -> GroupReplica? {
        guard self.flushedCount < self.dirty.count else {
            if self.dirty.isEmpty, self.flushed.isEmpty { return nil }
            swap(&self.flushed, &self.dirty)
            self.dirty.clear()
            self.flushedCount = 0
            return nil
        }
        self.flushedCount += 1
        return self.dirty[self.flushedCount - 1]
    }

    mutating func lookAgain(_ group: GroupReplica) { self.unfinished.append(group) }

    mutating func wantsTicks(_ group: GroupReplica) {
        guard !group.isRestless else { return }
        group.isRestless = true
        self.restless.append(group)
    }

    mutating func applied(_ group: GroupReplica) { self.committing.append(group) }

    mutating func noteInstalled(_ group: PartitionID) { self.installed.append(group) }

    // MARK: The host's turns

    /// What a turn left undone is gone on with.
    public mutating func resume() {
        guard !self.unfinished.isEmpty else { return }
        for group in self.unfinished where group.isHosted { self.markDirty(group) }
        self.unfinished.removeAll(keepingCapacity: true)
    }

    public mutating func takeRestless() -> [GroupReplica] {
        guard !self.restless.isEmpty else { return [] }
        let taken = self.restless.filter(\.isHosted)
        self.restless.removeAll(keepingCapacity: true)
        for group in taken { group.isRestless = false }
        return taken
    }

    /// The turn's batch is durable.
    public mutating func committed() {
        guard !self.committing.isEmpty else { return }
        for group in self.committing { group.turnCommitted() }
        self.committing.clear()
    }

    public mutating func takeInstalled() -> [PartitionID] { exchange(&self.installed, with: []) }

    public func checkInvariants(_ groups: GroupTable) -> [String] {
        var broken = BrokenInvariants()
        for case let group? in groups.slots {
            let isDirty = self.dirty.contains { $0 === group }
            broken.expect(isDirty || !group.isDirty, "group \(group.id.number) is not flushed")
            let isRestless = self.restless.contains { $0 === group }
            broken.expect(isRestless || !group.isRestless, "group \(group.id.number) gets no ticks")
        }
        return broken.list
    }
}
