/// What a month would cost that is like an observation throughout.
public struct Bill: Sendable {
    /// What one resource costs.
    public struct Line: Sendable {
        public var resource: Resource
        /// Units a second, with all that the requests stand for; nil when nothing was observed.
        public var average: Throughput?
        public var peak: Throughput?
        public var reads = Amount.zero
        public var writes = Amount.zero
        public var replicatedWrites = Amount.zero
        public var storage = Amount.zero
        public var streams = Amount.zero

        /// What goes by the capacity mode.
        var throughput: Amount { self.reads + self.writes + self.replicatedWrites }
        public var total: Amount { self.throughput + self.storage + self.streams }
    }

    public let observation: Observation
    public let origins: [PriceList.Origin]
    /// By name.
    public let tables: [TableBill]
    /// By region: of those that have DAX, or reads.
    public let caches: [CacheBill]

    public init(_ observation: Observation, _ prices: PriceList) {
        self.observation = observation
        self.origins = prices.origins
        let month = Month(observation, prices)
        // Tables of one name are one only if they are replicas of each other.
        let tables = Dictionary(grouping: observation.uses) { use in
            let name = use.resource.name
            return Resource.Name(
                table: name.table,
                region: use.resource.isGlobal ? "" : name.region
            )
        }
        self.tables = tables.sorted { $0.key < $1.key }.map { TableBill($0.value, month) }
        let read = observation.uses.filter { $0.traffic.units.reads > 0 }
        let regions = Set(read.map(\.resource.name.region) + observation.caches.map(\.region))
        self.caches = regions.sorted().map { CacheBill(in: $0, observation, month) }
    }

    public var total: Amount {
        self.tables.sum(\.total) + self.caches.filter { !$0.isAssumed }.sum(\.cost)
    }
}

/// How a table's throughput is paid for.
public enum Plan: String, CaseIterable, Sendable {
    case onDemand
    /// Just enough for the observed peak, all month.
    case provisionedForPeak
    case provisionedAsSet
}

/// The arithmetic: from what one resource was used for to what it costs.
struct Month {
    /// As AWS's calculator has it.
    static let hours = 730.0
    static let seconds = hours * 3_600
    static let gigabyte = Double(1 << 30)
    /// What the service adds to each item that it stores, and to one of a global table.
    private static let itemOverhead = (single: 100.0, global: 148.0)

    let prices: PriceList
    /// From an observed quantity to one a second.
    private let rate: Double
    private let standsFor: Double
    private let isBlank: Bool

    init(_ observation: Observation, _ prices: PriceList) {
        self.prices = prices
        self.rate = observation.isBlank ? 0 : 1 / observation.seconds
        self.isBlank = observation.isBlank
        self.standsFor = observation.standsFor
    }

    func average(of use: Observation.Use) -> Throughput {
        use.traffic.units * (self.rate * self.standsFor)
    }

    /// Read units a second that a cache has answered.
    func cached(of use: Observation.Use) -> Double {
        use.traffic.cachedReads * self.rate * self.standsFor
    }

    /// Nil on demand.
    func capacity(of use: Observation.Use, _ plan: Plan) -> Throughput? {
        // Sums of fractions may end just above a whole number.
        func whole(_ peak: Double) -> Double { max(1, (peak * self.standsFor - 1e-6).rounded(.up)) }
        switch plan {
        case .onDemand: return nil
        case .provisionedAsSet: return use.resource.provisioned
        case .provisionedForPeak:
            // What was there for less time than a peak is averaged over needed more than that.
            let presence = use.resource.presence
            let isBrief = presence > 0 && presence < 1
            let meanwhile = use.traffic.units * (isBrief ? self.rate / presence : 0)
            return Throughput(
                reads: whole(max(use.peak.reads, meanwhile.reads)),
                writes: whole(max(use.peak.writes, meanwhile.writes))
            )
        }
    }

    func line(_ use: Observation.Use, _ plan: Plan, _ tableClass: StorageClass) -> Bill.Line {
        let resource = use.resource
        let region = resource.name.region
        var line = Bill.Line(resource: resource)
        var (reads, writes) =
            self.capacity(of: use, plan).map { self.provisioned($0, resource, tableClass) }
            ?? self.onDemand(self.average(of: use), resource, tableClass)
        if !self.isBlank {
            (line.average, line.peak) = (self.average(of: use), use.peak * self.standsFor)
        } else if plan != .provisionedAsSet || resource.provisioned == nil {
            (reads.isUncounted, writes.isUncounted) = (true, true)
        }
        line.reads = reads
        if resource.isReplicated { line.replicatedWrites = writes } else { line.writes = writes }
        if let size = resource.size {
            let overhead =
                resource.isReplicated ? Self.itemOverhead.global : Self.itemOverhead.single
            let gigabytes = (size.bytes + size.items * overhead) / Self.gigabyte
            line.storage = self.prices.cost(of: gigabytes, .storage, tableClass, in: region)
        } else {
            line.storage.isUncounted = true
        }
        // Consumers ask by the clock, however much is written.
        let calls = use.traffic.streamReads * self.rate * Self.seconds / 1e6
        line.streams = self.prices.cost(of: calls, .streamReads, in: region)
        line.streams.isUncounted = self.isBlank
        return line
    }

    /// Of so many units a second.
    func onDemand(_ rate: Throughput, _ resource: Resource, _ tableClass: StorageClass)
        -> (reads: Amount, writes: Amount)
    {
        let write: Charge = resource.isReplicated ? .replicatedWrites : .writes
        return self.cost(rate * (Self.seconds / 1e6), .reads, write, resource, tableClass)
    }

    private func provisioned(_ units: Throughput, _ resource: Resource, _ tableClass: StorageClass)
        -> (reads: Amount, writes: Amount)
    {
        let write: Charge = resource.isReplicated ? .replicatedWriteCapacity : .writeCapacity
        let hours = Self.hours * resource.presence
        return self.cost(units * hours, .readCapacity, write, resource, tableClass)
    }

    private func cost(
        _ quantity: Throughput,
        _ read: Charge,
        _ write: Charge,
        _ resource: Resource,
        _ tableClass: StorageClass
    ) -> (reads: Amount, writes: Amount) {
        let region = resource.name.region
        return (
            self.prices.cost(of: quantity.reads, read, tableClass, in: region),
            self.prices.cost(of: quantity.writes, write, tableClass, in: region)
        )
    }
}

extension Resource {
    /// Indexes are written by each region for itself.
    fileprivate var isReplicated: Bool { self.isGlobal && self.name.index == nil }
}
