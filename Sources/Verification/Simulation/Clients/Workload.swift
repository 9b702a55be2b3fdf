public import Primitives

/// What clients do to the table: how often, to which keys, and with what patience.
public struct WorkloadPlan: Equatable, Sendable {
    /// How often each operation is drawn, in relation to the others.
    public struct Mix: Equatable, Sendable {
        public var put: UInt64 = 25
        public var update: UInt64 = 10
        public var conditionalPut: UInt64 = 10
        public var delete: UInt64 = 5
        public var strongGet: UInt64 = 25
        public var eventualGet: UInt64 = 25

        public init() {}

        /// Nothing but these.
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
        func kind(at number: UInt64) -> DrawnOperation.Kind {
            var bound: UInt64 = 0
            func isWithin(_ weight: UInt64) -> Bool {
                bound += weight
                return number < bound
            }
            if isWithin(self.put) { return .put }
            if isWithin(self.update) { return .update }
            if isWithin(self.conditionalPut) { return .conditionalPut }
            if isWithin(self.delete) { return .delete }
            return isWithin(self.strongGet) ? .strongGet : .eventualGet
        }
    }

    /// The clients that ask one region ask another one from then on; regions are ranks.
    public struct Failover: Equatable, Sendable {
        /// From when clients begin.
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
    /// Of a hundred operations so many go to the first tenth of the keys.
    public var hotPercent: UInt64 = 50
    public var mix = Mix()
    /// Ranks of the regions that have clients; the table is in all regions.
    public var regions: [Int]
    public var clientsPerRegion = 8
    /// The clients of other regions only read, eventually; nil for all.
    public var writers: [Int]?
    /// In the order of time.
    public var failovers: [Failover] = []
    /// Each key is written, and read strongly, in one region only: then it has one order of writes.
    public var hasHomes = false
    /// Attempts of one intention; each attempt is an operation of its own, with its own write.
    public var attemptsMax = 1
    public var timeout: Nanoseconds = .seconds(2)
    /// The most that a request takes from its client to a node.
    public var wayMax: Nanoseconds = .microseconds(500)
    /// Bytes of an item beyond its key and its write's name.
    public var padding = 0
    /// What the table has beside its items.
    public var table = TablePlan()
    /// Requests for several items.
    public var wide = WidePlan()
    /// Of a hundred requests for single items so many are in PartiQL.
    public var statementPercent: UInt64 = 0
    /// Nothing is asked any more after so many operations; nil for no such end.
    public var operationsMax: UInt64?
    /// Keys that are asked for, when a failure is made small; nil for all.
    public var onlyKeys: [Int]?
    /// Operations that are asked while there are faults, by their numbers, which rise; nil for all.
    public var onlyOperations: [UInt64]?
    /// Keys and operations to omit, as listed by scenario files of the first release.
    var skippedKeys: Set<UInt64> = []
    var skippedOperations: Set<UInt64> = []

    public init(regions: [Int]) { self.regions = regions }

    /// The region that the clients of one ask, so long after they began.
    func asked(by home: Int, after time: Nanoseconds) -> Int {
        self.failovers.reduce(home) { $1.at <= time && $1.from == $0 ? $1.to : $0 }
    }

    /// The same in a cluster without a region, whose followers move up.
    func without(region: Int) -> WorkloadPlan {
        let moved = { (other: Int) in other > region ? other - 1 : other }
        var smaller = self
        smaller.regions = self.regions.filter { $0 != region }.map(moved)
        smaller.writers = self.writers?.filter { $0 != region }.map(moved)
        smaller.failovers = self.failovers.filter { $0.from != region && $0.to != region }.map {
            Failover(at: $0.at, from: moved($0.from), to: moved($0.to))
        }
        return smaller
    }

    /// A read that clients of a region may ask: a strong one, if a key has its home there.
    func read(in region: Int) -> DrawnOperation {
        let key = (0..<self.keys).first {
            !self.hasHomes || self.regions[$0 % self.regions.count] == region
        }
        let kind: DrawnOperation.Kind = key == nil ? .eventualGet : .strongGet
        return DrawnOperation(kind: kind, region: region, key: key ?? 0)
    }
}

/// One operation as it was drawn.
struct DrawnOperation {
    enum Kind: Equatable {
        case put, update, conditionalPut, delete, strongGet, eventualGet
        indirect case wide(WideOperation)

