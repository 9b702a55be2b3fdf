/// The type of a member in a request; the parsed file has only strings.
indirect enum TemplateMemberType: Sendable {
    case text, number, decimal, flag
    /// A whole number, where -1 means no limit.
    case limit
    /// A region's name, whose position is kept for errors.
    case region
    case choice([String])
    case list(TemplateMemberType)
    /// A mapping with fixed keys; any other key is reported.
    case members([String: TemplateMemberType])
    /// A mapping whose keys the user chooses.
    case map(TemplateMemberType)
    /// Any value, such as an IAM policy.
    case document
    /// Tags as a list of keys and values, or as a mapping.
    case tags
    /// A value that is dropped with a note if it cannot be evaluated.
    case optional(TemplateMemberType)

    /// The description in messages.
    var name: String {
        switch self {
        case .text, .region, .document: "a string"
        case .number, .limit: "a whole number"
        case .decimal: "a number"
        case .flag: "true or false"
        case .choice(let words): "one of " + words.joined(separator: ", ")
        case .list, .tags: "a list"
        case .members, .map: "a mapping"
        case .optional(let form): form.name
        }
    }
}

extension TemplateMemberType {
    /// The members of a table in `CreateTable`, `DescribeTable` and CloudFormation together.
    static let table = mergeMembers(
        index,
        capacity,
        regional,
        [
            "TableName": .text,
            "AttributeDefinitions": .list(
                .members(["AttributeName": .text, "AttributeType": .text])
            ),
            "LocalSecondaryIndexes": .list(.members(mergeMembers(index, projection))),
            "GlobalSecondaryIndexes": .list(
                .members(mergeMembers(index, projection, capacity, reads))
            ),
            "VectorIndexes": .list(.members(mergeMembers(projection, vector))),
            "BillingMode": .text,
            "StreamSpecification": .members(["StreamEnabled": .flag, "StreamViewType": .text]),
            "TimeToLiveSpecification": .members(["Enabled": .flag, "AttributeName": .text]),
            "MultiRegionConsistency": .choice(["EVENTUAL", "STRONG"]),
            "GlobalTableWitnesses": .list(.members(regionMembers)),
            "Replicas": .list(.members(replica)),
        ]
    )

    static let tag = TemplateMemberType.optional(.members(["Key": .text, "Value": .text]))

    private static func mergeMembers(_ parts: [String: TemplateMemberType]...) -> [String:
        TemplateMemberType]
    {
        parts.reduce(into: [:]) { $0.merge($1) { $1 } }
    }

    private static let regionMembers: [String: TemplateMemberType] = [
        "Region": .region, "RegionName": .region,
    ]
    private static let index: [String: TemplateMemberType] = [
        "KeySchema": .list(.members(["AttributeName": .text, "KeyType": .text]))
    ]
    private static let projection: [String: TemplateMemberType] = [
        "IndexName": .text,
        "Projection": .members(["ProjectionType": .text, "NonKeyAttributes": .list(.text)]),
    ]
    private static let vector: [String: TemplateMemberType] = [
        "VectorAttribute": .members(["AttributeName": .text]), "Dimensions": .number,
        "DistanceFunction": .text,
        "SearchSchema": .list(
            .members(["AttributeName": .text, "SearchSchemaElementType": .text])
        ),
    ]
    private static let replica = mergeMembers(
        regionMembers,
        regional,
        [
            "KMSMasterKeyId": .optional(.text),
            "ReplicaTableClassSummary": .members(["TableClass": .text]),
            "GlobalSecondaryIndexes": .list(.members(mergeMembers(reads, ["IndexName": .text]))),
        ]
    )

    /// The settings that each replica has for itself.
    private static let regional = mergeMembers(
        reads,
        [
            "TableClass": .text, "DeletionProtectionEnabled": .flag, "Tags": .optional(.tags),
            "ResourcePolicy": .optional(.document),
            "SSESpecification": .optional(
                .members([
                    "SSEEnabled": .flag, "Enabled": .flag, "SSEType": .text,
                    "KMSMasterKeyId": .optional(.text),
                ])
            ),
            "PointInTimeRecoverySpecification": .optional(
                .members(["PointInTimeRecoveryEnabled": .flag, "RecoveryPeriodInDays": .number])
            ),
            "KinesisStreamSpecification": .optional(
                .members(["StreamArn": .text, "ApproximateCreationDateTimePrecision": .text])
            ),
        ]
    )

    /// The read settings that a replica has for its table, and for each global index.
    private static let reads: [String: TemplateMemberType] = [
        "ContributorInsightsSpecification": .optional(.members(["Enabled": .flag, "Mode": .text])),
        "ReadProvisionedThroughputSettings": .optional(
            .members(["ReadCapacityUnits": .number, "ReadCapacityAutoScalingSettings": scaling])
        ),
        "ReadOnDemandThroughputSettings": .optional(.members(["MaxReadRequestUnits": .limit])),
        "OnDemandThroughputOverride": .members(["MaxReadRequestUnits": .limit]),
    ]

    /// The capacity that all replicas share, of a table or a global index.
    private static let capacity: [String: TemplateMemberType] = [
        "ProvisionedThroughput": .members([
            "ReadCapacityUnits": .number, "WriteCapacityUnits": .number,
        ]),
        "OnDemandThroughput": .members([
            "MaxReadRequestUnits": .limit, "MaxWriteRequestUnits": .limit,
        ]),
        "WarmThroughput": .optional(
            .members([
                "ReadUnitsPerSecond": .number, "WriteUnitsPerSecond": .number, "Status": .text,
            ])
        ),
        "WriteProvisionedThroughputSettings": .optional(
            .members(["WriteCapacityAutoScalingSettings": scaling])
        ),
        "WriteOnDemandThroughputSettings": .optional(.members(["MaxWriteRequestUnits": .limit])),
    ]

    private static let scaling = TemplateMemberType.members([
        "MinCapacity": .number, "MaxCapacity": .number, "SeedCapacity": .number,
        "TargetTrackingScalingPolicyConfiguration": .members([
            "TargetValue": .decimal, "DisableScaleIn": .flag, "ScaleInCooldown": .number,
            "ScaleOutCooldown": .number,
        ]),
    ])
}
