/// What a member of a table's description is in a request; a file has only texts.
indirect enum MemberForm: Sendable {
    case text, number, flag
    case list(MemberForm)
    /// Other members are left out.
    case members([String: MemberForm])

    /// For messages.
    var name: String {
        switch self {
        case .text: "a string"
        case .number: "a whole number"
        case .flag: "true or false"
        case .list: "a list"
        case .members: "a mapping"
        }
    }
}

extension MemberForm {
    /// What is kept of a table: all that `CreateTable` takes here and that a team can mean.
    static let table: [String: MemberForm] = [
        "TableName": .text,
        "AttributeDefinitions": .list(
            .members(["AttributeName": .text, "AttributeType": .text])
        ),
        "KeySchema": keySchema,
        "LocalSecondaryIndexes": .list(.members(index)),
        "GlobalSecondaryIndexes": .list(.members(index.merging(capacity) { first, _ in first })),
        "BillingMode": .text,
        "ProvisionedThroughput": units,
        "OnDemandThroughput": bounds,
        "StreamSpecification": .members(["StreamEnabled": .flag, "StreamViewType": .text]),
        "TableClass": .text,
        "DeletionProtectionEnabled": .flag,
        "TimeToLiveSpecification": .members(["Enabled": .flag, "AttributeName": .text]),
    ]

    static let tags = MemberForm.list(.members(["Key": .text, "Value": .text]))

    private static let keySchema = MemberForm.list(
        .members(["AttributeName": .text, "KeyType": .text])
    )
    private static let index: [String: MemberForm] = [
        "IndexName": .text, "KeySchema": keySchema,
        "Projection": .members(["ProjectionType": .text, "NonKeyAttributes": .list(.text)]),
    ]
    private static let capacity: [String: MemberForm] = [
        "ProvisionedThroughput": units, "OnDemandThroughput": bounds,
    ]
    private static let units = MemberForm.members([
        "ReadCapacityUnits": .number, "WriteCapacityUnits": .number,
    ])
    private static let bounds = MemberForm.members([
        "MaxReadRequestUnits": .number, "MaxWriteRequestUnits": .number,
    ])
}
