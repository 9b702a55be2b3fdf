import History
public import Primitives

/// The clients' load: its rate, keys, operation mix and timeouts.
public struct WorkloadPlan: Equatable, Sendable {
    /// How often each operation is drawn, in relation to the others.
    public struct OperationMix: Equatable, Sendable {
        public var put: UInt64 = 25
        public var update: UInt64 = 10
        public var conditionalPut: UInt64 = 10
        public var delete: UInt64 = 5
        public var strongGet: UInt64 = 25
        public var eventualGet: UInt64 = 25

        public init() {}

        /// Creates a mix of only puts and eventually consistent reads.
        public init(put: UInt64, eventualGet: UInt64) {
            self.put = put
            self.eventualGet = eventualGet
            (self.update, self.conditionalPut, self.delete, self.strongGet) = (0, 0, 0, 0)
        }

        public var total: UInt64 {
            self.put + self.update + self.conditionalPut + self.delete + self.strongGet
                + self.eventualGet
        }

        /// Returns the operation for a random number below ``total``.
        func operationKind(forRandomNumber number: UInt64) -> GeneratedOperation.Kind {
            var bound: UInt64 = 0
            func fallsInNextWeightRange(_ weight: UInt64) -> Bool {
                bound += weight
                return number < bound
            }
            if fallsInNextWeightRange(self.put) { return .put }
            if fallsInNextWeightRange(self.update) { return .update }
            if fallsInNextWeightRange(self.conditionalPut) { return .conditionalPut }
            if fallsInNextWeightRange(self.delete) { return .delete }
            return fallsInNextWeightRange(self.strongGet) ? .strongGet : .eventualGet
        }
    }

    /// A switch of one region's clients to another region, both given by rank.
    public struct Failover: Equatable, Sendable {
        /// The time after clients start.
        public var at: Nanoseconds
        public var from: Int
        public var to: Int

        public init(at: Nanoseconds, from: Int, to: Int) {
            self.at = at
            self.from = from
            self.to = to
        }
    }

    /// Operations per virtual second, over all regions; an open loop.
    public var rate: UInt64 = 100
    public var keys = 40
    /// The percentage of operations that go to the first tenth of the keys.
    public var hotPercent: UInt64 = 50
    public var mix = OperationMix()
    /// Ranks of the regions that have clients; the table is in all regions.
    public var regions: [Int]
    public var clientsPerRegion = 8
    /// The regions that write, or nil for all; the others send only eventually consistent reads.
    public var writers: [Int]?
    /// The failovers, in time order.
    public var failovers: [Failover] = []
    /// Each key is written, and read strongly, in one region only: then it has one order of writes.
    public var keysHaveHomeRegions = false
    /// The maximum attempts per request, each a separate operation with its own write name.
    public var attemptsMax = 1
    public var timeout: Nanoseconds = .seconds(2)
    /// The maximum latency from a client to a node.
    public var latencyMax: Nanoseconds = .microseconds(500)
    /// Bytes of an item beyond its key and its write's name.
    public var padding = 0
    /// The table's schema and features.
    public var table = SimulatedTableConfig()
    /// Requests for several items.
    public var multiItem = MultiItemWorkloadPlan()
    /// The percentage of single-item requests that use PartiQL.
    public var statementPercent: UInt64 = 0
    /// The number of operations after which the load stops, or nil for no limit.
    public var operationsMax: UInt64?
    /// The keys to keep when shrinking a failure, or nil for all.
    public var onlyKeys: [Int]?
    /// The ascending numbers of the operations to send during the fault phase, or nil for all.
    public var onlyOperations: [UInt64]?
    /// Keys and operations to omit, as listed by scenario files of the first release.
    var skippedKeys: Set<UInt64> = []
    var skippedOperations: Set<UInt64> = []

    public init(regions: [Int]) { self.regions = regions }

    /// Returns the region that a home region's clients call at a given time after they start.
    func targetRegion(for home: Int, after time: Nanoseconds) -> Int {
        self.failovers.reduce(home) { $1.at <= time && $1.from == $0 ? $1.to : $0 }
    }

    /// Returns the plan for the cluster without this region, renumbering later regions.
    func removingRegion(_ region: Int) -> WorkloadPlan {
        let moved = { (other: Int) in other > region ? other - 1 : other }
        var smaller = self
        smaller.regions = self.regions.filter { $0 != region }.map(moved)
        smaller.writers = self.writers?.filter { $0 != region }.map(moved)
        smaller.table.stream?.triggerRegions =
            self.table.stream?.triggerRegions?.filter { $0 != region }.map(moved)
        smaller.failovers = self.failovers.filter { $0.from != region && $0.to != region }.map {
            Failover(at: $0.at, from: moved($0.from), to: moved($0.to))
        }
        return smaller
    }

    /// Returns a read for a region's clients, which is strong if some key has its home there.
    func makeRead(in region: Int) -> GeneratedOperation {
        let key = (0..<self.keys).first {
            !self.keysHaveHomeRegions || self.regions[$0 % self.regions.count] == region
        }
        let kind: GeneratedOperation.Kind = key == nil ? .eventualGet : .strongGet
        return GeneratedOperation(kind: kind, region: region, key: key ?? 0)
    }
}

