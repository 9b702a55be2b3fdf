import Catalog
import DataModel
import DynamoAPI
import Expressions
import PartitionStore
import Placement
import Primitives
import Throttling

/// Executes a TransactGetItems without locks.
///
/// Every partition is read twice. If all versions match, the items formed a consistent snapshot
/// between the two reads. A single partition needs only one read. Conflicts are retried here a
/// limited number of times, because the SDKs do not retry them.
struct TransactGetCoordinator {
    private struct Participant {
        let partition: PartitionID
        let table: TableID
        let positions: [Int]
        var state = SubrequestState.stalled
    }

    let origin: OperationOrigin
    let request: TransactGetItemsRequest
    private let projections: [ProjectionExpression?]
    private let keys: [ItemKey]
    let deadline: Instant
    private var parts: [Participant]
    private var isSecondRead = false
    private var attempt = 1
    private static let attemptsMax = 25
    /// The attempts per tick; blocked writers also retry on ticks, so one attempt would often
    /// collide.
    private static let attemptsPerTick = 5
    /// The results of the first read, by position in the request.
    private var observations: [TransactionalItemRead?]
    /// The positions of items that had a write intent or changed between the reads.
    private var conflicts: [Int] = []
    private var throttles = ThrottledTransactionActions()
    private(set) var response: OperationOutcome?

    init(
        _ request: TransactGetItemsRequest,
        _ projections: [ProjectionExpression?],
        _ plan: TransactionPlan,
        _ origin: OperationOrigin,
        deadline: Instant
    ) {
        self.origin = origin
        self.request = request
        self.projections = projections
        self.keys = plan.keys
        self.deadline = deadline
        self.parts = plan.parts.map {
            Participant(partition: $0.partition, table: $0.table, positions: $0.positions)
        }
        self.observations = plan.keys.map { _ in nil }
    }

    var isStalled: Bool { self.parts.contains { $0.state == .stalled } }

    mutating func nextSubrequests(_ catalog: Catalog, now: Instant) -> [RequestCoordinator
        .Subrequest]
    {
        guard self.response == nil else { return [] }
        var work: [RequestCoordinator.Subrequest] = []
        for index in self.parts.indices where self.parts[index].state == .stalled {
            guard
                !catalog.isReplacedByChildren(
                    self.parts[index].partition,
                    in: self.parts[index].table
                )
            else {
                self.response = .notLeader(hint: nil)
                return []
            }
            guard let partition = catalog.map.partition(self.parts[index].partition),
                !catalog.awaitsRemoval(self.parts[index].table)
            else {
                self.response = .failure(.requestedResourceNotFound)
                return []
            }
            guard now < self.deadline else {
                self.response = .failure(.internalServer)
                return []
            }
            let read = TransactionStepRequest.read(
                keys: self.parts[index].positions.map { self.keys[$0].bytes },
                returnsItems: !self.isSecondRead
            )
            work.append(.init(index, partition, .transaction(read), until: self.deadline))
        }
        return work
    }

    mutating func markSent(part: Int) {
        precondition(self.parts[part].state == .stalled, "a part is with one replica at a time")
        self.parts[part].state = .waiting
    }

