import Primitives

/// Limits the bytes of large writes in flight, like a delay-based TCP congestion window.
///
/// Every replica in every region processes those bytes in its turns. With too many, followers
/// respond so late that leaders step down, and their writes have an unknown outcome. The safe
/// amount depends on the machine and its load, so the window follows the delay of heartbeats.
struct WriteWindow {
    static let bytesMin = 64 << 10
    /// The size to which an unused window returns, so that each burst starts slowly.
    static let initialBytes = 192 << 10
    static let bytesMax = 4 << 20
    /// The window grows below this delay and shrinks above twice as much; leaders wait 500 ms.
    static let targetDelay: Nanoseconds = .milliseconds(40)
    /// How long a write counts, so that a partition without a leader does not block the others.
    static let timeout: Nanoseconds = .seconds(1)

    private var bytes = Self.initialBytes
    private var writes: [(id: RequestID, bytes: Int, since: UInt64)] = []
    private(set) var bytesInFlight = 0
    /// Whether a write has had to wait since the last adjustment.
    private var wasFull = false
    private var lastFullAt: UInt64 = 0

    /// Returns whether another write, of any size, may start.
    mutating func requestRoom() -> Bool {
        if self.bytesInFlight < self.bytes { return true }
        self.wasFull = true
        return false
    }

    mutating func add(_ id: RequestID, bytes: Int, now: UInt64) {
        self.writes.append((id, bytes, now))
        self.bytesInFlight += bytes
    }

    mutating func remove(_ id: RequestID) {
        guard let index = self.writes.firstIndex(where: { $0.id == id }) else { return }
        self.bytesInFlight -= self.writes.remove(at: index).bytes
    }

    mutating func adjust(toDelay delay: Nanoseconds, now: UInt64) {
        while let oldest = self.writes.first, now > oldest.since + Self.timeout {
            self.remove(oldest.id)
        }
        if now > self.lastFullAt + Self.timeout { self.bytes = Self.initialBytes }
        if delay > 2 * Self.targetDelay {
            self.bytes = max(Self.bytesMin, self.bytes / 2)
        } else if delay < Self.targetDelay, self.wasFull {
            self.bytes = min(Self.bytesMax, self.bytes + self.bytes / 4)
        }
        if self.bytesInFlight >= self.bytes / 2 || self.wasFull { self.lastFullAt = now }
        self.wasFull = false
    }
}

/// Limits the rate of writes while storage or replication is in debt; it is a leaky bucket.
struct WritePacer {
    /// The rate at a debt of 1.
    static let bytesPerSecondMax = 16 << 20
    /// The halvings up to a debt of 2, which leave 256 KB a second.
    ///
    /// Writes never stop, because other programs may be what keeps compactions from running.
    static let halvingsMax = 6.0

    private var bytesPerSecond: Double?
    private var level = 0.0
    private var drainedAt: UInt64 = 0

    var isActive: Bool { self.bytesPerSecond != nil }

    mutating func adjust(toDebt debt: Double) {
        guard debt >= 1 else { return self = WritePacer() }
        let halvings = Int(min(1, debt - 1) * Self.halvingsMax)
        self.bytesPerSecond = Double(Self.bytesPerSecondMax >> halvings)
    }

    /// Returns whether another write may start; the bucket holds a tenth of a second.
    mutating func requestRoom(now: UInt64) -> Bool {
        guard let rate = self.bytesPerSecond else { return true }
        self.level = max(0, self.level - rate * Double(now - self.drainedAt) / 1e9)
        self.drainedAt = now
        return self.level < rate / 10
    }

    mutating func add(bytes: Int) { if self.isActive { self.level += Double(bytes) } }
}
