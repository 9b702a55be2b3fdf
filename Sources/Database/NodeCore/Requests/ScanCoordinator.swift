import Catalog
import DataModel
import DynamoAPI
import Expressions
import Placement
import Primitives
import Throttling

/// Fills one page by reading partitions in key order.
///
/// It serves scans, and queries whose item collection spans partitions.
struct ScanCoordinator {
    /// The parameters of the page.
    struct Plan {
        var table: String
        var filter: ConditionExpression?
        var projection: ProjectionExpression?
        var countsOnly: Bool
        var limit: Int?
        var isConsistent: Bool
        var capacity: ReturnConsumedCapacity
        var fetchesItems = false
        var isBackward = false
        /// The key bounds of a query, or nil for a scan.
        var bounds: KeyBounds?
    }

    enum Progress {
        /// The next part can be requested.
        case open
        case waiting
        /// No leader was found; tried again on the next tick.
        case stalled
    }

    let origin: OperationOrigin
    var plan: Plan
    let target: QueryOrScanTarget
    /// The deadline for finding a leader.
    private(set) var deadline: Instant
    /// Storage key of the last item read.
    private(set) var after: [UInt8]?
    /// The approximate range left to read, or nil once the last partition is exhausted.
    private(set) var remaining: KeyRange?
    /// The part of `remaining` that the current partition holds.
    private var requested = KeyRange.whole
    var progress = Progress.open
    private var items: [Item] = []
    private var count = 0
    private var scannedCount = 0
    /// Bytes of the items read, before the filter.
    private var bytes = 0
    /// Whether a partition returned a full page, which ends this page regardless of its size.
    private var isFull = false
    private var work: PageWorkBudget
    private var failure: ServiceError?

    /// Starts at the beginning of `keys`, or after the storage key `after`.
    init(
        origin: OperationOrigin,
        plan: Plan,
        target: QueryOrScanTarget,
        keys: KeyRange,
        after: [UInt8]?,
        deadline: Instant
    ) {
        self.origin = origin
        self.plan = plan
        self.work = PageWorkBudget(filter: plan.filter, projection: plan.projection)
        self.target = target
        self.deadline = deadline
        self.after = after
        self.remaining = keys
        // A query of a local index stays within one token, whose partition applies `after`.
        guard let after, target.localNumber == 0 || plan.bounds == nil else { return }
        // Tables with local indexes are cut between tokens only.
        let boundary =
            target.localNumber > 0
            ? KeyBoundary(target.hashToken(ofKey: after)) : KeyBoundary(key: after)
        let rest =
            plan.isBackward
            ? KeyRange(start: keys.start, end: boundary) : KeyRange(start: boundary, end: keys.end)
        self.remaining = rest?.intersection(keys)
    }

    private var itemsMax: Int { self.plan.limit ?? .max }
    private var isDone: Bool { self.remaining == nil }

    private var isComplete: Bool {
        self.isDone || self.isFull || self.scannedCount >= self.itemsMax
            || self.bytes >= NodeLimits.pageBytes || self.work.isExhausted
    }

    mutating func nextSubrequests(_ catalog: Catalog, now: Instant) -> [RequestCoordinator
        .Subrequest]
    {
        guard self.progress != .waiting, self.failure == nil, !self.isComplete else { return [] }
        // Each partition of a strong table takes a round trip to another region.
        if self.progress == .open, self.plan.isConsistent,
            catalog.table(self.target.tableOrIndex)?.isStrong == true
        {
            self.deadline = now + NodeLimits.requestTimeout
        }
        if self.progress == .stalled, self.deadline <= now {
            self.failure = .internalServer
            return []
        }
        guard let remaining = self.remaining else { return [] }
        let partitions = catalog.map.partitions(
            of: self.target.tableOrIndex,
            overlapping: remaining
        )
        guard let partition = self.plan.isBackward ? partitions.last : partitions.first,
            let requested = partition.range.intersection(remaining),
            !catalog.awaitsRemoval(self.target.tableOrIndex)
        else {
            self.failure = .requestedResourceNotFound
            return []
        }
        // The part stays stalled until it is sent to a replica.
        self.progress = .stalled
        self.requested = requested
        var range = ScanRange(
            keys: requested,
            after: self.after,
            itemsMax: self.itemsMax - self.scannedCount,
            bytesMax: NodeLimits.pageBytes - self.bytes,
            localIndex: self.target.localNumber,
            fetchesItems: self.plan.fetchesItems
        )
        range.isBackward = self.plan.isBackward
        let page = PartitionRequest.page(range, isConsistent: self.plan.isConsistent)
        return [.init(0, partition, page, until: self.deadline)]
    }

