import DataModel
import DynamoAPI
import History
import NodeCore
import PartitionStore
import Primitives

/// How wide requests stand in the history.
extension Clients {
    func record(_ wide: WideOperation, _ pending: Pending) {
        guard self.history != nil else { return }
        var isConsistent = false
        var isRead = true
        switch wide {
        case .write: isRead = false
        case .read(_, let isStrong): isConsistent = isStrong
        case .walk(let walk): return self.record(walk, pending)
        case .transact, .look: return self.recordTransaction(pending)
        }
        // In PartiQL, where it never replaces.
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

    private func record(_ walk: WalkPlan, _ pending: Pending) {
        let keys = walk.keys(self.plan.table)
        let letters = keys.attributes.map { $0.type.attributeType.code }
        var request = PageRequest(
            id: pending.id,
            client: self.number(of: pending),
            region: RegionRank(pending.drawn.region),
            table: self.history!.names.table(RequestForms.table),
            order: self.history!.names.text(letters.joined()),
            time: self.world.now.nanoseconds
        )
        request.index = walk.index.map { self.name($0.kind.rawValue.utf8) }
        request.prefix = walk.prefix.map { prefix in
            self.name(prefix.map { RequestForms.text($0.value) }.joined(separator: [0x7C]))
        }
        request.range = walk.bounds.map { bounds in
            RowRange(
                bounds.relation,
                self.name(RequestForms.text(bounds.from)),
                to: bounds.to.map { self.name(RequestForms.text($0)) }
            )
        }
        request.filter = walk.filter.map { self.name($0.utf8) }
        request.isBackward = walk.isBackward
        request.isConsistent = walk.isConsistent
        request.limit = walk.limit.map { UInt64($0) }
        request.segment = walk.segment.map { ScanPart(UInt64($0.index), of: UInt64($0.total)) }
        request.after = walk.after.map { self.place(of: $0) }
        self.history!.append(.ask(request))
    }

    func record(_ page: PageResponse, _ walk: WalkPlan, _ pending: Pending) {
        guard self.history != nil else { return }
        let names = walk.index?.definition.keys.attributes.map(\.name)
        for item in page.items ?? [] {
            let row = PageRow(
                id: pending.id,
                key: self.keyName(text: self.forms.historyKey(of: item)),
                write: item.writeID.map { self.observed($0) } ?? .unknown,
                place: names.map { self.name(self.forms.text(item, $0)) }
            )
            self.history!.append(.row(row))
        }
        let last = page.lastEvaluatedKey.map { self.place(of: $0) }
        let end = PageEnd(id: pending.id, last: last, time: self.world.now.nanoseconds)
        self.history!.append(.page(end))
    }

    /// Where a page begins or ends.
    private func place(of key: Item) -> TextName {
        self.name(self.forms.text(key, key.entries.map(\.name)))
    }

    private func name(_ text: some Sequence<UInt8>) -> TextName {
        Array(text).withUnsafeBytes { self.history!.names.text($0) }
    }
}
