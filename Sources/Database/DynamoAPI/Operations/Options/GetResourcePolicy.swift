import HTTP
import JSON

extension ServiceOperation {
    public static let getResourcePolicy = ServiceOperation(
        "GetResourcePolicy",
        "tables and streams; enforced with `policies: enforced`",
        members: "ResourceArn! string(1..1283)"
    ) { (tree) throws(ServiceError) in
        .table(.option(.getPolicy(try DynamoResourceARN(policyOf: tree))))
    }
}

extension OperationResponse {
    /// Returns a response with a policy's text and revision, omitting whichever is nil.
    public static func resourcePolicy(text: String? = nil, revision: UInt64?) -> OperationResponse {
        .encodedJSONObject { writer in
            if let text { writer.writeMember("Policy", text) }
            if let revision { writer.writeMember("RevisionId", String(revision)) }
        }
    }
}
