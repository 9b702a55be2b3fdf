import HTTP
import JSON

extension ServiceOperation {
    public static let listTagsOfResource = ServiceOperation(
        "ListTagsOfResource",
        "tables only",
        members: "ResourceArn! string(1..1283), NextToken string"
    ) { (tree) throws(ServiceError) in
        .table(
            .option(.listTags(try DynamoResourceARN(tree), after: tree.string(named: "NextToken")))
        )
    }
}

extension OperationResponse {
    public static func tagPage(_ tags: [Tag], next: String?) -> OperationResponse {
        .encodedJSONObject { writer in
            writer.writeObjectArray("Tags", tags) { writer, tag in
                writer.writeMember("Key", tag.key)
                writer.writeMember("Value", tag.value)
            }
            if let next { writer.writeMember("NextToken", next) }
        }
    }
}
