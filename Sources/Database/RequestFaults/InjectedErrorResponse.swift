public import DynamoAPI
import JSON

/// An error response in DynamoDB's wording that is returned in place of a node's response.
public struct InjectedErrorResponse: Equatable, Sendable {
    public var status: Int
    /// The value of `__type`, which includes the namespace.
    public let type: String
    public let body: [UInt8]

    public init(_ status: Int, _ type: String, _ message: String) {
        let body: JSONValue = ["__type": .string(type), "message": .string(message)]
        (self.status, self.type, self.body) = (status, type, body.serialized())
    }

    public init(_ error: ServiceError) {
        (self.status, self.type) = (error.kind.status, error.kind.typeName)
        self.body = ResponseEncoder.encode(error)
    }

    private init(_ kind: ServiceError.Kind, _ message: String) {
        self.init(kind.status, kind.typeName, message)
    }

    /// The type without its namespace.
    public var name: String { self.type.split(separator: "#").last.map(String.init) ?? self.type }

    /// The errors that any request can get.
    public static let known: [InjectedErrorResponse] = [
        .internalError("Internal server error"),
        .unavailable("Service is temporarily unavailable."),
        InjectedErrorResponse(
            .accessDenied,
            "User is not authorized to perform this operation with an explicit deny"
        ),
        InjectedErrorResponse(
            .unrecognizedClient,
            "The security token included in the request is invalid."
        ),
        InjectedErrorResponse(.throttling, "Rate exceeded"),
        InjectedErrorResponse(
            .provisionedThroughputExceeded,
            "The level of configured provisioned throughput for the table was exceeded. Consider "
                + "increasing your provisioning level with the UpdateTable API."
        ),
        InjectedErrorResponse(
            .requestLimitExceeded,
            "Throughput exceeds the current throughput limit for your account."
        ),
    ]

    /// The errors that only some operations can get; see ``inapplicableReason(for:)``.
    static let specific: [InjectedErrorResponse] = [
        InjectedErrorResponse(ServiceError.collectionTooLarge),
        InjectedErrorResponse(.limitExceeded, "Subscriber limit exceeded"),
        InjectedErrorResponse(ServiceError.replicatedWriteConflict),
        InjectedErrorResponse(ServiceError.transactionInProgress),
        InjectedErrorResponse(.trimmedDataAccess, "The shard's records are no longer kept."),
    ]

    /// Returns why DynamoDB cannot return this error for a request, or nil if it can.
    func inapplicableReason(for request: RequestSummary) -> String? {
        let scope: String? =
            switch self.name {
            case "ItemCollectionSizeLimitExceededException", "ReplicatedWriteConflictException":
                request.isWrite && !request.isTransaction ? nil : "writes outside transactions"
            case "TransactionInProgressException":
                request.isWrite && request.isTransaction ? nil : "write transactions"
            case "LimitExceededException":
                request.parts.isEmpty ? nil : "operations on tables and streams"
            case "TrimmedDataAccessException":
                ["GetRecords", "GetShardIterator"].contains(request.operation)
                    ? nil : "GetRecords and GetShardIterator"
            default: nil
            }
        return scope.map { "DynamoDB returns \(self.name) only for \($0)" }
    }

    /// Finds an error by its name, with or without "Exception", or by a status from 500 to 599.
    public static func find(named text: String, among errors: [InjectedErrorResponse] = known)
        -> InjectedErrorResponse?
    {
        if let status = Int(text), (500...599).contains(status) {
            var response = self.known[status == 500 ? 0 : 1]
            response.status = status
            return response
        }
        let wanted = text.lowercased()
        return errors.first { [wanted, wanted + "exception"].contains($0.name.lowercased()) }
    }

    public static func internalError(_ message: String) -> InjectedErrorResponse {
        InjectedErrorResponse(.internalServer, message)
    }

    public static func unavailable(_ message: String) -> InjectedErrorResponse {
        InjectedErrorResponse(.serviceUnavailable, message)
    }
}
