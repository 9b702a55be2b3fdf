import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import RaftGroups
import Throttling

/// A TransactWriteItems under way.
///
/// ```
/// checkingToken ─▶ preparing ─▶ deciding ─▶ committing ─▶ over
///                    ▲ └───────────┴─▶ cancelling ─▶ over
///                    └── behind another ──┘  └─▶ committing, of what it repeats
/// ```
///
/// Every partition judges its actions and marks their keys. If all could, the home partition, that
/// of the first key, puts the decision on record; from there on the transaction happens, whatever
/// becomes of this node. The client hears of success when every partition has carried out its part,
/// so that nobody reads the past afterwards. What one partition has whole is one log entry there.
///
/// A share is with one leader at a time, and never sent again when its answer is lost: one that
/// comes late finds the transaction cancelled at home.
struct TransactWriteCoordinator {
    enum Phase: Equatable {
        case checkingToken, preparing, deciding, committing, cancelling, over
    }

    /// What is known of a part in this phase.
    private enum Progress: Equatable {
        case unsent, sent
        /// The partition has marked its keys.
        case marked
        /// It has not, and will not.
        case refused
        /// It may have, or may do so later.
        case unknown
        case done

        var isOpen: Bool { self == .unsent || self == .sent }
    }

    private struct Part {
        let partition: PartitionID
        let table: TableID
        let positions: [Int]
        var progress = Progress.unsent
    }

    /// Why the transaction does not happen.
    private enum Refusal {
        case error(ServiceError)
        /// Another request with the same token is under way.
        case running
        /// This one repeats what was done.
        case repeated(TokenRecord)
        /// One of its partitions is split or merged: it begins anew with the heirs.
        case moved
    }

    let origin: Origin
    let request: TransactWriteItemsRequest
    private let actions: [ActionPlan]
    private let keys: [ItemKey]
    let token: TokenUse?
    /// Where uses of the token are found.
    let tokenPartition: PartitionID?
    /// Other regions have all or none of what it writes, as they have the same tables.
    private let isShared: Bool
    private let begin: Instant
    /// Since when partitions have been asked, this time.
    private var preparingSince: Instant?
    /// Until then shares look for leaders.
    let deadline: Instant
    /// Until then the coordinator may decide.
    private let end: Instant
    private(set) var id: TransactionID
    private(set) var phase: Phase
    private var parts: [Part]
    private var isWhole: Bool
    private var tokenProgress = Progress.unsent
    /// By position.
    private var answers: [ActionAnswer?]
    private var refusal: Refusal?
    private var throttles = ThrottledActions()
    /// It began anew behind a request with the same token.
    private var followsAnother = false
    /// The decision was sent and not answered: it may stand.
    private var mayBeDecided = false
    private var decidedAt: WallTime?
    /// What the request repeats.
    private(set) var repeated: TokenRecord?
    private(set) var answer: Answer?

    init(
        _ request: TransactWriteItemsRequest,
        _ actions: [ActionPlan],
        _ plan: TransactionPlan,
        _ origin: Origin,
        token: TokenUse?,
        tokenPartition: PartitionID?,
        time: UInt64,
        chance: UInt64,
        now: Instant,
        deadline: Instant
    ) {
        self.origin = origin
        self.begin = now
        self.request = request
        self.actions = actions
        self.keys = plan.keys
        self.token = token
        self.deadline = deadline
        self.end = deadline + NodeLimits.forwardPatience
        self.id = TransactionID(time: time, kind: token?.kind ?? chance, chance: chance)
        self.parts = plan.parts.map {
            Part(partition: $0.partition, table: $0.table, positions: $0.positions)
        }
        self.isWhole = plan.parts.count == 1
        self.answers = request.actions.map { _ in nil }
        self.tokenPartition = tokenPartition
        self.isShared = plan.isShared
        self.phase = .preparing
        // The home partition looks by itself.
        if self.isTokenElsewhere { self.phase = .checkingToken }
    }

