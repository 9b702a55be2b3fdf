public import CommandKit
public import ControlAPI

/// What one region has committed and another has not applied.
public struct Backlog: Equatable, Sendable {
    public var changes: Measured
    public var bytes: Measured
    /// Microseconds since the commit of the oldest.
    public var age: Measured
    /// When the source was last heard of, where it does not answer; nil where it does, and where it
    /// never did.
    public var heardAt: UInt64?

    public init(changes: Measured, bytes: Measured, age: Measured, heardAt: UInt64? = nil) {
        self.changes = changes
        self.bytes = bytes
        self.age = age
        self.heardAt = heardAt
    }

    public static let none = Backlog(changes: .exact(0), bytes: .exact(0), age: .exact(0))

    public static func unknown(heardAt: UInt64?) -> Backlog {
        Backlog(changes: .unknown, bytes: .unknown, age: .unknown, heardAt: heardAt)
    }

    /// Nothing was missing when the source was heard of last.
    static func unheard(since time: UInt64?) -> Backlog {
        Backlog(changes: .atLeast(0), bytes: .unknown, age: .unknown, heardAt: time)
    }

    /// Of two partitions: changes add up, the greater age and the longer silence count.
    public static func + (one: Self, other: Self) -> Self {
        Backlog(
            changes: one.changes + other.changes,
            bytes: one.bytes + other.bytes,
            age: .greater(one.age, other.age),
            heardAt: [one.heardAt, other.heardAt].compactMap { $0 }.min()
        )
    }

    /// Of several partitions; what is unknown of all of them is unknown.
    public static func sum(_ parts: [Backlog]) -> Backlog {
        parts.dropFirst().reduce(parts.first ?? .none, +)
    }

    public func bounds(now: UInt64) -> SupervisorAPI.BacklogBounds {
        let (changes, bytes, age) = (self.changes, self.bytes, self.age)
        let silence = self.heardAt.map { (now - min(now, $0)) / 1_000_000 }
        return SupervisorAPI.BacklogBounds {
            ($0.backlogChanges, $0.backlogChangesMin, $0.backlogChangesMax) = changes.bounds
            ($0.backlogBytes, $0.backlogBytesMin, $0.backlogBytesMax) = bytes.bounds
            ($0.watermarkAgeUs, $0.watermarkAgeUsMin, $0.watermarkAgeUsMax) = age.bounds
            // Only a source that responds gives an upper bound.
            $0.sourceHeardMs = changes.most == nil ? silence : 0
        }
    }
}

/// What a region has and no other region: changes whose partitions have no leader who could send
/// them, and tables of its own while nobody there answers.
public struct StrandedChanges: Equatable, Sendable {
    public var region: String
    /// Whether any node of the region answers.
    public var isPresent: Bool
    var hasGlobalTables: Bool
    /// Of global tables.
    public var backlog: Backlog
    /// Sorted by name; as far as the region was heard of.
    public var ownTables: [String]

    /// So many tables are named.
    private static let namedMax = 100

    public func message(now: UInt64) -> SupervisorAPI.Stranded {
        let region = SupervisorAPI.StrandedRegion {
            ($0.region, $0.answers) = (self.region, self.isPresent)
            ($0.hasGlobalTables, $0.ownTableCount) = (self.hasGlobalTables, self.ownTables.count)
            $0.ownTables = Array(self.ownTables.prefix(Self.namedMax))
        }
        return .init(region, self.backlog.bounds(now: now))
    }
}

extension Measured {
    var bounds: (exact: UInt64?, least: UInt64?, most: UInt64?) {
        (self.exact, self.least, self.most)
    }
}
