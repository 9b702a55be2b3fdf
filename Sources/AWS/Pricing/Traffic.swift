/// A table or one of its global indexes in one region, and how it is billed.
public struct Resource: Equatable, Sendable {
    public struct Name: Hashable, Comparable, Sendable {
        public var table: String
        public var region: String
        public var index: String?

        public init(table: String, region: String, index: String? = nil) {
            self.table = table
            self.region = region
            self.index = index
        }

        public static func < (lhs: Name, rhs: Name) -> Bool {
            (lhs.table, lhs.region, lhs.index ?? "") < (rhs.table, rhs.region, rhs.index ?? "")
        }
    }

    public struct Size: Equatable, Sendable {
        public var bytes: Double
        public var items: Double

        public init(bytes: Double, items: Double) {
            self.bytes = bytes
            self.items = items
        }
    }

    public var name: Name
    /// Nil on demand.
    public var provisioned: Throughput?
    public var tableClass = StorageClass.standard
    /// Its table has replicas in other regions.
    public var isGlobal = false
    /// It had traffic, and is there no more.
    public var isDeleted = false
    /// The share of the observed time for which its capacity is paid; all, unless it is deleted.
    public var presence = 1.0
    /// Nil when it is not known.
    public var size: Size?

    public init(_ name: Name) { self.name = name }
}

/// Read and write units, a second or in all.
public struct Throughput: Equatable, Sendable {
    public var reads: Double
    public var writes: Double

    public static let zero = Throughput(reads: 0, writes: 0)

    public init(reads: Double, writes: Double) {
        self.reads = reads
        self.writes = writes
    }

    public static func + (lhs: Self, rhs: Self) -> Self {
        Throughput(reads: lhs.reads + rhs.reads, writes: lhs.writes + rhs.writes)
    }

    public static func * (lhs: Self, factor: Double) -> Self {
        Throughput(reads: lhs.reads * factor, writes: lhs.writes * factor)
    }
}

/// What a resource was used for within some time.
public struct Traffic: Equatable, Sendable {
    /// Writes of other regions among them.
    public var units: Throughput
    /// Calls of GetRecords by clients; those of triggers are free.
    public var streamReads: Double
    /// Read units that it did not take, because a cache has answered.
    public var cachedReads: Double

    public static let none = Traffic(.zero)

    public init(_ units: Throughput, streamReads: Double = 0, cachedReads: Double = 0) {
        self.units = units
        self.streamReads = streamReads
        self.cachedReads = cachedReads
    }

    static func + (lhs: Self, rhs: Self) -> Self {
        Traffic(
            lhs.units + rhs.units,
            streamReads: lhs.streamReads + rhs.streamReads,
            cachedReads: lhs.cachedReads + rhs.cachedReads
        )
    }

    static func * (lhs: Self, factor: Double) -> Self {
        Traffic(
            lhs.units * factor,
            streamReads: lhs.streamReads * factor,
            cachedReads: lhs.cachedReads * factor
        )
    }
}
