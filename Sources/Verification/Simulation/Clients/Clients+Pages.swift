import DataModel
import DynamoAPI
import History
import NodeCore
import PartitionStore
import Primitives

/// Records multi-item requests in the history.
extension Clients {
    func record(_ multiItem: MultiItemOperation, _ pending: PendingRequest) {
        guard self.history != nil else { return }
        var isConsistent = false
        var isRead = true
        switch multiItem {
        case .write: isRead = false
        case .read(_, let isStrong): isConsistent = isStrong
        case .walk(let walk): return self.record(walk, pending)
        case .transact, .look: return self.recordTransaction(pending)
        }
        // A PartiQL write is an INSERT, which never replaces an item.
        let isInsert = !isRead && pending.drawn.isStatement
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

    private func record(_ walk: PagedReadPlan, _ pending: PendingRequest) {
        let keys = walk.keys(self.plan.table)
        let letters = keys.attributes.map { $0.type.attributeType.code }
        var request = PageRequest(
            id: pending.id,
            client: self.number(of: pending),
            region: RegionRank(pending.drawn.region),
            table: self.history!.names.table(WorkloadRequestBuilder.table),
            order: self.history!.names.text(letters.joined()),
            time: self.world.now.nanoseconds
        )
        request.index = walk.index.map { self.internText($0.kind.rawValue.utf8) }
        request.prefix = walk.prefix.map { prefix in
            self.internText(prefix.map { WorkloadRequestBuilder.text($0.value) }.joined(separator: [0x7C]))
        }
        request.range = walk.bounds.map { bounds in
            RowRange(
                bounds.relation,
                self.internText(WorkloadRequestBuilder.text(bounds.from)),
                to: bounds.to.map { self.internText(WorkloadRequestBuilder.text($0)) }
            )
        }
        request.filter = walk.filter.map { self.internText($0.utf8) }
        request.isBackward = walk.isBackward
        request.isConsistent = walk.isConsistent
        request.limit = walk.limit.map { UInt64($0) }
        request.segment = walk.segment.map { HistoryScanSegment(UInt64($0.index), of: UInt64($0.total)) }
        request.after = walk.after.map { self.pageBoundary(of: $0) }
        self.history!.append(.pageRequest(request))
    }

    func record(_ page: PageResponse, _ walk: PagedReadPlan, _ pending: PendingRequest) {
        guard self.history != nil else { return }
        let names = walk.index?.definition.keys.attributes.map(\.name)
        for item in page.items ?? [] {
            let row = PageRow(
                id: pending.id,
                key: self.keyName(text: self.builder.historyKey(of: item)),
                write: item.writeID.map { self.observed($0) } ?? .unknown,
                indexKey: names.map { self.internText(self.builder.text(item, $0)) }
            )
            self.history!.append(.row(row))
        }
        let last = page.lastEvaluatedKey.map { self.pageBoundary(of: $0) }
        let end = PageEnd(id: pending.id, last: last, time: self.world.now.nanoseconds)
        self.history!.append(.page(end))
    }

    /// Where a page begins or ends.
    private func pageBoundary(of key: Item) -> TextName {
        self.internText(self.builder.text(key, key.entries.map(\.name)))
    }

    private func internText(_ text: some Sequence<UInt8>) -> TextName {
        Array(text).withUnsafeBytes { self.history!.names.text($0) }
    }
}
