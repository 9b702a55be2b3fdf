import Primitives
public import Raft

/// Passes committed entries to the state machine, and completes the requests that wait for them.
extension GroupReplica {
    // MARK: Waiting

    /// Registers a request that waits for the entry it has just proposed.
    public func addWaiter(at index: LogIndex, _ ticket: WaiterTicket) {
        self.waiters.append(Waiter(index: index, ticket: ticket))
    }

    /// Registers a request that proposed nothing but depends on an earlier entry.
    ///
    /// It succeeds only if the leader holds its lease when that entry is applied.
    public func addLeaseWaiter(at lease: UInt64, _ ticket: WaiterTicket) {
        let waiter = Waiter(index: LogIndex(lease), ticket: ticket, needsLease: true)
        let position = self.waiters.firstIndex { $0.index > waiter.index }
        self.waiters.insert(waiter, at: position ?? self.waiters.endIndex)
    }

    // MARK: Applying

    func apply(_ entries: [Entry], _ turn: inout Turn) {
        guard let last = entries.last else { return }
        for entry in entries where entry.kind == .configuration {
            if let configuration = try? Configuration(payload: entry.payload) {
                self.stored.persistConfiguration(configuration, at: entry.index)
            }
        }
        self.apply(entries, through: last.index, &turn)
    }

    /// Advances the applied index and completes the requests that waited for it.
    public func markApplied(through index: LogIndex, _ turn: inout Turn) {
        self.raft.applied(through: index)
        turn.schedule.markApplied(self)
        self.completeWaiters(through: index, &turn)
    }

    private func completeWaiters(through index: LogIndex, _ turn: inout Turn) {
        guard let first = self.waiters.first, first.index <= index else { return }
        var count = 0
        while count < self.waiters.count, self.waiters[count].index <= index {
            let waiter = self.waiters[count]
            if waiter.needsLease, !self.hasLeaderLease(turn.peers, now: turn.now) {
                turn.emit(.waiterFailed(waiter.ticket, wasRead: true))
            } else {
                turn.emit(.waiterCompleted(waiter.ticket))
            }
            count += 1
        }
        self.waiters.removeFirst(count)
    }
}
