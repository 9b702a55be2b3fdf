import DataModel
import DaxCore
import DynamoAPI
import GlobalReplication
import History
import PartitionStore
import Primitives

/// Sets what one cache tells its clients against what the database has told the cache.
///
/// Every item and page that it shows was told in answer to something that it asked at most a
/// lifetime ago. And a primary shows nothing older than a write that went through it.
struct CacheWitness {
    /// An ask of the database that is under way.
    struct Ticket {
        fileprivate let operation: DynamoAPI.Operation
        fileprivate let place: Int
        fileprivate let sentAt: Instant
        fileprivate let sent: Int
        /// No other write of its items was under way at that node.
        fileprivate let beganAlone: Bool
    }

    /// An item's key and the name of a write; or the request for a page, and all that it shows.
    private struct Version: Hashable {
        var key: [UInt8]
        var content: [UInt8]?
    }

    /// When a version was last asked for and told; many things happen at one instant, so these are
    /// counted, too.
    private struct Telling {
        var sentAt = Instant.zero
        var sent = 0
        var answered = 0
        var stamp: Stamp?

        /// Whether it was told only as it was before a write.
        func precedes(_ write: Telling) -> Bool {
            if self.answered < write.sent { return true }
            guard self.sent < write.answered, let own = self.stamp, let other = write.stamp else {
                return false
            }
            return own < other
        }
    }

    /// Of one life of a node.
    private struct Watch {
        /// By key: the newest write that has ended here since the node is the primary.
        var floors: [[UInt8]: Telling] = [:]
        /// By key: how many writes are under way, and when the last began.
        var writes: [[UInt8]: (count: Int, sent: Int)] = [:]
        /// When it last heard of something that may have changed an item behind its back.
        var disturbed = 0
    }

    /// A read that a node has taken in.
    private struct Read {
        let operation: DynamoAPI.Operation
        let at: Instant
        let floors: [[UInt8]: Telling]
    }

    /// The first read that came after its entry's time.
    private(set) var overdue: String?
    private let plan: CachePlan.Cluster
    private let forms: RequestForms
    /// Raw wall clocks do not order the versions of an item.
    private let stampsOrder: Bool
    /// The most that an entry of an item takes.
    private let entryBytesMax: Int
    private var count = 0
    private var told: [Version: Telling] = [:]
    private var log: [(sighting: Sighting, sentAt: Instant, at: Instant)] = []
    private var watches: [Watch]
    private var reads: [UInt64: Read] = [:]

    init(_ plan: CachePlan.Cluster, _ clients: Clients) {
        self.plan = plan
        self.forms = clients.forms
        self.stampsOrder = clients.world.plan.isHybrid
        self.entryBytesMax = CacheLimits.entryOverheadBytes + clients.plan.padding + 256
        self.watches = Array(repeating: Watch(), count: plan.nodes)
    }

    // MARK: Nodes

    mutating func died(_ place: Int) { self.watches[place] = Watch() }

    mutating func disturb(_ place: Int) { self.watches[place].disturbed = self.count }

    /// The node has another term, or another primary.
    mutating func elected(at place: Int) {
        self.watches[place].floors = [:]
        self.disturb(place)
    }

    // MARK: What the database tells

    mutating func begin(_ operation: DynamoAPI.Operation, at place: Int, now: Instant) -> Ticket {
        self.count += 1
        var isAlone = true
        for subject in operation.isRead ? [] : self.forms.subjects(of: operation) {
            let others = self.watches[place].writes[subject.key]?.count ?? 0
            self.watches[place].writes[subject.key] = (others + 1, self.count)
            isAlone = isAlone && others == 0
        }
        return Ticket(
            operation: operation,
            place: place,
            sentAt: now,
            sent: self.count,
            beganAlone: isAlone
        )
    }

    /// A node has taken in the end of an ask; `hasRoom` if it evicted nothing for it.
    ///
    /// - Returns: what is wrong.
    mutating func end(
        _ ticket: Ticket,
        _ reply: CacheReply?,
        _ node: CacheNode,
        _ hasRoom: Bool,
        now: Instant
    ) -> String? {
        self.count += 1
        let (operation, place) = (ticket.operation, ticket.place)
        var isAlone = ticket.beganAlone && self.watches[place].disturbed < ticket.sent
        for subject in operation.isRead ? [] : self.forms.subjects(of: operation) {
            self.watches[place].writes[subject.key]!.count -= 1
            isAlone = isAlone && self.watches[place].writes[subject.key]!.sent == ticket.sent
        }
        guard let reply else { return nil }
        var telling = Telling(sentAt: ticket.sentAt, sent: ticket.sent, answered: self.count)
        let sightings = self.forms.sightings(operation, reply)
        self.log += sightings.map { ($0, ticket.sentAt, now) }
        if let page = Self.page(operation, reply) {
            self.note(page, telling)
            return nil
        }
        for sighting in sightings {
            // All absences of an item are one version here, with no one stamp.
            telling.stamp = self.stampsOrder && sighting.write != nil ? sighting.stamp : nil
            self.note(Version(key: sighting.key, content: sighting.write), telling)
            guard !operation.isRead, node.isPrimary else { continue }
            telling.stamp = self.stampsOrder ? sighting.stamp : nil
            if self.watches[place].floors[sighting.key].map(telling.precedes) != true {
                self.watches[place].floors[sighting.key] = telling
            }
        }
        if let text = self.relapse(of: sightings, at: place, node.store, now: now) { return text }
        if case .transactWriteItems = operation { return nil }
        guard !operation.isRead, node.isPrimary, isAlone, hasRoom else { return nil }
        return self.lack(of: sightings, sentAt: ticket.sentAt, in: node.store, now: now)
    }

