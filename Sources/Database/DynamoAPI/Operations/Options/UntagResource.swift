extension ServiceOperation {
    public static let untagResource = ServiceOperation(
        "UntagResource",
        "tables only",
        members: "ResourceArn! string(1..1283), TagKeys! [string]"
    ) { (tree) throws(ServiceError) in
        let resource = try DynamoResourceARN(tree)
        var keys: [String] = []
        for key in tree.strings(named: "TagKeys") ?? [] { keys.append(try Tag.checkedKey(key)) }
        guard !keys.isEmpty else {
            throw .validation("Atleast one Tag Key needs to be provided as Input.")
        }
        guard keys.count <= TableLimits.tagsMax else { throw .tooManyTags }
        return .table(.option(.untag(resource, keys: keys)))
    }
}
