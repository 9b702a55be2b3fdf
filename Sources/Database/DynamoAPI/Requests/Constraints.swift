import Expressions
import HTTP

/// Collects what a request's members violate of the service's model, and tells all of it at once:
/// `2 validation errors detected: Value '0' at 'limit' failed to satisfy constraint: …; …`.
struct Constraints {
    private var violations: [String] = []

    static let namePattern = TextPattern.name.rawValue
    /// The service lists no more.
    private static let violationsMax = 10

    static let lengthAtLeast = "Member must have length greater than or equal to "
    static let lengthAtMost = "Member must have length less than or equal to "
    static let valueAtLeast = "Member must have value greater than or equal to "
    static let valueAtMost = "Member must have value less than or equal to "

    /// Notes that `value` at `path` breaks a rule; nil is shown as `null`.
    mutating func violate(_ value: String?, at path: String, _ rule: String) {
        let shown = value.map { "'\($0)'" } ?? "null"
        self.note("Value \(shown) at '\(path)' failed to satisfy constraint: \(rule)")
    }

    /// Notes that a member breaks a rule, as the newer of the service's front ends says it: with
    /// the member's own name, and without its value.
    mutating func violate(hidden member: String, _ rule: String) {
        self.note("Value at '\(member)' failed to satisfy constraint: \(rule)")
    }

    /// A length that is told of in this way.
    mutating func length(
        _ count: Int,
        in range: ClosedRange<Int>,
        hidden member: @autoclosure () -> String
    ) {
        if count < range.lowerBound {
            self.violate(hidden: member(), Self.lengthAtLeast + String(range.lowerBound))
        }
        if count > range.upperBound {
            self.violate(hidden: member(), Self.lengthAtMost + String(range.upperBound))
        }
    }

    private var isFull: Bool { self.violations.count >= Self.violationsMax }

    private mutating func note(_ text: String) {
        if !self.isFull { self.violations.append(text) }
    }

    /// Refuses an empty name of a table, before anything else is looked at.
    static func checkTableLength(_ name: String?) throws(ServiceError) {
        guard name?.isEmpty == true else { return }
        var constraints = Constraints()
        constraints.length(0, in: 1...Int.max, hidden: "TableName")
        try constraints.check()
    }

    /// Translates an enumeration's value; a bad one is told of in the given words.
    mutating func told<Choice: Sendable>(
        _ value: String?,
        of table: ChoiceTable<Choice>,
        _ message: String
    ) -> Choice? {
        guard let value else { return nil }
        if let choice = table[value] { return choice }
        self.note(message)
        return nil
    }

    mutating func notNull(_ isPresent: Bool, at path: @autoclosure () -> String) {
        guard !isPresent, !self.isFull else { return }
        self.violate(nil, at: path(), "Member must not be null")
    }

    /// The name of a table or index.
    mutating func name(_ name: String?, at path: @autoclosure () -> String) {
        guard let name else { return }
        let isName = RequestedTable.isName(name)
        // A good name has a byte for each character, so that almost none needs counting.
        if isName, 3...255 ~= name.utf8.count { return }
        let path = path()
        if !isName {
            self.violate(
                name,
                at: path,
                "Member must satisfy regular expression pattern: " + Self.namePattern
            )
        }
        self.length(of: name, in: 3...255, at: path)
    }

    mutating func length(of text: String, in range: ClosedRange<Int>, at path: String) {
        self.length(text.unicodeScalars.count, of: text, in: range, at: path)
    }

    /// The length of what is shown in this way.
    mutating func length(
        _ count: Int,
        of shown: @autoclosure () -> String,
        in range: ClosedRange<Int>,
        at path: String
    ) {
        if count < range.lowerBound {
            self.violate(shown(), at: path, Self.lengthAtLeast + String(range.lowerBound))
        }
        if count > range.upperBound {
            self.violate(shown(), at: path, Self.lengthAtMost + String(range.upperBound))
        }
    }

    mutating func value(_ value: Int?, in range: ClosedRange<Int>, at path: String) {
        guard let value else { return }
        if value < range.lowerBound {
            self.violate(String(value), at: path, Self.valueAtLeast + String(range.lowerBound))
        }
        if value > range.upperBound {
            self.violate(String(value), at: path, Self.valueAtMost + String(range.upperBound))
        }
    }

    /// Translates an enumeration's value; nil when it is absent or not in the table.
    mutating func choice<Choice: Sendable>(
        _ value: String?,
        of table: ChoiceTable<Choice>,
        at path: @autoclosure () -> String
    ) -> Choice? {
        guard let value else { return nil }
        if let choice = table[value] { return choice }
        self.violate(value, at: path(), "Member must satisfy enum value set: [\(table.list)]")
        return nil
    }

    func check() throws(ServiceError) {
        if !self.violations.isEmpty { throw self.refusal }
    }

    /// All violations in one message.
    var refusal: ServiceError {
        let count = self.violations.count
        return .validation(
            "\(count) validation error\(count == 1 ? "" : "s") detected: "
                + self.violations.joined(separator: "; ")
        )
    }

    /// Tells of the first violation alone.
    func checkUncounted() throws(ServiceError) {
        if let first = self.violations.first { throw .validation(first) }
    }

    /// A member's name as paths have it: its first letter in lower case.
    static func path(_ name: String) -> String {
        name.prefix(1).lowercased() + name.dropFirst()
    }
}
