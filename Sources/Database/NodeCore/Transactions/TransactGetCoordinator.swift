import Catalog
import DataModel
import DynamoAPI
import Expressions
import PartitionStore
import Placement
import Primitives
import Throttling

/// A TransactGetItems under way.
///
/// It marks nothing. Every partition is read twice: what shows the same version both times was
/// there in between, all at once. Where one partition has everything, one look is enough. What
/// others were changing meanwhile is looked at anew some times, since no SDK asks again by itself.
struct TransactGetCoordinator {
    private struct Part {
        let partition: PartitionID
        let table: TableID
        let positions: [Int]
        var state = PartState.stalled
    }

    let origin: Origin
    let request: TransactGetItemsRequest
    private let projections: [ProjectionExpression?]
    private let keys: [ItemKey]
    let deadline: Instant
    private var parts: [Part]
    private var isSecondLook = false
    private var attempt = 1
    private static let attemptsMax = 25
    /// Waiting writers try again with every tick: whoever looked only then would often meet them.
    private static let attemptsPerTick = 5
    /// Of the first look, by position.
    private var sights: [ItemSight?]
    /// Positions of what was in transition, or changed.
    private var conflicts: [Int] = []
    private var throttles = ThrottledActions()
    private(set) var answer: Answer?

    init(
        _ request: TransactGetItemsRequest,
        _ projections: [ProjectionExpression?],
        _ plan: TransactionPlan,
        _ origin: Origin,
        deadline: Instant
    ) {
        self.origin = origin
        self.request = request
        self.projections = projections
        self.keys = plan.keys
        self.deadline = deadline
        self.parts = plan.parts.map {
            Part(partition: $0.partition, table: $0.table, positions: $0.positions)
        }
        self.sights = plan.keys.map { _ in nil }
    }

    var isStalled: Bool { self.parts.contains { $0.state == .stalled } }

    mutating func next(_ catalog: Catalog, now: Instant) -> [Coordinator.Work] {
        guard self.answer == nil else { return [] }
        var work: [Coordinator.Work] = []
        for place in self.parts.indices where self.parts[place].state == .stalled {
            guard !catalog.isSucceeded(self.parts[place].partition, in: self.parts[place].table)
            else {
                self.answer = .notLeader(hint: nil)
                return []
            }
            guard let partition = catalog.map.partition(self.parts[place].partition) else {
                self.answer = .failure(.requestedResourceNotFound)
                return []
            }
            guard now < self.deadline else {
                self.answer = .failure(.internalServer)
                return []
            }
            let look = TransactionWork.look(
                keys: self.parts[place].positions.map { self.keys[$0].bytes },
                tellsItems: !self.isSecondLook
            )
            work.append(.init(place, partition, .transaction(look), until: self.deadline))
        }
        return work
    }

    mutating func sent(_ part: Int) { self.parts[part].state = .waiting }

    /// - Returns: whether the next look may begin at once.
    mutating func take(_ result: WorkResult, of part: Int, _ bug: Bug?) -> Bool {
        if case .transaction(.oversized) = result {
            self.answer = .failure(Self.oversized)
            return false
        }
        var sights: [ItemSight?] = []
        switch result {
        case .transaction(.sights(let found)): sights = found
        case .throttled(let throttle): self.throttles.add(throttle, of: self.parts[part].positions)
        default:
            // Nothing was changed by asking: somebody else may lead.
            self.parts[part].state = .stalled
            return false
        }
        self.parts[part].state = .done
        for (position, sight) in zip(self.parts[part].positions, sights) {
            let known = self.isSecondLook ? self.sights[position]?.version : sight?.version
            if sight == nil || sight?.version != known { self.conflicts.append(position) }
            if !self.isSecondLook { self.sights[position] = sight }
        }
        guard self.parts.allSatisfy({ $0.state == .done }) else { return false }
        guard self.conflicts.isEmpty, self.throttles.isEmpty else {
            guard self.attempt < Self.attemptsMax, self.throttles.isEmpty else {
                self.answer = .failure(self.cancellation)
                return false
            }
            self.beginAnew()
            return self.attempt % Self.attemptsPerTick != 0
        }
        guard !self.isSecondLook, self.parts.count > 1, bug != .readMixesMoments else {
            self.answer = self.success()
            return false
        }
        self.isSecondLook = true
        for place in self.parts.indices { self.parts[place].state = .stalled }
        return true
    }

    private mutating func beginAnew() {
        self.attempt += 1
        self.isSecondLook = false
        self.conflicts = []
        for place in self.parts.indices { self.parts[place].state = .stalled }
    }

    private static let oversized = ServiceError.validation("Payload in response is too large.")

    private var cancellation: ServiceError {
        var reasons = [CancellationReason](repeating: .none, count: self.keys.count)
        for position in self.conflicts { reasons[position] = .conflict }
        return self.throttles.cancellation(beside: reasons)
    }

    /// What it took, however often it had to look.
    var bill: [Charge] {
        guard case .success = self.answer else { return [] }
        return self.parts.flatMap { part in
            part.positions.map {
                Charge(
                    .read,
                    halfUnits: self.sights[$0]?.halfUnits ?? 0,
                    to: part.table,
                    in: part.partition,
                    at: self.keys[$0]
                )
            }
        }
    }

    private func success() -> Answer {
        let items = self.sights.map { $0?.image.map { Item(trusted: $0) } }
        let bytes = items.reduce(0) { $0 + ($1?.size ?? 0) }
        guard bytes <= NodeLimits.transactionBytes else { return .failure(Self.oversized) }
        let shown = zip(items, self.projections).map { item, projection in
            guard let projection, let item else { return item }
            let part = projection.apply(to: item)
            return part.isEmpty ? nil : part
        }
        var text = TextBudget(itemBytes: bytes)
        guard shown.allSatisfy({ text.takes($0) }) else { return .failure(Self.oversized) }
        var response = TransactGetItemsResponse(items: shown)
        if self.request.tellsVersions {
            response.notes = zip(self.sights, items).map { sight, item in
                guard case .stamped(let stamp) = sight?.version else { return VersionNote() }
                return VersionNote(stamp: stamp, write: item?.writeID)
            }
        }
        for get in self.request.gets
        where !response.consumed.contains(where: { $0.table == get.table }) {
            let own = self.request.gets.indices.filter { self.request.gets[$0].table == get.table }
            let halfUnits = own.reduce(0) { $0 + (self.sights[$1]?.halfUnits ?? 0) }
            guard
                var consumed = Capacity.consumed(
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
