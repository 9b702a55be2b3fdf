public import JSON

/// What can be wrong with a member of a request, whatever the service.
public enum InputFlaw: Sendable {
    case absent
    /// What it should be: `a string`.
    case isNot(String)
    /// A text is too short or too long; the rule as it follows "Member must".
    case length(of: String, rule: String)
}

/// A structure in a request, read member by member; each service words its own refusals.
public protocol ServiceInput {
    var json: JSONValue { get }

    func refusal(of name: String, _ flaw: InputFlaw) -> ServiceFailure
}

extension ServiceInput {
    /// A null is as good as no member.
    public subscript(name: String) -> JSONValue? {
        self.json[name].flatMap { $0 == .null ? nil : $0 }
    }

    /// What must be there.
    public func need<Value>(_ name: String, _ value: Value?) throws(ServiceFailure) -> Value {
        guard let value else { throw self.refusal(of: name, .absent) }
        return value
    }

    /// Nil when it is absent; refused when `read` makes nothing of it.
    public func value<Value>(
        _ name: String,
        as kind: String = "of another type",
        _ read: (JSONValue) -> Value?
    ) throws(ServiceFailure) -> Value? {
        guard let member = self[name] else { return nil }
        guard let value = read(member) else { throw self.refusal(of: name, .isNot(kind)) }
        return value
    }

    /// Of 32 bits, as the services' models have them.
    public func integer(_ name: String) throws(ServiceFailure) -> Int? {
        try self.value(name, as: "an integer") { $0.int.flatMap { Int32(exactly: $0) } }
            .map { Int($0) }
    }

    /// Lengths are counted in code points.
    public func text(_ name: String, _ length: ClosedRange<Int>) throws(ServiceFailure) -> String? {
        guard let text = try self.value(name, as: "a string", { $0.string }) else { return nil }
        let count = text.unicodeScalars.count
        guard !length.contains(count) else { return text }
        let bound =
            count < length.lowerBound
            ? "greater than or equal to \(length.lowerBound)"
            : "less than or equal to \(length.upperBound)"
        throw self.refusal(of: name, .length(of: text, rule: "have length " + bound))
    }
}

extension ServiceFailure {
    /// As most services refuse input.
    public static func invalid(_ message: String) -> ServiceFailure {
        ServiceFailure("ValidationException", message)
    }

    /// A value breaks a rule of the service's model; `path` is as `Tags.member.1.Key`.
    public static func constraint(
        _ value: String?,
        _ path: String,
        _ rule: String,
        code: String = "ValidationException"
    ) -> ServiceFailure {
        let place = path.split(separator: ".").map { $0.prefix(1).lowercased() + $0.dropFirst() }
        return ServiceFailure(
            code,
            "1 validation error detected: Value \(value.map { "'\($0)'" } ?? "null") at "
                + "'\(place.joined(separator: "."))' failed to satisfy constraint: Member must "
                + rule
        )
    }
}
