extension ServiceOperation {
    public static let tagResource = ServiceOperation(
        "TagResource",
        "tables only",
        members: "ResourceArn! string(1..1283), Tags! [Tag]"
    ) { (tree) throws(ServiceError) in
        let resource = try DynamoResourceARN(tree)
        let tags = try Tag.parseAll(tree)
        guard !tags.isEmpty else {
            throw .validation("Atleast one Tag needs to be provided as Input.")
        }
        return .table(.option(.tag(resource, tags)))
    }
}
