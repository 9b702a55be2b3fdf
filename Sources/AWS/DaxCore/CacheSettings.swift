public import Primitives

/// What the nodes of a cache are told alike.
public struct CacheSettings: Equatable, Sendable {
    /// How long an item is served; 0 for as long as there is room.
    public var itemLifetime: Nanoseconds = .seconds(300)
    /// How long a page of a query or scan is served; 0 for not at all.
    public var pageLifetime: Nanoseconds = .seconds(300)
    /// Of items and pages together, on each node.
    public var bytesMax = 64 << 20
    public var bug: Bug?

    public init() {}
}

/// The bounds and times of a cache's node.
public enum CacheLimits {
    /// Nodes of a cluster, as on the service; their places are below this.
    public static let nodesMax = 11
    /// How often a host says ``CacheEvent/tick``; each tick is a heartbeat.
    public static let tick: Nanoseconds = .milliseconds(100)
    /// A node that says nothing for so long is taken for dead.
    public static let silence: Nanoseconds = .seconds(2)
    /// What an entry takes beside its key and its items: its slot, and the heads of its arrays.
    public static let entryOverheadBytes = 320

    /// Reads that no client waits for; beyond them entries stay dropped until somebody asks.
    static let refreshesMax = 256
    /// Slots that a tick looks at for entries whose time is up.
    static let sweptSlots = 1_024
    /// What a batch takes from the cache, as from the database; its other keys are unprocessed.
    static let batchBytesMax = 16 << 20
    /// Tables with figures of their own.
    static let tablesMax = 256
}
