import Expressions
import HTTP

/// Collects a request's violations of DynamoDB's model and reports them in one error.
///
/// An example is `2 validation errors detected: Value '0' at 'limit' failed to satisfy constraint:
/// …; …`.
struct ConstraintValidator {
    private var violations: [String] = []

    static let namePattern = ValidationRegex.name.rawValue
    /// The maximum number of violations that DynamoDB lists.
    private static let violationsMax = 10

    static let lengthAtLeast = "Member must have length greater than or equal to "
    static let lengthAtMost = "Member must have length less than or equal to "
    static let valueAtLeast = "Member must have value greater than or equal to "
    static let valueAtMost = "Member must have value less than or equal to "

    /// Records that `value` at `path` violates a rule; nil is shown as `null`.
    mutating func addViolation(_ value: String?, at path: String, _ rule: String) {
        guard !self.isFull else { return }
        let shown = value.map { "'\($0)'" } ?? "null"
        self.appendViolation("Value \(shown) at '\(path)' failed to satisfy constraint: \(rule)")
    }

    /// Records a violation in the format of DynamoDB's newer front end, which omits the value.
    mutating func addViolation(member: String, _ rule: String) {
        self.appendViolation("Value at '\(member)' failed to satisfy constraint: \(rule)")
    }

    /// Checks a length, reporting the member's name without its value.
    mutating func checkLength(
        _ count: Int,
        in range: ClosedRange<Int>,
        member: @autoclosure () -> String
    ) {
        if count < range.lowerBound {
            self.addViolation(member: member(), Self.lengthAtLeast + String(range.lowerBound))
        }
        if count > range.upperBound {
            self.addViolation(member: member(), Self.lengthAtMost + String(range.upperBound))
        }
    }

    private var isFull: Bool { self.violations.count >= Self.violationsMax }

    private mutating func appendViolation(_ text: String) {
        if !self.isFull { self.violations.append(RequestLimits.abbreviated(text)) }
    }

    /// Rejects an empty table name, which DynamoDB checks first.
    static func checkTableNameNotEmpty(_ name: String?) throws(ServiceError) {
        guard name?.isEmpty == true else { return }
        var constraints = ConstraintValidator()
        constraints.checkLength(0, in: 1...Int.max, member: "TableName")
        try constraints.throwIfViolated()
    }

    /// Parses an enumeration value, recording `message` if it is invalid.
    mutating func parseEnum<Choice: Sendable>(
        _ value: String?,
        of table: EnumNameTable<Choice>,
        message: String
    ) -> Choice? {
        guard let value else { return nil }
        if let choice = table[value] { return choice }
        self.appendViolation(message)
        return nil
    }

    mutating func checkNotNull(_ isPresent: Bool, at path: @autoclosure () -> String) {
        guard !isPresent, !self.isFull else { return }
        self.addViolation(nil, at: path(), "Member must not be null")
    }

    /// Checks a table or index name.
    mutating func checkName(_ name: String?, at path: @autoclosure () -> String) {
        guard let name else { return }
        let isName = TableNameParser.hasValidCharacters(name)
        // Valid names are ASCII, so the byte count avoids counting characters.
        if isName, 3...255 ~= name.utf8.count { return }
        let path = path()
        if !isName {
            self.addViolation(
                name,
                at: path,
                "Member must satisfy regular expression pattern: " + Self.namePattern
            )
        }
        self.checkLength(of: name, in: 3...255, at: path)
    }

    mutating func checkLength(of text: String, in range: ClosedRange<Int>, at path: String) {
        self.checkLength(text.unicodeScalars.count, of: text, in: range, at: path)
    }

    /// Checks a length, reporting the value as `shown`.
    mutating func checkLength(
        _ count: Int,
        of shown: @autoclosure () -> String,
        in range: ClosedRange<Int>,
        at path: String
    ) {
        if count < range.lowerBound {
            self.addViolation(shown(), at: path, Self.lengthAtLeast + String(range.lowerBound))
        }
        if count > range.upperBound {
            self.addViolation(shown(), at: path, Self.lengthAtMost + String(range.upperBound))
        }
    }

    mutating func checkRange(_ value: Int?, in range: ClosedRange<Int>, at path: String) {
        guard let value else { return }
        if value < range.lowerBound {
            self.addViolation(String(value), at: path, Self.valueAtLeast + String(range.lowerBound))
        }
        if value > range.upperBound {
            self.addViolation(String(value), at: path, Self.valueAtMost + String(range.upperBound))
        }
    }

    /// Translates an enumeration's value; nil when it is absent or not in the table.
    mutating func parseEnum<Choice: Sendable>(
        _ value: String?,
        of table: EnumNameTable<Choice>,
        at path: @autoclosure () -> String
    ) -> Choice? {
        guard let value else { return nil }
        if let choice = table[value] { return choice }
        guard !self.isFull else { return nil }
        self.addViolation(value, at: path(), "Member must satisfy enum value set: [\(table.list)]")
        return nil
    }

    func throwIfViolated() throws(ServiceError) {
        if !self.violations.isEmpty { throw self.rejection }
    }

    /// All violations in one message.
    var rejection: ServiceError {
        let count = self.violations.count
        return .validation(
            "\(count) validation error\(count == 1 ? "" : "s") detected: "
                + self.violations.joined(separator: "; ")
        )
    }

    /// Throws the first violation, if any, without the error count prefix.
    func throwFirstViolation() throws(ServiceError) {
        if let first = self.violations.first { throw .validation(first) }
    }

    /// A member's name as paths have it: its first letter in lower case.
    static func memberPath(_ name: String) -> String {
        name.prefix(1).lowercased() + name.dropFirst()
    }
}