        var isGet: Bool { self == .strongGet || self == .eventualGet }

        /// It needs an index that is made or dropped while clients ask.
        var readsPassingIndex: Bool {
            guard case .wide(.walk(let walk)) = self, let index = walk.index else { return false }
            return index.madeAt != nil || index.droppedAt != nil
        }
    }

    var kind: Kind
    var region: Int
    var key: Int
    /// For a conditional put: whether it demands that nothing is there.
    var wantsAbsence = false
    /// Asked in PartiQL.
    var isStatement = false
}

/// Draws operations; each takes the same number of draws, so that leaving one out shifts no other.
struct WorkloadSource {
    private let plan: WorkloadPlan
    private var random: SplitMix64
    private(set) var count: UInt64 = 0
    /// How many of the plan's ``WorkloadPlan/onlyOperations`` have had their turn.
    private var passed = 0
    /// Every operation is asked again, for whoever waits for the cluster to serve.
    var leavesOutNone = false
    var wide: WideSource
    private var statements: SplitMix64

    init(_ plan: WorkloadPlan, seed: UInt64) {
        self.plan = plan
        self.wide = WideSource(plan, seed: seed)
        self.random = SplitMix64(seed: seed)
        self.statements = SplitMix64(seed: seed ^ 0x5E1E_C700)
    }

    /// The time to the next operation.
    mutating func pause() -> Nanoseconds {
        let mean = 1_000_000_000 / max(1, self.plan.rate)
        return 1 + self.random.below(2 * mean)
    }

    /// The next operation, or nil for one that is left out.
    mutating func next() -> DrawnOperation? {
        self.count += 1
        var region = self.random.one(of: self.plan.regions)
        let isHot = self.random.chance(self.plan.hotPercent, outOf: 100)
        let place = self.random.next()
        let draw = self.random.below(self.plan.mix.total)
        var kind = self.plan.mix.kind(at: draw)
        let wantsAbsence = self.random.chance(1, outOf: 3)
        let reach = isHot ? max(1, self.plan.keys / 10) : self.plan.keys
        let key = Int(place % UInt64(reach))
        if self.plan.writers?.contains(region) == false { kind = .eventualGet }
        if self.plan.hasHomes, kind != .eventualGet {
            region = self.plan.regions[key % self.plan.regions.count]
        }
        if let wide = self.wide.next(in: region) { kind = .wide(wide) }
        let isStatement = self.statements.chance(self.plan.statementPercent, outOf: 100)
        guard self.plan.onlyKeys?.contains(key) ?? true, self.isAsked() else { return nil }
        guard !self.plan.skippedKeys.contains(UInt64(key)),
            !self.plan.skippedOperations.contains(self.count)
        else { return nil }
        return DrawnOperation(
            kind: kind,
            region: region,
            key: key,
            wantsAbsence: wantsAbsence,
            isStatement: isStatement
        )
    }

    private mutating func isAsked() -> Bool {
        guard let only = self.plan.onlyOperations, !self.leavesOutNone else { return true }
        while self.passed < only.count, only[self.passed] < self.count { self.passed += 1 }
        return self.passed < only.count && only[self.passed] == self.count
    }

    var isExhausted: Bool { self.plan.operationsMax.map { self.count >= $0 } ?? false }

    /// Drawn at the end of a run: one draw more or less than in another run of the seed shows.
    mutating func unseed() -> UInt64 { self.random.next() ^ self.wide.unseed() }
}

extension Scenario {
    /// When clients send their `number`th request, counted from 1, after they have begun.
    ///
    /// The load is an open loop, so no fault changes that time.
    public func time(ofRequest number: UInt64) -> Nanoseconds {
        var source = WorkloadSource(self.workload, seed: self.seeds.workload)
        var time: Nanoseconds = 0
        while source.count < number {
            time += source.pause()
            _ = source.next()
        }
        return time
    }

    /// The numbers of the operations that are asked, of the first so many that are drawn.
    func askedOperations(of drawn: UInt64) -> [UInt64] {
        var source = WorkloadSource(self.workload, seed: self.seeds.workload)
        var asked: [UInt64] = []
        while source.count < drawn {
            _ = source.pause()
            if source.next() != nil { asked.append(source.count) }
        }
        return asked
    }
}
