public import JSON
import UserText
import YAML

/// A CloudWatch alarm that a stack defines.
public struct StackAlarm: Equatable, Sendable {
    public var name: String
    /// The input of `PutMetricAlarm` or `PutCompositeAlarm`, without actions.
    public var request: JSONValue
    /// The reason that the definition could not be read, if there is one.
    public var problem: String?

    static let types = ["AWS::CloudWatch::Alarm", "AWS::CloudWatch::CompositeAlarm"]

    private static let metric: [String: TemplateMemberType] = [
        "Namespace": .text, "MetricName": .text,
        "Dimensions": .list(.members(["Name": .text, "Value": .text])),
    ]
    private static let query: [String: TemplateMemberType] = [
        "Id": .text, "Expression": .text, "ReturnData": .flag, "Period": .number,
        "MetricStat": .members([
            "Metric": .members(metric), "Period": .number, "Stat": .text, "Unit": .text,
        ]),
    ]
    private static let evaluation: [String: TemplateMemberType] = [
        "AlarmRule": .text, "Statistic": .text, "ExtendedStatistic": .text, "Unit": .text,
        "Period": .number, "EvaluationPeriods": .number, "DatapointsToAlarm": .number,
        "Threshold": .decimal, "ComparisonOperator": .text, "TreatMissingData": .text,
        "EvaluateLowSampleCountPercentile": .text, "Metrics": .list(.members(query)),
    ]
    fileprivate static let forms = metric.merging(evaluation) { $1 }
}

extension TableFileReader {
    /// Reads the alarms among a stack's resources; an error affects only its own alarm.
    mutating func readAlarms(among resources: [YAMLEntry]) -> [StackAlarm] {
        resources.filter { StackAlarm.types.contains($0.value["Type"]?.text ?? "") }.compactMap {
            resource in
            var reader = self
            defer { self.functions = reader.functions }
            guard reader.isConditionMet(resource),
                let name = reader.evaluateNode(
                    resource.value.makeMapping(members: ["Ref": resource.keyNode])
                )?.text
            else { return nil }
            let entries = resource.value["Properties"]?.entries ?? []
            let node = resource.value.makeMapping(
                entries: entries.filter { StackAlarm.forms[$0.key] != nil }
            )
            var request =
                reader.convertToJSON(node, as: .members(StackAlarm.forms), of: resource.key) ?? [:]
            request["AlarmName"] = .string(name)
            return StackAlarm(name: name, request: request, problem: reader.errors.first?.message)
        }
    }
}
