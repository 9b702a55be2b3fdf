public import Primitives

/// Issues the stamps of one node: the scalar form of hybrid logical clocks.
///
/// Kulkarni et al. (*Logical Physical Clocks*, OPODIS 2014, §3) keep a pair (l, c): the largest
/// physical time seen and a counter for events within it. Nanoseconds are finer than any node
/// issues stamps, so the counter is folded into the time's low digits: an event at a standing or
/// lagging physical clock gets the last time plus one. What the paper proves still holds: a stamp
/// is greater than that of every event that happened before, and exceeds the largest physical time
/// in its past by no more than the number of events issued since. One integer compares faster, and
/// encodes smaller, than a pair.
///
/// A node observes the stamp of the version that a write replaces before it stamps the write, so in
/// hybrid mode a local write always wins over what its writer could see, however skewed the clocks.
public struct HybridClock: Equatable, Sendable {
    /// Which clock the stamps of a cluster follow.
    public enum Mode: UInt8, Sendable {
        /// Physical time, pushed forward by every stamp observed.
        case hybrid
        /// The node's own wall clock and nothing else, to show how skew loses newer writes. Once it
        /// is right again so are the stamps.
        case wall
    }

    public let mode: Mode
    public let region: RegionID
    /// What an exact wall clock shows when the reference clock stands at zero, if the host knows.
    ///
    /// It orders no writes: conflicts are explained by it, and records age by it.
    private(set) public var exactZero: UInt64?
    /// From when on that holds.
    private(set) public var exactSince = Instant.zero
    /// The greatest time issued or observed, in wall mode since the wall clock was last set back;
    /// every later stamp exceeds it.
    private(set) public var last: UInt64 = 0
    /// What the wall clock showed when the last stamp was issued.
    private var shown: UInt64 = 0
    private let bug: Bug?

    public init(mode: Mode, region: RegionID, exactZero: UInt64? = nil, bug: Bug? = nil) {
        self.mode = mode
        self.region = region
        self.exactZero = exactZero
        self.bug = bug
    }

    /// What an exact clock showed at an instant.
    public func exact(at instant: Instant) -> WallTime? {
        self.exactZero.map { WallTime(nanoseconds: $0 &+ instant.nanoseconds) }
    }

    /// The machine slept, which the reference clock does not count, or its own clock was set.
    public mutating func setExact(zero: UInt64, now: Instant) {
        self.exactZero = zero
        self.exactSince = now
    }

    /// By how much a stamp that was issued at an instant runs ahead of an exact clock; nil where
    /// it is not known what that showed.
    public func lead(of stamp: Stamp, at instant: Instant) -> Int64? {
        guard instant >= self.exactSince else { return nil }
        return self.exact(at: instant).map { Int64(bitPattern: stamp.time &- $0.nanoseconds) }
    }

    /// The stamp of a new event.
    ///
    /// In hybrid mode it is greater than every stamp before. A wall clock that is set back takes
    /// its stamps along, so that only what it stamped while it was ahead goes on winning; some
    /// times are then issued again, and ``Partition`` sees to it that no item has one twice.
    public mutating func issue(wall: WallTime) -> Stamp {
        let isSetBack = self.mode == .wall && wall.nanoseconds < self.shown
        self.shown = wall.nanoseconds
        if isSetBack, self.bug != .clockKeepsAhead {
            self.last = wall.nanoseconds
        } else {
            self.last = max(wall.nanoseconds, self.last + 1)
        }
        return Stamp(time: self.last, region: self.region)
    }

    /// What does not hold, in words.
    ///
    /// Nothing may push the clock out of its range, where it could not count on.
    public func checkInvariants() -> [String] {
        var broken = BrokenInvariants()
        broken.expect(self.last < Self.timeMax, "the hybrid clock stands at \(self.last)")
        return broken.list
    }

    /// The year 2262: what no clock shows.
    private static let timeMax: UInt64 = 1 << 63

    /// Takes note of another event's stamp, which later stamps will exceed; ignored in wall mode.
    ///
    /// A time that no clock shows is passed over: the clock could not count on from it.
    public mutating func observe(_ stamp: Stamp) {
        guard self.mode == .hybrid, stamp.time < Self.timeMax else { return }
        self.last = max(self.last, stamp.time)
    }
}
