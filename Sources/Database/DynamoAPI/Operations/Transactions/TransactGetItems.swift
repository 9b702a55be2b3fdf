public import DataModel
import JSON

/// A `TransactGetItems` request, which atomically reads 1 to 100 items from any tables.
public struct TransactGetItemsRequest: Equatable, Sendable {
    public var gets: [TransactGet]
    public var returnConsumedCapacity: ReturnConsumedCapacity = .none
    /// Whether the response reports each item's version.
    public var reportsVersions = false

    public init(gets: [TransactGet]) { self.gets = gets }
}

/// One `Get` of a `TransactGetItems`.
public struct TransactGet: Equatable, Sendable {
    public var table: String
    public var key: Item
    public var projection: [UInt8]?
    /// The expression attribute names; reads by key have no values.
    public var bindings = ExpressionBindings()

    public init(table: String, key: Item) {
        self.table = table
        self.key = key
    }
}

/// The response to `TransactGetItems`.
public struct TransactGetItemsResponse: Equatable, Sendable {
    /// The items in request order, with nil for a missing item or an empty projection.
    public var items: [Item?]
    /// The consumed capacity per table, or empty if it was not requested.
    public var consumed: [ConsumedCapacity]
    /// The version of each item, if requested.
    public var versions: [ItemVersionInfo]

    public init(
        items: [Item?],
        consumed: [ConsumedCapacity] = [],
        versions: [ItemVersionInfo] = []
    ) {
        self.items = items
        self.consumed = consumed
        self.versions = versions
    }
}

extension ServiceOperation {
    public static let transactGetItems = ServiceOperation(
        "TransactGetItems",
        "up to 100 items and 4 MB, read atomically",
        .read,
        .transactionReads,
        allowedBy: ["GetItem"]
    ) { (reader) throws(ServiceError) in
        let parameters = try TransactionParameters(&reader, "TransactGetItemsInput", [.get])
        let (consumed, _) = try parameters.checkConstraints()
        var request = TransactGetItemsRequest(gets: [])
        for action in parameters.actions { request.gets.append(try action.validatedGet()) }
        request.returnConsumedCapacity = consumed
        return .transactGetItems(request)
    }
}

extension JSONWriter {
    mutating func writeTransactGetResponse(_ response: TransactGetItemsResponse) {
        self.writeObjectArray("Responses", response.items) { writer, item in
            if let item { writer.writeItemMember("Item", item) }
        }
        self.writeConsumedCapacities(response.consumed)
    }
}
