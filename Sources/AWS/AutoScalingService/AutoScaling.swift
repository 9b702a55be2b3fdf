public import AWSProtocols
public import CloudWatchService
public import JSON
public import Primitives

/// Application Auto Scaling of one region, for DynamoDB's tables and global indexes.
///
/// It asks nobody: its host shows it the tables (``see(_:as:_:at:)``), makes the updates that it
/// wants (``update(of:)``), and lends it the region's CloudWatch, where its alarms are.
public struct AutoScaling: Sendable {
    public let region: String
    /// In the order in which they were registered.
    var targets: [ScalableTarget] = []
    /// What was last seen of tables that are there.
    var sights: [String: TableSight] = [:]
    /// The write scaling that DynamoDB has set up, by the name of the provisioned global table.
    var setups: [String: ScalingSetup] = [:]
    var activities = ActivityLog()
    var ids: Identifiers
    /// Counts the changes of targets, policies and actions.
    var changes = 0

    static let targetsMax = 5_000
    static let actionsMax = 200

    public init(region: String, seed: UInt64) {
        self.region = region
        self.ids = Identifiers(seed: seed)
    }

    /// Rises whenever there is something new to save.
    public var revision: Int { self.changes + self.activities.revision }

    /// The activities that have ended since the last call.
    public mutating func takeNews() -> [Activity] { self.activities.takeNews() }

    /// The table that a request may change the scaling of.
    public static func table(changedBy operation: String, _ input: JSONValue) -> String? {
        operation.hasPrefix("Describe") ? nil : ScalingKey(input)?.table
    }

    /// Carries out a request; `zoneFile` reads a file of the time zone database.
    public mutating func answer(
        _ operation: String,
        _ json: JSONValue,
        _ watch: inout CloudWatch,
        at time: WallTime,
        zoneFile: (String) -> [UInt8]? = { _ in nil }
    ) throws(ServiceFailure) -> JSONValue {
        let input = ScalingInput(json)
        switch operation {
        case "DescribeScalableTargets": return try self.describeTargets(input)
        case "DescribeScalingPolicies": return try self.describePolicies(input, watch)
        case "DescribeScheduledActions": return try self.describeActions(input)
        case "DescribeScalingActivities": return try self.describeActivities(input)
        case "ListTagsForResource": return ["Tags": self.targets[try self.tagged(input)].tags.json]
        default: break
        }
        var output: JSONValue = [:]
        switch operation {
        case "RegisterScalableTarget": output = try self.register(input, at: time)
        case "DeregisterScalableTarget": try self.deregister(input, &watch, at: time)
        case "PutScalingPolicy": output = try self.putPolicy(input, &watch, at: time)
        case "DeleteScalingPolicy": try self.deletePolicy(input, &watch, at: time)
        case "PutScheduledAction": try self.putAction(input, at: time, zoneFile)
        case "DeleteScheduledAction": try self.deleteAction(input)
        case "TagResource":
            let place = try self.tagged(input)
            try self.targets[place].tags.take(input)
        case "UntagResource":
            let place = try self.tagged(input)
            try self.targets[place].tags.remove(try input.texts("TagKeys", max: 200))
        default:
            throw ServiceFailure(
                "UnknownOperationException",
                "Atoll's Application Auto Scaling has no operation \(operation.prefix(100)); "
                    + "it supports scalable targets, scaling policies, scheduled actions, "
                    + "scaling activities and tags"
            )
        }
        self.changes += 1
        return output
    }

    func place(of key: ScalingKey) -> Int? { self.targets.firstIndex { $0.key == key } }

    /// The capacity as it was last seen; nil where there is nothing to scale.
    func units(of key: ScalingKey) -> Int? { self.sights[key.table]?.units(of: key) }

    /// Why there is nothing to scale, if so.
    func obstacle(to key: ScalingKey) -> String? {
        guard let sight = self.sights[key.table] else {
            return "DynamoDB table does not exist: \(key.resource)"
        }
        guard sight.throughput(of: key.index) != nil else {
            return "DynamoDB index does not exist: \(key.resource)"
        }
        return sight.isOnDemand
            ? "Validation failed for scalable target. "
                + "Reason: PAY_PER_REQUEST table mode is not scalable."
            : nil
    }
}
