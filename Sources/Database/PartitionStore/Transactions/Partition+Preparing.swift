public import DataModel
public import GlobalReplication
public import Primitives

/// The part of a transaction that falls to one partition.
public struct TransactionShare: Sendable {
    public var transaction: TransactionTag
    /// The partition whose log records the commit or abort.
    public var home: PartitionID
    /// The idempotency token, present only in the home partition's share.
    public var token: TokenUse?
    /// Whether the share is the entire transaction, which can then commit in one log entry.
    public var isSinglePartition: Bool
    public var actions: [WriteRequest]

    public init(
        _ transaction: TransactionTag,
        home: PartitionID,
        token: TokenUse?,
        isSinglePartition: Bool,
        actions: [WriteRequest]
    ) {
        self.transaction = transaction
        self.home = home
        self.token = token
        self.isSinglePartition = isSinglePartition
        self.actions = actions
    }
}

/// The result of evaluating one action of a transaction.
public enum ActionVerdict: Equatable, Sendable {
    case accepted(WriteOutcome)
    case conditionFailed(item: Item?, timestamp: HybridTimestamp?)
    case rejected(WriteError)
}

/// The leader's decision on a transaction's share.
public enum PrepareEvaluation: Sendable {
    /// The proposals to append in order; the share is prepared or committed once the last is
    /// applied.
    case proposals([Proposal], [WriteOutcome])
    /// At least one action failed; respond once `dependsOn`, if any, is applied.
    case rejected([ActionVerdict], dependsOn: UInt64?)
    /// The token was used before.
    case tokenUsed(TokenRecord, isRunning: Bool)
    /// The transaction was aborted before this share arrived.
    case cancelled
    /// The transaction exceeds one log entry and must use two-phase commit.
    case tooLarge
}

extension Partition {
    /// Evaluates this partition's share of a transaction.
    ///
    /// Every action is evaluated, even after one fails. If all succeed, the keys get write intents,
    /// or a single-partition transaction commits directly.
    public func evaluate(
        _ share: TransactionShare,
        _ clocks: inout Clocks,
        _ store: any Store
    ) throws(StoreError) -> PrepareEvaluation {
        if share.home == self.id {
            if let token = share.token, let record = try self.tokenRecord(for: token.token, store) {
                let isRunning = record.readUnits == nil
                // An aborted transaction leaves its token record but no intents.
                let counts =
                    isRunning
                    ? self.pending.intents[record.transaction] != nil
                    : !record.at.isExpired(clocks)
                if counts { return .tokenUsed(record, isRunning: isRunning) }
            }
            // Recovery of another partition's old intents may have aborted the transaction.
            guard try self.decision(on: share.transaction.id, store) == nil else {
                return .cancelled
            }
        }
        var collections: [[UInt8]: UInt64] = [:]
        var planned: [WritePlan] = []
        var verdicts: [ActionVerdict] = []
        var dependsOn: UInt64?
        for action in share.actions {
            do throws(WriteError) {
                switch try self.planAction(action, of: share, &collections, clocks, store) {
                case .accepted(let found):
                    if let index = found.dependsOn { dependsOn = max(dependsOn ?? 0, index) }
                    planned.append(found)
                    verdicts.append(.accepted(found.outcome))
                case .conditionFailed(let item, let timestamp, let index):
                    if let index { dependsOn = max(dependsOn ?? 0, index) }
                    verdicts.append(.conditionFailed(item: item, timestamp: timestamp))
                case .rejected(let error, let index):
                    dependsOn = max(dependsOn ?? 0, index)
                    verdicts.append(.rejected(error))
                }
            } catch {
                if case .store(let failure) = error { throw failure }
                if let index = self.pendingIndex(causing: error, for: action.key) {
                    dependsOn = max(dependsOn ?? 0, index)
                }
                verdicts.append(.rejected(error))
            }
        }
        precondition(verdicts.count == share.actions.count, "each action has one verdict")
        guard planned.count == share.actions.count else {
            return .rejected(verdicts, dependsOn: dependsOn)
        }
        return share.isSinglePartition
            ? try self.commitOnePhase(share, planned, &clocks, store)
            : self.prepareIntents(share, planned, clocks)
    }

    /// Checks one action against the latest state and other transactions' intents.
    private func planAction(
        _ action: WriteRequest,
        of share: TransactionShare,
        _ collections: inout [[UInt8]: UInt64],
        _ clocks: Clocks,
        _ store: any Store
    ) throws(WriteError) -> PlanResult {
        if let intent = self.pending.intents[action.key], intent.transaction.id != share.transaction.id {
            throw .held(by: intent.transaction.id)
        }
        let result = try self.planWrite(action, store)
        guard case .accepted(var planned) = result, planned.changesItem, !action.isCheck else {
            return result
        }
        if let replaced = planned.replaced {
            // With wall-clock timestamps this write could lose while the others commit.
            var ahead = clocks
            ahead.hybrid.observe(replaced.timestamp)
            guard ahead.nextTimestamp() > replaced.timestamp else { throw .writeTooOld }
        }
        guard !self.descriptor.locals.isEmpty else { return .accepted(planned) }
        let record = ItemRecord(
            key: action.key,
            version: VersionVector(.zero),
            image: planned.new?.item.bytes,
            size: planned.new?.size ?? 0
        )
        let part = try self.checkedIndexInfo(
            action.key,
            planned.replaced,
            self.recordToStore(record),
            &planned.outcome,
            pending: collections,
            store
        )
        if let bytes = part?.collection { collections[action.key.partitionPrefix] = bytes }
        return .accepted(planned)
    }

