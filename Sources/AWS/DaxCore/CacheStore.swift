public import Primitives

/// Entries within a bound of bytes: each until its time is up, or until it is the one that was
/// used least recently and room is needed.
public struct CacheStore: Sendable {
    public struct Held: Sendable {
        public let key: CacheKey
        public fileprivate(set) var entry: CacheEntry
        public fileprivate(set) var hits = 0
        fileprivate let bytes: Int
    }

    /// A link of the list in the order of use.
    private struct Slot {
        var held: Held?
        var newer = 0
        var older = 0
    }

    /// The first holds nothing and closes the list: older than it is the newest entry.
    private var slots = [Slot()]
    private var free: [Int] = []
    private var index: [CacheKey: Int] = [:]
    private var swept = 0

    public internal(set) var settings: CacheSettings { didSet { self.makeRoom(for: 0) } }
    public private(set) var bytes = 0
    /// How many entries each table has that has any.
    public private(set) var tables: [String: Int] = [:]
    public private(set) var pages = 0
    /// Entries that say that there is no such item.
    public private(set) var negative = 0
    public private(set) var evicted = 0
    public private(set) var expired = 0

    init(_ settings: CacheSettings) { self.settings = settings }

    public var items: Int { self.index.count - self.pages - self.negative }

    /// When an entry is no longer served; nil for never.
    public func end(of key: CacheKey, born: Instant) -> Instant? {
        let lifetime = key.isPage ? self.settings.pageLifetime : self.settings.itemLifetime
        return lifetime == 0 && !key.isPage ? nil : born + lifetime
    }

    /// The entry, if its time is not up; this is no use of it.
    public func entry(_ key: CacheKey, now: Instant) -> CacheEntry? {
        self.slot(key, now: now).map { self.slots[$0].held!.entry }
    }

    /// The entries that are served, the most recently used first.
    public func recent(_ countMax: Int, withPages: Bool = true, now: Instant) -> [Held] {
        var found: [Held] = []
        var slot = self.slots[0].older
        while slot != 0, found.count < countMax {
            let held = self.slots[slot].held!
            if withPages || !held.key.isPage, self.isLive(slot, now: now) { found.append(held) }
            slot = self.slots[slot].older
        }
        return found
    }

    /// The entry, if its time is not up, for a client.
    mutating func use(_ key: CacheKey, now: Instant) -> CacheEntry? {
        guard let slot = self.slot(key, now: now) else { return nil }
        self.unlink(slot)
        self.link(slot)
        self.slots[slot].held!.hits += 1
        if self.settings.bug == .cacheHitRenews { self.slots[slot].held!.entry.born = now }
        return self.slots[slot].held!.entry
    }

    mutating func store(_ entry: CacheEntry, at key: CacheKey) {
        if let slot = self.index[key] {
            guard self.slots[slot].held!.entry != entry else { return }
            self.remove(slot)
        }
        let bytes = CacheLimits.entryOverheadBytes + key.bytes.count + entry.bytes
        guard bytes <= self.settings.bytesMax else { return }
        self.makeRoom(for: bytes)
        let slot = self.free.popLast() ?? self.slots.count
        if slot == self.slots.count { self.slots.append(Slot()) }
        let held = Held(key: key.tight, entry: entry, bytes: bytes)
        self.slots[slot].held = held
        self.index[held.key] = slot
        self.link(slot)
        self.count(held, 1)
    }

    mutating func drop(_ key: CacheKey) {
        if let slot = self.index[key] { self.remove(slot) }
    }

    /// Forgets a table, or everything.
    mutating func flush(_ table: String?) {
        for slot in self.slots.indices {
            guard let held = self.slots[slot].held else { continue }
            if table == nil || held.key.table == table { self.remove(slot) }
        }
    }

    /// Gives back the room of some entries whose time is up.
    mutating func sweep(now: Instant) {
        for _ in 0..<min(self.slots.count, CacheLimits.sweptSlots) {
            self.swept = (self.swept + 1) % self.slots.count
            guard self.slots[self.swept].held != nil, !self.isLive(self.swept, now: now) else {
                continue
            }
            self.remove(self.swept)
            self.expired += 1
        }
    }

    private func slot(_ key: CacheKey, now: Instant) -> Int? {
        self.index[key].flatMap { self.isLive($0, now: now) ? $0 : nil }
    }

    private func isLive(_ slot: Int, now: Instant) -> Bool {
        let end = self.end(of: self.slots[slot].held!.key, born: self.slots[slot].held!.entry.born)
        return end.map { now < $0 } ?? true
    }

    private mutating func makeRoom(for bytes: Int) {
        while self.bytes + bytes > self.settings.bytesMax, self.slots[0].newer != 0 {
            self.remove(self.slots[0].newer)
            self.evicted += 1
        }
    }

    private mutating func remove(_ slot: Int) {
        let held = self.slots[slot].held.take()!
        self.index[held.key] = nil
        self.unlink(slot)
        self.free.append(slot)
        self.count(held, -1)
    }

    private mutating func count(_ held: Held, _ sign: Int) {
        self.bytes += sign * held.bytes
        let count = self.tables[held.key.table, default: 0] + sign
        self.tables[held.key.table] = count == 0 ? nil : count
        if held.key.isPage {
            self.pages += sign
        } else if held.entry.item == nil {
            self.negative += sign
        }
    }

    private mutating func link(_ slot: Int) {
        let newest = self.slots[0].older
        (self.slots[slot].newer, self.slots[slot].older) = (0, newest)
        self.slots[newest].newer = slot
        self.slots[0].older = slot
    }

    private mutating func unlink(_ slot: Int) {
        let (newer, older) = (self.slots[slot].newer, self.slots[slot].older)
        self.slots[newer].older = older
        self.slots[older].newer = newer
    }

    /// What does not hold, in words.
    func checkInvariants() -> [String] {
        var broken: [String] = []
        var (count, bytes, slot) = (0, 0, self.slots[0].older)
        while count <= self.index.count, let held = self.slots[slot].held {
            if self.index[held.key] != slot { broken.append("an entry is not in the index") }
            (count, bytes, slot) = (count + 1, bytes + held.bytes, self.slots[slot].older)
        }
        if count != self.index.count { broken.append("list and index differ") }
        if bytes != self.bytes { broken.append("bytes are counted wrongly") }
        if bytes > self.settings.bytesMax { broken.append("more bytes than the bound") }
        return broken
    }
}
