extension ServiceOperation {
    public static let getEventSourceMapping = ServiceOperation(
        "GetEventSourceMapping",
        "per region",
        members: "UUID! string",
        of: .lambda
    ) { (tree) throws(ServiceError) in
        .table(.trigger(.get(try TriggerParameters.parseMappingID(tree))))
    }
}

extension OperationResponse {
    public static func triggerDescription(_ description: TriggerDescription) -> OperationResponse {
        .encodedJSONObject { $0.writeTriggerDescription(description) }
    }
}