    /// Proposes an intent for every key, in as many log entries as needed.
    private func prepareIntents(
        _ share: TransactionShare,
        _ planned: [WritePlan],
        _ clocks: Clocks
    ) -> PrepareEvaluation {
        precondition(planned.count == share.actions.count, "a share prepares all actions or none")
        var command = TransactionCommand()
        if let tokenWrite = self.tokenWrite(of: share, readUnits: nil, clocks) { command.records.append(tokenWrite) }
        var proposals: [Proposal] = []
        var bytes = 0
        var total = 0
        for (action, planned) in zip(share.actions, planned) {
            let isUnneeded = self.bug == .absentKeyUnprotected && action.isCheck
            if isUnneeded, planned.replaced == nil { continue }
            let intent = WriteIntent(
                transaction: share.transaction,
                home: share.home,
                since: clocks.now,
                readVersion: planned.replaced?.version,
                change: planned.intentChange(for: action)
            )
            command.addedIntents.append(.init(key: action.key, intent: intent))
            bytes += intent.size
            total += intent.size
            guard bytes > TransactionLimits.entryBytes else { continue }
            proposals.append(command.proposal)
            command = TransactionCommand()
            bytes = 0
        }
        if !command.addedIntents.isEmpty || proposals.isEmpty { proposals.append(command.proposal) }
        func refused(_ error: WriteError) -> PrepareEvaluation {
            .rejected(share.actions.map { _ in .rejected(error) }, dependsOn: nil)
        }
        guard total <= TransactionLimits.shareBytes else { return refused(.shareTooLarge) }
        guard self.pending.intents.bytes + total <= WriteIntents.bytesMax else {
            return refused(.tooManyIntents)
        }
        return .proposals(proposals, planned.map(\.outcome))
    }

    /// Commits a single-partition transaction in one log entry.
    private func commitOnePhase(
        _ share: TransactionShare,
        _ planned: [WritePlan],
        _ clocks: inout Clocks,
        _ store: any Store
    ) throws(StoreError) -> PrepareEvaluation {
        precondition(share.isSinglePartition, "a one-phase commit involves one partition")
        precondition(planned.count == share.actions.count, "a share commits all actions or none")
        var changes = TransactionCommandBuilder(after: self.pending.totals)
        var outcomes: [WriteOutcome] = []
        let writes = zip(share.actions, planned).count { !$0.isCheck && $1.changesItem }
        let transaction = TransactionTag(share.transaction.id, writes: UInt8(clamping: writes))
        for (action, planned) in zip(share.actions, planned) {
            var outcome = planned.outcome
            if !action.isCheck {
                outcome.timestamp = try self.addWrite(
                    TransactionItemChange(action.key, planned.new, readVersion: planned.replaced?.version),
                    replacing: planned.replaced,
                    transaction,
                    to: &changes,
                    &clocks,
                    store
                )
            }
            outcomes.append(outcome)
        }
        guard changes.bytes <= TransactionLimits.entryBytes else { return .tooLarge }
        let units = outcomes.map(\.readUnits)
        if let tokenWrite = self.tokenWrite(of: share, readUnits: units, clocks) {
            changes.command.records.append(tokenWrite)
        }
        return .proposals([changes.takeProposal()], outcomes)
    }

    private func tokenWrite(
        of share: TransactionShare,
        readUnits: [Int]?,
        _ clocks: Clocks
    ) -> TransactionCommand.RecordUpdate? {
        share.token.map {
            self.tokenWrite(of: $0, by: share.transaction.id, readUnits: readUnits, clocks)
        }
    }

    /// Returns the write that records a token's use.
    func tokenWrite(
        of use: TokenUse,
        by transaction: TransactionID,
        readUnits: [Int]?,
        _ clocks: Clocks
    ) -> TransactionCommand.RecordUpdate {
        let record = TokenRecord(
            fingerprint: use.fingerprint,
            transaction: transaction,
            readUnits: readUnits,
            at: RecordedAt(clocks)
        )
        return .init(key: PartitionKeys.token(self.id, use.token), value: record.encoded())
    }
}

extension WriteRequest {
    /// A `ConditionCheck`.
    var isCheck: Bool {
        if case .check = self.action { true } else { false }
    }
}

extension WriteOutcome {
    /// The capacity for a transactional read of the larger image.
    public var readUnits: Int { 2 * max(1, (max(self.oldSize, self.newSize) + 4_095) / 4_096) }
}

extension Partition.WritePlan {
    fileprivate func intentChange(for action: WriteRequest) -> WriteIntent.Change {
        if action.isCheck || !self.changesItem { return .none }
        guard let new = self.new else { return .delete }
        return .put(new.item.bytes, size: new.size)
    }
}
