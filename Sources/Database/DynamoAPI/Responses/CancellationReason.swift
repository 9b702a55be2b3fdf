public import DataModel

/// One action's entry in the cancellation reasons of a transaction.
public struct CancellationReason: Equatable, Sendable {
    /// The reason codes, named as in DynamoDB.
    public enum Code: String, Equatable, Sendable {
        case none = "None"
        case conditionalCheckFailed = "ConditionalCheckFailed"
        case itemCollectionSizeLimitExceeded = "ItemCollectionSizeLimitExceeded"
        case transactionConflict = "TransactionConflict"
        case provisionedThroughputExceeded = "ProvisionedThroughputExceeded"
        case throttlingError = "ThrottlingError"
        case validationError = "ValidationError"
        /// This code and the next occur only in PartiQL transactions.
        case duplicateItem = "DuplicateItem"
        case resourceNotFound = "ResourceNotFound"
    }

    public var code: Code
    /// The error message, or nil if the code is `none`.
    public var message: String?
    /// The stored item, when a condition failed and its action asked for it.
    public var item: Item?
    /// The item version that the condition evaluated, if requested.
    public var version: ItemVersionInfo?

    public init(_ code: Code, _ message: String? = nil, item: Item? = nil) {
        self.code = code
        self.message = message
        self.item = item
    }

    public static let none = CancellationReason(.none)
}

extension ServiceError {
    /// `TransactionCanceledException`: nothing of the transaction happened.
    public static func transactionCancelled(_ reasons: [CancellationReason]) -> ServiceError {
        let codes = reasons.map(\.code.rawValue).joined(separator: ", ")
        var error = ServiceError(
            .transactionCancelled,
            "Transaction cancelled, please refer cancellation reasons for specific reasons "
                + "[\(codes)]"
        )
        error.reasons = reasons
        return error
    }

    /// The error for a non-transactional write to an item that a transaction is about to change.
    public static let transactionConflict = ServiceError(
        .transactionConflict,
        "Transaction is ongoing for the item"
    )

    public static let transactionInProgress = ServiceError(
        .transactionInProgress,
        "The transaction with the given request token is already in progress."
    )

    public static let tokenMismatch = ServiceError(
        .idempotentParameterMismatch,
        "Specified idempotent token was used with different request parameters within the "
            + "idempotency window"
    )
}
