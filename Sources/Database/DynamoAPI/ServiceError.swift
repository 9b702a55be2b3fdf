public import DataModel

/// An error as clients see it: DynamoDB's name for it and a message.
public struct ServiceError: Error, Equatable, Sendable {
    /// The errors that this version answers with, by DynamoDB's names.
    public enum Kind: UInt8, Equatable, Sendable, CaseIterable {
        case validation
        case resourceNotFound
        /// What operations on backups say of an unknown table.
        case backupTableNotFound
        case globalTableNotFound
        case resourceInUse
        case conditionalCheckFailed
        /// An INSERT met an item.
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
        /// Lambda's own.
        case triggerNotFound
        case invalidTrigger
        case triggerExists
    }

    private struct Fields: Equatable {
        var kind: Kind
        var message: String
        var item: Item?
        var note: VersionNote?
        var reasons: [CancellationReason] = []
        var throttles: [Throttle] = []
    }

    /// The fields are boxed because every `try` on the request path moves the error.
    private var fields: Boxed<Fields>

    public init(_ kind: Kind, _ message: String, item: Item? = nil) {
        self.fields = Boxed(Fields(kind: kind, message: message, item: item))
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
    public var note: VersionNote? {
        get { self.fields.value.note }
        set { self.fields.value.note = newValue }
    }
    /// One reason for each action of a canceled transaction.
    public var reasons: [CancellationReason] {
        get { self.fields.value.reasons }
        set { self.fields.value.reasons = newValue }
    }
    /// `ThrottlingReasons`.
    var throttles: [Throttle] {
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
        case .resourceNotFound: Self.modelled("ResourceNotFoundException")
        case .backupTableNotFound: Self.modelled("TableNotFoundException")
        case .globalTableNotFound: Self.modelled("GlobalTableNotFoundException")
        case .resourceInUse: Self.modelled("ResourceInUseException")
        case .conditionalCheckFailed: Self.modelled("ConditionalCheckFailedException")
        case .duplicateItem: Self.modelled("DuplicateItemException")
        case .internalServer: Self.modelled("InternalServerError")
        case .provisionedThroughputExceeded:
            Self.modelled("ProvisionedThroughputExceededException")
        case .limitExceeded: Self.modelled("LimitExceededException")
        case .requestLimitExceeded: Self.modelled("RequestLimitExceeded")
        case .itemCollectionSizeLimitExceeded:
            Self.modelled("ItemCollectionSizeLimitExceededException")
        case .transactionConflict: Self.modelled("TransactionConflictException")
        case .transactionCancelled: Self.modelled("TransactionCanceledException")
        case .transactionInProgress: Self.modelled("TransactionInProgressException")
        case .idempotentParameterMismatch:
            Self.modelled("IdempotentParameterMismatchException")
        case .policyNotFound: Self.modelled("PolicyNotFoundException")
        case .replicatedWriteConflict: Self.modelled("ReplicatedWriteConflictException")
        case .expiredIterator: Self.modelled("ExpiredIteratorException")
        case .trimmedDataAccess: Self.modelled("TrimmedDataAccessException")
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

    /// Whether the body says `Message`: the errors of the service's front end do.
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

    private static func modelled(_ name: String) -> String {
        "com.amazonaws.dynamodb.v20120810#" + name
    }
}

extension ServiceError {
    public static func validation(_ message: String) -> ServiceError {
        ServiceError(.validation, message)
    }

    /// Of an item that is put.
    public static let itemTooLarge = validation("Item size has exceeded the maximum allowed size")

    /// A refusal of PutItem, UpdateItem or DeleteItem that rests on the request alone.
    public static func counted(_ message: String) -> ServiceError {
        .validation("1 validation error detected: " + message)
    }

    /// What every operation on items of an unknown table answers.
    public static let requestedResourceNotFound = ServiceError(
        .resourceNotFound,
        "Requested resource not found"
    )

    /// What Query and Scan of an unknown index answer.
    public static func noIndex(_ name: String) -> ServiceError {
        .validation("The table does not have the specified index: \(name)")
    }

    /// What operations on an unknown table itself answer.
    public static func tableNotFound(_ table: String) -> ServiceError {
        ServiceError(.resourceNotFound, "Requested resource not found: Table: \(table) not found")
    }

    /// What operations on the backups of an unknown table answer.
    public static func backupTableNotFound(_ table: String) -> ServiceError {
        ServiceError(.backupTableNotFound, "Table not found: \(table)")
    }

    public static func tableAlreadyExists(_ table: String) -> ServiceError {
        ServiceError(.resourceInUse, "Table already exists: \(table)")
    }

    /// The table is being made, changed or deleted.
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

    /// What an INSERT of an item that is there answers.
    public static let duplicateItem = ServiceError(
        .duplicateItem,
        "Duplicate primary key exists in table"
    )

    public static let internalServer = ServiceError(.internalServer, "Internal server error")

    /// Provisioned throughput for a table that is billed by request.
    public static let throughputOnDemand = ServiceError.invalid(
        "Neither ReadCapacityUnits nor "
            + "WriteCapacityUnits can be specified when BillingMode is PAY_PER_REQUEST"
    )

    public static let tooManyTags = ServiceError.validation(
        "Number of Tags exceed the current limit for the provided ResourceArn"
    )
}
