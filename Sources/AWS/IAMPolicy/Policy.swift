public import JSON

/// A document of IAM's policy language, checked and compiled once so that a decision parses none
/// of it again (IAM User Guide, "Grammar of the IAM JSON policy language").
public struct Policy: Sendable {
    /// What a policy is attached to.
    public enum Kind: Sendable {
        /// To a user, a role or a session, also as a boundary: it names no principal.
        case identity
        /// To a table or a stream: each statement says whom it is about.
        case resource
    }

    public let name: String
    let statements: [Statement]

    public init(_ document: JSONValue, name: String, kind: Kind) throws(PolicyFault) {
        let root = Element(document)
        try root.expectMembers(among: ["Version", "Id", "Statement"])
        _ = try root["Id"]?.text()
        let hasVariables = try Self.hasVariables(version: root["Version"])
        var statements: [Statement] = []
        var sids: Set<[UInt8]> = []
        for element in try root.required("Statement").oneOrMore() {
            let statement = try Statement(element, kind: kind, hasVariables: hasVariables)
            if let sid = statement.sid, !sids.insert(Array(sid.utf8)).inserted {
                throw element.fault("the Sid \"\(sid)\" is used twice; give each its own")
            }
            statements.append(statement)
        }
        self.name = name
        self.statements = statements
    }

    /// Without a version a policy is of 2008, when `${…}` was text like any other.
    private static func hasVariables(version: Element?) throws(PolicyFault) -> Bool {
        guard let version else { return false }
        switch try version.text() {
        case "2012-10-17": return true
        case "2008-10-17": return false
        default: throw version.fault("must be \"2012-10-17\" or \"2008-10-17\"")
        }
    }
}