/// One randomly generated client operation.
struct GeneratedOperation {
    enum Kind: Equatable {
        case put, update, conditionalPut, delete, strongGet, eventualGet
        indirect case wide(MultiItemOperation)

        var isGet: Bool { self == .strongGet || self == .eventualGet }

        /// Whether the operation reads an index that is created or dropped during the load.
        var readsTransientIndex: Bool {
            guard case .wide(.walk(let walk)) = self, let index = walk.index else { return false }
            return index.createdAt != nil || index.droppedAt != nil
        }
    }

    var kind: Kind
    var region: Int
    var key: Int
    /// Whether a conditional put requires the item to be absent.
    var wantsAbsence = false
    /// Whether the request uses PartiQL.
    var isStatement = false
}

/// Draws operations; each takes the same number of draws, so that leaving one out shifts no other.
struct WorkloadGenerator {
    private let plan: WorkloadPlan
    private var random: SplitMix64
    private(set) var count: UInt64 = 0
    /// How many of the plan's ``WorkloadPlan/onlyOperations`` have had their turn.
    private var passed = 0
    /// Whether to ignore `onlyOperations`, while the run waits for the cluster to serve again.
    var skipsNone = false
    var multiItem: MultiItemGenerator
    private var statements: SplitMix64

    init(_ plan: WorkloadPlan, seed: UInt64) {
        self.plan = plan
        self.multiItem = MultiItemGenerator(plan, seed: seed)
        self.random = SplitMix64(seed: seed)
        self.statements = SplitMix64(seed: seed ^ 0x5E1E_C700)
    }

    /// The time to the next operation.
    mutating func nextInterval() -> Nanoseconds {
        let mean = 1_000_000_000 / max(1, self.plan.rate)
        return 1 + self.random.next(below: 2 * mean)
    }

    /// The next operation, or nil for one that is left out.
    mutating func next() -> GeneratedOperation? {
        self.count += 1
        var region = self.random.pick(from: self.plan.regions)
        let isHot = self.random.randomBool(self.plan.hotPercent, outOf: 100)
        let keyDraw = self.random.next()
        let draw = self.random.next(below: self.plan.mix.total)
        var kind = self.plan.mix.operationKind(forRandomNumber: draw)
        let wantsAbsence = self.random.randomBool(1, outOf: 3)
        let reach = isHot ? max(1, self.plan.keys / 10) : self.plan.keys
        let key = Int(keyDraw % UInt64(reach))
        if self.plan.writers?.contains(region) == false { kind = .eventualGet }
        if self.plan.keysHaveHomeRegions, kind != .eventualGet {
            region = self.plan.regions[key % self.plan.regions.count]
        }
        if let wide = self.multiItem.nextOperation(in: region) { kind = .wide(wide) }
        let isStatement = self.statements.randomBool(self.plan.statementPercent, outOf: 100)
        guard self.plan.onlyKeys?.contains(key) ?? true, self.shouldSendOperation() else {
            return nil
        }
        guard !self.plan.skippedKeys.contains(UInt64(key)),
            !self.plan.skippedOperations.contains(self.count)
        else { return nil }
        return GeneratedOperation(
            kind: kind,
            region: region,
            key: key,
            wantsAbsence: wantsAbsence,
            isStatement: isStatement
        )
    }

    private mutating func shouldSendOperation() -> Bool {
        guard let only = self.plan.onlyOperations, !self.skipsNone else { return true }
        while self.passed < only.count, only[self.passed] < self.count { self.passed += 1 }
        return self.passed < only.count && only[self.passed] == self.count
    }

    var isExhausted: Bool { self.plan.operationsMax.map { self.count >= $0 } ?? false }

    /// Takes a final draw, which differs if two runs of a seed made different numbers of draws.
    mutating func rngChecksum() -> UInt64 { self.random.next() ^ self.multiItem.rngChecksum() }
}

extension Scenario {
    /// When clients send their `number`th request, counted from 1, after they have begun.
    ///
    /// The load is an open loop, so no fault changes that time.
    public func sendTime(ofRequest number: UInt64) -> Nanoseconds {
        var source = WorkloadGenerator(self.workload, seed: self.seeds.workload)
        var time: Nanoseconds = 0
        while source.count < number {
            time += source.nextInterval()
            _ = source.next()
        }
        return time
    }

    /// Returns the numbers of the operations that are sent, among the first `drawn`.
    func sentOperationNumbers(amongFirst drawn: UInt64) -> [UInt64] {
        var source = WorkloadGenerator(self.workload, seed: self.seeds.workload)
        var selected: [UInt64] = []
        while source.count < drawn {
            _ = source.nextInterval()
            if source.next() != nil { selected.append(source.count) }
        }
        return selected
    }
}

extension GeneratedOperation.Kind {
    var historyKind: OperationKind {
        switch self {
        case .put, .conditionalPut: .put
        case .update: .update
        case .delete: .delete
        case .strongGet, .eventualGet: .get
        case .wide: preconditionFailure("several operations")
        }
    }
}
