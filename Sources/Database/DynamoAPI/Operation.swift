/// A decoded client request that has passed all validation that does not need the table.
///
/// Each case is an execution path, which several API operations may share. The enum is indirect to
/// keep events small. Table names are ASCII (letters, digits, `_`, `.`, `-`), so `String` compares
/// them safely; attribute names, expressions and placeholders are UTF-8 bytes.
public indirect enum Operation: Equatable, Sendable {
    /// PutItem, UpdateItem and DeleteItem.
    case write(ItemWrite)
    case getItem(GetItemRequest)
    case query(QueryRequest)
    case scan(ScanRequest)
    case searchVectors(SearchVectorsRequest)
    case batchGetItem(BatchGetItemRequest)
    case batchWriteItem(BatchWriteItemRequest)
    case transactGetItems(TransactGetItemsRequest)
    case transactWriteItems(TransactWriteItemsRequest)
    /// PartiQL, which is translated to the operations above once its tables are known.
    case statement(StatementOperation)
    /// A control-plane operation, executed by the leader of the region's catalog.
    case table(TableOperation)
    case stream(StreamOperation)
    /// A part of a restore or of an import.
    case load(LoadItemsRequest)
    /// An operation whose response is fixed and independent of any state.
    case immediate(OperationResponse)

    /// Whether the operation is read-only and therefore safe to repeat.
    public var isRead: Bool {
        switch self {
        case .getItem, .query, .scan, .batchGetItem, .transactGetItems, .stream, .immediate,
            .searchVectors:
            true
        case .write, .batchWriteItem, .transactWriteItems, .load: false
        case .statement(let operation): operation.isRead
        case .table(let operation): operation.isRead
        }
    }

    /// Returns a copy whose response reports item versions, where the operation supports that.
    public func withItemVersionReporting() -> Operation {
        switch self {
        case .write(var write):
            write.options.reportsVersions = true
            return .write(write)
        case .getItem(var request):
            request.reportsVersions = true
            return .getItem(request)
        case .transactGetItems(var request):
            request.reportsVersions = true
            return .transactGetItems(request)
        case .transactWriteItems(var request):
            request.reportsVersions = true
            return .transactWriteItems(request)
        case .statement(.point(var point)):
            point.reportsVersions = true
            return .statement(.point(point))
        case .statement, .query, .scan, .batchGetItem, .batchWriteItem, .table, .stream, .load,
            .immediate, .searchVectors:
            return self
        }
    }
}
