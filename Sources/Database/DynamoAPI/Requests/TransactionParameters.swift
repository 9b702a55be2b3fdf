import JSON

/// The members of a TransactWriteItems or TransactGetItems, typed but not yet checked.
///
/// The service looks at them in stages, of which the first that finds anything answers: JSON
/// types; members that are missing; lengths; all else that its model says of members; elements
/// with several actions; then values and expressions, action by action; the size of all together.
/// Sources: the answers recorded in nubo-db/dynoxide (November 2026, two to four regions), and
/// the checks of aws/aws-emulator-evaluation-suite.
struct TransactionParameters {
    static let actionsMax = 100
    private static let tokenLength = 1...36
    /// What the model says of names that may be ARNs; those of mere names are shorter.
    private static let tableLength = 1...1_024

    private let kinds: [TransactionAction.Kind]
    private let region: String?
    /// Of the first 100 elements, in the order of the request.
    private(set) var actions: [TransactionAction] = []
    private(set) var token: String?
    private var options: ReturnOptions
    /// The elements of `TransactItems`; nil without it.
    private var count: Int?
    /// Required members that are not there, and what the service tells beside them.
    private var missing = Constraints()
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
        self.options = ReturnOptions(ofWrites: isWrite)
        try reader.beginObject(.valueStructure(shape))
        while let name = try reader.nextMember() {
            if reader.json.isText(name, "TransactItems") {
                guard self.count == nil else { throw reader.duplicate() }
                var count = 0
                try reader.beginArray(.list)
                while try reader.nextElement() {
                    count += 1
                    try self.readElement(&reader, at: count)
                }
                self.count = count
            } else if isWrite, reader.json.isText(name, "ClientRequestToken") {
                self.token = try reader.string()
            } else {
                try self.options.read(name, &reader)
            }
        }
        try reader.finish()
    }

    private mutating func readElement(
        _ reader: inout RequestReader,
        at position: Int
    ) throws(ServiceError) {
        // With more the request is refused for their number, whatever they are.
        guard position <= Self.actionsMax else { return try reader.skip() }
        guard try reader.isPresent() else {
            self.isIncomplete = true
            return
        }
        var seen: UInt8 = 0
        if try reader.kind() == .array {
            // Without elements it is a structure without members to the service.
            try reader.beginArray(.list)
            guard try !reader.nextElement() else { throw ServiceError(.serialization, "") }
        } else {
            try reader.beginObject(.valueStructure("TransactWriteItem"))
            while let name = try reader.nextMember() {
                guard let kind = self.kinds.first(where: { reader.json.isText(name, $0.name) })
                else {
                    try reader.skip()
                    continue
                }
                guard seen & kind.bit == 0 else { throw reader.duplicate() }
                seen |= kind.bit
                try self.readAction(&reader, kind, at: position)
            }
        }
        if seen == 0, self.kinds == [.get] {
            self.missing.notNull(false, at: "transactItems.\(position).member.get")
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
        if !action.isComplete(&self.missing) { self.isIncomplete = true }
        self.actions.append(action)
    }
}

// MARK: Constraints

extension TransactionParameters {
    /// Checks all but the actions' values and expressions, in the service's stages: the first one
    /// that finds anything answers.
    func check() throws(ServiceError) -> (ReturnConsumedCapacity, tellsSizes: Bool) {
        try self.checkPresence()
        try self.checkLengths()
        var constraints = Constraints()
        if self.hasElementWithoutAction {
            constraints.violate(
                "",
                at: "transactItems",
                "TransactWriteRequest should contain Delete or Put or Update or ConditionCheck"
            )
        } else {
            for action in self.actions { action.checkTable(in: self.region, &constraints) }
        }
        let options = self.options.check(&constraints)
        try constraints.check()
        guard !self.hasElementWithSeveral else {
            throw .validation("TransactItems can only contain one of Check, Put, Update or Delete")
        }
        return options
    }

    /// Beside what is missing the service tells more than it does otherwise.
    private func checkPresence() throws(ServiceError) {
        guard self.isIncomplete || self.count == nil else { return }
        var constraints = self.missing
        constraints.notNull(self.count != nil, at: "transactItems")
        if let token {
            constraints.length(of: token, in: Self.tokenLength, at: "clientRequestToken")
        }
        _ = self.options.check(&constraints)
        try constraints.check()
        throw .validation("TransactItems can't be null")
    }

    private func checkLengths() throws(ServiceError) {
        var constraints = Constraints()
        if let token {
            constraints.length(
                token.unicodeScalars.count,
                in: Self.tokenLength,
                hidden: "ClientRequestToken"
            )
        }
        constraints.length(self.count ?? 0, in: 1...Self.actionsMax, hidden: "TransactItems")
        for action in self.actions {
            constraints.length(
                action.parameters.table?.unicodeScalars.count ?? 0,
                in: Self.tableLength,
                // In this form alone the elements count from 0.
                hidden: "TransactItems.\(action.position - 1).member.\(action.kind.name).TableName"
            )
        }
        try constraints.check()
    }
}
