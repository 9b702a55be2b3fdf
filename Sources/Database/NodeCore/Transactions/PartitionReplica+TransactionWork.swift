import DataModel
import DynamoAPI
import GlobalReplication
import PartitionStore
import Primitives
import Raft
import RaftGroups

/// Executes transaction work on a partition's leader.
extension PartitionReplica {
    /// Executes one step of a transaction.
    ///
    /// With a `throttle`, nothing is prepared, but an idempotent retry is still recognized.
    func perform(_ work: TransactionWork, throttle: Throttle? = nil, _ turn: inout Turn)
        -> WorkReply
    {
        guard self.admits(work) else { return .notLeader }
        do throws(WorkFailure) {
            switch work {
            case .prepare(let work): return try self.prepare(work, throttle, &turn)
            case .commit(let id, let writes, let note, let decidedAt):
                return try self.commit(id, writes: writes, note: note, decidedAt: decidedAt, &turn)
            case .cancel(let id):
                let last = try self.cancel(id, isOnRecord: false, &turn)
                return self.reply(.cancelled, after: last, turn)
            case .resolve(let ids):
                var last: LogIndex?
                var decided: [DecidedTransaction] = []
                for id in ids { decided.append(try self.resolveTransaction(id, lastIndex: &last, &turn)) }
                return self.reply(.resolved(decided), after: last, turn)
            case .applyDecisions(let decided):
                return self.reply(.done, after: try self.applyDecisions(decided, &turn), turn)
            case .deleteRecords(let ids):
                let last = try self.propose([self.proposal(forgetting: ids)], &turn)
                return self.reply(.done, after: last, turn)
            case .read(let keys, let returnsItems):
                return try self.readTransactionItems(at: keys, returnsItems: returnsItems, &turn)
            case .claimToken(let use, let id):
                // No lease is needed, because correctness does not depend on the token being
                // unused.
                let holder = try self.tokenOwner(of: use, by: id, turn)
                return WorkReply(.transaction(.token(fingerprint: holder)))
            case .releaseToken(let use, let id):
                self.releaseToken(use, by: id)
                return WorkReply(.transaction(.done))
            case .recordToken(let use, let id):
                self.markTokenUsed(use, by: id)
                return WorkReply(.transaction(.done))
            }
        } catch {
            return WorkReply(error, &turn)
        }
    }

    /// Returns whether work is allowed; a closing partition only finishes existing transactions.
    private func admits(_ work: TransactionWork) -> Bool {
        switch work {
        case .prepare(let work): self.acceptsWrites && (work.isOnePhase || !self.lineage.isDraining)
        case .read, .claimToken, .releaseToken, .recordToken: self.acceptsWrites
        case .commit, .cancel, .resolve, .applyDecisions, .deleteRecords: true
        }
    }

    /// Builds a reply that is sent once `entry` is applied.
    ///
    /// Without an entry, the result depends on the latest state, so it requires the leader lease
    /// and waits for all proposed entries.
    private func reply(
        _ result: TransactionResult,
        after entry: LogIndex? = nil,
        _ turn: Turn
    ) -> WorkReply {
        if let entry { return WorkReply(.transaction(result), .applied(entry)) }
        guard self.hasLeaderLease(turn.peers, now: turn.now) else { return .notLeader }
        let isLatest = self.applied.value >= self.lastProposed
        return WorkReply(.transaction(result), isLatest ? .none : .dependsOn(self.lastProposed))
    }

    // MARK: Prepare and commit

