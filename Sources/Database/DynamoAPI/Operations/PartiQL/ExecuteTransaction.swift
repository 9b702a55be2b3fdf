import JSON

extension ServiceOperation {
    public static let executeTransaction = ServiceOperation(
        "ExecuteTransaction",
        "up to 100 statements, all or none",
        .write,
        .statements,
        allowedBy: statementPermissions + ["ConditionCheckItem"]
    ) { (reader) throws(ServiceError) in
        var statements: StatementList?
        var options = ReturnMetricsOptions(isWrite: false)
        var token: String?
        try reader.beginObject(.valueStructure("ExecuteTransactionInput"))
        while let name = try reader.nextMember() {
            if reader.json.stringEquals(name, "TransactStatements") {
                guard statements == nil else { throw reader.duplicateMemberError() }
                statements = try StatementList(&reader, "ParameterizedStatement")
            } else if reader.json.stringEquals(name, "ClientRequestToken") {
                token = try reader.readString()
            } else {
                try options.readOrSkipMember(name, &reader)
            }
        }
        try reader.expectEnd()
        var constraints = ConstraintValidator()
        constraints.checkNotNull(statements != nil, at: "transactStatements")
        statements?.checkConstraints(
            at: "transactStatements",
            1...StatementTransaction.statementsMax,
            showsConsistency: false,
            &constraints
        )
        if let token { constraints.checkLength(of: token, in: 1...36, at: "clientRequestToken") }
        let (consumed, _) = options.validatedOptions(&constraints)
        try constraints.throwIfViolated()
        var transaction = StatementTransaction(members: statements?.members ?? [])
        transaction.token = token.map { Array($0.utf8) }
        transaction.returnConsumedCapacity = consumed
        return .statement(.transaction(transaction))
    }
}
