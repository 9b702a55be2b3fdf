/// A control-plane operation that the leader of a region's catalog executes.
public enum TableOperation: Equatable, Sendable {
    case create(CreateTableRequest)
    case describe(String)
    case list(ListTablesRequest)
    case update(UpdateTableRequest)
    case delete(String)
    case option(TableOptionOperation)
    case trigger(TriggerOperation)
    case listStreams(ListStreamsRequest)
    case archive(ArchiveOperation)

    /// Whether the operation is read-only.
    public var isRead: Bool {
        switch self {
        case .describe, .list, .listStreams: true
        case .create, .update, .delete: false
        case .option(let operation): operation.isRead
        case .trigger(let operation): operation.isRead
        case .archive(let operation): operation == .list
        }
    }
}
