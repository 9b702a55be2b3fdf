import DataModel
import JSON
import Primitives

extension ServiceOperation {
    public static let describeTableReplicaAutoScaling = ServiceOperation(
        "DescribeTableReplicaAutoScaling",
        "as it is set through Application Auto Scaling",
        members: "TableName string"
    ) { tree in .table(.option(.describeAutoScaling(table: tree.table))) }
}

extension OperationResponse {
    public static func autoScaling(
        _ table: TableDescription,
        _ summaries: [AutoScalingSummary]
    ) -> OperationResponse {
        .preencoded { writer in
            writer.beginObject("TableAutoScalingDescription")
            writer.member("TableName", table.table)
            writer.member("TableStatus", APIEnums.tableStatus.name(of: table.status))
            writer.objects("Replicas", table.replicas) { writer, replica in
                writer.write(
                    replica,
                    of: table,
                    summaries.filter { $0.settings.region == replica.region }
                )
            }
            writer.endObject()
        }
    }
}

extension JSONWriter {
    fileprivate mutating func write(
        _ replica: ReplicaDescription,
        of table: TableDescription,
        _ summaries: [AutoScalingSummary]
    ) {
        self.member("RegionName", replica.region)
        let indexes = table.globals.filter { $0.status == .active }.map(\.definition.name)
        self.objects("GlobalSecondaryIndexes", indexes) { writer, index in
            writer.member("IndexName", index)
            writer.member("IndexStatus", APIEnums.indexStatus.name(of: .active))
            writer.write(summaries.filter { $0.index == index }, as: "Provisioned", of: table)
        }
        self.write(summaries.filter { $0.index == nil }, as: "ReplicaProvisioned", of: table)
        self.member("ReplicaStatus", APIEnums.replicaStatus.name(of: replica.status))
    }

    private mutating func write(
        _ summaries: [AutoScalingSummary],
        as name: String,
        of table: TableDescription
    ) {
        for (kind, isWrite) in [("Read", false), ("Write", true)] {
            let settings = summaries.first { $0.settings.isWrite == isWrite }?.settings
            self.name("\(name)\(kind)CapacityAutoScalingSettings")
            self.beginObject()
            // A table in on-demand mode keeps its policies, but they are inactive.
            if settings == nil || table.billingMode == .payPerRequest {
                self.member("AutoScalingDisabled", true)
            }
            if let settings {
                self.write(settings)
            } else {
                self.objects("ScalingPolicies", [ScalingSettings]()) { _, _ in }
            }
            self.endObject()
        }
    }

    private mutating func write(_ settings: ScalingSettings) {
        self.member("MinimumUnits", settings.unitsMin)
        self.member("MaximumUnits", settings.unitsMax)
        self.member(
            "AutoScalingRoleArn",
            "arn:aws:iam::\(OwnAccount.id):role/aws-service-role/"
                + "dynamodb.application-autoscaling.amazonaws.com/"
                + "AWSServiceRoleForApplicationAutoScaling_DynamoDBTable"
        )
        self.objects("ScalingPolicies", [settings]) { writer, settings in
            writer.member("PolicyName", settings.policy)
            writer.beginObject("TargetTrackingScalingPolicyConfiguration")
            if settings.isScaleInDisabled { writer.member("DisableScaleIn", true) }
            if let seconds = settings.scaleInCooldown { writer.member("ScaleInCooldown", seconds) }
            if let seconds = settings.scaleOutCooldown {
                writer.member("ScaleOutCooldown", seconds)
            }
            let target = settings.targetHundredths
            writer.member(
                "TargetValue",
                number: "\(target / 100).\(target / 10 % 10)\(target % 10)"
            )
            writer.endObject()
        }
    }
}
