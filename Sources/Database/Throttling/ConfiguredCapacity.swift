/// The configured read or write capacity of a table or global index.
public struct ConfiguredCapacity: Equatable, Sendable {
    public enum Mode: Equatable, Sendable {
        case provisioned(UInt64)
        case onDemand(maximum: UInt64?)
    }

    public var mode: Mode
    /// The warm throughput in units per second.
    public var warm: UInt64
    /// The initial number of partitions.
    public var partitions: Int

    public init(_ mode: Mode, warm: UInt64, partitions: Int) {
        self.mode = mode
        self.warm = warm
        self.partitions = partitions
    }

    public func effectiveLimit(peak: UInt64) -> CapacityLimit {
        switch self.mode {
        case .provisioned(let units): .provisioned(units)
        case .onDemand(let maximum): .onDemand(warm: self.warm, peak: peak, maximum: maximum)
        }
    }

    /// Returns the number of leading hash bits that divide partitions into throttled key ranges.
    ///
    /// DynamoDB gives a table as many partitions as its throughput needs. If Atoll has fewer, each
    /// emulates several, so that well-distributed keys can use the full capacity.
    func keyRangeHashBits(of use: CapacityKind, peak: UInt64) -> Int {
        let units = max(self.effectiveLimit(peak: peak).unitsPerSecond, self.warm)
        let each = CapacityLimit.perPartition(use).unitsPerSecond
        let needed = Int((min(units, CapacityLimit.tableQuota) + each - 1) / each)
        return needed > self.partitions ? Int.bitWidth - (needed - 1).leadingZeroBitCount : 0
    }
}
