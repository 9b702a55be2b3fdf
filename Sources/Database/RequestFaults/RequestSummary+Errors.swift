public import DynamoAPI
public import JSON
import Primitives
import Throttling

/// The errors that effects return, worded as nodes word them.
extension RequestSummary {
    public static let expiredIterator = ServiceError(
        .expiredIterator,
        "Shard iterator has expired. Use GetShardIterator to get a new one."
    )

    /// Whether an exception's name is that of a throttling error.
    public static func isThrottlingError(_ name: String) -> Bool {
        ["ThrottlingException", "ProvisionedThroughputExceededException", "RequestLimitExceeded"]
            .contains(name)
    }

    /// The error of a request whose first selected part conflicts with a transaction.
    public func makeConflictError(at positions: [Int]) -> ServiceError {
        guard self.isTransaction else { return .transactionConflict }
        let message = ServiceError.transactionConflict.message
        return self.makeCancellationError(
            CancellationReason(.transactionConflict, message),
            at: Array(positions.prefix(1))
        )
    }

    /// The error of a request whose selected parts are throttled.
    ///
    /// `table` is the description of the first selected part's table. Its billing mode chooses the
    /// exception unless `name` does.
    public func makeThrottlingError(
        at positions: [Int],
        region: String,
        table: JSONValue?,
        name: String? = nil
    ) -> ServiceError {
        guard let part = positions.first.map({ self.parts[$0] }) else {
            return ServiceError(.throttling, "Rate exceeded")
        }
        // BatchExecuteStatement never fails as a whole for lack of provisioned throughput.
        let isProvisioned =
            name.map { $0.hasPrefix("Provisioned") }
            ?? (table?["ProvisionedThroughput"]?.uint64Member("ReadCapacityUnits") ?? 0 > 0
                && self.operation != "BatchExecuteStatement")
        let locals =
            table?.arrayMember("LocalSecondaryIndexes").map { $0["IndexName"]?.string } ?? []
        let index = locals.contains(part.index) ? nil : part.index
        let throttle = ThrottlingReason(
            part.kind.isRead ? .read : .write,
            name == "RequestLimitExceeded"
                ? .accountLimit : isProvisioned ? .provisioned : .keyRange,
            isOnDemand: !isProvisioned,
            isIndex: index != nil,
            resource: "arn:aws:dynamodb:\(region):\(EmulatedAccount.id):table/\(part.table)"
                + (index.map { "/index/" + $0 } ?? "")
        )
        guard self.isTransaction, positions.count < self.parts.count else {
            return ServiceError(throttle)
        }
        return self.makeCancellationError(CancellationReason(throttle), at: positions)
    }

    private func makeCancellationError(_ reason: CancellationReason, at positions: [Int])
        -> ServiceError
    {
        .transactionCancelled(
            self.parts.indices.map { positions.contains($0) ? reason : CancellationReason.none }
        )
    }
}
