import History

/// Something that a call or one of its DynamoDB requests met, from the most specific to the least.
public enum FailureFactor: String, CaseIterable, Codable, Sendable {
    case missingTable = "missing-table"
    /// A copy called another region's copy, which was cut off, stopped or slow to reach.
    case crossRegionCall = "cross-region-call"
    /// A request to another region failed.
    case crossRegionRequest = "cross-region-request"
    case replicatedWriteConflict = "replicated-write-conflict"
    case transactionConflict = "transaction-conflict"
    case throttling
    case pausedIndex = "paused-index"
    /// TTL had deleted the item.
    case expiredItem = "expired-item"
    /// Another region had acknowledged a version that had not arrived.
    case replicationLag = "replication-lag"
    /// An eventually consistent read missed a write of its own region.
    case staleRead = "stale-read"
    /// An index lacked an item that the journey had written.
    case indexLag = "index-lag"
    case failedCondition = "failed-condition"
    /// A fault had stopped the copy, or cut it off from its customers.
    case unreachable
    /// A request got a server error or no response.
    case requestErrors = "request-errors"
    case slowRequests = "slow-requests"
    /// The copy responded without a DynamoDB request.
    case noRequest = "no-request"

    private static let errors: [String: FailureFactor] = [
        "ProvisionedThroughputExceededException": .throttling,
        "ProvisionedThroughputExceeded": .throttling, "ThrottlingException": .throttling,
        "ThrottlingError": .throttling, "RequestLimitExceeded": .throttling,
        "Unprocessed": .throttling, "ReplicatedWriteConflictException": .replicatedWriteConflict,
        "TransactionCanceledException": .transactionConflict,
        "TransactionConflictException": .transactionConflict,
        "TransactionConflict": .transactionConflict, "ResourceNotFoundException": .missingTable,
        "ResourceNotFound": .missingTable,
    ]

    /// Classifies the error of a request; nil if it had none, or if it was the program's mistake.
    init?(errorOf request: ClientAttempt, names: HistoryStringTable) {
        guard request.outcome != .served else { return nil }
        let error = request.error.map { names.displayName($0) } ?? ""
        if let known = Self.errors[error] {
            self = known
        } else if ResponseClassifier.conditionErrors.contains(error) {
            self = .failedCondition
        } else if !request.outcome.isServed {
            self = .requestErrors
        } else {
            return nil
        }
    }

    /// Whether a request with this error did not do its work, unlike one whose condition decided.
    var isFailure: Bool { self != .failedCondition }
}
