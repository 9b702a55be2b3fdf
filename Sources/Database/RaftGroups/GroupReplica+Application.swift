import Primitives
public import Raft

/// Passes committed entries to the state machine, and completes the requests that wait for them.
extension GroupReplica {
    // MARK: Waiting

    /// Names who waits for an entry that was just proposed.
    public func wait(for index: LogIndex, _ ticket: Ticket) {
        self.waiters.append(Waiter(index: index, ticket: ticket))
    }

    /// Names who waits for an earlier entry, on which a decision without one of its own rests.
    public func wait(under lease: UInt64, _ ticket: Ticket) {
        let waiter = Waiter(index: LogIndex(lease), ticket: ticket, needsLease: true)
        let place = self.waiters.firstIndex { $0.index > waiter.index }
        self.waiters.insert(waiter, at: place ?? self.waiters.endIndex)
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

    /// Everything up to an entry is applied.
    public func applied(through index: LogIndex, _ turn: inout Turn) {
        self.raft.applied(through: index)
        turn.schedule.applied(self)
        self.completeWaiters(through: index, &turn)
    }

    private func completeWaiters(through index: LogIndex, _ turn: inout Turn) {
        guard let first = self.waiters.first, first.index <= index else { return }
        var count = 0
        while count < self.waiters.count, self.waiters[count].index <= index {
            let waiter = self.waiters[count]
            if waiter.needsLease, !self.leadsAlone(turn.peers, now: turn.now) {
                turn.ask(.lost(waiter.ticket, wasRead: true))
            } else {
                turn.ask(.reached(waiter.ticket))
            }
            count += 1
        }
        self.waiters.removeFirst(count)
    }
}
