import JSON

/// What a request for several items wants to be told besides its result.
struct ReturnOptions {
    /// Only writes can tell of item collections.
    private let isWrite: Bool
    private var consumedCapacity: String?
    private var collectionMetrics: String?

    init(ofWrites isWrite: Bool) { self.isWrite = isWrite }

    /// Reads the member with this name, or skips it when it is none of these.
    mutating func read(
        _ name: JSONText,
        _ reader: inout RequestReader
    ) throws(ServiceError) {
        if reader.json.isText(name, "ReturnConsumedCapacity") {
            self.consumedCapacity = try reader.string()
        } else if self.isWrite, reader.json.isText(name, "ReturnItemCollectionMetrics") {
            self.collectionMetrics = try reader.string()
        } else {
            try reader.skip()
        }
    }

    /// Notes choices that there are not.
    func check(_ constraints: inout Constraints) -> (ReturnConsumedCapacity, tellsSizes: Bool) {
        let consumed = constraints.choice(
            self.consumedCapacity,
            of: Choices.consumedCapacity,
            at: "returnConsumedCapacity"
        )
        let tellsSizes = constraints.choice(
            self.collectionMetrics,
            of: Choices.collectionMetrics,
            at: "returnItemCollectionMetrics"
        )
        return (consumed ?? .none, tellsSizes ?? false)
    }
}
