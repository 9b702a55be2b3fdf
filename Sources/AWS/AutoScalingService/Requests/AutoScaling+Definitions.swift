import AWSProtocols
import CloudWatchService
import JSON
import Primitives

/// The requests that make and remove targets, policies and scheduled actions.
///
/// Texts and rules are those of `behavioral/application-autoscaling` in AWS's emulator evaluation
/// suite, where it has them.
extension AutoScaling {
    mutating func register(_ input: ScalingInput, at time: WallTime) throws(ServiceFailure)
        -> JSONValue
    {
        let (key, bounds) = (try input.key(), try input.bounds())
        let place = self.place(of: key)
        var target =
            if let place { self.targets[place] } else { try self.newTarget(key, bounds, at: time) }
        guard let range = bounds.applied(to: target.bounds) else { throw .invertedBounds }
        if let obstacle = self.obstacle(to: key) { throw .invalid(obstacle) }
        guard place == nil || input.json["Tags"]?.members?.isEmpty != false else {
            throw .invalid(
                "The scalable target that you tried to tag already exists. To update tags on an "
                    + "existing scalable target, use the TagResource API."
            )
        }
        target.bounds = range
        target.hasNewBounds = true
        try target.tags.take(input)
        try target.suspended.take(try input.structure("SuspendedState"))
        if let place { self.targets[place] = target } else { self.targets.append(target) }
        self.holdToBounds(place ?? self.targets.count - 1, at: time)
        return ["ScalableTargetARN": .string(target.arn(in: self.region))]
    }

    mutating func newTarget(
        _ key: ScalingKey,
        _ bounds: Bounds,
        at time: WallTime
    ) throws(ServiceFailure) -> ScalableTarget {
        guard let min = bounds.min, let max = bounds.max else {
            throw .invalid("Both min and max capacity must be provided for a new scalable target")
        }
        guard self.targets.count < Self.targetsMax else {
            throw .limit("\(Self.targetsMax) scalable targets in a region")
        }
        return ScalableTarget(
            key: key,
            id: self.ids.uuid(),
            serial: self.ids.serial(),
            createdAt: time,
            bounds: min...max
        )
    }

    /// Its policy, alarms and actions go with it; its activities stay.
    mutating func deregister(
        _ input: ScalingInput,
        _ watch: inout CloudWatch,
        at time: WallTime
    ) throws(ServiceFailure) {
        let target = self.targets.remove(at: try self.registered(input, word: "found"))
        target.policy?.alarms.delete(in: &watch, at: time)
        if let activity = self.activities.open(target.key), activity.status == .pending {
            self.activities.end(
                activity,
                .overridden,
                "The scalable target was deregistered.",
                at: time
            )
        }
    }

    private func registered(_ input: ScalingInput, word: String = "registered")
        throws(ServiceFailure) -> Int
    {
        let key = try input.key()
        guard let place = self.place(of: key) else {
            throw .notFound("No scalable target \(word) for \(Self.text(key))")
        }
        return place
    }

    private static func text(_ key: ScalingKey) -> String {
        "service namespace: dynamodb, resource ID: \(key.resource), "
            + "scalable dimension: \(key.dimension)"
    }

    /// The target that `ResourceARN` names.
    func tagged(_ input: ScalingInput) throws(ServiceFailure) -> Int {
        let arn = try input.required("ResourceARN", max: 1_011)
        guard arn.hasPrefix(ScalableTarget.arnPrefix(in: self.region)) else {
            throw .invalid("Access Denied")
        }
        guard let place = self.targets.firstIndex(where: { $0.arn(in: self.region) == arn }) else {
            throw ServiceFailure(
                "ResourceNotFoundException",
                "Scalable Target not found",
                status: 404
            )
        }
        return place
    }

    // MARK: Policies

    mutating func putPolicy(
        _ input: ScalingInput,
        _ watch: inout CloudWatch,
        at time: WallTime
    ) throws(ServiceFailure) -> JSONValue {
        let name = try input.required("PolicyName", max: 256)
        let place = try self.registered(input)
        let target = self.targets[place]
        let settings = try TrackingSettings(input, of: target.key)
        var policy =
            target.policy
            ?? TrackingPolicy(name, of: target, in: self.region, settings, createdAt: time)
        guard policy.name == name else {
            throw .invalid(
                "Only one TargetTrackingScaling policy for a given metric specification is allowed."
            )
        }
        policy.settings = settings
        let units = self.units(of: target.key) ?? target.bounds.lowerBound
        try policy.watch(units, &self.ids, in: &watch, at: time)
        self.targets[place].policy = policy
        return ["PolicyARN": .string(policy.arn), "Alarms": policy.alarms.json(watch)]
    }

    mutating func deletePolicy(
        _ input: ScalingInput,
        _ watch: inout CloudWatch,
        at time: WallTime
    ) throws(ServiceFailure) {
        let (name, key) = (try input.required("PolicyName"), try input.key())
        guard let place = self.place(of: key), let policy = self.targets[place].policy,
            policy.name == name
        else {
            throw .notFound("No scaling policy found for \(Self.text(key)), policy name: \(name)")
        }
        policy.alarms.delete(in: &watch, at: time)
        self.targets[place].policy = nil
    }

    // MARK: Scheduled actions

    mutating func putAction(
        _ input: ScalingInput,
        at time: WallTime,
        _ zoneFile: (String) -> [UInt8]?
    ) throws(ServiceFailure) {
        let name = try ScheduledAction.name(input)
        let place = try self.registered(input)
        let actions = self.targets[place].actions
        let former = actions.firstIndex { $0.name == name }
        guard former != nil || actions.count < Self.actionsMax else {
            throw .limit("\(Self.actionsMax) scheduled actions for a scalable target")
        }
        let action = try ScheduledAction(
            input,
            replacing: former.map { actions[$0] },
            serial: self.ids.serial(),
            createdAt: time,
            now: time
        ) { name in
            if name == "UTC" || name == "Etc/UTC" { return .utc }
            // The name becomes part of a path.
            let isPlain = PlainName.isPlain(name, marks: "/_+-")
            return isPlain && name.first?.isUppercase == true
                ? zoneFile(name).flatMap(ZoneRule.init(file:)) : nil
        }
        if let former {
            self.targets[place].actions[former] = action
        } else {
            self.targets[place].actions.append(action)
        }
    }

    mutating func deleteAction(_ input: ScalingInput) throws(ServiceFailure) {
        let name = try input.required("ScheduledActionName")
        let place = try self.registered(input)
        guard let action = self.targets[place].actions.firstIndex(where: { $0.name == name }) else {
            throw .notFound(
                "No scheduled action found for service namespace: dynamodb, scalable target ID: "
                    + "\(self.targets[place].id), scheduled action name: \(name)"
            )
        }
        self.targets[place].actions.remove(at: action)
    }
}

extension ServiceFailure {
    fileprivate static func limit(_ what: String) -> ServiceFailure {
        ServiceFailure("LimitExceededException", "There is a limit of \(what)")
    }
}