    private var isTokenElsewhere: Bool { self.token != nil && self.tokenPartition != self.home }

    private var home: PartitionID { self.parts[0].partition }

    var isStalled: Bool {
        self.phase == .checkingToken
            ? self.tokenProgress == .unsent : self.parts.contains { $0.progress == .unsent }
    }

    /// What the token's partition is to hear at the end.
    var lastWord: TransactionWork? {
        guard let token = self.token else { return nil }
        switch self.answer {
        case .success where self.isTokenElsewhere: return .noteToken(token, self.id)
        // Of an internal error nobody knows what comes after it.
        case .failure(let error) where error.kind != .internalServer:
            return .releaseToken(token, self.id)
        case .notLeader: return .releaseToken(token, self.id)
        default: return nil
        }
    }

    // MARK: Parts

    mutating func next(_ catalog: Catalog, now: Instant) -> [Coordinator.Work] {
        while true {
            let phase = self.phase
            let work = self.work(catalog, now: now)
            if !work.isEmpty || self.phase == phase { return work }
        }
    }

    private mutating func work(_ catalog: Catalog, now: Instant) -> [Coordinator.Work] {
        guard self.phase != .over else { return [] }
        guard now < self.end else {
            // From here on the partitions find out among themselves.
            if self.phase == .cancelling {
                self.endCancelled(mayGoOn: false)
            } else {
                self.finish(.failure(.internalServer))
            }
            return []
        }
        let deadline = min(now + NodeLimits.forwardPatience, self.end)
        if self.phase == .checkingToken { return self.tokenWork(catalog, now) }
        var work: [Coordinator.Work] = []
        for place in self.parts.indices where self.parts[place].progress == .unsent {
            if self.phase == .preparing, self.hasMoved(place, catalog) {
                self.parts[place].progress = .refused
                self.refusal = self.refusal ?? .moved
                self.moveOn()
                // What follows belongs to the next phase.
                if self.phase != .preparing { break }
                continue
            }
            let isLate = self.phase == .preparing && self.isLate(place, now)
            // What is marked has to be written or lifted, also in a table that is going.
            let isWanted =
                self.phase != .preparing || catalog.serves(self.parts[place].table)
            guard !isLate, isWanted,
                let partition = catalog.map.partition(self.parts[place].partition)
            else {
                self.close(place, isLate: isLate)
                continue
            }
            work.append(
                .init(place, partition, .transaction(self.work(of: place)), until: deadline)
            )
        }
        return work
    }

    /// A partition that is to close marks no more keys, and waits for those that it has to be
    /// lifted: who waited for it while holding others could wait for ever.
    private func hasMoved(_ place: Int, _ catalog: Catalog) -> Bool {
        let id = self.parts[place].partition
        return catalog.isSucceeded(id, in: self.parts[place].table)
            || !self.isWhole && catalog.lineage.isDraining(id)
    }

    /// Whether a part is no longer worth waiting for.
    private mutating func isLate(_ place: Int, _ now: Instant) -> Bool {
        let since = self.preparingSince ?? now
        self.preparingSince = since
        guard now < self.deadline else { return true }
        // Another transaction holds what it wants.
        guard self.answers[self.parts[place].positions[0]] != nil else { return false }
        let isHopeless = self.parts.contains { $0.progress == .refused || $0.progress == .unknown }
        return isHopeless || now >= since + NodeLimits.conflictPatience
    }

    private mutating func tokenWork(_ catalog: Catalog, _ now: Instant) -> [Coordinator.Work] {
        let deadline = self.begin + NodeLimits.tokenPatience
        guard self.tokenProgress == .unsent else { return [] }
        if let id = self.tokenPartition, catalog.isSucceeded(id, in: self.parts[0].table) {
            self.finish(.notLeader(hint: nil))
            return []
        }
        guard now < deadline, let token = self.token,
            let partition = self.tokenPartition.flatMap({ catalog.map.partition($0) })
        else {
            // A partition that does not answer keeps nobody from writing elsewhere.
            self.phase = .preparing
            return []
        }
        let claim = PartitionWork.transaction(.claimToken(token, self.id))
        return [.init(self.parts.count, partition, claim, until: deadline)]
    }

