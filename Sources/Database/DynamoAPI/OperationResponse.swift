import JSON

/// The response to an ``Operation``.
///
/// Responses that nodes or simulated clients inspect have their own cases. All others are encoded
/// immediately.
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
    /// An already encoded response body.
    case preencoded([UInt8])

    /// A body with the members that `write` adds.
    static func encodedJSONObject(_ write: (inout JSONWriter) -> Void) -> OperationResponse {
        var writer = JSONWriter(reserving: 512)
        writer.beginObject()
        write(&writer)
        writer.endObject()
        return .preencoded(writer.bytes)
    }

    /// The empty body of operations that have no output in DynamoDB's model.
    public static let done = OperationResponse.preencoded([])
}
