import Catalog
import DataModel
import Expressions
import Placement
import Primitives
import Service

/// Walks the partitions of a table in token order until the page is full.
struct ScanCoordinator {
    enum Progress {
        /// The next part can be asked for.
        case open
        case waiting
        /// No leader was found; tried again on the next tick.
        case stalled
    }

    let origin: Origin
    let plan: ScanPlan
    let view: ReadView
    let fetchesItems: Bool
    /// The tokens of the segment, both ends included.
    let first: Token
    let last: Token
    /// Until then it looks for leaders.
    let deadline: Instant
    /// Storage key of the last item read.
    private(set) var after: [UInt8]?
    /// Where to go on when no item was read yet, or the partition is done.
    private(set) var token: Token
    var progress = Progress.open
    private var items: [Item] = []
    private var count = 0
    private var scannedCount = 0
    /// Bytes of the items read, before the filter.
    private var bytes = 0
    /// A page came back full: whatever the sum of bytes, nothing more fits.
    private var isFull = false
    /// The last partition of the segment is read to its end.
    private var isDone = false
    private var failure: ServiceError?

    init(
        origin: Origin,
        plan: ScanPlan,
        view: ReadView,
        fetchesItems: Bool,
        deadline: Instant
    ) {
        self.origin = origin
        self.plan = plan
        self.view = view
        self.fetchesItems = fetchesItems
        let tokens = plan.request.segment?.tokens ?? (first: 0, last: .max)
        self.first = tokens.first
        self.last = tokens.last
        self.deadline = deadline
        self.token = tokens.first
    }

    /// Begins behind a storage key.
    ///
    /// - Returns: false when it is of another segment.
    mutating func goOn(after key: [UInt8]) -> Bool {
        self.after = key
        self.token = self.view.token(key)
        return (self.first...self.last).contains(self.token)
    }

    private var itemsMax: Int { self.plan.request.limit ?? .max }

    private var isComplete: Bool {
        self.isDone || self.isFull || self.scannedCount >= self.itemsMax
            || self.bytes >= NodeLimits.pageBytes
    }

    mutating func next(_ catalog: Catalog, now: Instant) -> [Coordinator.Work] {
        guard self.progress != .waiting, self.failure == nil, !self.isComplete else { return [] }
        if self.progress == .stalled, self.deadline <= now {
            self.failure = .internalServer
            return []
        }
        guard let partition = catalog.map.partition(of: self.view.home, for: self.token) else {
            self.failure = .requestedResourceNotFound
            return []
        }
        // Until somebody is found to read it.
        self.progress = .stalled
        let range = ScanRange(
            first: self.token,
            last: min(self.last, partition.range.last),
            after: self.after,
            itemsMax: self.itemsMax - self.scannedCount,
            bytesMax: NodeLimits.pageBytes - self.bytes,
            local: self.view.localNumber,
            fetchesItems: self.fetchesItems
        )
        let isConsistent = self.plan.request.consistentRead
        return [
            .init(
                part: 0,
                partition: partition,
                work: .page(range, isConsistent: isConsistent),
                deadline: self.deadline
            )
        ]
    }

    /// Adds a page.
    mutating func take(_ result: WorkResult, _ catalog: Catalog, _ bug: Bug?) -> Bool {
        var result = result
        if case .notLeader = result {
            guard bug == .scanSkipsPartition else {
                self.progress = .stalled
                return false
            }
            result = .page(items: [], next: nil, bytes: 0)
        }
        self.progress = .open
        guard case .page(let images, let next, let bytes) = result else {
            self.failure = .internalServer
            return false
        }
        // Without the map nobody can tell whether this was the last partition.
        guard let partition = catalog.map.partition(of: self.view.home, for: self.token) else {
            if bug == .scanEndsWithTable {
                self.isDone = true
            } else {
                self.failure = .requestedResourceNotFound
            }
            return false
        }
        self.add(images)
        self.bytes += bytes
        if let last = images.last, let key = self.view.key(of: Item(trusted: last)) {
            self.after = key.bytes
        }
        if let next {
            self.after = next
            self.token = self.view.token(next)
            self.isFull = true
        } else if partition.range.last < self.last {
            self.token = partition.range.last + 1
        } else {
            self.isDone = true
        }
        return true
    }

    private mutating func add(_ images: [[UInt8]]) {
        for image in images {
            let item = Item(trusted: image)
            self.scannedCount += 1
            guard (try? self.plan.filter?.evaluate(on: item)) ?? true else { continue }
            self.count += 1
            if self.plan.request.select != .count {
                self.items.append(self.plan.projection?.apply(to: item) ?? item)
            }
        }
    }

    var answer: Answer? {
        if let failure = self.failure { return .failure(failure) }
        guard self.progress != .waiting, self.isComplete else { return nil }
        let request = self.plan.request
        var response = PageResponse(
            items: request.select == .count ? nil : self.items,
            count: self.count,
            scannedCount: self.scannedCount
        )
        let isAtLimit = request.limit.map { self.scannedCount >= $0 } ?? false
        // A page that met only deleted items shows nothing, and there may be more all the same.
        if !self.isDone || isAtLimit, let after = self.after {
            response.lastEvaluatedKey = self.view.keyItem(ItemKey(trusted: after))
        }
        response.consumed = Capacity.consumed(
            request.returnConsumedCapacity,
            table: request.table,
            self.view,
            bytes: self.bytes,
            isConsistent: request.consistentRead
        )
        return .success(.page(response), nil)
    }
}