    private mutating func note(_ version: Version, _ telling: Telling) {
        let known = self.told[version] ?? Telling()
        self.told[version] = Telling(
            sentAt: max(known.sentAt, telling.sentAt),
            sent: max(known.sent, telling.sent),
            answered: telling.answered,
            stamp: telling.stamp ?? known.stamp
        )
    }

    /// Looks at entries as they are made: few are read before they are replaced.
    private func relapse(of items: [Sighting], at place: Int, _ store: CacheStore, now: Instant)
        -> String?
    {
        for var item in items {
            guard let entry = store.entry(item.cacheKey, now: now) else { continue }
            item.write = entry.item?.writeID
            if let text = self.fault(of: item, self.watches[place].floors[item.key]) {
                return "holds \(text)"
            }
        }
        return nil
    }

    private func fault(of item: Sighting, _ floor: Telling?) -> String? {
        guard let telling = self.told[Version(key: item.key, content: item.write)] else {
            return "a value that the database never returned: \(item.text)"
        }
        guard let floor, telling.precedes(floor) else { return nil }
        return "a value older than a write through the cache: \(item.text)"
    }

    /// A write that nothing has met is in the primary's entries when it is answered.
    private func lack(of written: [Sighting], sentAt: Instant, in store: CacheStore, now: Instant)
        -> String?
    {
        let lifetime = self.plan.itemLifetime
        guard lifetime == 0 || now < sentAt + lifetime, self.entryBytesMax <= self.plan.bytesMax
        else { return nil }
        for sighting in written {
            let entry = store.entry(sighting.cacheKey, now: now)
            if let entry, entry.item?.writeID == sighting.write { continue }
            return "is missing a write made through it: \(sighting.text)"
        }
        return nil
    }

    /// Adds all that the database has told, as reads.
    func record(into history: inout History, region: RegionRank) {
        let table = Array(RequestForms.table.utf8)
        for (number, (sighting, sentAt, at)) in self.log.enumerated() {
            // No client's request has such a number.
            let id = (UInt64(region) + 1) << 48 + UInt64(number)
            let key = history.names.key(sighting.key, table: table)
            let invocation = Invocation(
                id: id,
                client: 0,
                region: region,
                operation: .get,
                key: key,
                time: sentAt.nanoseconds
            )
            history.append(.invoke(invocation))
            var completion = Completion(id: id, write: .nothing, time: at.nanoseconds)
            if let write = sighting.write { completion.write = .write(history.names.write(write)) }
            completion.stamp = sighting.stamp.map { HistoryStamp($0) }
            history.append(.ok(completion))
        }
    }

    // MARK: What the cache tells

    mutating func took(_ id: UInt64, _ request: CacheRequest, at place: Int, now: Instant) {
        guard request.operation.isRead else { return }
        var floors: [[UInt8]: Telling] = [:]
        for subject in self.forms.subjects(of: request.operation) {
            floors[subject.key] = self.watches[place].floors[subject.key]
        }
        self.reads[id] = Read(operation: request.operation, at: now, floors: floors)
    }

    /// - Returns: what is wrong.
    mutating func answered(_ id: UInt64, _ reply: CacheReply) -> String? {
        guard let read = self.reads.removeValue(forKey: id) else { return nil }
        if let page = Self.page(read.operation, reply) {
            guard let telling = self.told[page] else {
                return "returns a page that the database never returned"
            }
            self.hold(read, to: telling, self.plan.pageLifetime, "a page")
            return nil
        }
        for sighting in self.forms.sightings(read.operation, reply) {
            if let text = self.fault(of: sighting, read.floors[sighting.key]) {
                return "returns \(text)"
            }
            guard self.plan.itemLifetime > 0 else { continue }
            let telling = self.told[Version(key: sighting.key, content: sighting.write)]!
            self.hold(read, to: telling, self.plan.itemLifetime, sighting.text)
        }
        return nil
    }

    private mutating func hold(
        _ read: Read,
        to telling: Telling,
        _ lifetime: Nanoseconds,
        _ what: @autoclosure () -> String
    ) {
        let late = read.at.since(telling.sentAt + lifetime)
        guard late > 0, self.overdue == nil else { return }
        self.overdue = "an entry is served after its TTL: \(what()), \(late / 1_000) µs"
    }

    /// Nil for an answer that is no page.
    private static func page(_ operation: DynamoAPI.Operation, _ reply: CacheReply) -> Version? {
        guard case .success(.page(let page)) = reply.outcome else { return nil }
        // A cache asks for the capacity, whatever its client does.
        var asked = operation
        if case .query(var query) = operation {
            query.returnConsumedCapacity = .none
            asked = .query(query)
        } else if case .scan(var scan) = operation {
            scan.returnConsumedCapacity = .none
            asked = .scan(scan)
        }
        let shown = (page.items ?? []) + [page.lastEvaluatedKey ?? Item()]
        return Version(key: RequestWriter.request(asked).body, content: shown.flatMap(\.bytes))
    }
}
