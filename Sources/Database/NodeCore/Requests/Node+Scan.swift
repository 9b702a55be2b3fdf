import Catalog
import DataModel
import DynamoAPI
import Expressions
import PartitionStore
import Placement
import Primitives

extension Node {
    mutating func beginScan(
        _ request: ScanRequest,
        _ operation: Operation,
        _ origin: Origin,
        _ retryUntil: Instant
    ) throws(ServiceError) {
        let plan = try ScanPlan(request)
        guard let table = self.catalog.servingTable(named: request.table),
            !self.needsCatalogCheck(forIndex: request.index, of: table)
        else { return self.confirmMissing(operation, origin, retryUntil) }
        try table.schema.checkPaths(of: plan.projection, plan.filter)
        if let index = request.index {
            try table.rejectVectorIndex(index, isQuery: false, isConsistent: request.consistentRead)
        }
        let view = try ReadTarget(request.index, of: table)
        let fetches = try view.needsItemFetch(
            request.select,
            plan.projection,
            isConsistent: request.consistentRead
        )
        let tokens = request.segment?.tokens ?? (first: 0, last: .max)
        let after = try request.exclusiveStartKey.map { (start) throws(ServiceError) in
            try view.startKey(start).bytes
        }
        if let after, !(tokens.first...tokens.last).contains(view.token(after)) {
            throw .wrongSegment(request.segment)
        }
        let scan = ScanCoordinator(
            origin: origin,
            plan: .init(
                table: request.table,
                filter: plan.filter,
                projection: plan.projection,
                countsOnly: request.select == .count,
                limit: request.limit,
                isConsistent: request.consistentRead,
                capacity: request.returnConsumedCapacity,
                fetchesItems: fetches
            ),
            view: view,
            keys: KeyRange(first: tokens.first, last: tokens.last),
            after: after,
            deadline: retryUntil
        )
        self.startCoordinator(.scan(scan))
    }
}

extension RangeRead {
    /// A page of a scan of a table, of a global index, or of a local one.
    init(_ range: ScanRange) {
        self.init(keys: range.keys)
        self.reverse = range.isBackward
        if range.local > 0 {
            self.bounds = KeyBounds(
                from: [range.local] + self.bounds.from,
                to: [range.local] + self.bounds.to
            )
            self.space = .index
        }
        self.fetchesItems = range.fetchesItems
        self.after = range.after.map { ItemKey(trusted: $0) }
        self.itemsMax = range.itemsMax
        self.bytesMax = range.bytesMax
    }
}

extension ServiceError {
    /// A scan's start key lies in another part of the table than its segment.
    fileprivate static func wrongSegment(_ segment: ScanSegment?) -> ServiceError {
        guard let segment else { return .startKeyOutsideQuery }
        return .validation(
            "The provided starting key is invalid: Invalid ExclusiveStartKey. Please use "
                + "ExclusiveStartKey with correct Segment. TotalSegments: \(segment.total) "
                + "Segment: \(segment.index)"
        )
    }
}
