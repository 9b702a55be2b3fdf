extension ServiceOperation {
    public static let deleteItem = ServiceOperation(
        "DeleteItem",
        "conditions as expressions or `Expected`",
        .write,
        .writes
    ) { (reader) throws(ServiceError) in
        try ItemWrite.decodePutOrDelete(subject: .key, shape: "DeleteItemInput", from: &reader) {
            .delete(key: $0)
        }
    }
}
