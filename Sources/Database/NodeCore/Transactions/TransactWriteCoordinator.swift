import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import RaftGroups
import Throttling

/// Executes a TransactWriteItems with two-phase commit.
///
/// The normal phases are `checkingToken`, `preparing`, `deciding`, `committing` and `over`. A
/// failure while preparing or deciding leads to `cancelling`. From there the coordinator finishes,
/// prepares again behind a concurrent request with the same token, or commits the earlier
/// transaction that this request repeats.
///
/// Each partition evaluates its actions and places write intents on their keys. If all succeed, the
/// home partition (that of the first key) logs the commit decision. From then on the transaction
/// commits even if this node fails. The client receives success only after every partition has
/// applied its part, so later reads cannot see the old state. A single-partition transaction
/// commits in one log entry.
///
/// A prepare is sent to one leader at a time and is never resent if its response is lost. If it
/// arrives late, its intents are rolled back because the home partition reports the transaction as
/// cancelled.
struct TransactWriteCoordinator {
    let origin: OperationOrigin
    let request: TransactWriteItemsRequest
    private let actions: [TransactionActionPlan]
    private let keys: [ItemKey]
    let token: IdempotencyTokenAndHash?
    /// The partition that records uses of the idempotency token.
    let tokenPartition: PartitionID?
    /// Whether all global tables in the transaction have the same regions.
    private let hasSameRegions: Bool
    private let startedAt: Instant
    /// The start of the current prepare attempt.
    private var preparingSince: Instant?
    /// The deadline for the prepares to find their leaders.
    let deadline: Instant
    /// The deadline after which the coordinator leaves the transaction to recovery.
    private let finalDeadline: Instant
    private(set) var id: TransactionID
    private(set) var phase: Phase
    private var parts: [Participant]
    private var isOnePhase: Bool
    private var tokenProgress = ParticipantState.unsent
    /// The result of each action, by position in the request.
    private var results: [TransactionActionResult?]
    private var rejection: AbortReason?
    private var throttles = ThrottledTransactionActions()
    /// Whether the coordinator restarted behind a request with the same token.
    private var followsAnother = false
    /// Whether a commit decision got no response, and so may be in the log.
    private var mayBeDecided = false
    private var decidedAt: WallTime?
    /// The record of the earlier transaction that this request repeats.
    private(set) var repeated: IdempotencyTokenRecord?
    private(set) var response: OperationOutcome?

    init(
        _ request: TransactWriteItemsRequest,
        _ actions: [TransactionActionPlan],
        _ plan: TransactionPlan,
        _ origin: OperationOrigin,
        token: IdempotencyTokenAndHash?,
        tokenPartition: PartitionID?,
        time: UInt64,
        nonce: UInt64,
        now: Instant,
        deadline: Instant
    ) {
        self.origin = origin
        self.startedAt = now
        self.request = request
        self.actions = actions
        self.keys = plan.keys
        self.token = token
        self.deadline = deadline
        self.finalDeadline = deadline + NodeLimits.forwardTimeout
        self.id = TransactionID(time: time, requestHash: token?.requestHash ?? nonce, nonce: nonce)
        self.parts = plan.parts.map {
            Participant(partition: $0.partition, table: $0.table, positions: $0.positions)
        }
        self.isOnePhase = plan.parts.count == 1
        self.results = request.actions.map { _ in nil }
        self.tokenPartition = tokenPartition
        self.hasSameRegions = plan.hasSameRegions
        self.phase = .preparing
        // If the home partition owns the token, it checks the token while preparing.
        if self.isTokenElsewhere { self.phase = .checkingToken }
    }

    private var isTokenElsewhere: Bool { self.token != nil && self.tokenPartition != self.home }

    private var home: PartitionID { self.parts[0].partition }

    var isStalled: Bool {
        self.phase == .checkingToken
            ? self.tokenProgress == .unsent : self.parts.contains { $0.progress == .unsent }
    }

    /// The notification for the token's partition once the transaction has finished.
    var finalTokenWork: TransactionStepRequest? {
        guard let token = self.token else { return nil }
        switch self.response {
        case .success where self.isTokenElsewhere: return .recordToken(token, self.id)
        // Keep the claim after an internal error, because the transaction may still commit.
        case .failure(let error) where error.kind != .internalServer:
            return .releaseToken(token, self.id)
        case .notLeader: return .releaseToken(token, self.id)
        default: return nil
        }
    }

    // MARK: Parts

