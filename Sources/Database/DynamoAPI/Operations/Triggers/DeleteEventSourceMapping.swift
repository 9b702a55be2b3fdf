extension ServiceOperation {
    public static let deleteEventSourceMapping = ServiceOperation(
        "DeleteEventSourceMapping",
        "per region",
        members: "UUID! string",
        of: .lambda
    ) { (tree) throws(ServiceError) in
        .table(.trigger(.delete(try TriggerParameters.parseMappingID(tree))))
    }
}
