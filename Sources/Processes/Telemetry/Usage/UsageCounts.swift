public import ControlAPI
public import Throttling

/// A table, or one of its global indexes, in one region.
public struct TableOrIndexID: Hashable, Comparable {
    public var region: String
    public var table: String
    public var index: String?

    public static func < (_ lhs: Self, _ rhs: Self) -> Bool {
        (lhs.table, lhs.index ?? "", lhs.region) < (rhs.table, rhs.index ?? "", rhs.region)
    }
}

/// The count, sum, minimum and maximum of some values.
public struct SummaryStats: Equatable {
    public private(set) var count: UInt64 = 0
    public private(set) var sum: UInt64 = 0
    public private(set) var min = UInt64.max
    public private(set) var max: UInt64 = 0

    /// Adds `[count, sum, minimum, maximum]`.
    public mutating func add(_ four: [UInt64]?) {
        guard let four, four.count == 4 else { return }
        self.merge(SummaryStats(count: four[0], sum: four[1], min: four[2], max: four[3]))
    }

    public mutating func merge(_ other: SummaryStats) {
        self.count &+= other.count
        self.sum &+= other.sum
        self.min = Swift.min(self.min, other.min)
        self.max = Swift.max(self.max, other.max)
    }
}

/// Durations in nanoseconds, with a histogram for percentiles.
public struct DurationStats: Equatable {
    public private(set) var tally = SummaryStats()
    public private(set) var histogram = LagHistogram()

    public mutating func add(_ durations: NodeAPI.UsageMetrics.DurationHistogram?) {
        guard let durations else { return }
        self.tally.add(durations.tally)
        self.histogram.merge(LagHistogram(durations.buckets))
    }

    public mutating func merge(_ other: DurationStats) {
        self.tally.merge(other.tally)
        self.histogram.merge(other.histogram)
    }
}

/// The kind of a throttled request, and the limit that it exceeded.
public struct ThrottleReason: Hashable, Sendable {
    public var use: CapacityKind
    public var cause: ThrottleCause

    public static let all = CapacityKind.allCases.flatMap { use in
        ThrottleCause.allCases.map { ThrottleReason(use: use, cause: $0) }
    }
}

/// The consumed capacity in half units, and the throttled reads and writes.
public struct CapacityConsumption: Equatable {
    public var reads: UInt64 = 0
    public var writes: UInt64 = 0
    public var throttles: [ThrottleReason: UInt64] = [:]

    public subscript(use: CapacityKind) -> UInt64 { use == .read ? self.reads : self.writes }

    public func throttledCount(_ use: CapacityKind) -> UInt64 {
        self.throttles.reduce(0) { $0 &+ ($1.key.use == use ? $1.value : 0) }
    }

    public mutating func merge(_ other: CapacityConsumption) {
        self.reads &+= other.reads
        self.writes &+= other.writes
        self.throttles.merge(other.throttles, uniquingKeysWith: &+)
    }
}

/// The outcomes of the requests of one operation.
public struct RequestCounts: Equatable {
    public struct Kind: Hashable {
        public var operation: String
        /// The verb of a PartiQL statement.
        public var verb: String?
    }

    /// The latencies of successful requests.
    public private(set) var latencies = DurationStats()
    public private(set) var items = SummaryStats()
    public private(set) var throttled: UInt64 = 0
    public private(set) var failedConditions: UInt64 = 0
    public private(set) var systemErrors: UInt64 = 0
    public private(set) var conflicts: UInt64 = 0

    public mutating func add(_ row: NodeAPI.UsageMetrics.OperationMetrics) {
        self.latencies.add(row.latencies)
        self.items.add(row.items)
        self.throttled &+= row.throttled ?? 0
        self.failedConditions &+= row.failedConditions ?? 0
        self.systemErrors &+= row.systemErrors ?? 0
        self.conflicts &+= row.conflicts ?? 0
    }

