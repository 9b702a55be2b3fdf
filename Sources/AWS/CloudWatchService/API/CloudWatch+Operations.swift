public import AWSProtocols
public import JSON
public import Primitives

/// CloudWatch's API, whatever protocol it is asked in.
extension CloudWatch {
    public static let model = ServiceModel(
        namespace: "com.amazonaws.cloudwatch",
        xmlNamespace: "http://monitoring.amazonaws.com/doc/2010-08-01/",
        times: [
            "Timestamp", "Timestamps", "AlarmConfigurationUpdatedTimestamp",
            "StateUpdatedTimestamp", "StateTransitionedTimestamp", "LastModified",
        ],
        maps: ["ExtendedStatistics"],
        errorShapes: [
            "InvalidParameterValue": "InvalidParameterValueException",
            "MissingParameter": "MissingRequiredParameterException",
            "InvalidParameterCombination": "InvalidParameterCombinationException",
            "LimitExceeded": "LimitExceededFault", "InvalidFormat": "InvalidFormatFault",
            "ValidationError": "ValidationException",
            "InvalidParameterInput": "DashboardInvalidInputError",
            "GetDashboard.ResourceNotFound": "DashboardNotFoundError",
        ]
    )

    private enum Operation: String, CaseIterable {
        case listMetrics = "ListMetrics"
        case getMetricData = "GetMetricData"
        case getMetricStatistics = "GetMetricStatistics"
        case putMetricData = "PutMetricData"
        case putMetricAlarm = "PutMetricAlarm"
        case putCompositeAlarm = "PutCompositeAlarm"
        case describeAlarms = "DescribeAlarms"
        case describeAlarmsForMetric = "DescribeAlarmsForMetric"
        case describeAlarmHistory = "DescribeAlarmHistory"
        case deleteAlarms = "DeleteAlarms"
        case enableAlarmActions = "EnableAlarmActions"
        case disableAlarmActions = "DisableAlarmActions"
        case setAlarmState = "SetAlarmState"
        case tagResource = "TagResource"
        case untagResource = "UntagResource"
        case listTagsForResource = "ListTagsForResource"
    }

    /// Input and output are as the JSON protocol has them.
    public mutating func perform(_ name: String, _ json: JSONValue, at now: WallTime)
        throws(ServiceFailure) -> JSONValue
    {
        guard let operation = Operation(rawValue: name) else {
            let known = Operation.allCases.map(\.rawValue).joined(separator: ", ")
            throw ServiceFailure(
                "InvalidAction",
                "Atoll's CloudWatch has no operation '\(name.prefix(100))'. It has \(known), "
                    + "and those of dashboards and Contributor Insights."
            )
        }
        let input = Input(json)
        switch operation {
        case .listMetrics: return try self.store.list(input, now: now.epochSecond)
        case .getMetricData: return try self.store.data(input)
        case .getMetricStatistics: return try self.store.statistics(input)
        case .describeAlarms: return try self.board.describe(input)
        case .describeAlarmsForMetric: return try self.board.describeForMetric(input)
        case .describeAlarmHistory: return try self.board.history.describe(input)
        case .listTagsForResource: return ["Tags": .tags(try self.board.tagged(input).tags)]
        case .putMetricData: try self.store.put(input, now: now.epochSecond)
        case .putMetricAlarm: try self.board.putMetricAlarm(input, at: now)
        case .putCompositeAlarm: try self.board.putCompositeAlarm(input, at: now)
        case .deleteAlarms: try self.board.deleteAlarms(input, at: now)
        case .enableAlarmActions: try self.board.setActions(input, enabled: true, at: now)
        case .disableAlarmActions: try self.board.setActions(input, enabled: false, at: now)
        case .setAlarmState: try self.board.setAlarmState(input, at: now)
        case .tagResource: try self.board.tag(input)
        case .untagResource: try self.board.untag(input)
        }
        return [:]
    }
}
