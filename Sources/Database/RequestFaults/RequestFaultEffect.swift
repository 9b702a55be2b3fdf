public import JSON

/// An outcome that DynamoDB's documentation allows for a request.
public enum RequestFaultEffect: String, JSONEnum {
    case lostResponse = "lost-response"
    case lateWrite = "late-write"
    case error, throttle, delay
    case staleRead = "stale-read"
    case staleIndex = "stale-index"
    case unprocessed
    case shortPage = "short-page"
    case transactionConflict = "transaction-conflict"
    case expiredIterator = "expired-iterator"
    case duplicateDelivery = "duplicate-delivery"

    /// The query parameter with which a client applies an effect to its own request, and the
    /// response header that confirms it.
    public static let parameter = "atoll-fault"
    public static let header = "x-atoll-fault"

    /// Returns why DynamoDB cannot cause this effect for a request, or nil if it can.
    public func inapplicableReason(for request: RequestSummary) -> String? {
        let parts = request.parts
        switch self {
        case .error, .throttle, .delay: return nil
        case .lostResponse, .lateWrite: return request.isWrite ? nil : "it applies only to writes"
        case .staleRead where request.operation == "SearchVectors",
            .staleIndex where request.operation == "SearchVectors":
            return "use pause-index to make a vector index stale"
        case .staleRead:
            let reads = parts.filter { $0.kind.isRead }
            guard !reads.isEmpty else { return "it applies only to reads" }
            return reads.allSatisfy(\.isConsistent)
                ? "a strongly consistent read always returns the latest version" : nil
        case .staleIndex:
            return parts.contains { $0.index != nil && !$0.isConsistent }
                ? nil : "it applies only to reads of a global secondary index"
        case .unprocessed:
            return ["BatchGetItem", "BatchWriteItem"].contains(request.operation)
                ? nil : "it applies only to BatchGetItem and BatchWriteItem"
        case .shortPage:
            return ["Query", "Scan", "ExecuteStatement"].contains(request.operation)
                && !request.isWrite ? nil : "it applies only to Query, Scan and SELECT"
        case .transactionConflict:
            return request.isTransaction || request.isWrite && !request.isBatch
                ? nil : "it applies only to single writes and transactions"
        case .expiredIterator:
            return request.operation == "GetRecords" ? nil : "it applies only to GetRecords"
        case .duplicateDelivery: return "it applies to triggers, not to requests"
        }
    }
}
