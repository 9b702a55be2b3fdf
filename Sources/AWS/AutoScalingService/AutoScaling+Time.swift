import AWSProtocols
public import CloudWatchService
import HTTP
import JSON
public import Primitives

/// What begins activities: alarms, schedules, and new bounds.
extension AutoScaling {
    /// Carries out the actions that are due, and does what the alarms ask for.
    public mutating func advance(to time: WallTime, _ watch: inout CloudWatch) {
        for place in self.targets.indices {
            self.runActions(place, at: time)
            self.track(place, &watch, at: time)
        }
    }

    private mutating func runActions(_ place: Int, at time: WallTime) {
        var due: [(second: Int, action: ScheduledAction)] = []
        for slot in self.targets[place].actions.indices {
            guard let second = self.targets[place].actions[slot].due(at: time) else { continue }
            due.append((second, self.targets[place].actions[slot]))
        }
        // What is missed while they are suspended is not made up for.
        guard !self.targets[place].suspended.schedules else { return }
        for (_, action) in due.sorted(by: { $0.second < $1.second }) {
            let goal = action.bounds.text
            let cause = "scheduled action name \(action.name) was triggered"
            let activity = self.activity(
                self.targets[place].key,
                "Setting \(goal)",
                cause,
                at: time
            )
            guard let bounds = action.bounds.applied(to: self.targets[place].bounds) else {
                let reason = ServiceFailure.invertedBounds.message
                let message = "Failed to set \(goal). Reason: \(reason)"
                self.activities.end(activity, .failed, message, at: time)
                continue
            }
            self.targets[place].bounds = bounds
            self.targets[place].hasNewBounds = true
            self.activities.end(activity, .successful, "Successfully set \(goal)", at: time)
        }
    }

    private mutating func track(_ place: Int, _ watch: inout CloudWatch, at time: WallTime) {
        let target = self.targets[place]
        guard var policy = target.policy, !target.hasNewBounds,
            let present = self.units(of: target.key), self.activities.open(target.key) == nil
        else { return }
        if policy.isOutdated(present, watch) {
            return self.rewatch(place, present, &watch, at: time)
        }
        let decision = policy.decide(
            present,
            within: target.bounds,
            target.suspended,
            watch,
            at: time
        )
        self.targets[place].policy = policy
        guard let decision else { return }
        guard decision.units == present else {
            return self.begin(
                target.key,
                from: present,
                to: decision.units,
                decision.cause,
                at: time
            )
        }
        let what = "Attempting to scale due to alarm triggered"
        var activity = self.activity(target.key, what, decision.cause, at: time)
        let (end, bound) =
            decision.isOut ? ("Max", target.bounds.upperBound) : ("Min", target.bounds.lowerBound)
        activity.notScaled = [
            ["Code": .string("AlreadyAt\(end)Capacity"), "\(end)Capacity": .integer(bound)]
        ]
        self.activities.end(activity, .failed, nil, at: time)
    }

    /// Makes the alarms of a policy fit a capacity.
    mutating func rewatch(_ place: Int, _ units: Int, _ watch: inout CloudWatch, at time: WallTime)
    {
        guard var policy = self.targets[place].policy, policy.alarms.units != units else { return }
        // Where CloudWatch has no room the old alarms stay, and one of them calls for this again.
        guard (try? policy.watch(units, &self.ids, in: &watch, at: time)) != nil else { return }
        self.targets[place].policy = policy
        self.changes += 1
    }

    /// Moves the capacity into new bounds, once: what is set by hand later stays.
    mutating func holdToBounds(_ place: Int, at time: WallTime) {
        let target = self.targets[place]
        guard target.hasNewBounds else { return }
        if let open = self.activities.open(target.key) {
            // What is under way ends first; what still waits gives way if it no longer fits.
            guard open.status == .pending,
                open.change.map({ target.bounds.contains($0.to) }) == false
            else { return }
            self.activities.end(open, .overridden, "The bounds were changed.", at: time)
        }
        let present = self.units(of: target.key)
        let fits = present.map { target.bounds.contains($0) }
        // A table that is being updated shows its old units, and the new ones may not fit.
        if fits == true, self.sights[target.key.table]?.isActive == false { return }
        self.targets[place].hasNewBounds = false
        self.changes += 1
        guard let present, fits == false else { return }
        let isLow = present < target.bounds.lowerBound
        let units = isLow ? target.bounds.lowerBound : target.bounds.upperBound
        let cause = "\(isLow ? "minimum" : "maximum") capacity was set to \(units)"
        self.begin(target.key, from: present, to: units, cause, at: time)
    }

    private mutating func begin(
        _ key: ScalingKey,
        from: Int,
        to: Int,
        _ cause: String,
        at time: WallTime
    ) {
        var activity = self.activity(key, "Setting \(Activity.goal(key, to)).", cause, at: time)
        activity.change = Activity.Change(from: from, to: to)
        self.activities.add(activity)
    }

    private mutating func activity(
        _ key: ScalingKey,
        _ description: String,
        _ cause: String,
        at time: WallTime
    ) -> Activity {
        Activity(
            key: key,
            id: self.ids.uuid(),
            serial: self.ids.serial(),
            description: description,
            cause: cause,
            startedAt: time
        )
    }
}