    /// Records a partition's result, and returns whether the next read may start at once.
    mutating func handleResult(
        _ result: PartitionRequestResult,
        ofPart part: Int,
        _ bug: InjectedBug?
    ) -> Bool {
        precondition(self.parts[part].state == .waiting, "only a part in flight has a result")
        if case .transaction(.oversized) = result {
            self.response = .failure(Self.oversized)
            return false
        }
        var observations: [TransactionalItemRead?] = []
        switch result {
        case .transaction(.observations(let found)): observations = found
        case .throttled(let throttle):
            self.throttles.recordThrottle(throttle, at: self.parts[part].positions)
        default:
            // Reads are safe to retry, possibly with another leader.
            self.parts[part].state = .stalled
            return false
        }
        self.parts[part].state = .done
        for (position, observation) in zip(self.parts[part].positions, observations) {
            let known =
                self.isSecondRead ? self.observations[position]?.version : observation?.version
            if observation == nil || observation?.version != known {
                self.conflicts.append(position)
            }
            if !self.isSecondRead { self.observations[position] = observation }
        }
        guard self.parts.allSatisfy({ $0.state == .done }) else { return false }
        guard self.conflicts.isEmpty, self.throttles.isEmpty else {
            guard self.attempt < Self.attemptsMax, self.throttles.isEmpty else {
                self.response = .failure(self.cancellation)
                return false
            }
            self.restartReads()
            return self.attempt % Self.attemptsPerTick != 0
        }
        guard !self.isSecondRead, self.parts.count > 1, bug != .readMixesMoments else {
            self.response = self.makeSuccessResponse()
            return false
        }
        self.isSecondRead = true
        for index in self.parts.indices { self.parts[index].state = .stalled }
        return true
    }

    private mutating func restartReads() {
        precondition(self.attempt < Self.attemptsMax, "a read stops at its attempt limit")
        precondition(self.throttles.isEmpty, "a throttled read is not retried")
        self.attempt += 1
        self.isSecondRead = false
        self.conflicts = []
        for index in self.parts.indices { self.parts[index].state = .stalled }
    }

    private static let oversized = ServiceError.validation("Payload in response is too large.")

    private var cancellation: ServiceError {
        var reasons = [CancellationReason](repeating: .none, count: self.keys.count)
        for position in self.conflicts { reasons[position] = .conflict }
        return self.throttles.makeCancellationError(merging: reasons)
    }

    /// The consumed capacity, which is charged once regardless of retries.
    var charges: [CapacityCharge] {
        guard case .success = self.response else { return [] }
        return self.parts.flatMap { part in
            part.positions.map {
                CapacityCharge(
                    .read,
                    halfUnits: self.observations[$0]?.halfUnits ?? 0,
                    to: part.table,
                    in: part.partition,
                    at: self.keys[$0]
                )
            }
        }
    }

    private func makeSuccessResponse() -> OperationOutcome {
        precondition(self.conflicts.isEmpty, "a read succeeds only without conflicts")
        let items = self.observations.map { $0?.image.map { Item(trusted: $0) } }
        let bytes = items.reduce(0) { $0 + ($1?.size ?? 0) }
        guard bytes <= NodeLimits.transactionBytes else { return .failure(Self.oversized) }
        let shown = zip(items, self.projections).map { item, projection in
            guard let projection, let item else { return item }
            let part = projection.apply(to: item)
            return part.isEmpty ? nil : part
        }
        var text = ResponseSizeBudget(
            itemBytes: bytes,
            textBytesMax: NodeLimits.transactionTextBytes
        )
        guard shown.allSatisfy({ text.reserveSpace(for: $0) }) else {
            return .failure(Self.oversized)
        }
        var response = TransactGetItemsResponse(items: shown)
        if self.request.reportsVersions {
            response.versions = zip(self.observations, items).map { observation, item in
                guard case .timestamped(let timestamp) = observation?.version else {
                    return ItemVersionInfo()
                }
                return ItemVersionInfo(timestamp: timestamp, write: item?.writeID)
            }
        }
        for get in self.request.gets
        where !response.consumed.contains(where: { $0.table == get.table }) {
            let own = self.request.gets.indices.filter { self.request.gets[$0].table == get.table }
            let halfUnits = own.reduce(0) { $0 + (self.observations[$1]?.halfUnits ?? 0) }
            guard
                var consumed = CapacityUnitCalculator.consumedCapacityIfRequested(
                    self.request.returnConsumedCapacity,
                    table: get.table,
                    halfUnits: halfUnits
                )
            else { break }
            consumed.kind = .read
            response.consumed.append(consumed)
        }
        return .success(.transactGetItems(response), nil)
    }
}

extension CancellationReason {
    /// Another transaction is about to change the item.
    static let conflict = CancellationReason(
        .transactionConflict,
        ServiceError.transactionConflict.message
    )
}
