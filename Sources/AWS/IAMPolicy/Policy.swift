public import JSON

/// A document of IAM's policy language, checked and compiled once so that a decision parses none
/// of it again (IAM User Guide, "Grammar of the IAM JSON policy language").
public struct Policy: Sendable {
    /// The kind of entity that a policy is attached to.
    public enum Kind: Sendable {
        /// A policy or boundary of a user, role or session, which names no principal.
        case identity
        /// A policy of a table or stream, in which each statement names its principals.
        case resource
    }

    public let name: String
    let statements: [Statement]

    public init(_ document: JSONValue, name: String, kind: Kind) throws(PolicyError) {
        let root = PolicyElement(document)
        try root.expectMembers(among: ["Version", "Id", "Statement"])
        _ = try root["Id"]?.asString()
        let hasVariables = try Self.hasVariables(version: root["Version"])
        var statements: [Statement] = []
        var sids: Set<[UInt8]> = []
        for element in try root.requireMember("Statement").asNonEmptyList() {
            let statement = try Statement(element, kind: kind, hasVariables: hasVariables)
            if let sid = statement.sid, !sids.insert(Array(sid.utf8)).inserted {
                throw element.makeError("the Sid \"\(sid)\" is used twice; give each its own")
            }
            statements.append(statement)
        }
        self.name = name
        self.statements = statements
    }

    /// Returns whether a version supports variables; the default 2008 version treats `${…}`
    /// literally.
    private static func hasVariables(version: PolicyElement?) throws(PolicyError) -> Bool {
        guard let version else { return false }
        switch try version.asString() {
        case "2012-10-17": return true
        case "2008-10-17": return false
        default: throw version.makeError("must be \"2012-10-17\" or \"2008-10-17\"")
        }
    }
}