    mutating func nextSubrequests(_ catalog: Catalog, now: Instant) -> [RequestCoordinator
        .Subrequest]
    {
        while true {
            let phase = self.phase
            let work = self.subrequestsForPhase(catalog, now: now)
            if !work.isEmpty || self.phase == phase { return work }
        }
    }

    private mutating func subrequestsForPhase(_ catalog: Catalog, now: Instant)
        -> [RequestCoordinator.Subrequest]
    {
        guard self.phase != .over else { return [] }
        guard now < self.finalDeadline else {
            // Recovery on the partitions takes over from here.
            if self.phase == .cancelling {
                self.finishCancelling(canRetry: false)
            } else {
                self.finish(with: .failure(.internalServer))
            }
            return []
        }
        let deadline = min(now + NodeLimits.forwardTimeout, self.finalDeadline)
        if self.phase == .checkingToken {
            return self.makeIdempotencyClaimRequests(catalog, now: now)
        }
        var work: [RequestCoordinator.Subrequest] = []
        for index in self.parts.indices where self.parts[index].progress == .unsent {
            if self.phase == .preparing, self.isRepartitioning(part: index, in: catalog) {
                self.parts[index].progress = .rejected
                self.rejection = self.rejection ?? .moved
                self.advancePhase()
                // The remaining parts belong to the next phase.
                if self.phase != .preparing { break }
                continue
            }
            let timedOut = self.phase == .preparing && self.hasTimedOut(part: index, now: now)
            // Intents must be committed or rolled back even in a table that is being deleted.
            let isWanted =
                self.phase != .preparing
                || catalog.isTableServing(self.parts[index].table)
                    && catalog.isTableServing(self.parts[0].table)
            guard !timedOut, isWanted,
                let partition = catalog.map.partition(self.parts[index].partition)
            else {
                self.abandonParticipant(index, timedOut: timedOut)
                continue
            }
            work.append(
                .init(
                    index,
                    partition,
                    .transaction(self.transactionStep(forPart: index)),
                    until: deadline
                )
            )
        }
        return work
    }

    /// Returns whether a part's partition was replaced or is draining.
    ///
    /// A draining partition rejects new intents and waits for existing ones to resolve. Waiting for
    /// it while holding other intents could deadlock.
    private func isRepartitioning(part index: Int, in catalog: Catalog) -> Bool {
        let id = self.parts[index].partition
        return catalog.isReplacedByChildren(id, in: self.parts[index].table)
            || !self.isOnePhase && catalog.lineage.isDraining(id)
    }

    /// Whether a part is no longer worth waiting for.
    private mutating func hasTimedOut(part index: Int, now: Instant) -> Bool {
        precondition(self.phase == .preparing, "a part times out only before the decision")
        let since = self.preparingSince ?? now
        self.preparingSince = since
        guard now < self.deadline else { return true }
        // A part that has a result but is unsent is blocked by another transaction.
        guard self.results[self.parts[index].positions[0]] != nil else { return false }
        let isHopeless = self.parts.contains { $0.progress == .rejected || $0.progress == .unknown }
        return isHopeless || now >= since + NodeLimits.conflictTimeout
    }

    private mutating func makeIdempotencyClaimRequests(_ catalog: Catalog, now: Instant)
        -> [RequestCoordinator
        .Subrequest]
    {
        precondition(self.isTokenElsewhere, "only a token outside the home partition is claimed")
        let deadline = self.startedAt + NodeLimits.tokenTimeout
        guard self.tokenProgress == .unsent else { return [] }
        if let id = self.tokenPartition, catalog.isReplacedByChildren(id, in: self.parts[0].table) {
            self.finish(with: .notLeader(hint: nil))
            return []
        }
        guard now < deadline, let token = self.token,
            let partition = self.tokenPartition.flatMap({ catalog.map.partition($0) })
        else {
            // An unavailable token partition must not block writes to other partitions.
            self.phase = .preparing
            return []
        }
        let claim = PartitionRequest.transaction(.claimToken(token, self.id))
        return [.init(self.parts.count, partition, claim, until: deadline)]
    }

