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
    /// The answer carries a ``VersionNote`` for each action.
    public var tellsVersions = false

    public init(actions: [ItemWrite], token: [UInt8]? = nil) {
        self.actions = actions
        self.token = token
    }
}

/// The answer to `TransactWriteItems`.
public struct TransactWriteItemsResponse: Equatable, Sendable {
    /// One entry for each table, in the order of the request; empty when it did not ask.
    public var consumed: [ConsumedCapacity]
    /// Of the tables with local indexes, when the request asked.
    public var collections: [TableCollections]
    /// One for each action, when the request asked.
    public var notes: [VersionNote]

    public init(
        consumed: [ConsumedCapacity] = [],
        collections: [TableCollections] = [],
        notes: [VersionNote] = []
    ) {
        self.consumed = consumed
        self.collections = collections
        self.notes = notes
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
    /// Refuses actions that are too large together.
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
        let (consumed, tellsSizes) = try parameters.check()
        self.init(actions: [], token: parameters.token.map { Array($0.utf8) })
        var total = 0
        for action in parameters.actions {
            let (write, bytes) = try action.write()
            self.actions.append(write)
            total += bytes
        }
        try Self.checkSize(total)
        self.returnConsumedCapacity = consumed
        self.returnsCollectionSizes = tellsSizes
    }
}

extension JSONWriter {
    mutating func write(_ answer: TransactWriteItemsResponse) {
        self.write(answer.consumed)
        self.write(answer.collections)
    }
}
