import DataModel
import DynamoAPI
import History
import NodeCore
import PartitionStore
import Primitives

/// Requests for several items: each part of a batch is an operation of the history, each page of a
/// query or scan a page.
///
/// What is left unprocessed is asked for again after a pause, and the next page at once, as SDKs
/// do; the gateway sends either to the next node.
extension Clients {
    /// An item of a batch under way, and its operation in the history.
    struct Part {
        var id: UInt64
        var key: Int
        var isDelete = false
        /// Of an action of a transaction.
        var intent: TransactIntent?
    }

    static let attemptsMax = 5

    func wideRequest(
        _ wide: WideOperation,
        _ drawn: DrawnOperation,
        id: UInt64,
        client: Int,
        attempt: Int
    ) -> Pending {
        var parts: [Part] = []
        func add(_ key: Int, isDelete: Bool = false, _ intent: TransactIntent? = nil) {
            let own = parts.isEmpty ? id : self.takeNumber()
            parts.append(Part(id: own, key: key, isDelete: isDelete, intent: intent))
        }
        var operation: DynamoAPI.Operation
        switch wide {
        case .write(let writes):
            for write in writes { add(write.key, isDelete: write.isDelete) }
            operation = self.forms.batchWrite(parts.map { self.write($0) })
        case .read(let keys, let isConsistent):
            for key in keys { add(key) }
            operation = self.forms.batchGet(keys, isConsistent: isConsistent)
        case .walk(let walk): operation = self.forms.page(walk)
        case .transact(let intents):
            for intent in intents { add(intent.key, isDelete: intent.action == .delete, intent) }
            operation = self.transaction(parts, in: drawn.region)
        case .look(let keys):
            for key in keys { add(key) }
            operation = self.look(at: keys)
        }
        if drawn.isStatement, let statements = self.statements(wide, parts) {
            operation = statements
        }
        let pending = Pending(
            id: id,
            client: client,
            drawn: drawn,
            attempt: attempt,
            operation: self.history == nil ? operation : operation.tellingVersions(),
            parts: parts
        )
        self.record(wide, pending)
        return pending
    }

    private func write(_ part: Part) -> BatchWrite {
        part.isDelete ? .delete(key: self.forms.keys[part.key]) : .put(self.item(of: part))
    }

    func item(of part: Part) -> Item {
        let name = RequestForms.writeName(part.id)
        return self.forms.put(part.key, name, self.attributes(of: part.id, isUpdate: false)).key
    }

    // MARK: Answers

    /// Ends a request for several items, or goes on with what it left.
    func finish(_ pending: Pending, _ wide: WideOperation, _ outcome: Outcome) {
        var rest: WideOperation?
        switch outcome {
        case .success(.batchWriteItem(let answer), _):
            let left = answer.unprocessed.flatMap(\.writes).map { write in
                switch write {
                case .put(let item), .delete(let item): self.forms.historyKey(of: item)
                }
            }
            let undone = self.end(pending) { part in
                left.contains(self.forms.historyKey(part.key)) ? nil : .unknown
            }
            rest = .write(undone.map { BatchIntent(key: $0.key, isDelete: $0.isDelete) })
        case .success(.batchGetItem(let answer), _):
            rest = self.take(answer, pending, wide)
        case .success(.page(let page), _):
            guard case .walk(let walk) = wide else { return }
            self.record(page, walk, pending)
            rest = walk.next(page.lastEvaluatedKey).map { .walk($0) }
        case .success(.transactWriteItems(let answer), _):
            self.finishTransaction(pending, answer.notes)
        case .success(.transactGetItems(let answer), _):
            self.finishTransaction(pending, answer.notes)
        case .success(.statement(let answer), _): rest = self.finish(pending, answer)
        case .cancelled(let reasons): self.cancelTransaction(pending, reasons)
        case .success, .conditionFailed:
            preconditionFailure("an answer to another request")
        case .refused(let error):
            self.lose(pending, error, isCertain: true)
            return self.release(pending, mayRetry: true)
        case .unknown(let error):
            self.lose(pending, error, isCertain: false)
            return self.release(pending, mayRetry: true)
        }
        self.goOn(pending, with: rest)
    }

