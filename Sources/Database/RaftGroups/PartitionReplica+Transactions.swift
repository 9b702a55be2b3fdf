public import DataModel
import GlobalReplication
public import PartitionStore
public import Primitives
import Raft

/// The partition's role in two-phase commit.
///
/// As with single writes, the caller must propose an evaluation's result immediately.
extension PartitionReplica {
    /// Evaluates the prepare phase of this partition's part of a transaction.
    public func evaluate(
        _ share: TransactionShare,
        _ turn: inout Turn
    ) throws(StoreError) -> PrepareEvaluation {
        func decide(_ partition: inout Partition) throws(StoreError) -> PrepareEvaluation {
            try partition.evaluate(share, &turn.clocks, turn.store)
        }
        return try decide(&self.partition)
    }

    /// Evaluates the commit of a transaction's write intents.
    public func evaluate(
        committing id: TransactionID,
        writes: UInt8?,
        _ note: CommitDetails?,
        decidedAt: WallTime?,
        _ turn: inout Turn
    ) throws(StoreError) -> IntentResolution {
        func decide(_ partition: inout Partition) throws(StoreError) -> IntentResolution {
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

    /// Returns a proposal that removes a transaction's intents, or nil if nothing needs to change.
    public func evaluate(
        cancelling id: TransactionID,
        isOnRecord: Bool,
        _ turn: Turn
    ) -> Proposal? {
        func decide(_ partition: inout Partition) -> Proposal? {
            partition.evaluate(cancelling: id, recordsAbort: isOnRecord, turn.clocks)
        }
        return decide(&self.partition)
    }

    /// Claims an idempotency token if it is unused, and returns the fingerprint of its owner.
    public func claimToken(
        _ use: TokenUse,
        by transaction: TransactionID,
        _ turn: Turn
    ) throws(StoreError) -> UInt64 {
        try self.partition.claimToken(use, by: transaction, turn.clocks, turn.store)
    }

    public func releaseToken(_ use: TokenUse, by transaction: TransactionID) {
        self.partition.releaseToken(use, by: transaction)
    }

    /// Returns the outcome of a transaction whose home is this partition, or nil while it is
    /// undecided.
    public func decision(
        on id: TransactionID,
        _ turn: Turn
    ) throws(StoreError) -> TransactionDecision? {
        func read(_ partition: inout Partition) throws(StoreError) -> TransactionDecision? {
            try partition.decision(on: id, turn.store)
        }
        return try read(&self.partition)
    }

    /// Remembers that a transaction used a token; ``recordTokens(_:)`` logs it later.
    public func markTokenUsed(_ use: TokenUse, by transaction: TransactionID) {
        self.partition.queueTokenUse(use, by: transaction)
    }

    /// Proposes the used tokens to the log, and returns false if some remain.
    public func recordTokens(_ turn: inout Turn) -> Bool {
        func decide(
            _ partition: inout Partition
        ) throws(StoreError) -> (count: Int, proposal: Proposal?) {
            try partition.tokenUseProposal(turn.clocks, turn.store)
        }
        guard self.isReadyLeader else { return true }
        do throws(StoreError) {
            while true {
                let (count, proposal) = try decide(&self.partition)
                guard count > 0 else { return true }
                if let proposal, (try? self.propose(proposal, &turn)) == nil { return false }
                self.partition.dequeueTokenUses(count)
            }
        } catch {
            turn.failure = error
            return true
        }
    }

    /// Returns the proposal that deletes the records of these transactions.
    public func proposal(forgetting ids: [TransactionID]) -> Proposal {
        func decide(_ partition: inout Partition) -> Proposal {
            partition.proposal(deletingDecisions: ids)
        }
        return decide(&self.partition)
    }

    public func observeItems(
        at keys: [ItemKey],
        bytesMax: Int,
        _ turn: inout Turn
    ) throws(StoreError) -> [TransactionalItemRead?]? {
        func look(_ partition: inout Partition) throws(StoreError) -> [TransactionalItemRead?]? {
            try partition.readForTransaction(keys: keys, bytesMax: bytesMax, turn.store)
        }
        let observations = try look(&self.partition)
        for observation in observations ?? [] { turn.recordRead(of: observation?.origin) }
        return observations
    }

    /// The last entry of the log, committed or not.
    public var lastProposed: UInt64 { self.logBounds.last.index.value }

    // MARK: Recovery and cleanup

    /// Returns the transactions whose intents are so old that their coordinator may have failed.
    public func abandonedTransactions(now: Instant) -> [PreparedTransaction] {
        func read(_ partition: inout Partition) -> [PreparedTransaction] {
            partition.abandonedTransactions(now: now, age: GroupTiming.intentTimeout)
        }
        return self.isReadyLeader ? read(&self.partition) : []
    }

    /// Deletes old tokens and transaction records.
    ///
    /// - Returns: Committed transactions that other partitions must confirm before deletion.
    public func sweepTransactionRecords(
        _ turn: inout Turn
    ) -> [(id: TransactionID, decision: TransactionDecision)] {
        guard self.isReadyLeader, self.records.nextAt <= turn.now else { return [] }
        self.partition.expireTokenClaims(now: turn.now)
        do throws(StoreError) {
            let found = try self.partition.expiredTransactionRecords(
                after: self.records.after,
                turn.clocks,
                turn.store
            )
            if let proposal = found.proposal {
                guard (try? self.propose(proposal, &turn)) != nil else { return [] }
            }
            self.records.after = found.next
            if found.next == nil {
                // Stagger the sweeps of different partitions.
                let stagger = Nanoseconds(self.id.number % 64) * GroupTiming.recordSweep / 64
                self.records.nextAt = turn.now + GroupTiming.recordSweep + stagger
            }
            return found.committed
        } catch {
            turn.failure = error
            return []
        }
    }
}
