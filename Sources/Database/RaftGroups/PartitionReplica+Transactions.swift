public import DataModel
import GlobalReplication
public import PartitionStore
public import Primitives
import Raft

/// The replica's part in transactions.
///
/// As with single writes, what a decision wants to be proposed is proposed at once.
extension PartitionReplica {
    /// Decides whether a transaction can do what it wants here.
    public func evaluate(
        _ share: TransactionShare,
        _ turn: inout Turn
    ) throws(StoreError) -> ShareEvaluated {
        func decide(_ partition: inout Partition) throws(StoreError) -> ShareEvaluated {
            try partition.evaluate(share, &turn.clocks, turn.store)
        }
        return try decide(&self.partition)
    }

    /// Carries out what a transaction has marked here.
    public func evaluate(
        committing id: TransactionID,
        writes: UInt8?,
        _ note: CommitNote?,
        decidedAt: WallTime?,
        _ turn: inout Turn
    ) throws(StoreError) -> MarksEvaluated {
        func decide(_ partition: inout Partition) throws(StoreError) -> MarksEvaluated {
            try partition.evaluate(
                committing: id,
                writes: writes,
                note,
                decidedAt: decidedAt,
                &turn.clocks,
                turn.store
            )
        }
        return try decide(&self.partition)
    }

    /// Lifts what a transaction has marked here; nil when there is nothing to do.
    public func evaluate(
        cancelling id: TransactionID,
        isOnRecord: Bool,
        _ turn: Turn
    ) -> Proposal? {
        func decide(_ partition: inout Partition) -> Proposal? {
            partition.evaluate(cancelling: id, isOnRecord: isOnRecord, turn.clocks)
        }
        return decide(&self.partition)
    }

    /// Whose a token is; the request that asks claims it if it is nobody's.
    public func claim(
        _ use: TokenUse,
        by transaction: TransactionID,
        _ turn: Turn
    ) throws(StoreError) -> UInt64 {
        try self.partition.claim(use, by: transaction, turn.clocks, turn.store)
    }

    public func release(_ use: TokenUse, by transaction: TransactionID) {
        self.partition.release(use, by: transaction)
    }

    /// What was decided about a transaction whose home this is; nil while it is open.
    public func decision(
        on id: TransactionID,
        _ turn: Turn
    ) throws(StoreError) -> TransactionDecision? {
        func read(_ partition: inout Partition) throws(StoreError) -> TransactionDecision? {
            try partition.decision(on: id, turn.store)
        }
        return try read(&self.partition)
    }

    /// A transaction used the token; put on record by ``recordTokens(_:)``.
    public func note(_ use: TokenUse, by transaction: TransactionID) {
        self.partition.note(use, by: transaction)
    }

    /// Puts on record which tokens were used.
    ///
    /// - Returns: false when some are left.
    public func recordTokens(_ turn: inout Turn) -> Bool {
        func decide(
            _ partition: inout Partition
        ) throws(StoreError) -> (count: Int, proposal: Proposal?) {
            try partition.proposalOfNotes(turn.clocks, turn.store)
        }
        guard self.serves else { return true }
        do throws(StoreError) {
            while true {
                let (count, proposal) = try decide(&self.partition)
                guard count > 0 else { return true }
                if let proposal, (try? self.propose(proposal, &turn)) == nil { return false }
                self.partition.noted(count)
            }
        } catch {
            turn.failure = error
            return true
        }
    }

    /// The command that forgets what was decided about transactions.
    public func proposal(forgetting ids: [TransactionID]) -> Proposal {
        func decide(_ partition: inout Partition) -> Proposal {
            partition.proposal(forgetting: ids)
        }
        return decide(&self.partition)
    }

    public func look(
        at keys: [ItemKey],
        bytesMax: Int,
        _ turn: inout Turn
    ) throws(StoreError) -> [ItemSight?]? {
        func look(_ partition: inout Partition) throws(StoreError) -> [ItemSight?]? {
            try partition.look(at: keys, bytesMax: bytesMax, turn.store)
        }
        let sights = try look(&self.partition)
        for sight in sights ?? [] { turn.shown(sight?.origin) }
        return sights
    }

    /// The last entry of the log, committed or not.
    public var lastProposed: UInt64 { self.logEnds.last.index.value }

    // MARK: What is left over

    /// Transactions whose marks are so old that their coordinator may be gone.
    public func abandonedTransactions(now: Instant) -> [PreparedTransaction] {
        func ask(_ partition: inout Partition) -> [PreparedTransaction] {
            partition.abandonedTransactions(now: now, age: GroupTiming.markPatience)
        }
        return self.serves ? ask(&self.partition) : []
    }

    /// Forgets old tokens and decisions.
    ///
    /// - Returns: committed transactions that other partitions must be asked about first.
    public func forgetTransactions(
        _ turn: inout Turn
    ) -> [(id: TransactionID, decision: TransactionDecision)] {
        guard self.serves, self.records.nextAt <= turn.now else { return [] }
        self.partition.forgetOldClaims(now: turn.now)
        do throws(StoreError) {
            let found = try self.partition.forgettable(
                after: self.records.after,
                turn.clocks,
                turn.store
            )
            if let proposal = found.proposal {
                guard (try? self.propose(proposal, &turn)) != nil else { return [] }
            }
            self.records.after = found.next
            if found.next == nil {
                // Not all partitions at once.
                let turnOfOwn = Nanoseconds(self.id.number % 64) * GroupTiming.recordSweep / 64
                self.records.nextAt = turn.now + GroupTiming.recordSweep + turnOfOwn
            }
            return found.committed
        } catch {
            turn.failure = error
            return []
        }
    }
}
