public import Throttling

/// One entry of a throttled request's `ThrottlingReasons`.
public struct ThrottlingReason: Equatable, Sendable {
    public var use: CapacityKind
    public var cause: ThrottleCause
    public var isOnDemand: Bool
    public var isIndex: Bool
    /// The ARN of the table or the global index.
    public var resource: String

    public init(
        _ use: CapacityKind,
        _ cause: ThrottleCause,
        isOnDemand: Bool,
        isIndex: Bool,
        resource: String
    ) {
        self.use = use
        self.cause = cause
        self.isOnDemand = isOnDemand
        self.isIndex = isIndex
        self.resource = resource
    }

    /// The reason code, such as `TableWriteProvisionedThroughputExceeded`.
    public var reason: String {
        (self.isIndex ? "Index" : "Table") + (self.use == .read ? "Read" : "Write")
            + self.cause.name
    }

    fileprivate var kind: ServiceError.Kind {
        if self.cause == .accountLimit { return .requestLimitExceeded }
        return self.isOnDemand ? .throttling : .provisionedThroughputExceeded
    }

    fileprivate var message: String {
        switch self.cause {
        case .accountLimit:
            "Throughput exceeds the current throughput quota for your account. Please contact "
                + "Amazon Web Services Support to request a quota increase."
        case .maxOnDemand:
            "Throughput exceeds the maximum OnDemandThroughput configured on table or index"
        case .keyRange where self.isOnDemand:
            "Throughput exceeds the current capacity of your table or index. DynamoDB is "
                + "automatically scaling your table or index so please try again shortly. If "
                + "exceptions persist, check if you have a hot key: https://docs.aws.amazon.com/"
                + "amazondynamodb/latest/developerguide/bp-partition-key-design.html"
        case _ where self.isIndex && self.use == .write:
            "The level of configured provisioned throughput for one or more global secondary "
                + "indexes of the table was exceeded. Consider increasing your provisioning level "
                + "for the under-provisioned global secondary indexes with the UpdateTable API"
        case .provisioned, .keyRange:
            "The level of configured provisioned throughput for the table was exceeded. Consider "
                + "increasing your provisioning level with the UpdateTable API."
        }
    }
}

extension ServiceError {
    public init(_ throttle: ThrottlingReason) {
        self.init(throttle.kind, throttle.message)
        self.throttles = [throttle]
    }

    /// The first throttling reason, if the request was throttled.
    public var throttling: ThrottlingReason? { self.throttles.first }
}

extension CancellationReason {
    public init(_ throttle: ThrottlingReason) {
        self.init(
            throttle.isOnDemand ? .throttlingError : .provisionedThroughputExceeded,
            throttle.message
        )
    }
}