    private func transactionStep(forPart index: Int) -> TransactionStepRequest {
        switch self.phase {
        case .preparing:
            .prepare(
                PrepareRequest(
                    OriginTransactionInfo(self.id, writes: self.writeCount),
                    home: self.home,
                    token: index == 0 ? self.token : nil,
                    isOnePhase: self.isOnePhase,
                    table: self.parts[index].table,
                    actions: self.parts[index].positions.map { self.actions[$0] },
                    isCounted: self.request.returnConsumedCapacity != .none
                )
            )
        case .deciding:
            .commit(
                self.id,
                writes: self.changeCount,
                TransactionCommitInfo(
                    others: self.parts.dropFirst().map(\.partition),
                    token: self.token,
                    readUnits: self.results.map { $0?.readUnits ?? 0 }
                )
            )
        case .committing:
            .commit(
                self.id,
                writes: self.repeated == nil ? self.changeCount : nil,
                nil,
                decidedAt: self.decidedAt ?? self.repeated?.at.wall
            )
        case .cancelling: .cancel(self.id)
        case .checkingToken, .over: preconditionFailure("no partition has work to do")
        }
    }

    /// The number of changed items in global tables.
    ///
    /// It is 0 if the tables have different regions, because a region could not know how many items
    /// to expect.
    private var changeCount: UInt8 {
        self.hasSameRegions ? UInt8(self.results.count { $0?.isChange == true }) : 0
    }

    /// An upper bound on `changeCount` that is known before the prepare phase.
    private var writeCount: UInt8 {
        guard self.hasSameRegions else { return 0 }
        return UInt8(
            self.request.actions.count {
                if case .check = $0.action { false } else { true }
            }
        )
    }

    mutating func markSent(part: Int) {
        if part == self.parts.count {
            precondition(self.phase == .checkingToken, "a token is claimed before the prepares")
            precondition(self.tokenProgress == .unsent, "a token has one claim in flight")
            self.tokenProgress = .sent
        } else {
            precondition(self.parts[part].progress == .unsent, "a part is with one leader")
            self.parts[part].progress = .sent
        }
    }

    /// Ends a part that has timed out or whose table is gone.
    private mutating func abandonParticipant(_ index: Int, timedOut: Bool) {
        precondition(self.parts[index].progress == .unsent, "a part in flight is not abandoned")
        // A deleted table has nothing left to commit or roll back.
        let isGone = self.phase == .committing || self.phase == .cancelling
        self.parts[index].progress = isGone ? .done : .rejected
        // Other partitions may have learned the decision before the home table was deleted.
        if !isGone, self.mayBeDecided { self.rejection = .error(.internalServer) }
        // The table's stream outlives the table and may never show this write.
        if self.phase == .committing, self.repeated == nil {
            self.rejection = .error(.internalServer)
        }
        // Keep an earlier rejection of the whole request, which is more informative.
        if !isGone, self.rejection == nil {
            self.rejection =
                (timedOut ? self.timeoutError(forPart: index) : .requestedResourceNotFound)
                .map { .error($0) }
        }
        self.advancePhase()
    }

    /// Returns the error for a timed-out part, or nil if its cancellation reasons explain the
    /// failure.
    private func timeoutError(forPart index: Int) -> ServiceError? {
        let results = self.parts[index].positions.map { self.results[$0] }
        if results.contains(where: { $0?.holder?.isSameRequest(as: self.id) == true }) {
            return .transactionInProgress
        }
        guard results[0] == nil else { return nil }
        return self.followsAnother ? .transactionInProgress : .internalServer
    }

    // MARK: Partition results

    /// Records a part's result, and returns whether there is more to send now.
    mutating func handleResult(
        _ result: PartitionRequestResult,
        ofPart part: Int,
        _ bug: InjectedBug?
    ) -> Bool {
        if part == self.parts.count { return self.handleIdempotencyClaimResult(result) }
        precondition(self.parts[part].progress == .sent, "a response follows its request")
        switch self.phase {
        case .preparing: self.handlePrepareResult(result, of: part)
        case .deciding: self.handleDecisionResult(result, of: part, bug)
        case .committing, .cancelling: self.handlePhaseTwoResult(result, of: part)
        case .checkingToken, .over: preconditionFailure("nothing was sent")
        }
        let phase = self.phase
        self.advancePhase()
        // A restart behind another request waits for the next tick.
        return self.phase != phase && self.phase != .over && self.phase != .preparing
    }

    private mutating func handleIdempotencyClaimResult(_ result: PartitionRequestResult) -> Bool {
        precondition(self.tokenProgress == .sent, "only a claim in flight has a result")
        guard self.phase == .checkingToken else { return false }
        if case .notLeader = result {
            self.tokenProgress = .unsent
            return false
        }
        if case .transaction(.token(let known)) = result, known != self.token?.fingerprint {
            self.finish(with: .failure(.tokenMismatch))
            return false
        }
        self.phase = .preparing
        return true
    }

