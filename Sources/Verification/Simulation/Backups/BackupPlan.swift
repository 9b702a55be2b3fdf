import JSON
public import Primitives

/// A scenario's backups, restores and backup store faults.
public struct BackupPlan: Equatable, Sendable {
    /// The regions in which the clients' table is archived before they begin.
    public var continuousIn: [Int]
    public var restores: [PlannedRestore]
    /// The seed for all random backup operations.
    public var seed: UInt64 = 0
    /// The mean interval between random operations, or nil for none.
    ///
    /// An operation enables, disables, copies, trims, reads or restores the archive of any table.
    public var pause: Nanoseconds?
    /// The maximum duration of an append to the backup store.
    public var appendTime: Nanoseconds = .milliseconds(1)
    /// The percentage of appends that fail, after any number of bytes, while faults are injected.
    public var failedPercent: UInt64 = 0

    public init(continuousIn: [Int], restores: [PlannedRestore] = []) {
        self.continuousIn = continuousIn
        self.restores = restores
    }
}

/// A restore of the clients' table into a new one; times count from when clients began.
public struct PlannedRestore: Equatable, Sendable {
    public var at: Nanoseconds
    /// The source region, which must have continuous backups.
    public var region: Int
    /// The restore time, which is not after ``at``.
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

/// The result of a restore.
public struct RestoreReport: Equatable, Sendable {
    public var began: Instant
    /// When the new table became active, or nil if the backup did not cover the restore time.
    public var ended: Instant?
    public var items = 0
}

extension ScenarioGenerator {
    /// Generates a backup plan for one seed in four, unless overridden.
    static func generateBackupPlan(for scenario: Scenario, overrides given: Overrides)
        -> BackupPlan?
    {
        var swarm = ScenarioGenerator(seed: scenario.seed ^ 0xBAC0_02F6)
        let isDrawn = swarm.random.randomBool(1, outOf: 4) && given.faults == .swarm
        guard given.archives ?? isDrawn else { return nil }
        let regions = scenario.plan.regions.indices.filter { _ in
            swarm.random.randomBool(1, outOf: 2)
        }
        var plan = BackupPlan(continuousIn: regions)
        plan.seed = swarm.random.next()
        plan.pause = swarm.randomLogUniformDuration(.milliseconds(40), .milliseconds(640))
        plan.appendTime = swarm.randomLogUniformDuration(.microseconds(50), .milliseconds(200))
        plan.failedPercent = swarm.randomElement(of: [0, 0, 2, 20])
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

    /// Returns the plan for the cluster without this region.
    func removingRegion(_ region: Int) -> BackupPlan {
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
