import Catalog
import DataModel
import DynamoAPI
import Expressions
import Placement
import Primitives

/// Executes a BatchGetItem across tables and partitions.
struct BatchGetCoordinator {
    struct PartitionBatch {
        var table: Int
        var tableID: TableID
        var partition: PartitionID
        /// Positions among the table's keys.
        var positions: [Int]
        var keys: [[UInt8]]
        var state = SubrequestState.stalled
        /// The number of leading keys that have been read.
        var readCount = 0
    }

    let origin: OperationOrigin
    let request: BatchGetItemRequest
    var plans: [BatchGetPlan]
    /// The deadline for finding a replica for each part.
    let deadline: Instant
    var parts: [PartitionBatch]
    /// Packed items by table and position.
    var found: [[[UInt8]?]]
    /// The size of the items found, as DynamoDB counts it.
    var bytes = 0
    /// One of its tables was deleted since it began.
    var hasLostTable = false
    /// Whether one of the partitions was split or merged since the request started.
    var isOutdated = false
    /// Why a part had no capacity.
    var throttle: ThrottlingReason?

    mutating func nextSubrequests(_ catalog: Catalog, now: Instant) -> [RequestCoordinator
        .Subrequest]
    {
        var work: [RequestCoordinator.Subrequest] = []
        for index in self.parts.indices where self.parts[index].state == .stalled {
            let part = self.parts[index]
            guard !catalog.isReplacedByChildren(part.partition, in: part.tableID) else {
                self.isOutdated = true
                return []
            }
            let partition =
                catalog.awaitsRemoval(part.tableID) ? nil : catalog.map.partition(part.partition)
            if partition == nil { self.hasLostTable = true }
            guard let partition, self.deadline > now else {
                self.parts[index].state = .done
                continue
            }
            let isConsistent = self.request.tables[part.table].consistentRead ?? false
            let keys = Array(part.keys.dropFirst(part.readCount))
            let read = PartitionRequest.read(keys: keys, isConsistent: isConsistent)
            work.append(.init(index, partition, read, until: self.deadline))
        }
        return work
    }

    mutating func handleResult(_ result: PartitionRequestResult, ofPart index: Int) -> Bool {
        precondition(self.parts[index].state == .waiting, "only a part in flight has a result")
        self.parts[index].state = .done
        switch result {
        case .items(let images):
            self.recordItems(images, ofPart: index)
            // A partition returns one megabyte at a time; continue until the response is full.
            let isComplete = self.parts[index].readCount == self.parts[index].positions.count
            if !isComplete, !images.isEmpty, self.bytes < NodeLimits.batchBytes {
                self.parts[index].state = .stalled
            }
            return true
        case .notLeader:
            self.parts[index].state = .stalled
            return false
        case .throttled(let throttle):
            self.throttle = throttle
            return true
        case .page, .written, .transaction, .shards, .failed, .collectionTooLarge, .unknown:
            return true
        }
    }

    private mutating func recordItems(_ images: [[UInt8]?], ofPart index: Int) {
        let part = self.parts[index]
        for (position, image) in zip(part.positions.dropFirst(part.readCount), images) {
            self.found[part.table][position] = image
            self.bytes += image.map { Item(trusted: $0).size } ?? 0
        }
        self.parts[index].readCount = min(part.readCount + images.count, part.positions.count)
    }

    /// Whether there is a response, which is expensive to build.
    var isFinished: Bool { self.isOutdated || self.parts.allSatisfy { $0.state == .done } }

    var response: OperationOutcome? {
        guard self.isFinished else { return nil }
        if self.isOutdated { return .notLeader(hint: nil) }
        guard self.parts.contains(where: { $0.readCount > 0 }) else {
            if let throttle { return .failure(ServiceError(throttle)) }
            return .failure(self.hasLostTable ? .requestedResourceNotFound : .internalServer)
        }
        return .success(.batchGetItem(self.makeResponse()), nil)
    }

    /// Builds the response; keys that were not read or exceed 16 MB are returned as unprocessed.
    private func makeResponse() -> BatchGetItemResponse {
        precondition(!self.isOutdated, "a batch with an outdated plan returns no items")
        var results: [BatchGetResult] = []
        var unprocessed: [BatchGetTableKeys] = []
        var consumed: [ConsumedCapacity] = []
        var bytes = 0
        var text = ResponseSizeBudget(
            itemBytes: self.bytes,
            textBytesMax: NodeLimits.batchExtraTextBytes
        )
        for (index, share) in self.request.tables.enumerated() {
            var items: [Item] = []
            var left: [Item] = []
            var halfUnits = 0
            let unread = self.parts.filter { $0.table == index }
                .flatMap { $0.positions.dropFirst($0.readCount) }
            for position in self.found[index].indices {
                guard !text.isExhausted else {
                    left.append(share.keys[position])
                    continue
                }
                let found = self.found[index][position].map { Item(trusted: $0) }
                let size = found?.size ?? 0
                let shown = found.map { self.plans[index].projection?.apply(to: $0) ?? $0 }
                guard !unread.contains(position), bytes + size <= NodeLimits.batchBytes,
                    text.reserveSpace(for: shown, freeBytes: size + size / 3)
                else {
                    left.append(share.keys[position])
                    continue
                }
                bytes += size
                halfUnits += CapacityUnitCalculator.readCostInHalfUnits(
                    bytes: size,
                    isConsistent: share.consistentRead ?? false
                )
                if let shown { items.append(shown) }
            }
            results.append(BatchGetResult(table: share.table, items: items))
            if !left.isEmpty {
                var rest = share
                rest.keys = left
                unprocessed.append(rest)
            }
            if let capacity = CapacityUnitCalculator.consumedCapacityIfRequested(
                self.request.returnConsumedCapacity,
                table: share.table,
                halfUnits: halfUnits
            ) {
                consumed.append(capacity)
            }
        }
        return BatchGetItemResponse(results: results, unprocessed: unprocessed, consumed: consumed)
    }
}
