extension ServiceOperation {
    public static let putItem = ServiceOperation(
        "PutItem",
        "conditions as expressions or `Expected`",
        .write,
        .writes
    ) { (reader) throws(ServiceError) in
        try ItemWrite.replacing(.item, "PutItemInput", &reader) { .put($0) }
    }
}
