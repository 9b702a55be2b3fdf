import JSON

extension ServiceOperation {
    public static let batchExecuteStatement = ServiceOperation(
        "BatchExecuteStatement",
        "up to 25 statements with full primary keys; not atomic",
        .write,
        .statements,
        allowedBy: statementPermissions
    ) { (reader) throws(ServiceError) in
        var statements: StatementList?
        var options = ReturnMetricsOptions(isWrite: false)
        try reader.beginObject(.valueStructure("BatchExecuteStatementInput"))
        while let name = try reader.nextMember() {
            if reader.json.stringEquals(name, "Statements") {
                guard statements == nil else { throw reader.duplicateMemberError() }
                statements = try StatementList(&reader, "BatchStatementRequest")
            } else {
                try options.readOrSkipMember(name, &reader)
            }
        }
        try reader.expectEnd()
        var constraints = ConstraintValidator()
        constraints.checkNotNull(statements != nil, at: "statements")
        statements?.checkConstraints(
            at: "statements",
            1...StatementBatch.statementsMax,
            showsConsistency: true,
            &constraints
        )
        let (consumed, _) = options.validatedOptions(&constraints)
        try constraints.throwIfViolated()
        var batch = StatementBatch(members: statements?.members ?? [])
        batch.returnConsumedCapacity = consumed
        return .statement(.batch(batch))
    }
}

/// The statements of one request.
struct StatementList {
    /// The number of statements that are parsed; the rest are only counted.
    private static let keptMax = 101

    private let shape: String
    private var statements: [StatementParameters] = []
    private var count = 0

    init(_ reader: inout RequestReader, _ shape: String) throws(ServiceError) {
        self.shape = shape
        try reader.beginArray(.list)
        while try reader.nextElement(counting: &self.count, decodedMax: Self.keptMax) {
            var statement = StatementParameters()
            try reader.beginObject(.valueStructure(shape))
            while let name = try reader.nextMember() {
                if try !statement.readMember(name, &reader) { try reader.skipValue() }
            }
            self.statements.append(statement)
        }
    }

    func checkConstraints(
        at path: String,
        _ range: ClosedRange<Int>,
        showsConsistency: Bool,
        _ constraints: inout ConstraintValidator
    ) {
        constraints.checkLength(
            self.count,
            of: "["
                + self.statements.map {
                    $0.formatForErrorMessage(as: self.shape, showsConsistency: showsConsistency)
                }
                .joined(separator: ", ") + "]",
            in: range,
            at: path
        )
        for (index, statement) in self.statements.enumerated() {
            statement.checkConstraints(at: "\(path).\(index + 1).member.", &constraints)
        }
    }

    var members: [BatchedStatement] { self.statements.map { $0.makeBatchedStatement() } }
}