    private mutating func handlePrepareResult(_ result: PartitionRequestResult, of part: Int) {
        var progress = ParticipantState.rejected
        switch result {
        case .transaction(.prepared(let results)):
            self.recordResults(results, of: part)
            progress = self.isOnePhase ? .done : .prepared
        case .transaction(.rejected(let results)):
            self.recordResults(results, of: part)
            if results.allSatisfy({ $0.canSucceed || $0.holder.map(self.shouldWait) ?? false }) {
                progress = .unsent
            }
        case .throttled(let throttle):
            self.throttles.recordThrottle(throttle, at: self.parts[part].positions)
        case .transaction(.tooLarge):
            self.isOnePhase = false
            progress = .unsent
        case .transaction(.tokenUsed(let record, let isRunning)):
            self.handleReusedIdempotencyToken(record, isRunning: isRunning, part: part)
            return
        case .transaction(.token): self.rejection = .error(.tokenMismatch)
        case .notLeader: progress = .unsent
        case .unknown:
            progress = .unknown
            self.rejection = .error(.internalServer)
        default: self.rejection = .error(.internalServer)
        }
        self.parts[part].progress = progress
    }

    /// Applies wait-die: an older transaction waits, and a younger one is cancelled.
    ///
    /// Duplicates of one request also wait, because the home partition lets only one proceed.
    private func shouldWait(for holder: TransactionID) -> Bool {
        self.id < holder || self.id.isSameRequest(as: holder)
    }

    private mutating func recordResults(_ results: [TransactionActionResult], of part: Int) {
        for (position, response) in zip(self.parts[part].positions, results) {
            self.results[position] = response
        }
    }

    /// Handles the home partition's report that the token is already in use.
    private mutating func handleReusedIdempotencyToken(
        _ record: IdempotencyTokenRecord,
        isRunning: Bool,
        part: Int
    ) {
        self.parts[part].progress = .rejected
        if record.fingerprint != self.token?.fingerprint {
            self.rejection = .error(.tokenMismatch)
        } else if isRunning {
            self.rejection = .running
        } else {
            self.rejection = .repeated(record)
        }
    }

    private mutating func handleDecisionResult(
        _ result: PartitionRequestResult,
        of part: Int,
        _ bug: InjectedBug?
    ) {
        precondition(part == 0, "only the home partition decides")
        switch result {
        case .transaction(.committed(let timestamps, let decidedAt)):
            self.decidedAt = decidedAt
            self.recordTimestamps(timestamps, of: part)
            self.parts[part].progress = .done
            if bug == .successBeforeCommits { self.finish(with: self.makeSuccessResponse()) }
        case .transaction(.cancelled):
            self.parts[part].progress = .rejected
            self.rejection = .error(.internalServer)
        case .notLeader: self.parts[part].progress = .unsent
        default:
            self.mayBeDecided = bug != .decidedYetRefused
            self.parts[part].progress = .unsent
        }
    }

    private mutating func handlePhaseTwoResult(_ result: PartitionRequestResult, of part: Int) {
        switch result {
        case .transaction(.committed(let timestamps, _)):
            self.recordTimestamps(timestamps, of: part)
            self.parts[part].progress = .done
        case .transaction(.cancelled):
            // The home partition's table was deleted after the decision, which is lost with it.
            if self.phase == .committing { self.rejection = .error(.internalServer) }
            self.parts[part].progress = .done
        default: self.parts[part].progress = .unsent
        }
    }

    private mutating func recordTimestamps(_ timestamps: [HybridTimestamp?], of part: Int) {
        // A part that was partly committed earlier returns only the remaining timestamps.
        guard timestamps.count == self.parts[part].positions.count else { return }
        for (position, timestamp) in zip(self.parts[part].positions, timestamps) {
            guard let note = self.results[position]?.versionInfo else { continue }
            self.results[position]?.versionInfo = ItemVersionInfo(
                timestamp: timestamp,
                write: note.write,
                previousTimestamp: note.previousTimestamp,
                previousWrite: note.previousWrite
            )
        }
    }

    // MARK: Phases

