import DataModel
import DynamoAPI
import GlobalReplication
import PartitionStore
import Primitives
import Raft
import RaftGroups

/// What a partition's leader does for transactions: work in, a reply out.
extension PartitionReplica {
    /// With a `throttle` nothing is prepared; a repetition is still told that it is one.
    func perform(_ work: TransactionWork, throttle: Throttle? = nil, _ turn: inout Turn)
        -> WorkReply
    {
        guard self.admits(work) else { return .notLeader }
        do throws(WorkFailure) {
            switch work {
            case .prepare(let work): return try self.prepare(work, throttle, &turn)
            case .commit(let id, let writes, let note, let decidedAt):
                return try self.commit(id, writes, note, decidedAt, &turn)
            case .cancel(let id):
                let last = try self.cancel(id, isOnRecord: false, &turn)
                return self.reply(.cancelled, after: last, turn)
            case .settle(let ids):
                var last: LogIndex?
                var decided: [DecidedTransaction] = []
                for id in ids { decided.append(try self.settle(id, &last, &turn)) }
                return self.reply(.settled(decided), after: last, turn)
            case .carryOut(let decided):
                return self.reply(.done, after: try self.carryOut(decided, &turn), turn)
            case .forget(let ids):
                let last = try self.propose([self.proposal(forgetting: ids)], &turn)
                return self.reply(.done, after: last, turn)
            case .look(let keys, let tellsItems):
                return try self.look(at: keys, tellsItems: tellsItems, &turn)
            case .claimToken(let use, let id):
                // Nobody rests on it that there was none.
                let holder = try self.holder(of: use, by: id, turn)
                return WorkReply(.transaction(.token(fingerprint: holder)))
            case .releaseToken(let use, let id):
                self.release(use, by: id)
                return WorkReply(.transaction(.done))
            case .noteToken(let use, let id):
                self.note(use, by: id)
                return WorkReply(.transaction(.done))
            }
        } catch {
            return WorkReply(error, &turn)
        }
    }

    /// A partition that closes begins nothing, and still tells what became of what it began.
    private func admits(_ work: TransactionWork) -> Bool {
        switch work {
        case .prepare(let work): self.takesWrites && (work.isWhole || !self.kin.isDraining)
        case .look, .claimToken, .releaseToken, .noteToken: self.takesWrites
        case .commit, .cancel, .settle, .carryOut, .forget: true
        }
    }

    /// What rests on the latest state, if no entry of its own tells it: all that was proposed has
    /// to be applied first, and the replica to lead for certain.
    private func reply(
        _ result: TransactionResult,
        after entry: LogIndex? = nil,
        _ turn: Turn
    ) -> WorkReply {
        if let entry { return WorkReply(.transaction(result), .applied(entry)) }
        guard self.leadsAlone(turn.peers, now: turn.now) else { return .notLeader }
        let isLatest = self.applied.value >= self.lastProposed
        return WorkReply(.transaction(result), isLatest ? .none : .restsOn(self.lastProposed))
    }

    // MARK: Deciding

    private func prepare(_ work: PrepareWork, _ throttle: Throttle?, _ turn: inout Turn)
        throws(WorkFailure) -> WorkReply
    {
        guard self.home == work.table, let share = self.share(work) else {
            return WorkReply(.failed)
        }
        // Where tokens are looked for, requests that come at the same moment are told apart.
        if let use = work.token, self.partition.range.contains(KeyBoundary(use.place)) {
            let holder = try self.holder(of: use, by: work.transaction.id, turn)
            guard holder == use.fingerprint else {
                return WorkReply(.transaction(.token(fingerprint: holder)))
            }
        }
        let decided: ShareEvaluated
        do throws(StoreError) {
            decided = try self.evaluate(share, &turn)
        } catch {
            throw .store(error)
        }
        switch decided {
        case .proposals where throttle != nil, .refused where throttle != nil:
            // That the token is unused is as good as a strong read.
            guard let throttle, self.leadsAlone(turn.peers, now: turn.now) else {
                return .notLeader
            }
            return WorkReply(.throttled(throttle))
        case .proposals(let proposals, let outcomes):
            let table = self.partition.descriptor
            let answers = zip(outcomes, share.actions).map { ActionAnswer($0, of: $1, table) }
            let last: LogIndex?
            do throws(WorkFailure) {
                last = try self.propose(proposals, &turn)
            } catch {
                // A client may wait better than a node that has too much to do.
                guard case .overloaded = error else { throw error }
                let busy = work.actions.map {
                    ActionAnswer(.impossible(.tooManyMarks), to: $0.write)
                }
                return WorkReply(.transaction(.refused(busy)))
            }
            return self.reply(.prepared(answers), after: last, turn)
        case .refused(let verdicts, let dependsOn):
            var answers = zip(verdicts, work.actions).map { ActionAnswer($0, to: $1.write) }
            answers.leaveOutItems(beyond: NodeLimits.transactionBytes)
            // A refusal is as good as a strong read.
            guard self.leadsAlone(turn.peers, now: turn.now) else { return .notLeader }
            return WorkReply(
                .transaction(.refused(answers)),
                dependsOn.map { .restsOn($0) } ?? .none
            )
        case .used(let record, let isRunning):
            return self.reply(.tokenUsed(record, isRunning: isRunning), turn)
        case .cancelled: return self.reply(.cancelled, turn)
        case .tooLarge: return WorkReply(.transaction(.tooLarge))
        }
    }

