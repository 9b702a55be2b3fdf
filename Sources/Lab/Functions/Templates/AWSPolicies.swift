/// What AWS's own policies allow on tables and functions, which is all that Atoll judges.
enum AWSPolicies {
    static let invokeAction = "lambda:InvokeFunction"

    private static func onTables(_ names: String) -> [String] {
        names.split(separator: " ").map { "dynamodb:" + $0 }
    }

    /// The actions that each managed policy allows on every resource.
    private static let managed: [String: [String]] = [
        "AdministratorAccess": ["*"], "PowerUserAccess": ["*"],
        "AmazonDynamoDBFullAccess": ["dynamodb:*"], "AmazonDynamoDBFullAccess_v2": ["dynamodb:*"],
        "AmazonDynamoDBReadOnlyAccess": onTables(
            "BatchGetItem Describe* Get* List* PartiQLSelect Query Scan"
        ),
        "AWSLambdaRole": [invokeAction], "AWSLambdaInvocation-DynamoDB": [invokeAction],
        "AWSLambda_FullAccess": ["lambda:*"],
    ]
    /// The prefixes of the managed policies that are for other services.
    private static let unrelated = [
        "AWSLambdaBasicExecution", "AWSLambdaDynamoDBExecution", "AWSLambdaENI", "AWSLambdaExecute",
        "AWSLambdaKinesis", "AWSLambdaSQSQueue", "AWSLambdaVPCAccess", "AWSXRay", "AWSXray",
        "AmazonAPIGateway", "AmazonCognito", "AmazonEventBridge", "AmazonS3", "AmazonSES",
        "AmazonSNS", "AmazonSQS", "AmazonSSM", "CloudWatch", "SecretsManager",
    ]

    /// Returns nil for a policy that Atoll does not know.
    static func actions(ofManagedPolicy name: String) -> [String]? {
        self.managed[name] ?? (self.unrelated.contains(where: name.hasPrefix) ? [] : nil)
    }

    /// The actions of SAM's policy templates on a table and its indexes.
    static let tableTemplates: [String: [String]] = [
        "DynamoDBCrudPolicy": onTables(
            "BatchGetItem BatchWriteItem ConditionCheckItem DeleteItem DescribeTable GetItem "
                + "PutItem Query Scan UpdateItem"
        ),
        "DynamoDBReadPolicy": onTables("BatchGetItem DescribeTable GetItem Query Scan"),
        "DynamoDBWritePolicy": onTables("BatchWriteItem PutItem UpdateItem"),
        "DynamoDBReconfigurePolicy": onTables("UpdateTable"),
    ]

    /// The actions of a SAM connector on a table and its indexes, by its permission.
    static let tableConnectors: [String: [String]] = [
        "Read": onTables("BatchGetItem ConditionCheckItem GetItem PartiQLSelect Query Scan"),
        "Write": onTables(
            "BatchWriteItem DeleteItem PartiQLDelete PartiQLInsert PartiQLUpdate PutItem UpdateItem"
        ),
    ]

    /// The actions that only read a stream.
    static let streamActions = onTables("DescribeStream GetRecords GetShardIterator ListStreams")
}
