import DataModel
import DynamoAPI
import Primitives

/// Eventually consistent reads: from the entries, or from the database and into them.
extension CacheNode {
    mutating func read(_ get: GetItemRequest, _ call: Call, into effects: inout [CacheEffect]) {
        guard !get.consistentRead || self.bug == .cacheAnswersStrongReads,
            let projection = Projection(
                get.projection,
                get.attributesToGet,
                get.bindings,
                key: get.key
            )
        else { return self.pass(call, [get.table], into: &effects) }
        let key = CacheKey(get.table, key: get.key)
        if let entry = self.hit(key, call, into: &effects) {
            let response = GetItemResponse(
                item: entry.item.map(projection.apply),
                consumed: .nothing(of: get.table, get.returnConsumedCapacity)
            )
            let source = CacheReply.Source.hit(age: call.now.since(entry.born))
            let reply = CacheReply(.success(.getItem(response)), note: entry.note, source: source)
            return effects.append(.answer(call.id, reply))
        }
        var whole = GetItemRequest(table: get.table, key: get.key)
        whole.returnConsumedCapacity = get.returnConsumedCapacity
        whole.tellsVersions = true
        self.miss([key], .getItem(whole), .item(projection), call, into: &effects)
    }

    mutating func filled(
        _ projection: Projection,
        _ end: End,
        _ reply: inout CacheReply,
        into effects: inout [CacheEffect]
    ) {
        guard case .getItem(var response) = reply.response else { return }
        let entry = CacheEntry(.item(response.item), note: reply.note, born: end.sentAt)
        self.fill(end.keys[0], entry, now: end.now, into: &effects)
        reply.source = .miss
        guard !projection.isWhole else { return }
        response.item = response.item.map(projection.apply)
        reply.outcome = .success(.getItem(response))
    }

    // MARK: Batches

    mutating func read(
        _ request: BatchGetItemRequest,
        _ call: Call,
        into effects: inout [CacheEffect]
    ) {
        guard let batch = BatchRead(request, self.store, now: call.now) else {
            return self.pass(call, request.tables.map(\.table), into: &effects)
        }
        // What the primary is asked for counts there.
        if batch.rest == nil || self.superior(for: call) == nil {
            for key in batch.hits { _ = self.hit(key, call, into: &effects) }
        }
        guard let rest = batch.rest else {
            let response = batch.completed(BatchGetItemResponse(results: []))
            let source = CacheReply.Source.hit(age: call.now.since(batch.oldest))
            let reply = CacheReply(.success(.batchGetItem(response)), source: source)
            return effects.append(.answer(call.id, reply))
        }
        self.miss(batch.misses, .batchGetItem(rest), .batch(batch), call, into: &effects)
    }

    mutating func filled(
        _ batch: BatchRead,
        _ end: End,
        _ reply: inout CacheReply,
        into effects: inout [CacheEffect]
    ) {
        guard case .batchGetItem(let response) = reply.response else { return }
        let found = batch.findings(in: response)
        for asked in end.keys {
            guard let item = found[asked.key] else { continue }
            self.fill(
                asked,
                CacheEntry(.item(item), born: end.sentAt),
                now: end.now,
                into: &effects
            )
        }
        for table in batch.request.tables where table.consistentRead == true {
            self.shared.figures.add(table.keys.count, to: \.passed, of: table.table)
        }
        reply.outcome = .success(.batchGetItem(batch.completed(response)))
        reply.source = end.keys.isEmpty ? .pass : .miss
    }

    // MARK: Pages

    mutating func readPage(_ call: Call, into effects: inout [CacheEffect]) {
        let (table, isStrong, capacity) = call.request.operation.pageTerms
        guard !isStrong, self.store.settings.pageLifetime > 0 else {
            return self.pass(call, [table], into: &effects)
        }
        // The capacity is always asked for: it is what each hit saves.
        let counted = call.request.operation.telling(capacity: .total)
        let key = CacheKey(table, isPage: true, RequestWriter.request(counted).body)
        if let entry = self.hit(key, call, into: &effects), case .page(var page) = entry.content {
            page.consumed = .nothing(of: table, capacity)
            let source = CacheReply.Source.hit(age: call.now.since(entry.born))
            return effects.append(
                .answer(call.id, CacheReply(.success(.page(page)), source: source))
            )
        }
        let operation = capacity == .none ? counted : call.request.operation
        self.miss([key], operation, .page(tellsCapacity: capacity != .none), call, into: &effects)
    }