    /// The work with its keys; nil when it is not this partition's.
    private func share(_ work: PrepareWork) -> TransactionShare? {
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
            isWhole: work.isWhole,
            actions: actions
        )
    }

    private func commit(
        _ id: TransactionID,
        _ writes: UInt8?,
        _ note: CommitNote?,
        _ decidedAt: WallTime?,
        _ turn: inout Turn
    ) throws(WorkFailure) -> WorkReply {
        let bug = turn.settings.bug
        let kept = bug == .decisionUnsaved ? nil : note
        var at = note == nil ? nil : turn.clocks.exact
        let left = try self.decide(id, writes, kept, at ?? decidedAt, &turn)
        if case .proposals(let proposals, let stamps) = left {
            let last = try self.propose(proposals, &turn)
            return self.reply(.committed(stamps, at: at), after: last, turn)
        }
        // Marks of the home partition go with the decision only; others have lifted theirs as well
        // when they found that partition's table deleted.
        if bug != .decidedTwice {
            let decision = try self.decided(on: id, turn)
            let isCommitted = decision?.isCommitted
            at = decision?.at.wall
            let isLifted = isCommitted == false && bug != .liftedTakenForDone
            if isLifted || isCommitted != true && note != nil {
                return self.reply(.cancelled, turn)
            }
        }
        return self.reply(.committed([], at: at), turn)
    }

    /// - Returns: the entry that lifts the marks; nil when there were none.
    private func cancel(
        _ id: TransactionID,
        isOnRecord: Bool,
        _ turn: inout Turn
    ) throws(WorkFailure) -> LogIndex? {
        let proposal = self.evaluate(cancelling: id, isOnRecord: isOnRecord, turn)
        return try self.propose(proposal.map { [$0] } ?? [], &turn)
    }

    /// Says what was decided about a transaction that this partition is home to, and does what is
    /// left of it here.
    private func settle(
        _ id: TransactionID,
        _ last: inout LogIndex?,
        _ turn: inout Turn
    ) throws(WorkFailure) -> DecidedTransaction {
        let decision = try self.decided(on: id, turn)
        let settled = DecidedTransaction(
            id,
            isCommitted: decision?.isCommitted ?? false,
            writes: decision?.writes,
            at: decision?.isCommitted == true ? decision?.at.wall : nil
        )
        if decision == nil {
            last = try self.cancel(id, isOnRecord: true, &turn) ?? last
        } else {
            last = try self.carryOut([settled], &turn) ?? last
        }
        return settled
    }

    /// - Returns: the last entry that took; nil when nothing was left to do.
    private func carryOut(
        _ transactions: [DecidedTransaction],
        _ turn: inout Turn
    ) throws(WorkFailure) -> LogIndex? {
        var last: LogIndex?
        for transaction in transactions {
            guard transaction.isCommitted else {
                last = try self.cancel(transaction.id, isOnRecord: false, &turn) ?? last
                continue
            }
            let left = try self.decide(
                transaction.id,
                transaction.writes,
                nil,
                transaction.at,
                &turn
            )
            if case .proposals(let proposals, _) = left {
                last = try self.propose(proposals, &turn) ?? last
            }
        }
        return last
    }

    private func decide(
        _ id: TransactionID,
        _ writes: UInt8?,
        _ note: CommitNote?,
        _ decidedAt: WallTime?,
        _ turn: inout Turn
    ) throws(WorkFailure) -> MarksEvaluated {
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

    private func decided(
        on id: TransactionID,
        _ turn: Turn
    ) throws(WorkFailure) -> TransactionDecision? {
        do throws(StoreError) {
            return try self.decision(on: id, turn)
        } catch {
            throw .store(error)
        }
    }

    private func holder(
        of use: TokenUse,
        by id: TransactionID,
        _ turn: Turn
    ) throws(WorkFailure) -> UInt64 {
        do throws(StoreError) {
            return try self.claim(use, by: id, turn)
        } catch {
            throw .store(error)
        }
    }

    private func look(
        at keys: [[UInt8]],
        tellsItems: Bool,
        _ turn: inout Turn
    ) throws(WorkFailure) -> WorkReply {
        guard self.answersStrongly(turn.peers, now: turn.now) else { return .notLeader }
        let found: [ItemSight?]?
        do throws(StoreError) {
            found = try self.look(
                at: keys.map { ItemKey(trusted: $0) },
                bytesMax: NodeLimits.transactionBytes,
                &turn
            )
        } catch {
            throw .store(error)
        }
        guard var sights = found else { return WorkReply(.transaction(.oversized)) }
        for place in sights.indices {
            sights[place]?.origin = nil
            if !tellsItems { sights[place]?.image = nil }
        }
        return WorkReply(.transaction(.sights(sights)))
    }
}