    /// Adds a partition's result, and returns whether the next part can be requested at once.
    mutating func handlePageResult(
        _ result: PartitionRequestResult,
        _ catalog: Catalog,
        _ bug: InjectedBug?
    ) -> Bool {
        precondition(self.progress == .waiting, "only a page in flight has a result")
        var result = result
        if case .notLeader = result {
            guard bug == .scanSkipsPartition else {
                self.progress = .stalled
                return false
            }
            result = .page(items: [], next: nil, bytes: 0)
        }
        self.progress = .open
        if case .throttled(let throttle) = result {
            // Return the items already charged as a page; the next request is throttled.
            if self.scannedCount > 0 { self.isFull = true } else { self.failure = .init(throttle) }
            return false
        }
        guard case .page(let images, let next, let bytes) = result else {
            self.failure = .internalServer
            return false
        }
        // A read of a deleted table may be incomplete.
        guard catalog.map.partitions(of: self.target.tableOrIndex) != nil,
            !catalog.awaitsRemoval(self.target.tableOrIndex)
        else {
            if bug == .scanEndsWithTable {
                self.remaining = nil
            } else {
                self.failure = .requestedResourceNotFound
            }
            return false
        }
        let added = images.prefix(self.addScannedItems(images))
        let isCutShort = added.count < images.count
        self.bytes += isCutShort ? added.reduce(0) { $0 + Item(trusted: $1).size } : bytes
        if let last = added.last, let key = self.target.storageKey(of: Item(trusted: last)) {
            self.after = key.bytes
        }
        if isCutShort {
            self.isFull = true
        } else if let next {
            self.after = next
            self.isFull = true
        } else if let remaining = self.remaining {
            self.remaining =
                self.plan.isBackward
                ? KeyRange(start: remaining.start, end: self.requested.start)
                : self.requested.end.flatMap { KeyRange(start: $0, end: remaining.end) }
        }
        return true
    }

    /// Filters and projects items until the work budget is exhausted, and returns their number.
    private mutating func addScannedItems(_ images: [[UInt8]]) -> Int {
        for (position, image) in images.enumerated() {
            guard !self.work.isExhausted else { return position }
            let item = Item(trusted: image)
            self.work.charge(for: item)
            self.scannedCount += 1
            guard self.plan.filter?.evaluate(on: item) ?? true else { continue }
            self.count += 1
            if !self.plan.countsOnly {
                self.items.append(self.plan.projection?.apply(to: item) ?? item)
            }
        }
        return images.count
    }

    /// The minimum charge for an empty page; the partitions charge all other pages.
    var charges: [CapacityCharge] {
        guard self.failure == nil, self.bytes == 0 else { return [] }
        let halfUnits = CapacityUnitCalculator.readCostInHalfUnits(
            bytes: 0,
            isConsistent: self.plan.isConsistent
        )
        return [CapacityCharge(.read, halfUnits: halfUnits, to: self.target.tableOrIndex)]
    }

    var response: OperationOutcome? {
        if let failure = self.failure { return .failure(failure) }
        guard self.progress != .waiting, self.isComplete else { return nil }
        precondition(self.count <= self.scannedCount, "every matching item was scanned")
        precondition(
            self.items.count == (self.plan.countsOnly ? 0 : self.count),
            "a page returns every item that it counts"
        )
        let isAtLimit = self.plan.limit.map { self.scannedCount >= $0 } ?? false
        let response = self.plan.makePageResponse(
            items: self.items,
            count: self.count,
            scanned: (self.scannedCount, self.bytes),
            // A page that met only deleted items is empty, although more may follow.
            last: !self.isDone || isAtLimit ? self.after : nil,
            self.target
        )
        return .success(.page(response), nil)
    }
}

extension ScanCoordinator.Plan {
    /// Builds a page; `last` is the storage key after which more items may follow.
    func makePageResponse(
        items: [Item],
        count: Int,
        scanned: (count: Int, bytes: Int),
        last: [UInt8]?,
        _ view: QueryOrScanTarget
    ) -> PageResponse {
        var response = PageResponse(
            items: self.countsOnly ? nil : items,
            count: count,
            scannedCount: scanned.count
        )
        if let last = last.map({ ItemKey(trusted: $0) }),
            self.bounds.map({ view.mayHaveItems(after: last, in: $0, isBackward: self.isBackward) })
                != false
        {
            response.lastEvaluatedKey = view.lastEvaluatedKey(for: last)
        }
        if self.bounds != nil { response.scannedBytes = scanned.bytes }
        response.consumed = CapacityUnitCalculator.consumedByPage(
            self.capacity,
            table: self.table,
            view,
            bytes: scanned.bytes,
            isConsistent: self.isConsistent
        )
        return response
    }
}
