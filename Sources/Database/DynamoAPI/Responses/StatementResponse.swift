public import DataModel
import JSON

/// The response to a PartiQL operation.
public enum StatementResponse: Equatable, Sendable {
    case page(StatementPage)
    case batch([BatchStatementResult], consumed: [ConsumedCapacity])
    /// The result of each SELECT in a transaction; empty for a write transaction.
    case items([Item?], consumed: [ConsumedCapacity])
}

/// The result of `ExecuteStatement`: the selected items, or the image that a write returns.
public struct StatementPage: Equatable, Sendable {
    public var items: [Item]
    public var next: StatementPageCursor?
    /// The last evaluated key, which is set only if the page reached the request's item limit.
    public var lastEvaluatedKey: Item?
    public var consumed: ConsumedCapacity?

    public init(items: [Item], consumed: ConsumedCapacity? = nil) {
        self.items = items
        self.consumed = consumed
    }

    /// Creates a page from a single-item read.
    public init(_ found: GetItemResponse) {
        self.init(items: found.item.map { [$0] } ?? [], consumed: found.consumed)
    }
}

/// The outcome of one statement in a batch.
public struct BatchStatementResult: Equatable, Sendable {
    /// The table name, or nil if the statement was rejected before it ran.
    public var table: String?
    public var item: Item?
    public var error: ServiceError?

    public init(table: String?, item: Item? = nil, error: ServiceError? = nil) {
        self.table = table
        self.item = item
        self.error = error
    }
}

extension ServiceError.Kind {
    /// The error code used in batch statement results.
    var statementCode: String {
        switch self {
        case .conditionalCheckFailed: "ConditionalCheckFailed"
        case .duplicateItem: "DuplicateItem"
        case .resourceNotFound: "ResourceNotFound"
        case .transactionConflict: "TransactionConflict"
        case .itemCollectionSizeLimitExceeded: "ItemCollectionSizeLimitExceeded"
        case .provisionedThroughputExceeded: "ProvisionedThroughputExceeded"
        case .throttling: "ThrottlingError"
        case .requestLimitExceeded: "RequestLimitExceeded"
        case .accessDenied: "AccessDenied"
        case .internalServer, .serviceUnavailable: "InternalServerError"
        default: "ValidationError"
        }
    }
}

extension JSONWriter {
    mutating func writeStatementResponse(_ response: StatementResponse) {
        switch response {
        case .page(let page):
            self.writeArray("Items", page.items) { $0.writeItem($1) }
            if let next = page.next { self.writeMember("NextToken", next.token) }
            if let key = page.lastEvaluatedKey { self.writeItemMember("LastEvaluatedKey", key) }
            self.writeConsumedCapacity(page.consumed)
        case .batch(let results, let consumed):
            self.writeObjectArray("Responses", results) { $0.writeStatementResult($1) }
            self.writeConsumedCapacities(consumed)
        case .items(let items, let consumed):
            self.writeTransactGetResponse(
                TransactGetItemsResponse(items: items, consumed: consumed)
            )
        }
    }

    private mutating func writeStatementResult(_ result: BatchStatementResult) {
        if let error = result.error {
            self.beginObject("Error")
            self.writeMember("Code", error.kind.statementCode)
            self.writeMember("Message", error.message)
            if let item = error.item { self.writeItemMember("Item", item) }
            self.endObject()
        }
        if let table = result.table { self.writeMember("TableName", table) }
        if let item = result.item { self.writeItemMember("Item", item) }
    }
}
