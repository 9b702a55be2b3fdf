import HTTP
import JSON

extension ServiceOperation {
    public static let listTagsOfResource = ServiceOperation(
        "ListTagsOfResource",
        "tables only",
        members: "ResourceArn! string(1..1283), NextToken string"
    ) { (tree) throws(ServiceError) in
        .table(.option(.listTags(try DynamoResourceARN(tree), after: tree.string("NextToken"))))
    }
}

extension OperationResponse {
    public static func tags(_ tags: [Tag], next: String?) -> OperationResponse {
        .preencoded { writer in
            writer.objects("Tags", tags) { writer, tag in
                writer.member("Key", tag.key)
                writer.member("Value", tag.value)
            }
            if let next { writer.member("NextToken", next) }
        }
    }
}
