/// What a table or a global index is promised for its reads, or for its writes.
public struct Terms: Equatable, Sendable {
    public enum Mode: Equatable, Sendable {
        case provisioned(UInt64)
        case onDemand(maximum: UInt64?)
    }

    public var mode: Mode
    /// Units a second that its partitions take at once.
    public var warm: UInt64
    /// Those that it was born with.
    public var partitions: Int

    public init(_ mode: Mode, warm: UInt64, partitions: Int) {
        self.mode = mode
        self.warm = warm
        self.partitions = partitions
    }

    public func allowance(peak: UInt64) -> Allowance {
        switch self.mode {
        case .provisioned(let units): .provisioned(units)
        case .onDemand(let maximum): .onDemand(warm: self.warm, peak: peak, maximum: maximum)
        }
    }

    /// By how many leading bits of a key's hash partitions are cut into key ranges.
    ///
    /// The service gives a table as many partitions as its throughput needs. Where it has fewer
    /// here, each stands for several, so that keys which spread well can use all that was promised.
    func rangeBits(of use: CapacityUse, peak: UInt64) -> Int {
        let units = max(self.allowance(peak: peak).unitsPerSecond, self.warm)
        let each = Allowance.keyRange(use).unitsPerSecond
        let needed = Int((min(units, Allowance.tableQuota) + each - 1) / each)
        return needed > self.partitions ? Int.bitWidth - (needed - 1).leadingZeroBitCount : 0
    }
}
