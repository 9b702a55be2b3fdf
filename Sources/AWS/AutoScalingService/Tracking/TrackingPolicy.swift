import AWSProtocols
import CloudWatchService
import JSON
import Primitives

/// A policy of target tracking: what its alarms ask for, and when it may act again.
struct TrackingPolicy: Sendable {
    /// What an alarm leads to.
    struct Decision: Equatable {
        var cause: String
        /// Within the bounds; what there is already if those allow nothing else.
        var units: Int
        var isOut: Bool
    }

    let key: ScalingKey
    let name: String
    let arn: String
    let createdAt: WallTime
    var settings: TrackingSettings
    var alarms = TrackingAlarms()
    /// An alarm calls once for each minute that it is in ALARM: the last minute that was heard.
    private var heardMinute = 0
    /// The last change that it has brought about, and when that was through.
    private var last: (step: Int, second: Int)?

    init(
        _ name: String,
        of target: ScalableTarget,
        in region: String,
        _ settings: TrackingSettings,
        createdAt: WallTime
    ) {
        self.key = target.key
        self.name = name
        self.arn = target.arn(of: "scalingPolicy", in: region) + ":policyName/" + name
        self.createdAt = createdAt
        self.settings = settings
    }

    /// Without its alarms.
    var json: JSONValue {
        self.key.json.adding([
            "PolicyARN": .string(self.arn), "PolicyName": .string(self.name),
            "PolicyType": "TargetTrackingScaling",
            TrackingSettings.member: self.settings.json(of: self.key),
            "CreationTime": .seconds(self.createdAt),
        ])
    }

    /// The load of a table that is gone asks nothing of the next of its name.
    mutating func forgetLoad(before time: WallTime) {
        self.heardMinute = time.epochSecond
    }

    /// What the alarms ask of a capacity that they have not asked before.
    mutating func decide(
        _ present: Int,
        within bounds: ClosedRange<Int>,
        _ suspended: ScalableTarget.Suspension,
        _ watch: CloudWatch,
        at time: WallTime
    ) -> Decision? {
        let high = self.alarms.ringing(.high, in: watch)
        let isOut = high != nil
        guard let alarm = high ?? self.alarms.ringing(.low, in: watch),
            let latest = alarm.recent.last, latest.second > self.heardMinute,
            !(isOut ? suspended.scalingOut : suspended.scalingIn)
        else { return nil }
        self.heardMinute = latest.second
        // Out by the last minute; in no further than the busiest of the fifteen allows.
        let consumed = isOut ? latest.value : alarm.recent.map(\.value).max() ?? latest.value
        let wanted = self.settings.capacity(for: consumed)
        guard isOut ? wanted > present : wanted < present else { return nil }
        let bounded = min(max(wanted, bounds.lowerBound), bounds.upperBound)
        // A capacity that was set beyond the bounds by hand is not moved against the alarm.
        let units = isOut ? max(present, bounded) : min(present, bounded)
        guard units == present || !self.isCooling(units - present, at: time) else { return nil }
        return Decision(
            cause:
                "monitor alarm \(alarm.definition.name) in state ALARM "
                + "triggered policy \(self.name)",
            units: units,
            isOut: isOut
        )
    }

    /// A cooldown holds back the next step in the same direction, but no larger step out.
    private func isCooling(_ step: Int, at time: WallTime) -> Bool {
        guard let last, (last.step > 0) == (step > 0), step < 0 || step <= last.step else {
            return false
        }
        let cooldown = step > 0 ? self.settings.scaleOutCooldown : self.settings.scaleInCooldown
        return time.epochSecond < last.second + (cooldown ?? 0)
    }

    /// A change that it asked for is through.
    mutating func scaled(by step: Int, at time: WallTime) { self.last = (step, time.epochSecond) }

    /// Whether an alarm tells that the capacity is not the one that the thresholds are made for.
    func isOutdated(_ present: Int, _ watch: CloudWatch) -> Bool {
        guard present != self.alarms.units else { return false }
        let kind: TrackingAlarms.Kind =
            present > self.alarms.units ? .provisionedHigh : .provisionedLow
        return self.alarms.ringing(kind, in: watch) != nil
    }

    /// Makes its alarms anew, for a capacity.
    mutating func watch(
        _ units: Int,
        _ ids: inout Identifiers,
        in watch: inout CloudWatch,
        at time: WallTime
    ) throws(ServiceFailure) {
        let policy = self
        try self.alarms.replace(for: units, by: policy, &ids, in: &watch, at: time)
    }
}