    private func prepare(_ work: PrepareWork, _ throttle: Throttle?, _ turn: inout Turn)
        throws(WorkFailure) -> WorkReply
    {
        guard self.home == work.table, let share = self.transactionShare(of: work) else {
            return WorkReply(.failed)
        }
        // If this partition owns the token, claim it to detect concurrent requests with other
        // parameters.
        if let use = work.token, self.partition.range.contains(KeyBoundary(use.placementHash)) {
            let holder = try self.tokenOwner(of: use, by: work.transaction.id, turn)
            guard holder == use.fingerprint else {
                return WorkReply(.transaction(.token(fingerprint: holder)))
            }
        }
        let decided: PrepareEvaluation
        do throws(StoreError) {
            decided = try self.evaluate(share, &turn)
        } catch {
            throw .store(error)
        }
        switch decided {
        case .proposals where throttle != nil, .rejected where throttle != nil:
            // Finding the token unused is a consistent read, so it requires the lease.
            guard let throttle, self.hasLeaderLease(turn.peers, now: turn.now) else {
                return .notLeader
            }
            return WorkReply(.throttled(throttle))
        case .proposals(let proposals, let outcomes):
            let table = self.partition.descriptor
            let responses = zip(outcomes, share.actions).map { TransactionActionResult($0, of: $1, table) }
            let last: LogIndex?
            do throws(WorkFailure) {
                last = try self.propose(proposals, &turn)
            } catch {
                // Make the client back off instead of retrying on an overloaded node.
                guard case .overloaded = error else { throw error }
                let busy = work.actions.map {
                    TransactionActionResult(.rejected(.tooManyIntents), to: $0.write)
                }
                return WorkReply(.transaction(.rejected(busy)))
            }
            return self.reply(.prepared(responses), after: last, turn)
        case .rejected(let verdicts, let dependsOn):
            var responses = zip(verdicts, work.actions).map { TransactionActionResult($0, to: $1.write) }
            responses.omitItems(beyond: NodeLimits.transactionBytes)
            // A rejection is a consistent read, so it requires the lease.
            guard self.hasLeaderLease(turn.peers, now: turn.now) else { return .notLeader }
            return WorkReply(
                .transaction(.rejected(responses)),
                dependsOn.map { .dependsOn($0) } ?? .none
            )
        case .tokenUsed(let record, let isRunning):
            return self.reply(.tokenUsed(record, isRunning: isRunning), turn)
        case .cancelled: return self.reply(.cancelled, turn)
        case .tooLarge: return WorkReply(.transaction(.tooLarge))
        }
    }

    /// Resolves the work's keys, or returns nil if they are invalid for this partition.
    private func transactionShare(of work: PrepareWork) -> TransactionShare? {
        guard self.partition.descriptor.entriesOf == nil else { return nil }
        var actions: [WriteRequest] = []
        for action in work.actions {
            guard let key = try? action.key(self.partition.descriptor.schema),
                self.partition.range.contains(key.bytes),
                !actions.contains(where: { $0.key == key })
            else { return nil }
            actions.append(action.request(key))
        }
        return TransactionShare(
            work.transaction,
            home: work.home,
            token: work.token,
            isSinglePartition: work.isOnePhase,
            actions: actions
        )
    }

    private func commit(
        _ id: TransactionID,
        writes: UInt8?,
        note: CommitDetails?,
        decidedAt: WallTime?,
        _ turn: inout Turn
    ) throws(WorkFailure) -> WorkReply {
        let bug = turn.settings.bug
        let kept = bug == .decisionUnsaved ? nil : note
        var at = note == nil ? nil : turn.clocks.unskewed
        let left = try self.evaluateCommit(id, writes: writes, note: kept, decidedAt: at ?? decidedAt, &turn)
        if case .proposals(let proposals, let timestamps) = left {
            let last = try self.propose(proposals, &turn)
            return self.reply(.committed(timestamps, at: at), after: last, turn)
        }
        // The home partition removes intents only with a decision. Other partitions also roll
        // theirs back if they find the home partition's table deleted.
        if bug != .decidedTwice {
            let decision = try self.readDecision(on: id, turn)
            let isCommitted = decision?.isCommitted
            at = decision?.at.wall
            let isRolledBack = isCommitted == false && bug != .liftedTakenForDone
            if isRolledBack || isCommitted != true && note != nil {
                return self.reply(.cancelled, turn)
            }
        }
        return self.reply(.committed([], at: at), turn)
    }

