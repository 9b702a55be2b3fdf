import Primitives
public import Raft

/// A replica of the region's catalog, whose entries the node applies to its own copy.
public final class CatalogReplica: RaftGroupReplica {
    /// The last entry that the stored checkpoint includes; the log up to it can be dropped.
    @exclusivity(unchecked) private var savedThrough: UInt64 = 0
    /// The number of entries applied since that checkpoint.
    @exclusivity(unchecked) private var unsavedCount = 0

    /// Appends a command of the catalog.
    public func proposeCommand(
        _ command: [UInt8],
        ticket: PendingResponseID,
        _ turn: inout EventLoopContext
    ) throws(ProposalError) {
        self.addCommitWaiter(at: try self.raft.propose(command), ticket: ticket)
        turn.scheduler.markDirty(self)
    }

    /// Passes the entries to the node, each with the ticket of the request that proposed it.
    override func applyToStateMachine(
        _ entries: [Entry],
        through last: LogIndex,
        _ turn: inout EventLoopContext
    ) {
        precondition(entries.last?.index == last, "the applied index is that of the last entry")
        let handed = entries.map { entry in
            let isAwaited = self.waiters.first?.index == entry.index
            return CatalogLogEntry(
                entry: entry,
                ticket: isAwaited ? self.waiters.removeFirst().ticket : nil
            )
        }
        self.unsavedCount += entries.count
        turn.emitOutput(.apply(handed, self))
    }

    override func compactionLimit(_ settings: RaftGroupSettings) -> UInt64? { self.savedThrough }

    /// Records the last entry of the checkpoint that the node restored.
    public func didRestoreCheckpoint(through index: LogIndex) { self.savedThrough = index.value }

    /// Whether enough entries were applied to justify another checkpoint.
    public var needsCheckpoint: Bool { self.unsavedCount >= 64 }

    /// Writes a checkpoint of the whole catalog, so that a restart replays only later entries.
    public func saveCheckpoint(_ state: [UInt8], through index: LogIndex) {
        self.savedThrough = index.value
        self.unsavedCount = 0
        var writer = ByteWriter(reserving: state.count + 16)
        writer.writeU64(index.value)
        writer.writeSizedBytes(state)
        self.stored.saveCheckpoint(writer.bytes)
    }
}
