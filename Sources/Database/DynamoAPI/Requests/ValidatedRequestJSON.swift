import JSON
import Primitives

/// A control-plane request as a JSON tree whose types and model constraints are already validated.
struct ValidatedRequestJSON {
    private let value: JSONValue

    /// - Precondition: the value is an object of the expected shape.
    init(checked value: JSONValue) { self.value = value }

    private func member(named name: String) -> JSONValue? {
        guard let member = self.value[name], member != .null else { return nil }
        return member
    }

    func hasMember(_ name: String) -> Bool { self.member(named: name) != nil }

    func string(named name: String) -> String? { self.member(named: name)?.string }

    func bool(named name: String) -> Bool? { self.member(named: name)?.bool }

    /// A whole number; a fraction is cut off, as in the service.
    func integer(named name: String) -> Int? {
        self.member(named: name)?.numberText.map {
            RequestIntegerParser.integerPart(Array($0.utf8))
        }
    }

    /// Returns a time given in epoch seconds, to the millisecond; the shape must have checked its
    /// range.
    func time(named name: String) -> WallTime {
        let seconds = self.member(named: name)?.numberText.flatMap { Double($0) } ?? 0
        return WallTime(nanoseconds: .milliseconds(UInt64((max(0, seconds) * 1_000).rounded())))
    }

    func structure(named name: String) -> ValidatedRequestJSON? {
        self.member(named: name).map { ValidatedRequestJSON(checked: $0) }
    }

    func strings(named name: String) -> [String]? {
        self.member(named: name)?.array?.compactMap(\.string)
    }

    func structures(named name: String) -> [ValidatedRequestJSON]? {
        self.member(named: name)?.array?.map { ValidatedRequestJSON(checked: $0) }
    }

    /// Returns the enumeration value of a member that the shape has validated.
    func enumValue<Choice: Sendable>(named name: String, of table: EnumNameTable<Choice>) -> Choice?
    {
        table[self.string(named: name)]
    }

    /// The serialized JSON, for streaming readers.
    var text: [UInt8] { self.value.serialized() }

    /// The table's name, extracted from the ARN if the request uses one.
    var table: String { TableNameParser.tableName(from: self.string(named: "TableName") ?? "") }
}

extension ValidatedRequestJSON {
    /// Reads a request body, validating its types, then the table name, then the model's
    /// constraints.
    init(
        _ reader: inout RequestReader,
        _ shape: APIModelShape,
        namesTable: Bool
    ) throws(ServiceError) {
        let value = try reader.readTree()
        try shape.checkTypes(value, .element)
        self.init(checked: value)
        if namesTable { try self.checkTableName(in: reader.region) }
        var constraints = ConstraintValidator()
        shape.checkConstraints(value, at: "", &constraints)
        try constraints.throwIfViolated()
        if !namesTable, shape.hasMember("TableName"), let filter = self.string(named: "TableName") {
            try TableNameParser.checkARN(filter, in: reader.region)
        }
    }

    /// Rejects parameters that this version does not support.
    func rejectUnsupported(_ members: [String]) throws(ServiceError) {
        for member in members where self.hasMember(member) {
            throw .invalidParameter("\(member) is not supported by this version")
        }
    }

    /// Validates the table name, which DynamoDB reports before any other constraint.
    private func checkTableName(in region: String?) throws(ServiceError) {
        guard let text = self.string(named: "TableName") else {
            throw .validation(
                "The parameter 'TableName' is required but was not present in the request"
            )
        }
        var constraints = ConstraintValidator()
        if text.isEmpty {
            constraints.checkLength(of: text, in: 1...255, at: "tableName")
        } else {
            try TableNameParser.checkARN(text, in: region)
            constraints.checkName(TableNameParser.tableName(from: text), at: "tableName")
        }
        try constraints.throwIfViolated()
    }
}
