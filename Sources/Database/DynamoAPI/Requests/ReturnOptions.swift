import JSON

/// The metrics that a multi-item request asks to have returned.
struct ReturnOptions {
    /// Whether the request is a write, since only writes return item collection metrics.
    private let isWrite: Bool
    private var consumedCapacity: String?
    private var collectionMetrics: String?

    init(isWrite: Bool) { self.isWrite = isWrite }

    /// Reads the named member if it is a return option, and skips it otherwise.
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

    /// Parses the options, recording a violation for each invalid value.
    func check(_ constraints: inout ConstraintValidator) -> (ReturnConsumedCapacity, tellsSizes: Bool) {
        let consumed = constraints.choice(
            self.consumedCapacity,
            of: APIEnums.consumedCapacity,
            at: "returnConsumedCapacity"
        )
        let returnsSizes = constraints.choice(
            self.collectionMetrics,
            of: APIEnums.collectionMetrics,
            at: "returnItemCollectionMetrics"
        )
        return (consumed ?? .none, returnsSizes ?? false)
    }
}
