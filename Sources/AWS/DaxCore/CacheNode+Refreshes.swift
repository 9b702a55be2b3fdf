import DataModel
import DynamoAPI

/// Strong reads of items that were written to nobody knows what.
///
/// Left to the next miss, such an item could be read at a replica that lacks the write.
extension CacheNode {
    /// Reads those keys of an ask that are owed a read and no longer being written.
    ///
    /// The `answering` request is answered after that, or at once when there is nothing to read.
    mutating func refresh(
        after end: End,
        isSingle: Bool,
        answering: (id: UInt64, reply: CacheReply)?,
        into effects: inout [CacheEffect]
    ) {
        var keys: [CacheKey] = []
        for (key, _) in end.keys where !self.isWritten(key) {
            if self.owed.remove(key) != nil { keys.append(key) }
        }
        guard !keys.isEmpty, self.isPrimary, self.refreshes < CacheLimits.refreshesMax else {
            if let answering { effects.append(.answer(answering.id, answering.reply)) }
            return
        }
        var get = GetItemRequest(table: keys[0].table, key: keys[0].attributes)
        get.consistentRead = true
        let gets = keys.map { TransactGet(table: $0.table, key: $0.attributes) }
        let operation: Operation = isSingle ? .getItem(get) : .transactGetItems(.init(gets: gets))
        var errand = Errand(
            purpose: .refresh(then: answering?.reply),
            request: answering?.id,
            sentAt: end.now
        )
        errand.tickets = keys.map { self.shared.watch.begin($0, isWrite: false) }
        self.refreshes += 1
        self.ask(operation.tellingVersions(), errand, into: &effects)
    }

    mutating func refreshed(_ end: End, _ reply: CacheReply, into effects: inout [CacheEffect]) {
        self.refreshes -= 1
        var read: [(item: Item?, note: VersionNote?)] = []
        if case .getItem(let response) = reply.response { read = [(response.item, reply.note)] }
        if case .transactGetItems(let response) = reply.response {
            read = response.items.enumerated().map { place, item in
                (item, place < response.notes.count ? response.notes[place] : nil)
            }
        }
        for (asked, found) in zip(end.keys, read) {
            guard asked.isCurrent else {
                // The write that has met it may be refused, and then stores nothing either.
                self.owed.insert(asked.key)
                continue
            }
            let entry = CacheEntry(.item(found.item), note: found.note, born: end.sentAt)
            self.shared.publish(.store(asked.key, entry), into: &effects)
        }
        self.refresh(after: end, isSingle: end.keys.count == 1, answering: nil, into: &effects)
    }
}
