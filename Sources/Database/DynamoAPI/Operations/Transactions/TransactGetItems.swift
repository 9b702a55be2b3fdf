public import DataModel
import JSON

/// `TransactGetItems`: 1…100 items of any tables, all as of one moment.
public struct TransactGetItemsRequest: Equatable, Sendable {
    public var gets: [TransactGet]
    public var returnConsumedCapacity: ReturnConsumedCapacity = .none
    /// The answer carries a ``VersionNote`` for each item.
    public var tellsVersions = false

    public init(gets: [TransactGet]) { self.gets = gets }
}

/// One `Get` of a `TransactGetItems`.
public struct TransactGet: Equatable, Sendable {
    public var table: String
    public var key: Item
    public var projection: [UInt8]?
    /// Names only.
    public var bindings = ExpressionBindings()

    public init(table: String, key: Item) {
        self.table = table
        self.key = key
    }
}

/// The answer to `TransactGetItems`.
public struct TransactGetItemsResponse: Equatable, Sendable {
    /// In the order of the request; nil where nothing was found, or nothing of it was asked for.
    public var items: [Item?]
    /// One entry for each table; empty when the request did not ask.
    public var consumed: [ConsumedCapacity]
    /// One for each item, when the request asked.
    public var notes: [VersionNote]

    public init(
        items: [Item?],
        consumed: [ConsumedCapacity] = [],
        notes: [VersionNote] = []
    ) {
        self.items = items
        self.consumed = consumed
        self.notes = notes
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
        let (consumed, _) = try parameters.check()
        var request = TransactGetItemsRequest(gets: [])
        for action in parameters.actions { request.gets.append(try action.get()) }
        request.returnConsumedCapacity = consumed
        return .transactGetItems(request)
    }
}

extension JSONWriter {
    mutating func write(_ answer: TransactGetItemsResponse) {
        self.objects("Responses", answer.items) { writer, item in
            if let item { writer.member("Item", item) }
        }
        self.write(answer.consumed)
    }
}
