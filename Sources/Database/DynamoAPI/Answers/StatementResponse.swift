public import DataModel
import JSON

/// The answer to what was asked in PartiQL.
public enum StatementResponse: Equatable, Sendable {
    case page(StatementPage)
    case slots([StatementSlot], consumed: [ConsumedCapacity])
    /// What each SELECT of a transaction found; empty after writes.
    case items([Item?], consumed: [ConsumedCapacity])
}

/// `ExecuteStatement`: what a SELECT found, or the image that a write was to return.
public struct StatementPage: Equatable, Sendable {
    public var items: [Item]
    public var next: StatementPlace?
    /// Only of a page that ends with the last item that the request allowed.
    public var lastEvaluatedKey: Item?
    public var consumed: ConsumedCapacity?

    public init(items: [Item], consumed: ConsumedCapacity? = nil) {
        self.items = items
        self.consumed = consumed
    }

    /// What a read of one item found.
    public init(_ found: GetItemResponse) {
        self.init(items: found.item.map { [$0] } ?? [], consumed: found.consumed)
    }
}

/// What became of one statement of a batch.
public struct StatementSlot: Equatable, Sendable {
    /// Nil for a statement that was refused before it ran.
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
    /// How the statements of a batch name it.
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
    mutating func write(_ response: StatementResponse) {
        switch response {
        case .page(let page):
            self.array("Items", page.items) { $0.item($1) }
            if let next = page.next { self.member("NextToken", next.token) }
            if let key = page.lastEvaluatedKey { self.member("LastEvaluatedKey", key) }
            self.write(page.consumed)
        case .slots(let slots, let consumed):
            self.objects("Responses", slots) { $0.write($1) }
            self.write(consumed)
        case .items(let items, let consumed):
            self.write(TransactGetItemsResponse(items: items, consumed: consumed))
        }
    }

    private mutating func write(_ slot: StatementSlot) {
        if let error = slot.error {
            self.beginObject("Error")
            self.member("Code", error.kind.statementCode)
            self.member("Message", error.message)
            if let item = error.item { self.member("Item", item) }
            self.endObject()
        }
        if let table = slot.table { self.member("TableName", table) }
        if let item = slot.item { self.member("Item", item) }
    }
}
