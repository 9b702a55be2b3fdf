import JSON
import Primitives

/// A control-plane request as a JSON tree whose types and model constraints are already validated.
struct RequestTree {
    private let value: JSONValue

    /// - Precondition: the value is an object of the expected shape.
    init(checked value: JSONValue) { self.value = value }

    private func member(_ name: String) -> JSONValue? {
        guard let member = self.value[name], member != .null else { return nil }
        return member
    }

    func has(_ name: String) -> Bool { self.member(name) != nil }

    func string(_ name: String) -> String? { self.member(name)?.string }

    func bool(_ name: String) -> Bool? { self.member(name)?.bool }

    /// A whole number; a fraction is cut off, as in the service.
    func integer(_ name: String) -> Int? {
        self.member(name)?.numberText.map { RequestNumber.integerPart(Array($0.utf8)) }
    }

    /// Returns a time given in epoch seconds, to the millisecond; the shape must have checked its
    /// range.
    func time(_ name: String) -> WallTime {
        let seconds = self.member(name)?.numberText.flatMap { Double($0) } ?? 0
        return WallTime(nanoseconds: .milliseconds(UInt64((max(0, seconds) * 1_000).rounded())))
    }

    func structure(_ name: String) -> RequestTree? {
        self.member(name).map { RequestTree(checked: $0) }
    }

    func strings(_ name: String) -> [String]? { self.member(name)?.array?.compactMap(\.string) }

    func structures(_ name: String) -> [RequestTree]? {
        self.member(name)?.array?.map { RequestTree(checked: $0) }
    }

    /// Returns the enumeration value of a member that the shape has validated.
    func choice<Choice: Sendable>(_ name: String, of table: EnumNameTable<Choice>) -> Choice? {
        table[self.string(name)]
    }

    /// The serialized JSON, for streaming readers.
    var text: [UInt8] { self.value.serialized() }

    /// The table's name, extracted from the ARN if the request uses one.
    var table: String { RequestedTable.name(self.string("TableName") ?? "") }
}

extension RequestTree {
    /// Reads a request body, validating its types, then the table name, then the model's
    /// constraints.
    init(
        _ reader: inout RequestReader,
        _ shape: ModelShape,
        namesTable: Bool
    ) throws(ServiceError) {
        let value: JSONValue
        do throws(JSONError) {
            value = try JSONValue(reading: &reader.json)
            try reader.json.finish()
        } catch {
            throw ServiceError(error)
        }
        try shape.checkTypes(value, .element)
        self.init(checked: value)
        if namesTable { try self.checkTableName(in: reader.region) }
        var constraints = ConstraintValidator()
        shape.checkConstraints(value, at: "", &constraints)
        try constraints.throwIfViolated()
        if !namesTable, shape.hasMember("TableName"), let filter = self.string("TableName") {
            try RequestedTable.checkARN(filter, in: reader.region)
        }
    }

    /// Rejects parameters that this version does not support.
    func rejectUnsupported(_ members: [String]) throws(ServiceError) {
        for member in members where self.has(member) {
            throw .invalid("\(member) is not supported by this version")
        }
    }

    /// Validates the table name, which DynamoDB reports before any other constraint.
    private func checkTableName(in region: String?) throws(ServiceError) {
        guard let text = self.string("TableName") else {
            throw .validation(
                "The parameter 'TableName' is required but was not present in the request"
            )
        }
        var constraints = ConstraintValidator()
        if text.isEmpty {
            constraints.checkLength(of: text, in: 1...255, at: "tableName")
        } else {
            try RequestedTable.checkARN(text, in: region)
            constraints.checkName(RequestedTable.name(text), at: "tableName")
        }
        try constraints.throwIfViolated()
    }
}
