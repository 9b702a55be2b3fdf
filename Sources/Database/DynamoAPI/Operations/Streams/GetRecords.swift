extension ServiceOperation {
    public static let getRecords = ServiceOperation(
        "GetRecords",
        "up to 1,000 records and 1 MB",
        members: "ShardIterator! string(1..2048), Limit integer(1..1000)",
        of: .streams
    ) { (tree) throws(ServiceError) in
        let iterator = try StreamIdentifiers.parseIterator(
            tree.string(named: "ShardIterator") ?? ""
        )
        let limit = tree.integer(named: "Limit") ?? StreamIdentifiers.recordsMax
        return .stream(.records(iterator, limit: limit))
    }
}
