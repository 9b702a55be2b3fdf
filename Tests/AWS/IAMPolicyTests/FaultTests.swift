import IAMPolicy
import JSON
import Testing

@Suite("What is no policy") struct FaultTests {
    /// Each line is some JSON and, behind the arrow, how the message begins.
    static func rows(_ table: String) -> [[String]] {
        table.split(separator: "\n").map { $0.split(separator: " → ").map(String.init) }
    }

    static let documents = Self.rows(
        """
        [] → The policy: must be an object
        {} → The policy: needs Statement
        {"Statements":[]} → Statements: unknown element; expected one of Version, Id
        {"Version":"2012-10-18"} → Version: must be "2012-10-17"
        {"Statement":[]} → Statement: is empty
        {"Statement":{}} → Statement: needs Effect
        {"Statement":{"Effect":"Deny"}} → Statement: needs Action or NotAction
        {"Statement":{"Effect":"Deny","Action":"*"}} → Statement: needs Resource or NotResource
        """
    )

    static let statements = Self.rows(
        """
        "Sid":"First" → : the Sid "First" is used twice
        "Sid":"a b" → .Sid: may have only
        "Effect":"allow" → .Effect: must be "Allow" or "Deny"
        "Conditions":{} → .Conditions: unknown element
        "NotAction":"*" → : has both Action and NotAction
        "Principal":"*" → .Principal: belongs only in the policy of a resource
        "Action":["a:b","GetItem"] → .Action[1]: must be "*" or a service and an action
        "Action":7 → .Action: must be a string
        "Resource":"table/T" → .Resource: must be "*" or an ARN
        "Resource":"arn:aws:s3:${a:b}::c" → .Resource: a variable may appear only after
        "Resource":"arn:aws:s3:::${a" → .Resource: a variable is not closed
        "Resource":"arn:aws:s3:::${a, b}" → .Resource: a variable must be
        "Condition":[] → .Condition: must be an object
        "Condition":{"StringEqual":{}} → .Condition.StringEqual: unknown operator; expected one of
        "Condition":{"NullIfExists":{}} → .Condition.NullIfExists: Null only tests
        "Condition":{"Bool":{"k":"yes"}} → .Condition.Bool.k: "yes" is not true or false
        "Condition":{"Bool":{"k":null}} → .Condition.Bool.k: must be a string, a number or
        "Condition":{"NumericEquals":{"k":"${a}"}} → .Condition.NumericEquals.k: "${a}" is not
        "Condition":{"DateEquals":{"k":"2023-02-29"}} → .Condition.DateEquals.k: "2023-02-29" is
        "Condition":{"DateEquals":{"k":"2023-*"}} → .Condition.DateEquals.k: "2023-*" is not
        "Condition":{"IpAddress":{"k":"1.2.3.4/33"}} → .Condition.IpAddress.k: "1.2.3.4/33" is
        "Condition":{"IpAddress":{"k":"1::2::3"}} → .Condition.IpAddress.k: "1::2::3" is not
        "Condition":{"BinaryEquals":{"k":"a"}} → .Condition.BinaryEquals.k: "a" is not Base64
        """
    )

    static let principals = Self.rows(
        """
        "Sid":"a b" → : needs Principal or NotPrincipal
        "Principal":"alice" → .Principal: must be "*" or an object
        "Principal":{"User":"a"} → .Principal.User: unknown element
        "Principal":{"AWS":"123"} → .Principal.AWS: must be "*", twelve digits
        "Principal":{"AWS":"arn:aws:iam::111122223333:group/g"} → .Principal.AWS: must be
        "Principal":{"AWS":"arn:aws:iam::111122223333:user/*"} → .Principal.AWS: a wildcard
        """
    )

    @Test(arguments: Self.documents) func anInvalidDocumentIsRejectedWithTheCause(_ row: [String])
        throws
    {
        Self.expect(try JSONValue(parsing: Array(row[0].utf8)), .identity, begins: row[1])
    }

    @Test(arguments: Self.statements) func anInvalidStatementIsRejectedWithItsIndex(_ row: [String])
        throws
    {
        let first = Trial.allowAll.addingMembers(["Sid": "First"])
        let document: JSONValue = [
            "Version": "2012-10-17", "Statement": [first, try Self.statement(with: row[0])],
        ]
        Self.expect(document, .identity, begins: "Statement[1]" + row[1])
    }

    @Test(arguments: Self.principals) func anInvalidPrincipalIsRejectedWithTheCause(_ row: [String])
        throws
    {
        let document: JSONValue = ["Statement": try Self.statement(with: row[0])]
        Self.expect(document, .resource, begins: "Statement" + row[1])
    }

    @Test("a name comes once, also in a document that was never text") func twice() {
        let members = [JSONValue.Member("Id", "a"), JSONValue.Member("Id", "b")]
        Self.expect(.object(members), .identity, begins: "The policy: has Id twice")
    }

    private static func statement(with member: String) throws -> JSONValue {
        try JSONValue(parsing: Array("{\(member)}".utf8)).addingMembers(Trial.allowAll)
    }

    private static func expect(_ document: JSONValue, _ kind: Policy.Kind, begins: String) {
        let fault = #expect(throws: PolicyError.self) { try Policy(document, name: "", kind: kind) }
        #expect(fault?.message.hasPrefix(begins) == true)
    }
}
