import Catalog
import DataModel
import DynamoAPI
import Expressions
import PartitionStore
import Placement
import Primitives
import RaftGroups
import Throttling

/// Query: a page of the items of one partition key, of a table or an index.
extension Node {
    mutating func routeQuery(
        _ request: QueryRequest,
        _ operation: Operation,
        _ origin: Origin,
        _ retryUntil: Instant
    ) throws(ServiceError) {
        let plan = try QueryPlan(request)
        guard let table = self.catalog.servingTable(named: request.table),
            !self.needsCatalogCheck(forIndex: request.index, of: table)
        else { return self.confirmMissing(operation, origin, retryUntil) }
        if let index = request.index {
            try table.rejectVectorIndex(index, isQuery: true, isConsistent: request.consistentRead)
        }
        let view = try ReadTarget(request.index, of: table)
        let read = try RangeRead(plan, view)
        try table.schema.checkPaths(of: plan.projection)
        let first = view.localNumber > 0 ? Array(read.bounds.from[1...]) : read.bounds.from
        guard let partition = self.catalog.map.partition(of: view.home, holding: first) else {
            return self.confirmMissing(operation, origin, retryUntil)
        }
        let isStale =
            self.staleReads.isActive && !request.consistentRead
            && self.shouldServeStale(origin, isOfGlobalIndex: view.isGlobal)
        if isStale || partition.range.end?.rest.isEmpty == false,
            let keys = KeyRange(read.bounds, of: view), isStale || !partition.range.covers(keys)
        {
            let walk = ScanCoordinator(
                origin: origin,
                plan: .init(request, read),
                view: view,
                keys: keys,
                after: read.after?.bytes,
                deadline: retryUntil
            )
            return self.startCoordinator(.scan(walk))
        }
        guard let group = self.readableReplica(of: partition.id, isConsistent: request.consistentRead) else {
            let node = self.forwardingTarget(for: partition)
            return self.forward(operation, origin, to: node, retryUntil: retryUntil)
        }
        if request.consistentRead, self.strong.needsFence(forReadOf: group, self.settings.bug) {
            return self.submitToSharedLog(.operation(operation, origin, retryUntil: retryUntil), group)
        }
        // Attribute the load to the whole partition key: a split within it would not divide it.
        let collection = ItemKey(trusted: ItemKey(trusted: first).partitionPrefix)
        try self.admission.admit(.read, at: collection, group, self.catalog, now: self.turn.now)
        let page = try self.readPage(read, group)
        let halfUnits = Capacity.readHalfUnits(
            bytes: page.scannedBytes,
            fetchedBlocks: page.fetchedBlocks,
            isConsistent: request.consistentRead
        )
        self.admission.charge(.read, halfUnits: halfUnits, at: collection, group, now: self.turn.now)
        self.succeed(origin, .page(PageResponse(page, of: read, request, view)))
    }
}

extension KeyRange {
    /// The range of bounds in a table or index; a local index's number is not part of it.
    init?(_ bounds: KeyBounds, of view: ReadTarget) {
        let skipped = view.localNumber > 0 ? 1 : 0
        self.init(
            start: KeyBoundary(key: Array(bounds.from[skipped...])),
            end: KeyBoundary(key: Array(bounds.to[skipped...]))
        )
    }
}

extension ScanCoordinator.Plan {
    fileprivate init(_ request: QueryRequest, _ read: RangeRead) {
        self.init(
            table: request.table,
            filter: read.filter,
            projection: read.projection,
            countsOnly: read.countsOnly,
            limit: request.limit,
            isConsistent: request.consistentRead,
            capacity: request.returnConsumedCapacity,
            fetchesItems: read.fetchesItems,
            isBackward: read.reverse,
            bounds: read.bounds
        )
    }
}

extension RangeRead {
    init(_ plan: QueryPlan, _ view: ReadTarget) throws(ServiceError) {
        let request = plan.request
        let fetches = try view.needsItemFetch(
            request.select,
            plan.projection,
            isConsistent: request.consistentRead
        )
        let range = try view.range(of: plan)
        self.init(bounds: try view.bounds(range))
        self.after = try request.exclusiveStartKey.map { (start) throws(ServiceError) in
            try view.startKey(start, of: range, isBackward: !request.scansForward)
        }
        self.reverse = !request.scansForward
        self.itemsMax = request.limit ?? .max
        self.bytesMax = NodeLimits.pageBytes
        self.filter = plan.filter
        self.projection = plan.projection
        self.countsOnly = request.select == .count
        self.fetchesItems = fetches
        if view.localNumber > 0 { self.space = .index }
    }
}

extension PageResponse {
    fileprivate init(
        _ page: Page,
        of read: RangeRead,
        _ request: QueryRequest,
        _ view: ReadTarget
    ) {
        var last = page.end == .exhausted ? nil : page.last
        if let key = last, !view.canContinue(after: key, read.bounds, isBackward: read.reverse) {
            last = nil
        }
        self.init(
            items: request.select == .count ? nil : page.items,
            count: page.count,
            scannedCount: page.scannedCount,
            lastEvaluatedKey: last.map { view.keyItem($0) },
            consumed: Capacity.consumed(
                request.returnConsumedCapacity,
                table: request.table,
                view,
                bytes: page.scannedBytes,
                fetchedBlocks: page.fetchedBlocks,
                isConsistent: request.consistentRead
            )
        )
        self.scannedBytes = page.scannedBytes
    }
}
