/// Which keys have requests under way at the database, and whether these have met.
///
/// Answers do not come in the order in which the database took the requests. So an answer tells
/// what an item is now only if no write of that item was under way beside it.
struct KeyWatch: Sendable {
    struct Ticket: Sendable {
        let key: CacheKey
        let isWrite: Bool
        /// Nil when a write was under way at its beginning.
        fileprivate let version: UInt64?
        fileprivate let epoch: UInt64
    }

    private struct Watch {
        var tickets = 0
        var writes = 0
        var version: UInt64 = 0
    }

    private var watches: [CacheKey: Watch] = [:]
    private var epoch: UInt64 = 0

    var isEmpty: Bool { self.watches.isEmpty }

    func isWritten(_ key: CacheKey) -> Bool { (self.watches[key]?.writes ?? 0) > 0 }

    mutating func begin(_ key: CacheKey, isWrite: Bool) -> Ticket {
        var watch = self.watches[key] ?? Watch()
        let isAlone = watch.writes == 0
        watch.tickets += 1
        if isWrite { (watch.writes, watch.version) = (watch.writes + 1, watch.version + 1) }
        self.watches[key] = watch
        let version = isAlone ? watch.version : nil
        return Ticket(key: key, isWrite: isWrite, version: version, epoch: self.epoch)
    }

    /// - Returns: whether nothing has disturbed the request.
    mutating func end(_ ticket: Ticket) -> Bool {
        var watch = self.watches[ticket.key]!
        watch.tickets -= 1
        if ticket.isWrite { watch.writes -= 1 }
        self.watches[ticket.key] = watch.tickets == 0 ? nil : watch
        return ticket.version == watch.version && ticket.epoch == self.epoch
    }

    /// Another node has written the item.
    mutating func disturb(_ key: CacheKey) { self.watches[key]?.version += 1 }

    mutating func disturbAll() { self.epoch += 1 }
}
