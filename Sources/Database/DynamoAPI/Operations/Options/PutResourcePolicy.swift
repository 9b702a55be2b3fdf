extension ServiceOperation {
    public static let putResourcePolicy = ServiceOperation(
        "PutResourcePolicy",
        "tables only; enforced with `policies: enforced`",
        members: """
            ResourceArn! string(1..1283), Policy! string, ExpectedRevisionId string(1..255)
            ConfirmRemoveSelfResourceAccess boolean
            """,
        isPartial: true
    ) { (tree) throws(ServiceError) in
        let policy = TableOptionOperation.putPolicy(
            try ResourceName(policyOf: tree),
            text: try ResourcePolicyText.checked(tree.string("Policy") ?? ""),
            expected: tree.string("ExpectedRevisionId")
        )
        return .table(.option(policy))
    }
}
