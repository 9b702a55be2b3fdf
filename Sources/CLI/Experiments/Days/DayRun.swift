import AWSProtocols
import AutoScalingService
import CloudWatchService
import DynamoAPI
import JSON
import Primitives
import Throttling
import Topology

/// Lets a day pass, second by second, for the writes of one table.
///
/// The bucket, the alarms, auto scaling and the rule for decreases are those of a cluster. The rest
/// is a model: load comes evenly and spread over all partitions, what is refused is not tried
/// again, and an update takes a fixed time.
struct DayRun {
    /// A Monday, 2027-01-04.
    static let start: UInt64 = 1_799_020_800

    private static let key = ScalingKey(table: "day", isOfWrites: true)
    private static let consumed = Metric(
        "AWS/DynamoDB",
        "ConsumedWriteCapacityUnits",
        ["TableName": "day"]
    )
    private static let provisioned = Metric(
        "AWS/DynamoDB",
        "ProvisionedWriteCapacityUnits",
        ["TableName": "day"]
    )

    private let plan: DayPlan
    private var scaling = AutoScaling(region: "us-east-1", seed: 1)
    private var watch = CloudWatch(region: "us-east-1")
    private var bucket: TokenBucket
    private var dates = ThroughputDates()
    /// In force.
    private var units: Int
    private var updating: (units: Int, until: Int)?
    private var outcome = DayOutcome()

    /// - Throws: what auto scaling refuses of the plan.
    static func outcome(of plan: DayPlan, path: String) throws(TopologyError) -> DayOutcome {
        var run = DayRun(plan)
        run.show(at: 0)
        for (operation, input, line) in plan.requests {
            do {
                _ = try run.scaling.answer(
                    operation,
                    Self.key.json.adding(input),
                    &run.watch,
                    at: Self.time(0)
                )
            } catch {
                throw TopologyError(faults: [
                    TopologyFault(path: path, line: line, message: error.message)
                ])
            }
        }
        var minute = 0
        for (second, demand) in plan.demand.enumerated() {
            run.control(at: second)
            minute += run.serve(demand, at: second)
            guard second % 60 == 59 else { continue }
            run.watch.record(Tally(Double(minute)), of: Self.consumed, at: Self.time(second))
            run.watch.record(Tally(Double(run.units)), of: Self.provisioned, at: Self.time(second))
            minute = 0
        }
        return run.outcome
    }

    private init(_ plan: DayPlan) {
        self.plan = plan
        self.units = plan.units
        self.bucket = TokenBucket(.provisioned(UInt64(plan.units)), now: .zero)
    }

    private static func time(_ second: Int) -> WallTime {
        WallTime(seconds: Self.start + UInt64(second))
    }

    private static func instant(_ second: Int) -> Instant {
        Instant(nanoseconds: .seconds(UInt64(second)))
    }

    /// Takes what is there by the end of a second; returns the units that were served.
    private mutating func serve(_ demand: Int, at second: Int) -> Int {
        let end = Self.instant(second + 1)
        let served = min(demand, Int(self.bucket.level(at: end) / 1_000_000))
        self.bucket.take(microunits: Int64(served) * 1_000_000, now: end)
        self.outcome.seconds.append(.init(demand: demand, served: served, provisioned: self.units))
        return served
    }

    /// What the host of auto scaling and the table's catalog do at the start of a second.
    private mutating func control(at second: Int) {
        let now = Self.time(second)
        _ = self.watch.advance(to: now, lag: self.plan.alarmLag)
        self.scaling.advance(to: now, &self.watch)
        defer { self.outcome.activities += self.scaling.takeNews() }
        guard !self.scaling.busyTables.isEmpty else { return }
        self.show(at: second)
        if let update = self.scaling.update(of: Self.key.table) {
            let throughput = { (writes: Int) in
                ProvisionedThroughput(readUnits: 1, writeUnits: UInt64(writes))
            }
            do {
                let units = update.throughput.writes
                try self.dates.note(
                    from: throughput(self.units),
                    to: throughput(units),
                    at: now,
                    isLimited: true
                )
                self.updating = (units, second + self.plan.updateSeconds)
                self.scaling.accepted(update)
            } catch {
                self.scaling.refused(update, error.message, at: now)
            }
        }
        if let updating = self.updating, updating.until <= second {
            self.updating = nil
            self.units = updating.units
            self.bucket.follow(.provisioned(UInt64(self.units)), now: Self.instant(second))
            self.show(at: second)
        }
    }

    private mutating func show(at second: Int) {
        let throughput = TableSight.Throughput(reads: 1, writes: self.updating?.units ?? self.units)
        let sight = TableSight([throughput], isActive: self.updating == nil)
        self.scaling.see(Self.key.table, as: sight, &self.watch, at: Self.time(second))
    }
}
