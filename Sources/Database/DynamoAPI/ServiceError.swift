public import DataModel

/// An error as clients see it: DynamoDB's name for it and a message.
public struct ServiceError: Error, Equatable, Sendable {
    /// The errors that this version returns, named as in DynamoDB.
    public enum Kind: UInt8, Equatable, Sendable, CaseIterable {
        case validation
        case resourceNotFound
        /// The error of backup operations for an unknown table.
        case backupTableNotFound
        case globalTableNotFound
        case resourceInUse
        case conditionalCheckFailed
        /// A PartiQL INSERT found an existing item.
        case duplicateItem
        case serialization
        case unknownOperation
        case internalServer
        case provisionedThroughputExceeded
        case limitExceeded
        case throttling
        case requestLimitExceeded
        case itemCollectionSizeLimitExceeded
        case policyNotFound
        case transactionConflict
        case transactionCancelled
        case transactionInProgress
        case idempotentParameterMismatch
        case replicatedWriteConflict
        case accessDenied
        case unrecognizedClient
        case missingAuthenticationToken
        case incompleteSignature
        case serviceUnavailable
        case expiredIterator
        case trimmedDataAccess
        /// This error and the next two are Lambda's.
        case triggerNotFound
        case invalidTrigger
        case triggerExists
    }

    private struct BoxedStorage: Equatable {
        var kind: Kind
        var message: String
        var item: Item?
        var version: ItemVersionInfo?
        var reasons: [CancellationReason] = []
        var throttles: [ThrottlingReason] = []
    }

    /// The fields are boxed because every `try` on the request path moves the error.
    private var fields: HeapBox<BoxedStorage>

    public init(_ kind: Kind, _ message: String, item: Item? = nil) {
        let message = RequestLimits.abbreviated(message)
        self.fields = HeapBox(BoxedStorage(kind: kind, message: message, item: item))
    }

    public var kind: Kind {
        get { self.fields.value.kind }
        set { self.fields.value.kind = newValue }
    }
    public var message: String {
        get { self.fields.value.message }
        set { self.fields.value.message = newValue }
    }
    /// The stored item, when a condition failed and the request asked for it.
    public var item: Item? {
        get { self.fields.value.item }
        set { self.fields.value.item = newValue }
    }
    /// The version that a condition saw, when the request asked for it.
    public var version: ItemVersionInfo? {
        get { self.fields.value.version }
        set { self.fields.value.version = newValue }
    }
    /// One reason for each action of a canceled transaction.
    public var reasons: [CancellationReason] {
        get { self.fields.value.reasons }
        set { self.fields.value.reasons = newValue }
    }
    /// `ThrottlingReasons`.
    var throttles: [ThrottlingReason] {
        get { self.fields.value.throttles }
        set { self.fields.value.throttles = newValue }
    }
}

extension ServiceError.Kind {
    /// The value of `__type`: the name of the shape with its namespace.
    public var typeName: String {
        switch self {
        case .validation: "com.amazon.coral.validate#ValidationException"
        case .serialization: "com.amazon.coral.service#SerializationException"
        case .unknownOperation: "com.amazon.coral.service#UnknownOperationException"
        case .accessDenied: "com.amazon.coral.service#AccessDeniedException"
        case .unrecognizedClient: "com.amazon.coral.service#UnrecognizedClientException"
        case .missingAuthenticationToken:
            "com.amazon.coral.service#MissingAuthenticationTokenException"
        case .incompleteSignature: "com.amazon.coral.service#IncompleteSignatureException"
        case .serviceUnavailable: "com.amazon.coral.service#ServiceUnavailableException"
        case .throttling: "com.amazon.coral.availability#ThrottlingException"
        case .resourceNotFound: Self.dynamoDBTypeName("ResourceNotFoundException")
        case .backupTableNotFound: Self.dynamoDBTypeName("TableNotFoundException")
        case .globalTableNotFound: Self.dynamoDBTypeName("GlobalTableNotFoundException")
        case .resourceInUse: Self.dynamoDBTypeName("ResourceInUseException")
        case .conditionalCheckFailed: Self.dynamoDBTypeName("ConditionalCheckFailedException")
        case .duplicateItem: Self.dynamoDBTypeName("DuplicateItemException")
        case .internalServer: Self.dynamoDBTypeName("InternalServerError")
        case .provisionedThroughputExceeded:
            Self.dynamoDBTypeName("ProvisionedThroughputExceededException")
        case .limitExceeded: Self.dynamoDBTypeName("LimitExceededException")
        case .requestLimitExceeded: Self.dynamoDBTypeName("RequestLimitExceeded")
        case .itemCollectionSizeLimitExceeded:
            Self.dynamoDBTypeName("ItemCollectionSizeLimitExceededException")
        case .transactionConflict: Self.dynamoDBTypeName("TransactionConflictException")
        case .transactionCancelled: Self.dynamoDBTypeName("TransactionCanceledException")
        case .transactionInProgress: Self.dynamoDBTypeName("TransactionInProgressException")
        case .idempotentParameterMismatch:
            Self.dynamoDBTypeName("IdempotentParameterMismatchException")
        case .policyNotFound: Self.dynamoDBTypeName("PolicyNotFoundException")
        case .replicatedWriteConflict: Self.dynamoDBTypeName("ReplicatedWriteConflictException")
        case .expiredIterator: Self.dynamoDBTypeName("ExpiredIteratorException")
        case .trimmedDataAccess: Self.dynamoDBTypeName("TrimmedDataAccessException")
        case .triggerNotFound: "com.amazonaws.lambda#ResourceNotFoundException"
        case .invalidTrigger: "com.amazonaws.lambda#InvalidParameterValueException"
        case .triggerExists: "com.amazonaws.lambda#ResourceConflictException"
        }
    }

