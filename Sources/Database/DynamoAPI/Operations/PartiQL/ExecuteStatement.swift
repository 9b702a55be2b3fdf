import JSON
import PartiQL

extension ServiceOperation {
    public static let executeStatement = ServiceOperation(
        "ExecuteStatement",
        "one PartiQL statement",
        .write,
        .statements,
        allowedBy: statementPermissions
    ) { (reader) throws(ServiceError) in
        var parameters = StatementParameters()
        var options = ReturnOptions(isWrite: false)
        var limit: Int?
        var token: [UInt8]?
        try reader.beginObject(.valueStructure("ExecuteStatementInput"))
        while let name = try reader.nextMember() {
            if reader.json.isText(name, "Limit") {
                limit = try reader.integer()
            } else if reader.json.isText(name, "NextToken") {
                token = try reader.bytes()
            } else if try !parameters.read(name, &reader) {
                try options.read(name, &reader)
            }
        }
        try reader.finish()
        var constraints = ConstraintValidator()
        parameters.check(at: "", &constraints)
        constraints.checkRange(limit, in: 1...Int.max, at: "limit")
        if let token, !StatementPosition.tokenLength.contains(token.count) {
            let text = String(decoding: token, as: UTF8.self)
            constraints.checkLength(of: text, in: StatementPosition.tokenLength, at: "nextToken")
        }
        let (consumed, _) = options.check(&constraints)
        try constraints.throwIfViolated()
        if limit == nil, token == nil, var point = parameters.pointRead() {
            point.returnConsumedCapacity = consumed
            return .statement(.point(point))
        }
        var request = try parameters.request()
        request.limit = limit
        request.returnConsumedCapacity = consumed
        if request.statement.isRead, let token {
            request.start = try StatementPosition(token: token)
        }
        return .statement(.one(request))
    }
}
