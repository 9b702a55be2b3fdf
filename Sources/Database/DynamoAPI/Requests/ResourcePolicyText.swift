import JSON

/// A resource policy as text; what it means is not looked at here.
enum ResourcePolicyText {
    /// Refuses what the service could not parse; the text without blanks between its tokens, as
    /// the service gives it back.
    static func checked(_ text: String) throws(ServiceError) -> String {
        guard text.utf8.count <= TableLimits.policyBytesMax else {
            throw .invalid("Maximum policy size of \(TableLimits.policyBytesMax) bytes exceeded")
        }
        let policy = try? JSONValue(parsing: Array(text.utf8))
        guard policy != .null else { throw self.invalid("This text appears not to be a policy") }
        guard let policy, let members = policy.members else {
            throw self.invalid("This policy contains invalid Json")
        }
        guard !members.isEmpty else {
            throw self.invalid("Syntax error at position (1,3)")
        }
        let statements: [JSONValue]
        switch policy["Statement"] {
        case .array(let list)?: statements = list
        case .object(let members)?: statements = [.object(members)]
        case .null?, .bool?, .number?, .string?, nil: statements = []
        }
        guard !statements.isEmpty else {
            throw self.invalid("Could not parse the policy: Statement is empty!")
        }
        for statement in statements {
            for (field, other) in [
                ("Effect", "Effect"), ("Action", "NotAction"), ("Resource", "NotResource"),
            ] where statement[field] == nil && statement[other] == nil {
                throw self.invalid("Missing required field \(field)")
            }
        }
        return String(decoding: policy.serialized(), as: UTF8.self)
    }

    private static func invalid(_ reason: String) -> ServiceError {
        .invalid("Invalid policy document: " + reason)
    }
}