    /// Enters the next phase once all parts of the current one have finished.
    private mutating func advancePhase() {
        guard self.phase != .over, !self.parts.contains(where: \.progress.isOpen) else { return }
        switch self.phase {
        case .preparing:
            if self.parts.allSatisfy({ $0.progress == .prepared }) {
                precondition(!self.isOnePhase, "a one-phase transaction logs no separate decision")
                precondition(
                    self.rejection == nil && self.throttles.isEmpty,
                    "a rejected or throttled attempt never commits"
                )
                self.beginPhase(.deciding) { $0 == 0 }
            } else if self.parts.allSatisfy({ $0.progress == .done }) {
                self.finish(with: self.makeSuccessResponse())
            } else {
                self.beginCancelling()
            }
        case .deciding:
            if self.parts[0].progress == .done {
                self.beginPhase(.committing) { $0 > 0 }
            } else {
                self.beginCancelling()
            }
        case .committing:
            if case .error(let error) = self.rejection {
                self.finish(with: .failure(error))
            } else {
                self.finish(with: self.makeSuccessResponse())
            }
        case .cancelling: self.finishCancelling(canRetry: true)
        case .checkingToken, .over: preconditionFailure("no partition was asked")
        }
    }

    private mutating func beginPhase(_ phase: Phase, _ isConcerned: (Int) -> Bool) {
        precondition(self.response == nil, "no phase follows the response")
        precondition(
            phase != .committing || self.phase == .deciding || self.repeated != nil,
            "a commit follows a recorded decision"
        )
        self.phase = phase
        for index in self.parts.indices where isConcerned(index) {
            self.parts[index].progress = .unsent
        }
        self.advancePhase()
    }

    private mutating func beginCancelling() {
        precondition(self.phase == .preparing || self.phase == .deciding, "a commit is final")
        let parts = self.parts
        // A one-phase transaction places no intents.
        let mayHaveIntents = !self.isOnePhase
        self.beginPhase(.cancelling) {
            parts[$0].progress == .prepared || mayHaveIntents && parts[$0].progress == .unknown
        }
    }

    /// Retries or finishes after all responding partitions have rolled back their intents.
    private mutating func finishCancelling(canRetry: Bool) {
        precondition(self.phase == .cancelling, "only a cancelled attempt is retried or rejected")
        switch self.rejection {
        case .running where canRetry:
            precondition(!self.mayBeDecided, "an attempt that may have committed is not repeated")
            // Use a new ID, so that messages still in flight affect only the previous attempt.
            self.id = self.id.next
            self.followsAnother = true
            self.preparingSince = nil
            self.rejection = nil
            self.results = self.results.map { _ in nil }
            self.throttles = ThrottledTransactionActions()
            self.phase = .preparing
            for index in self.parts.indices { self.parts[index].progress = .unsent }
        case .repeated(let record) where canRetry && self.repeated == nil:
            // The earlier transaction may not have finished committing on all partitions.
            self.repeated = record
            self.id = record.transaction
            self.beginPhase(.committing) { _ in true }
        case .running, .repeated: self.finish(with: .failure(.transactionInProgress))
        case .moved: self.finish(with: canRetry ? .notLeader(hint: nil) : .failure(.internalServer))
        case .error(let error): self.finish(with: .failure(error))
        case nil: self.finish(with: .failure(self.cancellation))
        }
    }

    private mutating func finish(with response: OperationOutcome) {
        precondition(self.response == nil, "a transaction has one response")
        self.phase = .over
        self.response = response
    }

    private var cancellation: ServiceError {
        let results = self.results.map { $0 ?? TransactionActionResult() }
        if let all = results.first(where: \.rejectsRequest) {
            return .validation(all.reason.message ?? "")
        }
        return self.throttles.makeCancellationError(merging: results.map(\.reason))
    }

    /// The consumed capacity.
    ///
    /// A cancellation is charged unless it was throttled. An idempotent retry is charged as a read.
    var charges: [CapacityCharge] {
        switch self.response {
        case .success: break
        case .failure(let error)
        where error.kind == .transactionCancelled && self.throttles.isEmpty: break
        default: return []
        }
        return self.parts.flatMap { part in
            part.positions.map { position in
                CapacityCharge(
                    self.repeated == nil ? .write : .read,
                    halfUnits: self.repeated?.idempotentRetryCost(ofAction: position)
                        ?? (self.results[position] ?? TransactionActionResult()).halfUnits,
                    to: part.table,
                    in: part.partition,
                    at: self.keys[position]
                )
            }
        }
    }

    private func makeSuccessResponse() -> OperationOutcome {
        let response = TransactWriteItemsResponse(
            self.request,
            self.results.map { $0 ?? TransactionActionResult() },
            repeated: self.repeated
        )
        return .success(.transactWriteItems(response), nil)
    }
}