    public mutating func merge(_ other: RequestCounts) {
        self.latencies.merge(other.latencies)
        self.items.merge(other.items)
        self.throttled &+= other.throttled
        self.failedConditions &+= other.failedConditions
        self.systemErrors &+= other.systemErrors
        self.conflicts &+= other.conflicts
    }
}

/// The usage of a table or index, summed over a region's nodes, in unscaled units.
public struct UsageCounts: Equatable {
    /// Read capacity in half units, the unit of `writes` and `replicated` too.
    public private(set) var reads = SummaryStats()
    /// Writes by clients or, for an index, by its table.
    public private(set) var writes = SummaryStats()
    /// Writes replicated from other regions.
    public private(set) var replicated = SummaryStats()
    public private(set) var throttles: [ThrottleReason: UInt64] = [:]
    /// The consumption by partition position, from 1, as of the time of counting.
    public private(set) var partitions: [Int: CapacityConsumption] = [:]
    public private(set) var requests: [RequestCounts.Kind: RequestCounts] = [:]
    public private(set) var expired: UInt64 = 0
    /// The records that GetRecords calls returned.
    public private(set) var records = SummaryStats()
    public private(set) var recordBytes = SummaryStats()
    /// Replicated bytes by source region, which is also the key of `lags`.
    private(set) var receivedBytes: [String: UInt64] = [:]
    public private(set) var lags: [String: DurationStats] = [:]

    var getRecordsCalls: UInt64 { self.records.count }

    /// The requests by operation, with all PartiQL verbs combined.
    public var operations: [String: RequestCounts] {
        self.requests.reduce(into: [:]) {
            $0[$1.key.operation, default: RequestCounts()].merge($1.value)
        }
    }

    var consumption: CapacityConsumption {
        CapacityConsumption(
            reads: self.reads.sum,
            writes: self.writes.sum &+ self.replicated.sum,
            throttles: self.throttles
        )
    }

    /// Adds a node's counts for one partition, or for the whole table or index.
    public mutating func add(partitionUsage: NodeAPI.UsageMetrics.PartitionMetrics) {
        var own = UsageCounts()
        own.reads.add(partitionUsage.reads)
        own.writes.add(partitionUsage.writes)
        own.replicated.add(partitionUsage.replicated)
        own.records.add(partitionUsage.records)
        own.recordBytes.add(partitionUsage.recordBytes)
        own.expired = partitionUsage.expired ?? 0
        for throttles in partitionUsage.throttles {
            guard let use = CapacityKind(rawValue: throttles.use),
                let cause = ThrottleCause(rawValue: throttles.cause)
            else { continue }
            own.throttles[ThrottleReason(use: use, cause: cause)] = throttles.count
        }
        for arrivals in partitionUsage.arrivals {
            own.receivedBytes[arrivals.source] = arrivals.bytes
            own.lags[arrivals.source, default: DurationStats()].add(arrivals.lags)
        }
        self.merge(own)
        guard let position = partitionUsage.partition else { return }
        self.partitions[position, default: CapacityConsumption()].merge(own.consumption)
    }

    public mutating func add(requests row: NodeAPI.UsageMetrics.OperationMetrics) {
        let kind = RequestCounts.Kind(operation: row.operation, verb: row.verb)
        self.requests[kind, default: RequestCounts()].add(row)
    }

    /// Adds everything except the partitions, whose positions change over time.
    public mutating func merge(_ other: UsageCounts) {
        self.reads.merge(other.reads)
        self.writes.merge(other.writes)
        self.replicated.merge(other.replicated)
        self.throttles.merge(other.throttles, uniquingKeysWith: &+)
        for (kind, counts) in other.requests {
            self.requests[kind, default: RequestCounts()].merge(counts)
        }
        self.expired &+= other.expired
        self.records.merge(other.records)
        self.recordBytes.merge(other.recordBytes)
        self.receivedBytes.merge(other.receivedBytes, uniquingKeysWith: &+)
        for (source, lags) in other.lags { self.lags[source, default: DurationStats()].merge(lags) }
    }
}
