import DataModel
import DynamoAPI
import History
import NodeCore
import PartitionStore
import Primitives

/// Records multi-item requests in the history.
extension SimulatedClients {
    func recordMultiItemRequest(_ multiItem: MultiItemOperation, for pending: PendingRequest) {
        guard self.history != nil else { return }
        var isConsistent = false
        var isRead = true
        switch multiItem {
        case .write: isRead = false
        case .read(_, let isStrong): isConsistent = isStrong
        case .walk(let walk): return self.recordPageRequest(walk, for: pending)
        case .transact, .look: return self.recordTransaction(pending)
        }
        // A PartiQL write is an INSERT, which never replaces an item.
        let isInsert = !isRead && pending.generated.isStatement
        for part in pending.parts {
            self.recordInvocation(
                isRead ? .get : part.isDelete ? .delete : .put,
                of: part,
                pending,
                condition: isInsert && !part.isDelete ? .exists(false) : .none,
                isConsistent: isConsistent
            )
        }
    }

    private func recordPageRequest(_ walk: PagedReadPlan, for pending: PendingRequest) {
        let keys = walk.keySchema(in: self.plan.table)
        let letters = keys.attributes.map { $0.type.attributeType.code }
        var request = PageRequest(
            id: pending.id,
            client: self.clientID(of: pending),
            region: RegionRank(pending.generated.region),
            table: self.history!.names.internTable(WorkloadRequestBuilder.table),
            keyTypes: self.history!.names.internString(letters.joined()),
            time: self.world.now.nanoseconds
        )
        request.index = walk.index.map { self.internText($0.kind.rawValue.utf8) }
        request.prefix = walk.prefix.map { prefix in
            self.internText(
                prefix.map { WorkloadRequestBuilder.formatKeyValue($0.value) }.joined(separator: [
                    0x7C
                ])
            )
        }
        request.range = walk.bounds.map { bounds in
            SortKeyRangeCondition(
                bounds.relation,
                self.internText(WorkloadRequestBuilder.formatKeyValue(bounds.from)),
                to: bounds.to.map { self.internText(WorkloadRequestBuilder.formatKeyValue($0)) }
            )
        }
        request.filter = walk.filter.map { self.internText($0.utf8) }
        request.isBackward = walk.isBackward
        request.isConsistent = walk.isConsistent
        request.limit = walk.limit.map { UInt64($0) }
        request.segment = walk.segment.map {
            HistoryScanSegment(UInt64($0.index), of: UInt64($0.total))
        }
        request.after = walk.after.map { self.internPaginationKey($0) }
        self.history!.append(.pageRequest(request))
    }

    func recordPage(_ page: PageResponse, plan walk: PagedReadPlan, for pending: PendingRequest) {
        guard self.history != nil else { return }
        let names = walk.index?.definition.keys.attributes.map(\.name)
        for item in page.items ?? [] {
            let row = PageRow(
                id: pending.id,
                key: self.internKey(text: self.builder.keyTextForHistory(of: item)),
                write: item.writeID.map { self.observedValue(writeID: $0) } ?? .unknown,
                indexKey: names.map {
                    self.internText(self.builder.joinedAttributeValues(of: item, attributes: $0))
                }
            )
            self.history!.append(.row(row))
        }
        let last = page.lastEvaluatedKey.map { self.internPaginationKey($0) }
        let end = PageCompletion(id: pending.id, last: last, time: self.world.now.nanoseconds)
        self.history!.append(.page(end))
    }

    /// Where a page begins or ends.
    private func internPaginationKey(_ key: Item) -> InternedString {
        self.internText(
            self.builder.joinedAttributeValues(of: key, attributes: key.entries.map(\.name))
        )
    }

    private func internText(_ text: some Sequence<UInt8>) -> InternedString {
        Array(text).withUnsafeBytes { self.history!.names.internString($0) }
    }
}
