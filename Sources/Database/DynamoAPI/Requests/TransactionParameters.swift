import JSON

/// The members of a TransactWriteItems or TransactGetItems request, parsed but not yet validated.
///
/// DynamoDB validates in stages and reports the first stage that fails: JSON types; missing
/// members; lengths; other model constraints; elements with several actions; each action's values
/// and expressions; total size.
///
/// The sources are the responses recorded in nubo-db/dynoxide (November 2026, two to four regions)
/// and the checks of aws/aws-emulator-evaluation-suite.
struct TransactionParameters {
    static let actionsMax = 100
    private static let tokenLength = 1...36
    /// The model's length range for a table name or ARN; plain names have a lower maximum.
    private static let tableLength = 1...1_024

    private let kinds: [TransactionAction.Kind]
    private let region: String?
    /// The actions of the first 100 elements, in request order.
    private(set) var actions: [TransactionAction] = []
    private(set) var token: String?
    private var options: ReturnMetricsOptions
    /// The number of elements in `TransactItems`, or nil if it is absent.
    private var count: Int?
    /// The missing required members, and the other violations that DynamoDB reports with them.
    private var missing = ConstraintValidator()
    private var isIncomplete = false
    private var hasElementWithoutAction = false
    private var hasElementWithSeveral = false

    init(
        _ reader: inout RequestReader,
        _ shape: String,
        _ kinds: [TransactionAction.Kind]
    ) throws(ServiceError) {
        reader.style = .uncounted
        self.kinds = kinds
        self.region = reader.region
        let isWrite = kinds != [.get]
        self.options = ReturnMetricsOptions(isWrite: isWrite)
        try reader.beginObject(.valueStructure(shape))
        while let name = try reader.nextMember() {
            if reader.json.stringEquals(name, "TransactItems") {
                guard self.count == nil else { throw reader.duplicateMemberError() }
                var count = 0
                try reader.beginArray(.list)
                while try reader.nextElement(counting: &count, decodedMax: Self.actionsMax) {
                    try self.readTransactItem(&reader, at: count)
                }
                self.count = count
            } else if isWrite, reader.json.stringEquals(name, "ClientRequestToken") {
                self.token = try reader.readString()
            } else {
                try self.options.readOrSkipMember(name, &reader)
            }
        }
        try reader.expectEnd()
    }

    private mutating func readTransactItem(
        _ reader: inout RequestReader,
        at position: Int
    ) throws(ServiceError) {
        guard try reader.hasNonNullValue() else {
            self.isIncomplete = true
            return
        }
        var seen: UInt8 = 0
        if try reader.peekKind() == .array {
            // DynamoDB treats an empty array as an empty structure.
            try reader.beginArray(.list)
            guard try !reader.nextElement() else { throw ServiceError(.serialization, "") }
        } else {
            try reader.beginObject(.valueStructure("TransactWriteItem"))
            while let name = try reader.nextMember() {
                guard
                    let kind = self.kinds.first(where: { reader.json.stringEquals(name, $0.name) })
                else {
                    try reader.skipValue()
                    continue
                }
                guard seen & kind.bit == 0 else { throw reader.duplicateMemberError() }
                seen |= kind.bit
                try self.readAction(&reader, kind, at: position)
            }
        }
        if seen == 0, self.kinds == [.get] {
            self.missing.checkNotNull(false, at: "transactItems.\(position).member.get")
            self.isIncomplete = true
        }
        if seen == 0 { self.hasElementWithoutAction = true }
        if seen.nonzeroBitCount > 1 { self.hasElementWithSeveral = true }
    }

    private mutating func readAction(
        _ reader: inout RequestReader,
        _ kind: TransactionAction.Kind,
        at position: Int
    ) throws(ServiceError) {
        let action = TransactionAction(
            kind: kind,
            position: position,
            parameters: try ItemParameters(
                &reader,
                accepting: kind.accepted,
                .fieldStructure("\(kind.name)")
            )
        )
        if !action.checkRequiredMembers(&self.missing) { self.isIncomplete = true }
        self.actions.append(action)
    }
}

// MARK: Constraints

extension TransactionParameters {
    /// Validates everything except values and expressions, throwing at the first stage that fails.
    func checkConstraints() throws(ServiceError) -> (ReturnConsumedCapacity, returnsSizes: Bool) {
        try self.checkRequiredMembers()
        try self.checkLengths()
        var constraints = ConstraintValidator()
        if self.hasElementWithoutAction {
            constraints.addViolation(
                "",
                at: "transactItems",
                "TransactWriteRequest should contain Delete or Put or Update or ConditionCheck"
            )
        } else {
            for action in self.actions { action.checkTableNameOrARN(in: self.region, &constraints) }
        }
        let options = self.options.validatedOptions(&constraints)
        try constraints.throwIfViolated()
        guard !self.hasElementWithSeveral else {
            throw .validation("TransactItems can only contain one of Check, Put, Update or Delete")
        }
        return options
    }

    /// Rejects missing members, along with the extra violations that DynamoDB then reports.
    private func checkRequiredMembers() throws(ServiceError) {
        guard self.isIncomplete || self.count == nil else { return }
        var constraints = self.missing
        constraints.checkNotNull(self.count != nil, at: "transactItems")
        if let token {
            constraints.checkLength(of: token, in: Self.tokenLength, at: "clientRequestToken")
        }
        _ = self.options.validatedOptions(&constraints)
        try constraints.throwIfViolated()
        throw .validation("TransactItems can't be null")
    }

    private func checkLengths() throws(ServiceError) {
        var constraints = ConstraintValidator()
        if let token {
            constraints.checkLength(
                token.unicodeScalars.count,
                in: Self.tokenLength,
                member: "ClientRequestToken"
            )
        }
        constraints.checkLength(self.count ?? 0, in: 1...Self.actionsMax, member: "TransactItems")
        for action in self.actions {
            constraints.checkLength(
                action.parameters.table?.unicodeScalars.count ?? 0,
                in: Self.tableLength,
                // Only this message format numbers elements from 0.
                member: "TransactItems.\(action.position - 1).member.\(action.kind.name).TableName"
            )
        }
        try constraints.throwIfViolated()
    }
}
