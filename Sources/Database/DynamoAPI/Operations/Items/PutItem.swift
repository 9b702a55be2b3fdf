extension ServiceOperation {
    public static let putItem = ServiceOperation(
        "PutItem",
        "conditions as expressions or `Expected`",
        .write,
        .writes
    ) { (reader) throws(ServiceError) in
        try ItemWrite.decodePutOrDelete(subject: .item, shape: "PutItemInput", from: &reader) {
            .put($0)
        }
    }
}
