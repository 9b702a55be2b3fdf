public import Primitives
public import Raft

/// Passes committed entries to the state machine, and completes the requests that wait for them.
extension RaftGroupReplica {
    // MARK: Waiting

    /// Registers a request that waits for the entry it has just proposed.
    public func addCommitWaiter(at index: LogIndex, ticket: PendingResponseID) {
        self.waiters.append(CommitWaiter(index: index, ticket: ticket))
    }

    /// Registers a request that proposed nothing but depends on an earlier entry.
    ///
    /// It succeeds only if the leader holds its lease when that entry is applied.
    public func addLeaseWaiter(at index: UInt64, _ ticket: PendingResponseID) {
        let waiter = CommitWaiter(index: LogIndex(index), ticket: ticket, needsLease: true)
        let position = self.waiters.firstIndex { $0.index > waiter.index }
        self.waiters.insert(waiter, at: position ?? self.waiters.endIndex)
    }

    /// Removes and returns the selected waiters that have waited for at least `timeout`.
    ///
    /// The node calls this on every Raft tick. The entries stay in the log and may still commit.
    public func takeOverdueWaiters(
        timeout: Nanoseconds,
        now: Instant,
        where isSelected: (PendingResponseID) -> Bool
    ) -> [(ticket: PendingResponseID, wasRead: Bool)] {
        for index in self.waiters.indices where self.waiters[index].waitingSince == nil {
            self.waiters[index].waitingSince = now
        }
        var overdue: [(ticket: PendingResponseID, wasRead: Bool)] = []
        self.waiters.removeAll { waiter in
            guard now.since(waiter.waitingSince ?? now) >= timeout, isSelected(waiter.ticket) else {
                return false
            }
            overdue.append((waiter.ticket, waiter.needsLease))
            return true
        }
        return overdue
    }

    // MARK: Applying

    func applyCommittedEntries(_ entries: [Entry], _ turn: inout EventLoopContext) {
        guard let last = entries.last else { return }
        for entry in entries where entry.kind == .configuration {
            if let configuration = try? Configuration(payload: entry.payload) {
                self.stored.persistConfiguration(configuration, at: entry.index)
            }
        }
        self.applyToStateMachine(entries, through: last.index, &turn)
    }

    /// Advances the applied index and completes the requests that waited for it.
    public func markApplied(through index: LogIndex, _ turn: inout EventLoopContext) {
        self.raft.markApplied(through: index)
        turn.scheduler.addStoreCommitWaiter(self)
        self.completeWaiters(through: index, &turn)
    }

    private func completeWaiters(through index: LogIndex, _ turn: inout EventLoopContext) {
        guard let first = self.waiters.first, first.index <= index else { return }
        var count = 0
        while count < self.waiters.count, self.waiters[count].index <= index {
            let waiter = self.waiters[count]
            if waiter.needsLease, !self.hasLeaderLease(turn.peers, now: turn.now) {
                turn.emitOutput(.waiterFailed(waiter.ticket, wasRead: true))
            } else {
                turn.emitOutput(.waiterCompleted(waiter.ticket))
            }
            count += 1
        }
        self.waiters.removeFirst(count)
    }
}
