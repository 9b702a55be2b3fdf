extension ServiceOperation {
    public static let updateEventSourceMapping = ServiceOperation(
        "UpdateEventSourceMapping",
        "batching, filter and retry settings",
        members: TriggerParameters.members,
        of: .lambda
    ) { (tree) throws(ServiceError) in
        let id = try TriggerParameters.parseMappingID(tree)
        return .table(.trigger(.update(id, try TriggerParameters.parseChanges(tree))))
    }
}