    mutating func filledPage(
        _ tellsCapacity: Bool,
        _ end: End,
        _ reply: inout CacheReply,
        into effects: inout [CacheEffect]
    ) {
        guard case .page(var page) = reply.response else { return }
        var kept = page
        kept.scannedBytes = 0
        kept.consumed = ConsumedCapacity(
            table: end.keys[0].key.table,
            halfUnits: page.consumed?.halfUnits ?? 1
        )
        self.fill(
            end.keys[0],
            CacheEntry(.page(kept), born: end.sentAt),
            now: end.now,
            into: &effects
        )
        reply.source = .miss
        guard !tellsCapacity else { return }
        page.consumed = nil
        reply.outcome = .success(.page(page))
    }

    // MARK: Hits and misses

    private mutating func hit(_ key: CacheKey, _ call: Call, into effects: inout [CacheEffect])
        -> CacheEntry?
    {
        guard let entry = self.shared.store.use(key, now: call.now) else { return nil }
        self.shared.figures.hit(key, entry, age: call.now.since(entry.born))
        // A replica lacks it: it is new, or has evicted it.
        if call.request.isForwarded, self.isPrimary, !self.shared.watch.isWritten(key) {
            self.shared.tell(.store(key, entry), into: &effects)
        }
        return entry
    }

    private mutating func miss(
        _ keys: [CacheKey],
        _ operation: Operation,
        _ purpose: Errand.Purpose,
        _ call: Call,
        into effects: inout [CacheEffect]
    ) {
        if let place = self.superior(for: call) {
            return self.forward(call, to: place, into: &effects)
        }
        var errand = Errand(purpose: purpose, request: call.id, sentAt: call.now)
        errand.tickets = keys.map { self.shared.watch.begin($0, isWrite: false) }
        self.ask(operation, errand, into: &effects)
    }

    /// An eventual read replaces no entry: that may have come from a write or a strong read.
    private mutating func fill(
        _ asked: (key: CacheKey, isCurrent: Bool),
        _ entry: CacheEntry,
        now: Instant,
        into effects: inout [CacheEffect]
    ) {
        let key = asked.key
        self.shared.figures.add(1, to: key.isPage ? \.pageMisses : \.itemMisses, of: key.table)
        let isWanted = asked.isCurrent && self.store.entry(key, now: now) == nil
        guard self.isPrimary, isWanted || self.bug == .cacheFillOverwritesWrite else { return }
        self.shared.publish(.store(key, entry), into: &effects)
    }
}

extension ConsumedCapacity {
    /// What a hit takes, for a request that asks.
    static func nothing(of table: String, _ asked: ReturnConsumedCapacity) -> ConsumedCapacity? {
        Capacity.consumed(asked, table: table, halfUnits: 0)
    }
}

extension Operation {
    fileprivate var pageTerms: (table: String, isStrong: Bool, capacity: ReturnConsumedCapacity) {
        if case .query(let query) = self {
            return (query.table, query.consistentRead, query.returnConsumedCapacity)
        }
        guard case .scan(let scan) = self else { preconditionFailure("only these two have pages") }
        return (scan.table, scan.consistentRead, scan.returnConsumedCapacity)
    }

    fileprivate func telling(capacity: ReturnConsumedCapacity) -> Operation {
        if case .query(var query) = self {
            query.returnConsumedCapacity = capacity
            return .query(query)
        }
        guard case .scan(var scan) = self else { preconditionFailure("only these two have pages") }
        scan.returnConsumedCapacity = capacity
        return .scan(scan)
    }
}
