import JSON

/// The error response to a DynamoDB request, or the lack of a response.
public struct DynamoDBError: Error, Equatable, Sendable {
    /// The HTTP status, or nil if there was no response.
    public let status: Int?
    /// The exception's name, which is empty unless a response has one.
    public let name: String
    public let message: String
    /// Whether the request may have been applied, or may still be.
    public let isUnknown: Bool

    /// Describes a request that received no response.
    public init(noResponse message: String, isUnknown: Bool) {
        (self.status, self.name, self.message, self.isUnknown) = (nil, "", message, isUnknown)
    }

    /// Reads the error from a response, or returns nil if the request succeeded.
    init?(status: Int, json: JSONValue) {
        guard status != 200 else { return nil }
        self.status = status
        self.name = json.errorName ?? ""
        self.message = json.errorMessage ?? "HTTP \(status)"
        self.isUnknown = status >= 500
    }

    /// The error of a request that received no response, for an unknown reason.
    public static let noResponse = DynamoDBError(noResponse: "no response", isUnknown: true)

    public var hasResponse: Bool { self.status != nil }

    /// Whether the response is a server error, throttling or a conflict, so a retry may succeed.
    public var isTransient: Bool {
        self.status ?? 0 >= 500 || Self.transientNames.contains(self.name)
    }

    private static let transientNames = [
        "ProvisionedThroughputExceededException", "ThrottlingException", "RequestLimitExceeded",
        "TransactionConflictException", "ReplicatedWriteConflictException",
        "ContinuousBackupsUnavailableException",
    ]

    /// Returns the message that a command prints for the failed request.
    public func summary(of operation: String, in region: String) -> String {
        self.hasResponse
            ? "\(region) rejected \(operation): \(self.message)"
            : "\(region) did not respond to \(operation)"
    }
}
