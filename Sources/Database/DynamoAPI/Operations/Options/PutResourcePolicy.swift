extension ServiceOperation {
    public static let putResourcePolicy = ServiceOperation(
        "PutResourcePolicy",
        "tables and streams; enforced with `policies: enforced`",
        members: """
            ResourceArn! string(1..1283), Policy! string, ExpectedRevisionId string(1..255)
            ConfirmRemoveSelfResourceAccess boolean
            """
    ) { (tree) throws(ServiceError) in
        let resource = try DynamoResourceARN(policyOf: tree)
        let text = tree.string(named: "Policy") ?? ""
        let policy = TableOptionOperation.putPolicy(
            resource,
            text: try ResourcePolicyValidator.validated(
                text,
                isForStream: resource.subresource != nil
            ),
            expected: tree.string(named: "ExpectedRevisionId")
        )
        return .table(.option(policy))
    }
}