    /// Rolls back a transaction's intents, and returns the proposed entry if one was needed.
    private func cancel(
        _ id: TransactionID,
        isOnRecord: Bool,
        _ turn: inout Turn
    ) throws(WorkFailure) -> LogIndex? {
        let proposal = self.evaluate(cancelling: id, isOnRecord: isOnRecord, turn)
        return try self.propose(proposal.map { [$0] } ?? [], &turn)
    }

    /// Returns a transaction's outcome on its home partition, cancelling it if it is undecided.
    ///
    /// It also resolves the transaction's local intents.
    private func resolveTransaction(
        _ id: TransactionID,
        lastIndex last: inout LogIndex?,
        _ turn: inout Turn
    ) throws(WorkFailure) -> DecidedTransaction {
        let decision = try self.readDecision(on: id, turn)
        let settled = DecidedTransaction(
            id,
            isCommitted: decision?.isCommitted ?? false,
            writes: decision?.writes,
            at: decision?.isCommitted == true ? decision?.at.wall : nil
        )
        if decision == nil {
            last = try self.cancel(id, isOnRecord: true, &turn) ?? last
        } else {
            last = try self.applyDecisions([settled], &turn) ?? last
        }
        return settled
    }

    /// Commits or rolls back the intents of decided transactions, and returns the last proposed
    /// entry.
    private func applyDecisions(
        _ transactions: [DecidedTransaction],
        _ turn: inout Turn
    ) throws(WorkFailure) -> LogIndex? {
        var last: LogIndex?
        for transaction in transactions {
            guard transaction.isCommitted else {
                last = try self.cancel(transaction.id, isOnRecord: false, &turn) ?? last
                continue
            }
            let left = try self.evaluateCommit(
                transaction.id,
                writes: transaction.writes,
                note: nil,
                decidedAt: transaction.at,
                &turn
            )
            if case .proposals(let proposals, _) = left {
                last = try self.propose(proposals, &turn) ?? last
            }
        }
        return last
    }

    private func evaluateCommit(
        _ id: TransactionID,
        writes: UInt8?,
        note: CommitDetails?,
        decidedAt: WallTime?,
        _ turn: inout Turn
    ) throws(WorkFailure) -> IntentResolution {
        do throws(StoreError) {
            return try self.evaluate(
                committing: id,
                writes: writes,
                note,
                decidedAt: decidedAt,
                &turn
            )
        } catch {
            throw .store(error)
        }
    }

    // MARK: Reading

    private func readDecision(
        on id: TransactionID,
        _ turn: Turn
    ) throws(WorkFailure) -> TransactionDecision? {
        do throws(StoreError) {
            return try self.decision(on: id, turn)
        } catch {
            throw .store(error)
        }
    }

    private func tokenOwner(
        of use: TokenUse,
        by id: TransactionID,
        _ turn: Turn
    ) throws(WorkFailure) -> UInt64 {
        do throws(StoreError) {
            return try self.claimToken(use, by: id, turn)
        } catch {
            throw .store(error)
        }
    }

    private func readTransactionItems(
        at keys: [[UInt8]],
        returnsItems: Bool,
        _ turn: inout Turn
    ) throws(WorkFailure) -> WorkReply {
        guard self.canServeConsistentReads(turn.peers, now: turn.now) else { return .notLeader }
        let found: [TransactionalItemRead?]?
        do throws(StoreError) {
            found = try self.observeItems(
                at: keys.map { ItemKey(trusted: $0) },
                bytesMax: NodeLimits.transactionBytes,
                &turn
            )
        } catch {
            throw .store(error)
        }
        guard var observations = found else { return WorkReply(.transaction(.oversized)) }
        for index in observations.indices {
            observations[index]?.origin = nil
            if !returnsItems { observations[index]?.image = nil }
        }
        return WorkReply(.transaction(.observations(observations)))
    }
}
