import JSON
public import Primitives

/// Which tables are archived, what is restored of them, and how well the vault works.
public struct BackupPlan: Equatable, Sendable {
    /// The regions in which the clients' table is archived before they begin.
    public var continuousIn: [Int]
    public var restores: [PlannedRestore]
    /// What is drawn beside these is drawn of this alone.
    public var seed: UInt64 = 0
    /// Between two things that operators do, on average: switch archives of any table on and off,
    /// copy, drop what is old, read a moment, restore it.
    ///
    /// Nil where nobody does any of that.
    public var pause: Nanoseconds?
    /// An append to the vault takes up to so long.
    public var appendTime: Nanoseconds = .milliseconds(1)
    /// Of a hundred appends so many fail while things break, after any number of their bytes.
    public var failedPercent: UInt64 = 0

    public init(continuousIn: [Int], restores: [PlannedRestore] = []) {
        self.continuousIn = continuousIn
        self.restores = restores
    }
}

/// A restore of the clients' table into a new one; times count from when clients began.
public struct PlannedRestore: Equatable, Sendable {
    public var at: Nanoseconds
    /// One of those in which the table is archived.
    public var region: Int
    /// The moment; not after ``at``.
    public var to: Nanoseconds
    /// The region of the new table.
    public var into: Int

    public init(at: Nanoseconds, region: Int, to: Nanoseconds, into: Int) {
        self.at = at
        self.region = region
        self.to = to
        self.into = into
    }
}

/// What became of a restore.
public struct RestoreReport: Equatable, Sendable {
    public var began: Instant
    /// When the new table was active; nil when the vault did not have the moment.
    public var ended: Instant?
    public var items = 0
}

extension Swarm {
    /// In one seed of four, unless it is asked for.
    static func backups(_ scenario: Scenario, _ given: Given) -> BackupPlan? {
        var swarm = Swarm(seed: scenario.seed ^ 0xBAC0_02F6)
        let isDrawn = swarm.random.chance(1, outOf: 4) && given.faults == .swarm
        guard given.archives ?? isDrawn else { return nil }
        let regions = scenario.plan.regions.indices.filter { _ in swarm.random.chance(1, outOf: 2) }
        var plan = BackupPlan(continuousIn: regions)
        plan.seed = swarm.random.next()
        plan.pause = swarm.spread(.milliseconds(40), .milliseconds(640))
        plan.appendTime = swarm.spread(.microseconds(50), .milliseconds(200))
        plan.failedPercent = swarm.one(of: [0, 0, 2, 20])
        return plan
    }
}

// MARK: Scenario files

extension BackupPlan {
    var json: JSONValue {
        [
            "continuousIn": .array(self.continuousIn.map { .integer($0) }),
            "restores": .array(self.restores.map(\.json)), "seed": .string("\(self.seed)"),
            "pause": self.pause.map { .integer($0) } ?? .null,
            "appendTime": .integer(self.appendTime), "failedPercent": .integer(self.failedPercent),
        ]
    }

    init(json: JSONValue, regions: Int) throws(ScenarioError) {
        self.init(continuousIn: json["continuousIn"]?.array?.compactMap(\.int) ?? [])
        guard self.continuousIn.allSatisfy((0..<regions).contains) else {
            throw ScenarioError("\"continuousIn\" must list numbers below \(regions)")
        }
        for restore in json["restores"]?.array ?? [] {
            guard let at = restore["at"]?.uint64, let to = restore["to"]?.uint64, to <= at,
                let region = restore["region"]?.int, self.continuousIn.contains(region),
                let into = restore["into"]?.int, (0..<regions).contains(into)
            else {
                throw ScenarioError(
                    "a restore needs \"at\", an earlier \"to\", a \"region\" with continuous "
                        + "backups, and \"into\""
                )
            }
            self.restores.append(PlannedRestore(at: at, region: region, to: to, into: into))
        }
        self.seed = json.seed ?? 0
        self.pause = json["pause"]?.uint64.map { min(max(1, $0), 1 << 50) }
        self.appendTime = min(json["appendTime"]?.uint64 ?? self.appendTime, 1 << 50)
        self.failedPercent = min(100, json["failedPercent"]?.uint64 ?? 0)
    }

    /// The same in a cluster with one region less.
    func without(region: Int) -> BackupPlan {
        let moved = { (other: Int) in other > region ? other - 1 : other }
        var smaller = self
        smaller.continuousIn = self.continuousIn.filter { $0 != region }.map(moved)
        smaller.restores = self.restores.filter { $0.region != region && $0.into != region }.map {
            PlannedRestore(at: $0.at, region: moved($0.region), to: $0.to, into: moved($0.into))
        }
        return smaller
    }
}

extension PlannedRestore {
    fileprivate var json: JSONValue {
        [
            "at": .integer(self.at), "region": .integer(self.region), "to": .integer(self.to),
            "into": .integer(self.into),
        ]
    }
}