    /// The HTTP status that goes with it.
    public var status: Int {
        switch self {
        case .internalServer: 500
        case .serviceUnavailable: 503
        case .triggerNotFound: 404
        case .replicatedWriteConflict, .triggerExists: 409
        case .validation, .resourceNotFound, .resourceInUse, .conditionalCheckFailed,
            .duplicateItem, .serialization, .unknownOperation, .provisionedThroughputExceeded,
            .limitExceeded,
            .throttling, .requestLimitExceeded, .itemCollectionSizeLimitExceeded,
            .policyNotFound, .transactionConflict, .transactionCancelled, .transactionInProgress,
            .idempotentParameterMismatch, .accessDenied, .unrecognizedClient,
            .missingAuthenticationToken, .incompleteSignature, .backupTableNotFound,
            .globalTableNotFound, .expiredIterator, .trimmedDataAccess, .invalidTrigger:
            400
        }
    }

    /// Whether the body uses `Message` instead of `message`, as DynamoDB's front-end errors do.
    var spellsMessageWithCapital: Bool {
        switch self {
        case .serialization, .unknownOperation, .accessDenied, .unrecognizedClient,
            .missingAuthenticationToken, .incompleteSignature, .transactionCancelled,
            .transactionInProgress, .idempotentParameterMismatch, .triggerNotFound:
            true
        case .validation, .resourceNotFound, .resourceInUse, .conditionalCheckFailed,
            .duplicateItem, .internalServer, .provisionedThroughputExceeded, .limitExceeded,
            .throttling,
            .requestLimitExceeded, .itemCollectionSizeLimitExceeded, .transactionConflict,
            .replicatedWriteConflict, .serviceUnavailable, .policyNotFound,
            .backupTableNotFound, .globalTableNotFound, .expiredIterator, .trimmedDataAccess,
            .invalidTrigger, .triggerExists:
            false
        }
    }

    private static func dynamoDBTypeName(_ name: String) -> String {
        "com.amazonaws.dynamodb.v20120810#" + name
    }
}

extension ServiceError {
    public static func validation(_ message: String) -> ServiceError {
        ServiceError(.validation, message)
    }

    /// The error for putting an item that exceeds the size limit.
    public static let itemTooLarge = validation("Item size has exceeded the maximum allowed size")

    /// Returns a validation error with the prefix that single-item writes use for request-level
    /// errors.
    public static func singleValidationError(_ message: String) -> ServiceError {
        .validation("1 validation error detected: " + message)
    }

    /// The error of item operations on an unknown table.
    public static let requestedResourceNotFound = ServiceError(
        .resourceNotFound,
        "Requested resource not found"
    )

    /// Returns the error of a Query or Scan on an unknown index.
    public static func indexNotFound(_ name: String) -> ServiceError {
        .validation("The table does not have the specified index: \(name)")
    }

    /// Returns the error of control-plane operations on an unknown table.
    public static func tableNotFound(_ table: String) -> ServiceError {
        ServiceError(.resourceNotFound, "Requested resource not found: Table: \(table) not found")
    }

    /// Returns the error of backup operations on an unknown table.
    public static func backupTableNotFound(_ table: String) -> ServiceError {
        ServiceError(.backupTableNotFound, "Table not found: \(table)")
    }

    public static func tableAlreadyExists(_ table: String) -> ServiceError {
        ServiceError(.resourceInUse, "Table already exists: \(table)")
    }

    /// Returns the error for a table that is being created, updated or deleted.
    public static func tableInUse(_ table: String, _ status: TableStatus) -> ServiceError {
        let what =
            switch status {
            case .creating: "created"
            case .updating, .active: "updated"
            case .deleting: "deleted"
            }
        return ServiceError(
            .resourceInUse,
            "Attempt to change a resource which is still in use: Table is being \(what): \(table)"
        )
    }

    public static let collectionTooLarge = ServiceError(
        .itemCollectionSizeLimitExceeded,
        "Collection size exceeded."
    )

    public static let indexesInUse = ServiceError(
        .resourceInUse,
        "Attempt to change a resource which is still in use: Cannot delete table while indexes are "
            + "being created, updated, or deleted."
    )

    public static func conditionFailed(item: Item?) -> ServiceError {
        ServiceError(.conditionalCheckFailed, "The conditional request failed", item: item)
    }

    /// The error for an INSERT of an existing item.
    public static let duplicateItem = ServiceError(
        .duplicateItem,
        "Duplicate primary key exists in table"
    )

    public static let internalServer = ServiceError(.internalServer, "Internal server error")

    /// The error for specifying provisioned throughput on an on-demand table.
    public static let throughputOnDemand = ServiceError.invalidParameter(
        "Neither ReadCapacityUnits nor "
            + "WriteCapacityUnits can be specified when BillingMode is PAY_PER_REQUEST"
    )

    public static let tooManyTags = ServiceError.validation(
        "Number of Tags exceed the current limit for the provided ResourceArn"
    )
}
