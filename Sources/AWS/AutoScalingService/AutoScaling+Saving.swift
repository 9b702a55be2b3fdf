import AWSProtocols
public import JSON
public import Primitives

/// Persists all state except cooldowns, using the API's shapes with a few extra members.
extension AutoScaling {
    public var saved: JSONValue {
        let setups = self.setups.sorted { $0.key < $1.key }.map { table, setup -> JSONValue in
            [
                "table": .string(table), "epoch": .string(setup.epoch),
                "resources": .array(setup.resources.map { .string($0) }),
            ]
        }
        return [
            "setups": .array(setups),
            "targets": .array(self.targets.map(self.saved)),
            "activities": .array(self.activities.all.reversed().map(\.saved)),
        ]
    }

    private func saved(_ target: ScalableTarget) -> JSONValue {
        let actions = target.actions.map {
            $0.json(of: target, in: self.region).adding(["Zone": .string($0.zone.text)])
        }
        var json = target.json(in: self.region).adding([
            "Id": .string(target.id), "Tags": target.tags.json, "Actions": .array(actions),
            "HasNewBounds": .bool(target.hasNewBounds),
        ])
        json["Policy"] = target.policy.map { $0.json.adding(["Alarms": $0.alarms.saved]) }
        return json
    }

    /// Restores saved state, skipping unreadable entries; missed scheduled actions do not run.
    public mutating func restore(_ saved: JSONValue, at time: WallTime) {
        for json in (saved["targets"]?.array ?? []).prefix(Self.targetsMax) {
            guard let target = try? self.decodeTarget(saved: json, at: time),
                self.targetIndex(of: target.key) == nil
            else { continue }
            self.targets.append(target)
        }
        for json in saved.list("setups") {
            guard let table = json["table"]?.string, let epoch = json["epoch"]?.string else {
                continue
            }
            self.setups[table] = ScalingSetup(epoch: epoch, resources: json.texts("resources"))
        }
        for json in saved["activities"]?.array ?? [] {
            guard let activity = ScalingActivity(saved: json, serial: self.ids.nextSerial()) else { continue }
            self.activities.add(activity)
        }
    }

    private mutating func decodeTarget(saved json: JSONValue, at time: WallTime) throws(ServiceFailure)
        -> ScalableTarget
    {
        let input = ScalingInput(json)
        guard let bounds = try input.bounds().applied(to: 1...1) else { throw .invertedBounds }
        var target = ScalableTarget(
            key: try input.key(),
            id: try input.required("Id"),
            serial: self.ids.nextSerial(),
            createdAt: WallTime(saved: json["CreationTime"]?.real),
            bounds: bounds
        )
        target.hasNewBounds = try input.bool("HasNewBounds") ?? false
        try target.suspended.merge(try input.structure("SuspendedState"))
        try target.tags.merge(input)
        if let saved = try input.structure("Policy") {
            var policy = TargetTrackingPolicy(
                try saved.required("PolicyName"),
                of: target,
                in: self.region,
                try TrackingSettings(saved, of: target.key),
                createdAt: WallTime(saved: saved.json["CreationTime"]?.real)
            )
            policy.alarms = TrackingAlarms(saved: saved.json["Alarms"] ?? [:])
            target.policy = policy
        }
        for saved in (json["Actions"]?.array ?? []).prefix(Self.actionsMax) {
            let action = try ScheduledAction(
                ScalingInput(saved),
                replacing: nil,
                serial: self.ids.nextSerial(),
                createdAt: WallTime(saved: saved["CreationTime"]?.real),
                now: time
            ) { _ in saved["Zone"]?.string.flatMap { TimeZoneRule($0) } }
            target.actions.append(action)
        }
        return target
    }
}
