import DataModel
import JSON
import PartiQL
import Primitives

/// What a request says of one statement: its text, its parameters, and what else goes with it.
struct StatementParameters {
    static let textLength = 1...8_192

    private var text: [UInt8]?
    private var parameters: [AttributeValue] = []
    private var parameterCount: Int?
    private var problem: AttributeProblem?
    private var isConsistent: Bool?
    private var onConditionFailure: String?

    /// Reads the member with this name; false when it is none of these.
    mutating func read(
        _ name: JSONText,
        _ reader: inout RequestReader
    ) throws(ServiceError) -> Bool {
        if reader.json.isText(name, "Statement") {
            self.text = try reader.bytes()
        } else if reader.json.isText(name, "Parameters") {
            try self.readParameters(&reader)
        } else if reader.json.isText(name, "ConsistentRead") {
            self.isConsistent = try reader.bool()
        } else if reader.json.isText(name, "ReturnValuesOnConditionCheckFailure") {
            self.onConditionFailure = try reader.string()
        } else {
            return false
        }
        return true
    }

    private mutating func readParameters(
        _ reader: inout RequestReader
    ) throws(ServiceError) {
        guard self.parameterCount == nil else { throw reader.duplicate() }
        var count = 0
        var attributes = AttributeReader(.plain)
        try reader.beginArray(.list)
        while try reader.nextElement() {
            count += 1
            if let value = try attributes.value(&reader) {
                self.parameters.append(value)
            } else if let problem = attributes.problem {
                self.problem = self.problem ?? problem
                attributes.clear()
            }
        }
        self.parameterCount = count
    }

    var consistentRead: Bool { self.isConsistent ?? false }

    /// Checks what the service's model says of the members; `path` leads to them.
    func check(at path: String, _ constraints: inout Constraints) {
        constraints.notNull(self.text != nil, at: path + "statement")
        if let text, !Self.textLength.contains(text.count) {
            constraints.length(
                of: String(decoding: text, as: UTF8.self),
                in: Self.textLength,
                at: path + "statement"
            )
        }
        if self.parameterCount == 0 {
            constraints.violate("[]", at: path + "parameters", Constraints.lengthAtLeast + "1")
        }
        _ = constraints.choice(
            self.onConditionFailure,
            of: Choices.onConditionFailure,
            at: path + "returnValuesOnConditionCheckFailure"
        )
    }

    var returnsItemOnConditionFailure: Bool {
        Choices.onConditionFailure[self.onConditionFailure] ?? false
    }

    /// What is wrong with the parameters, whether a `?` stands for them or not.
    private var parameterError: ServiceError? {
        guard let problem else { return nil }
        // Of an empty number the service repeats nothing here, and members of sets as they are.
        if problem.text.hasSuffix(": ") { return .validation(String(problem.text.dropLast(2))) }
        guard problem.text.hasPrefix(AttributeReader.invalid + "Input collection [") else {
            return .validation(problem.text)
        }
        return .validation(String(problem.text.filter { $0 != "\"" }))
    }

    /// The statement, if it may be a GetItem.
    func point() -> PointStatement? {
        guard let text, self.problem == nil, self.onConditionFailure == nil,
            var point = PointStatement(text, parameters: self.parameters)
        else { return nil }
        point.consistentRead = self.consistentRead
        return point
    }

    func request() throws(ServiceError) -> StatementRequest {
        if let error = self.parameterError { throw error }
        var request = try StatementRequest(self.text ?? [], parameters: self.parameters)
        request.consistentRead = self.consistentRead
        request.returnsItemOnConditionFailure = self.returnsItemOnConditionFailure
        return request
    }

    /// The statement as one of several, whose faults are its own.
    func member() -> StatementMember {
        var member: StatementMember
        do throws(ServiceError) {
            if let error = self.parameterError { throw error }
            member = StatementMember(try Statement(asked: self.text ?? [], self.parameters))
        } catch {
            member = StatementMember(
                refused: error,
                isParameterRefused: self.parameterError != nil
            )
        }
        member.consistentRead = self.consistentRead
        member.returnsItemOnConditionFailure = self.returnsItemOnConditionFailure
        return member
    }

    /// How messages show one of a list.
    ///
    /// How the service writes values in it is not known. Batches tell also of consistent reads.
    func shown(as shape: String, showsConsistency: Bool) -> String {
        var members = [
            ("statement", self.text.map { String(decoding: $0, as: UTF8.self) }),
            ("parameters", self.parameterCount.map { _ in "[...]" }),
        ]
        if showsConsistency {
            members.append(("consistentRead", self.isConsistent.map { "\($0)" }))
        }
        members.append(("returnValuesOnConditionCheckFailure", self.onConditionFailure))
        return "\(shape)("
            + members.map { "\($0)=\($1 ?? "null")" }.joined(separator: ", ") + ")"
    }
}
