import JSON

/// The answer to an ``Operation``.
///
/// What nodes and simulated clients look into has a case; all else is written when it is known.
public indirect enum OperationResponse: Equatable, Sendable {
    case getItem(GetItemResponse)
    /// PutItem, UpdateItem and DeleteItem.
    case itemChanged(ItemChangedResponse)
    /// Query and Scan.
    case page(PageResponse)
    case batchGetItem(BatchGetItemResponse)
    case batchWriteItem(BatchWriteItemResponse)
    case transactGetItems(TransactGetItemsResponse)
    case transactWriteItems(TransactWriteItemsResponse)
    case statement(StatementResponse)
    /// `{"Table": …}`: DescribeTable.
    case table(TableDescription)
    /// `{"TableDescription": …}`: CreateTable, UpdateTable and DeleteTable.
    case tableChanged(TableDescription)
    case stream(StreamResponse)
    /// The body as it is.
    case written([UInt8])

    /// A body with the members that `write` adds.
    static func written(_ write: (inout JSONWriter) -> Void) -> OperationResponse {
        var writer = JSONWriter(reserving: 512)
        writer.beginObject()
        write(&writer)
        writer.endObject()
        return .written(writer.bytes)
    }

    /// Of operations that have no answer in the service's model: not even an empty object.
    public static let done = OperationResponse.written([])
}
