import JSON

/// `TransactWriteItems`: 1…100 actions over any tables.
public struct TransactWriteItemsRequest: Equatable, Sendable {
    private static let bytesMax = 4 * 1_024 * 1_024

    public var actions: [ItemWrite]
    /// `ClientRequestToken`: 1…36 characters.
    public var token: [UInt8]?
    public var returnConsumedCapacity: ReturnConsumedCapacity = .none
    /// `ReturnItemCollectionMetrics` is `SIZE`.
    public var returnsCollectionSizes = false
    /// Whether the response reports the item versions of each action.
    public var reportsVersions = false

    public init(actions: [ItemWrite], token: [UInt8]? = nil) {
        self.actions = actions
        self.token = token
    }
}

/// The response to `TransactWriteItems`.
public struct TransactWriteItemsResponse: Equatable, Sendable {
    /// The consumed capacity per table in request order, or empty if it was not requested.
    public var consumed: [ConsumedCapacity]
    /// The item collection sizes of tables with local indexes, if requested.
    public var collections: [TableItemCollectionSizes]
    /// The item versions of each action, if requested.
    public var versions: [ItemVersionInfo]

    public init(
        consumed: [ConsumedCapacity] = [],
        collections: [TableItemCollectionSizes] = [],
        versions: [ItemVersionInfo] = []
    ) {
        self.consumed = consumed
        self.collections = collections
        self.versions = versions
    }
}

extension ServiceOperation {
    public static let transactWriteItems = ServiceOperation(
        "TransactWriteItems",
        "up to 100 actions and 4 MB, all or none",
        .write,
        .transactionWrites,
        allowedBy: ["PutItem", "UpdateItem", "DeleteItem", "ConditionCheckItem"]
    ) { (reader) throws(ServiceError) in
        .transactWriteItems(try TransactWriteItemsRequest(&reader))
    }
}

extension TransactWriteItemsRequest {
    /// Rejects a transaction whose total size exceeds the limit.
    public static func checkSize(_ bytes: Int) throws(ServiceError) {
        guard bytes > self.bytesMax else { return }
        throw .validation("Transaction payload size cannot exceed 4MB. Payload Size: \(bytes)")
    }

    fileprivate init(_ reader: inout RequestReader) throws(ServiceError) {
        let parameters = try TransactionParameters(
            &reader,
            "TransactWriteItemsInput",
            [.put, .update, .delete, .conditionCheck]
        )
        let (consumed, returnsSizes) = try parameters.checkConstraints()
        self.init(actions: [], token: parameters.token.map { Array($0.utf8) })
        var total = 0
        for action in parameters.actions {
            let (write, bytes) = try action.validatedWrite()
            self.actions.append(write)
            total += bytes
        }
        try Self.checkSize(total)
        self.returnConsumedCapacity = consumed
        self.returnsCollectionSizes = returnsSizes
    }
}

extension JSONWriter {
    mutating func writeTransactWriteResponse(_ response: TransactWriteItemsResponse) {
        self.writeConsumedCapacities(response.consumed)
        self.writeCollectionMetrics(response.collections)
    }
}
