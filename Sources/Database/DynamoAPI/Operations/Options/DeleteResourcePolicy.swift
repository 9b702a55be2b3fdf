extension ServiceOperation {
    public static let deleteResourcePolicy = ServiceOperation(
        "DeleteResourcePolicy",
        "tables and streams; enforced with `policies: enforced`",
        members: "ResourceArn! string(1..1283), ExpectedRevisionId string(1..255)"
    ) { (tree) throws(ServiceError) in
        let resource = try DynamoResourceARN(policyOf: tree)
        let expected = tree.string(named: "ExpectedRevisionId")
        return .table(.option(.deletePolicy(resource, expected: expected)))
    }
}