    private func take(
        _ answer: BatchGetItemResponse,
        _ pending: Pending,
        _ wide: WideOperation
    ) -> WideOperation? {
        guard case .read(_, let isConsistent) = wide else { return nil }
        let left = answer.unprocessed.flatMap(\.keys).map { self.forms.historyKey(of: $0) }
        var found: [[UInt8]: [UInt8]] = [:]
        for item in answer.results.flatMap(\.items) {
            found[self.forms.historyKey(of: item)] = item.writeID
        }
        let unread = self.end(pending) { part in
            let key = self.forms.historyKey(part.key)
            return left.contains(key) ? nil : self.observed(found[key])
        }
        return .read(keys: unread.map(\.key), isConsistent: isConsistent)
    }

    /// Ends the parts of a batch by what was observed of each; nil: it was left.
    ///
    /// - Returns: those that were left.
    private func end(_ pending: Pending, _ observed: (Part) -> Observed?) -> [Part] {
        guard self.history != nil else { return [] }
        var left: [Part] = []
        for part in pending.parts {
            if let write = observed(part) {
                self.recordSuccess(of: part.id, write)
            } else {
                left.append(part)
                self.recordRefusal(of: part.id, "Unprocessed")
            }
        }
        return left
    }

    /// Nothing came of a request, or nobody knows.
    private func lose(_ pending: Pending, _ error: String, isCertain: Bool) {
        if self.isSurveying, pending.attempt >= Self.attemptsMax,
            !pending.drawn.kind.readsPassingIndex
        {
            self.outrage("a query keeps failing with no active fault: \(error)")
        }
        for id in pending.parts.isEmpty ? [pending.id] : pending.parts.map(\.id) {
            isCertain ? self.recordRefusal(of: id, error) : self.recordDoubt(of: id, error)
        }
    }

    private func goOn(_ pending: Pending, with rest: WideOperation?) {
        guard let rest, !rest.isEmpty else { return self.release(pending, mayRetry: false) }
        if case .walk = rest {
            self.askLater(pending.continued(with: rest, attempt: 0), within: .microseconds(100))
        } else if pending.attempt < Self.attemptsMax, self.isAsking {
            let next = pending.continued(with: rest, attempt: pending.attempt)
            self.askLater(next, within: .milliseconds(50) << UInt64(pending.attempt - 1))
        } else {
            self.release(pending, mayRetry: false)
        }
    }

    // MARK: When nothing is under way any more

    /// Has every region read the same in several ways.
    func survey(_ regions: [Int], _ wait: (() -> Bool) -> Bool) {
        self.history?.append(.settled(self.world.now.nanoseconds))
        self.isSurveying = true
        defer { self.isSurveying = false }
        for walk in self.source.wide.questions(12) {
            for region in regions {
                let way = self.source.wide.variation(of: walk)
                let drawn = DrawnOperation(kind: .wide(.walk(way)), region: region, key: 0)
                self.ask(drawn, client: 0, attempt: 1)
            }
            guard wait({ self.waitingCount == 0 }) else {
                self.outrage("a query never finishes with no active fault")
                return self.abandonAll()
            }
        }
    }
}

extension WideOperation {
    var isEmpty: Bool {
        switch self {
        case .write(let writes): writes.isEmpty
        case .read(let keys, _): keys.isEmpty
        case .walk: false
        case .transact(let intents): intents.isEmpty
        case .look(let keys): keys.isEmpty
        }
    }
}

extension WalkPlan {
    /// What comes after a page; nil when that was the last.
    func next(_ last: Item?) -> WalkPlan? {
        var next = self
        next.after = last
        if last != nil { return next }
        guard let segment = self.segment, segment.index + 1 < segment.total else { return nil }
        next.segment = ScanSegment(index: segment.index + 1, total: segment.total)
        return next
    }
}
