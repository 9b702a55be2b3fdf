import AWSProtocols
import CloudWatchService
import JSON
import Primitives

/// The alarms of a policy in CloudWatch; a policy sees the table's load through them alone.
///
/// Their thresholds are units, not percentages. So they fit one capacity, and are made anew, under
/// other names, for every other.
struct TrackingAlarms: Sendable {
    enum Kind: String, CaseIterable {
        /// Two minutes above the target.
        case high = "AlarmHigh"
        /// Fifteen minutes well below it.
        case low = "AlarmLow"
        /// Three periods of five minutes at another capacity than the thresholds are made for.
        case provisionedHigh = "ProvisionedCapacityHigh"
        case provisionedLow = "ProvisionedCapacityLow"
    }

    /// The capacity that they are made for.
    private(set) var units = 0
    private var names: [Kind: String] = [:]

    init() {}

    init(saved: JSONValue) {
        self.units = saved["Units"]?.int ?? 0
        for kind in Kind.allCases { self.names[kind] = saved[kind.rawValue]?.string }
    }

    var saved: JSONValue {
        var json: JSONValue = ["Units": .integer(self.units)]
        for kind in Kind.allCases { json[kind.rawValue] = self.names[kind].map { .string($0) } }
        return json
    }

    private var allNames: [String] { Kind.allCases.compactMap { self.names[$0] } }

    func json(_ watch: CloudWatch) -> JSONValue {
        .array(
            self.allNames.map {
                ["AlarmName": .string($0), "AlarmARN": .string(watch.arn(ofAlarm: $0))]
            }
        )
    }

    /// The alarm of a kind, while it is in ALARM.
    func ringing(_ kind: Kind, in watch: CloudWatch) -> Alarm? {
        self.names[kind].flatMap { watch.alarm(named: $0) }.flatMap {
            $0.state == .alarm ? $0 : nil
        }
    }

    func delete(in watch: inout CloudWatch, at time: WallTime) {
        watch.deleteAlarms(self.allNames, at: time)
    }

    /// Puts alarms for a capacity in the place of these, all or none.
    mutating func replace(
        for units: Int,
        by policy: TrackingPolicy,
        _ ids: inout Identifiers,
        in watch: inout CloudWatch,
        at time: WallTime
    ) throws(ServiceFailure) {
        var next = TrackingAlarms()
        next.units = units
        for kind in Kind.allCases where kind != .low || policy.settings.isScaleInDisabled != true {
            // The name of an alarm has 255 characters at most.
            let name =
                "TargetTracking-\(policy.key.resource.prefix(175))-\(kind.rawValue)-\(ids.uuid())"
            var alarm = Self.alarm(name, kind, units, policy)
            alarm.description =
                "DO NOT EDIT OR DELETE. For TargetTrackingScaling policy \(policy.arn)."
            alarm.alarmActions = [policy.arn]
            do {
                try watch.put(alarm, at: time)
            } catch {
                next.delete(in: &watch, at: time)
                throw ServiceFailure(
                    "FailedResourceAccessException",
                    "Unable to create alarms for scaling policy \(policy.arn). "
                        + "Reason: \(error.message)"
                )
            }
            next.names[kind] = name
        }
        self.delete(in: &watch, at: time)
        self = next
    }

    private static func alarm(
        _ name: String,
        _ kind: Kind,
        _ units: Int,
        _ policy: TrackingPolicy
    ) -> AlarmDefinition {
        var dimensions = ["TableName": policy.key.table]
        dimensions["GlobalSecondaryIndexName"] = policy.key.index
        let isOfLoad = kind == .high || kind == .low
        let metric = "\(isOfLoad ? "Consumed" : "Provisioned")\(policy.key.way)CapacityUnits"
        let (periods, threshold) =
            switch kind {
            case .high: (2, policy.settings.highThreshold(units))
            case .low: (15, policy.settings.lowThreshold(units))
            case .provisionedHigh, .provisionedLow: (3, Double(units))
            }
        return AlarmDefinition(
            name: name,
            metric: Metric("AWS/DynamoDB", metric, dimensions),
            statistic: isOfLoad ? .sum : .average,
            period: isOfLoad ? 60 : 300,
            evaluationPeriods: periods,
            comparison: kind == .high || kind == .provisionedHigh ? .above : .below,
            threshold: threshold
        )
    }
}