    private func work(of place: Int) -> TransactionWork {
        switch self.phase {
        case .preparing:
            .prepare(
                PrepareWork(
                    TransactionTag(self.id, writes: self.writeCount),
                    home: self.home,
                    token: place == 0 ? self.token : nil,
                    isWhole: self.isWhole,
                    table: self.parts[place].table,
                    actions: self.parts[place].positions.map { self.actions[$0] },
                    isCounted: self.request.returnConsumedCapacity != .none
                )
            )
        case .deciding:
            .commit(
                self.id,
                writes: self.changeCount,
                CommitNote(
                    others: self.parts.dropFirst().map(\.partition),
                    token: self.token,
                    readUnits: self.answers.map { $0?.readUnits ?? 0 }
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

    /// Items that change, of tables that other regions have, too; 0 where some regions have one of
    /// the tables and not another, so that none can tell what it has to wait for.
    private var changeCount: UInt8 {
        self.isShared ? UInt8(self.answers.count { $0?.isChange == true }) : 0
    }

    /// What is known of that before anybody has looked.
    private var writeCount: UInt8 {
        guard self.isShared else { return 0 }
        return UInt8(
            self.request.actions.count {
                if case .check = $0.action { false } else { true }
            }
        )
    }

    mutating func sent(_ part: Int) {
        if part == self.parts.count {
            self.tokenProgress = .sent
        } else {
            precondition(self.parts[part].progress == .unsent, "a part is with one leader")
            self.parts[part].progress = .sent
        }
    }

    /// A part for which there is nobody.
    private mutating func close(_ place: Int, isLate: Bool) {
        // What was decided has nothing to change in a table that is gone.
        let isGone = self.phase == .committing || self.phase == .cancelling
        self.parts[place].progress = isGone ? .done : .refused
        // Others may have heard of the decision before the home partition's table went.
        if !isGone, self.mayBeDecided { self.refusal = .error(.internalServer) }
        // Its table's stream outlives the table, and may never tell of this write.
        if self.phase == .committing, self.repeated == nil {
            self.refusal = .error(.internalServer)
        }
        // What another partition said of the request as a whole tells more.
        if !isGone, self.refusal == nil {
            self.refusal = (isLate ? self.lateness(of: place) : .requestedResourceNotFound)
                .map { .error($0) }
        }
        self.moveOn()
    }

    /// Why nothing more is known of a part; nil when what its partition said is the reason.
    private func lateness(of place: Int) -> ServiceError? {
        let answers = self.parts[place].positions.map { self.answers[$0] }
        if answers.contains(where: { $0?.holder?.isTwin(of: self.id) == true }) {
            return .transactionInProgress
        }
        guard answers[0] == nil else { return nil }
        return self.followsAnother ? .transactionInProgress : .internalServer
    }

    // MARK: Answers of partitions

    /// - Returns: whether there is more to be sent.
    mutating func take(_ result: WorkResult, of part: Int, _ bug: Bug?) -> Bool {
        if part == self.parts.count { return self.takeToken(result) }
        precondition(self.parts[part].progress == .sent, "an answer that nobody waits for")
        switch self.phase {
        case .preparing: self.takePrepared(result, part)
        case .deciding: self.takeDecision(result, part, bug)
        case .committing, .cancelling: self.takeFinished(result, part)
        case .checkingToken, .over: preconditionFailure("nothing was sent")
        }
        let phase = self.phase
        self.moveOn()
        // What begins anew behind another request does so with the next tick.
        return self.phase != phase && self.phase != .over && self.phase != .preparing
    }

    private mutating func takeToken(_ result: WorkResult) -> Bool {
        guard self.phase == .checkingToken else { return false }
        if case .notLeader = result {
            self.tokenProgress = .unsent
            return false
        }
        if case .transaction(.token(let known)) = result, known != self.token?.fingerprint {
            self.finish(.failure(.tokenMismatch))
            return false
        }
        self.phase = .preparing
        return true
    }

    private mutating func takePrepared(_ result: WorkResult, _ part: Int) {
        var progress = Progress.refused
        switch result {
        case .transaction(.prepared(let answers)):
            self.note(answers, of: part)
            progress = self.isWhole ? .done : .marked
        case .transaction(.refused(let answers)):
            self.note(answers, of: part)
            if answers.allSatisfy({ $0.isPossible || $0.holder.map(self.waits) ?? false }) {
                progress = .unsent
            }
        case .throttled(let throttle):
            self.throttles.add(throttle, of: self.parts[part].positions)
        case .transaction(.tooLarge):
            self.isWhole = false
            progress = .unsent
        case .transaction(.tokenUsed(let record, let isRunning)):
            self.takeUsed(record, isRunning: isRunning, part)
            return
        case .transaction(.token): self.refusal = .error(.tokenMismatch)
        case .notLeader: progress = .unsent
        case .unknown:
            progress = .unknown
            self.refusal = .error(.internalServer)
        default: self.refusal = .error(.internalServer)
        }
        self.parts[part].progress = progress
    }

    /// The older of two transactions waits for the younger, which gives way; and of the same
    /// request, made twice, the home partition lets only one go on.
    private func waits(for holder: TransactionID) -> Bool {
        self.id < holder || self.id.isTwin(of: holder)
    }

    private mutating func note(_ answers: [ActionAnswer], of part: Int) {
        for (position, answer) in zip(self.parts[part].positions, answers) {
            self.answers[position] = answer
        }
    }

    /// The home partition knows the token.
    private mutating func takeUsed(_ record: TokenRecord, isRunning: Bool, _ part: Int) {
        self.parts[part].progress = .refused
        if record.fingerprint != self.token?.fingerprint {
            self.refusal = .error(.tokenMismatch)
        } else if isRunning {
            self.refusal = .running
        } else {
            self.refusal = .repeated(record)
        }
    }

    private mutating func takeDecision(_ result: WorkResult, _ part: Int, _ bug: Bug?) {
        switch result {
        case .transaction(.committed(let stamps, let decidedAt)):
            self.decidedAt = decidedAt
            self.note(stamps, of: part)
            self.parts[part].progress = .done
            if bug == .successBeforeCommits { self.finish(self.success()) }
        case .transaction(.cancelled):
            self.parts[part].progress = .refused
            self.refusal = .error(.internalServer)
        case .notLeader: self.parts[part].progress = .unsent
        default:
            self.mayBeDecided = bug != .decidedYetRefused
            self.parts[part].progress = .unsent
        }
    }

    private mutating func takeFinished(_ result: WorkResult, _ part: Int) {
        switch result {
        case .transaction(.committed(let stamps, _)):
            self.note(stamps, of: part)
            self.parts[part].progress = .done
        case .transaction(.cancelled):
            // The home partition's table was deleted after the decision, which is lost with it.
            if self.phase == .committing { self.refusal = .error(.internalServer) }
            self.parts[part].progress = .done
        default: self.parts[part].progress = .unsent
        }
    }

    private mutating func note(_ stamps: [Stamp?], of part: Int) {
        // Of what was carried out before the rest is told.
        guard stamps.count == self.parts[part].positions.count else { return }
        for (position, stamp) in zip(self.parts[part].positions, stamps) {
            guard let note = self.answers[position]?.note else { continue }
            self.answers[position]?.note = VersionNote(
                stamp: stamp,
                write: note.write,
                previousStamp: note.previousStamp,
                previousWrite: note.previousWrite
            )
        }
    }

    // MARK: Phases

    /// Goes on once nothing of this phase is open.
    private mutating func moveOn() {
        guard self.phase != .over, !self.parts.contains(where: \.progress.isOpen) else { return }
        switch self.phase {
        case .preparing:
            if self.parts.allSatisfy({ $0.progress == .marked }) {
                self.begin(.deciding) { $0 == 0 }
            } else if self.parts.allSatisfy({ $0.progress == .done }) {
                self.finish(self.success())
            } else {
                self.beginCancelling()
            }
        case .deciding:
            if self.parts[0].progress == .done {
                self.begin(.committing) { $0 > 0 }
            } else {
                self.beginCancelling()
            }
        case .committing:
            if case .error(let error) = self.refusal {
                self.finish(.failure(error))
            } else {
                self.finish(self.success())
            }
        case .cancelling: self.endCancelled(mayGoOn: true)
        case .checkingToken, .over: preconditionFailure("no partition was asked")
        }
    }

    private mutating func begin(_ phase: Phase, _ isConcerned: (Int) -> Bool) {
        self.phase = phase
        for place in self.parts.indices where isConcerned(place) {
            self.parts[place].progress = .unsent
        }
        self.moveOn()
    }

    private mutating func beginCancelling() {
        let parts = self.parts
        // What is whole in one partition has marked nothing.
        let mayHaveMarks = !self.isWhole
        self.begin(.cancelling) {
            parts[$0].progress == .marked || mayHaveMarks && parts[$0].progress == .unknown
        }
    }

    /// No partition has marks of the transaction, as far as they answered.
    private mutating func endCancelled(mayGoOn: Bool) {
        switch self.refusal {
        case .running where mayGoOn:
            // A new transaction: what is still on its way concerns the former one.
            self.id = self.id.next
            self.followsAnother = true
            self.preparingSince = nil
            self.refusal = nil
            self.answers = self.answers.map { _ in nil }
            self.throttles = ThrottledActions()
            self.phase = .preparing
            for place in self.parts.indices { self.parts[place].progress = .unsent }
        case .repeated(let record) where mayGoOn && self.repeated == nil:
            // Its partitions may not have heard of the decision, or have a part of it left to do.
            self.repeated = record
            self.id = record.transaction
            self.begin(.committing) { _ in true }
        case .running, .repeated: self.finish(.failure(.transactionInProgress))
        case .moved: self.finish(mayGoOn ? .notLeader(hint: nil) : .failure(.internalServer))
        case .error(let error): self.finish(.failure(error))
        case nil: self.finish(.failure(self.cancellation))
        }
    }

    private mutating func finish(_ answer: Answer) {
        self.phase = .over
        self.answer = answer
    }

    private var cancellation: ServiceError {
        let answers = self.answers.map { $0 ?? ActionAnswer() }
        if let all = answers.first(where: \.refusesAll) {
            return .validation(all.reason.message ?? "")
        }
        return self.throttles.cancellation(beside: answers.map(\.reason))
    }

    /// What it took: a cancellation costs too, unless by a throttle; a repetition is a read.
    var bill: [Charge] {
        switch self.answer {
        case .success: break
        case .failure(let error)
        where error.kind == .transactionCancelled && self.throttles.isEmpty: break
        default: return []
        }
        return self.parts.flatMap { part in
            part.positions.map { position in
                Charge(
                    self.repeated == nil ? .write : .read,
                    halfUnits: self.repeated?.readHalfUnits(of: position)
                        ?? (self.answers[position] ?? ActionAnswer()).halfUnits,
                    to: part.table,
                    in: part.partition,
                    at: self.keys[position]
                )
            }
        }
    }

    private func success() -> Answer {
        let response = TransactWriteItemsResponse(
            self.request,
            self.answers.map { $0 ?? ActionAnswer() },
            repeated: self.repeated
        )
        return .success(.transactWriteItems(response), nil)
    }
}
