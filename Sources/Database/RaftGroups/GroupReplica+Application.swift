import GlobalReplication
public import PartitionStore
import Primitives
public import Raft

/// From decisions to entries, and from committed entries to items.
extension GroupReplica {
    // MARK: Proposing

    /// Appends what an evaluation returned to the log.
    public func propose(
        _ proposal: Proposal,
        _ turn: inout Turn
    ) throws(ProposalError) -> LogIndex {
        // Behind the end of a table its log tells of nothing but streams.
        guard !self.isSealed || proposal.isOfStreams else { throw .notLeader(hint: nil) }
        guard self.partition!.proposedStage == .open || self.partition!.admits(proposal) else {
            throw .notLeader(hint: nil)
        }
        let index = try self.raft.propose(self.partition!.payload(of: proposal, turn.clocks))
        self.partition!.proposed(proposal, at: index.value)
        turn.schedule.markDirty(self)
        return index
    }

    /// Appends a command of the catalog.
    public func propose(
        _ command: [UInt8],
        _ ticket: Ticket,
        _ turn: inout Turn
    ) throws(ProposalError) {
        self.wait(for: try self.raft.propose(command), ticket)
        turn.schedule.markDirty(self)
    }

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

    /// Leadership, or the whole replica, is gone: whoever waits is told so.
    public func loseWaiters(_ turn: inout Turn) {
        for waiter in self.waiters { turn.ask(.lost(waiter.ticket, wasRead: waiter.needsLease)) }
        self.waiters = []
        self.vacateSeat(&turn)
    }

    // MARK: Applying

    func apply(_ entries: [Entry], _ turn: inout Turn) {
        guard let last = entries.last else { return }
        for entry in entries where entry.kind == .configuration {
            if let configuration = try? Configuration(payload: entry.payload) {
                self.stored.persistConfiguration(configuration, at: entry.index)
            }
        }
        guard self.id != .catalog else { return self.handOver(entries, &turn) }
        self.applyToItems(entries, &turn)
        self.applied(through: last.index, &turn)
    }

    /// The catalog is its node's: who waits for an entry is answered by what it did there.
    private func handOver(_ entries: [Entry], _ turn: inout Turn) {
        var handed: [CatalogEntry] = []
        handed.reserveCapacity(entries.count)
        for entry in entries {
            var ticket: Ticket?
            if let first = self.waiters.first, first.index == entry.index {
                ticket = first.ticket
                self.waiters.removeFirst()
            }
            handed.append(CatalogEntry(entry: entry, ticket: ticket))
        }
        self.unsavedCount += entries.count
        turn.ask(.apply(handed))
    }

    /// Applies committed entries; a command that cannot be applied stops the node, because what
    /// follows would be built on something else than at its peers.
    private func applyToItems(_ entries: [Entry], _ turn: inout Turn) {
        if self.feed.takesIn { self.feed.committed(entries) }
        for entry in entries {
            if self.entryBytes == 0 { self.entryBytes = entry.size }
            // The former ones count less and less.
            self.entryBytes += (entry.size - self.entryBytes) / 256
            guard entry.kind == .command else {
                self.partition!.skip(entry.index.value)
                continue
            }
            do throws(StoreError) {
                let applied = try self.partition!.apply(
                    entry.payload,
                    at: entry.index.value,
                    turn.store
                )
                self.measure(applied, &turn)
            } catch {
                turn.failure = error
                return
            }
        }
        // Entries are messages of their leader, which a hybrid clock observes.
        turn.clocks.hybrid.observe(self.partition!.newest)
        let records = self.partition!.takeApplied()
        if !records.isEmpty { turn.applied += records }
    }

    /// Feeds the meters of lag and backlog.
    private func measure(_ applied: Applied, _ turn: inout Turn) {
        if let change = applied.change {
            for place in self.feed.regions.indices {
                self.feed.regions[place].backlog.committed(change.totals, at: turn.now)
            }
        }
        guard let inbound = applied.inbound, self.raft.isLeader, !self.isSealed,
            let home = self.home
        else { return }
        turn.inboundLag.applied(inbound, of: home, at: turn.now)
        for transaction in inbound.transactions {
            turn.arrivals.arrived(transaction, from: inbound.source, at: turn.now)
        }
    }

    /// Everything up to an entry is applied.
    public func applied(through index: LogIndex, _ turn: inout Turn) {
        let served = self.serves
        self.raft.applied(through: index)
        turn.schedule.applied(self)
        self.completeWaiters(through: index, &turn)
        if !served, self.serves { turn.ask(.ready) }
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

    /// The replica serves: it decides from now on, and its changes are followed.
    public func beginLeading(_ turn: inout Turn) {
        self.partition?.becameLeader()
        self.openReaders(&turn)
        if self.isInSuccession { turn.schedule.markDirty(self) }
    }

    /// Makes those who follow the partition's changes what the catalog and its own log say.
    func openReaders(_ turn: inout Turn) {
        guard let stage = self.partition?.stage else { return }
        self.stageFollowed = stage
        self.openRegions(&turn)
        self.openIndexes(&turn)
        self.openStreams(&turn)
        self.openHandover(&turn)
        self.openArchive(&turn)
    }
}
