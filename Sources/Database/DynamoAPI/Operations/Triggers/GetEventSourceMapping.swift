extension ServiceOperation {
    public static let getEventSourceMapping = ServiceOperation(
        "GetEventSourceMapping",
        "per region",
        members: "UUID! string",
        of: .lambda
    ) { (tree) throws(ServiceError) in .table(.trigger(.get(try TriggerParameters.id(tree)))) }
}

extension OperationResponse {
    public static func trigger(_ description: TriggerDescription) -> OperationResponse {
        .preencoded { $0.write(description) }
    }
}
