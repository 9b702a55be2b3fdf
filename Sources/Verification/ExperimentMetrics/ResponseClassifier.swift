public import History

/// Classifies each response in a history by whether its client was served.
///
/// A client error is no failure, because a healthy service returns it too. A missing table is a
/// client error unless the table was last seen in another region: a client that fails over to a
/// region without its table is not served.
public struct ResponseClassifier: Sendable {
    private typealias PendingRequest = (table: UInt32, region: RegionRank)

    private var open: [UInt64: PendingRequest] = [:]
    /// The region in which each table was last seen, until that region reports it missing.
    private var lastSeenRegions: [UInt32: RegionRank] = [:]

    public init() {}

    /// Consumes the next client event, which must arrive in order.
    ///
    /// - Returns: The classification, if the event completes an operation or a page.
    public mutating func classify(_ event: HistoryEvent, names: HistoryStringTable) -> ClientAttempt
        .Outcome?
    {
        switch event {
        case .invoke(let invocation):
            self.open[invocation.id] = (names.tableNumber(of: invocation.key), invocation.region)
        case .pageRequest(let invocation):
            self.open[invocation.id] = (invocation.table.number, invocation.region)
        case .table(let creation): self.lastSeenRegions[creation.table.number] = creation.region
        case .ok(let completion): return self.recordSuccess(completion.id)
        case .page(let page): return self.recordSuccess(page.id)
        case .fail(let rejection):
            return self.classifyError(rejection.error, id: rejection.id, names: names)
        case .info(let info): return self.classifyError(info.error, id: info.id, names: names)
        case .row, .responseDropped, .abandoned, .disassociate, .replicaDeletion, .regions, .apply,
            .delivery, .final, .settled,
            .fault,
            .heal, .note:
            break
        }
        return nil
    }

    private mutating func recordSuccess(_ id: UInt64) -> ClientAttempt.Outcome {
        if let (table, region) = self.open.removeValue(forKey: id) {
            self.lastSeenRegions[table] = region
        }
        return .served
    }

    private mutating func classifyError(
        _ error: InternedString,
        id: UInt64,
        names: HistoryStringTable
    ) -> ClientAttempt.Outcome {
        let text = names.displayName(error)
        if Self.successesWithoutDetail.contains(text) { return self.recordSuccess(id) }
        if Self.clientErrors.contains(text) || Self.malformed.contains(text) {
            self.open[id] = nil
            return Self.malformed.contains(text) ? .invalid : .rejected
        }
        let query = self.open.removeValue(forKey: id)
        guard Self.notFoundErrors.contains(text) else {
            return Self.noResponseErrors.contains(text) ? .none : .failed
        }
        guard let (table, region) = query, let home = self.lastSeenRegions[table] else {
            return .absent
        }
        guard home == region else { return .failed }
        self.lastSeenRegions[table] = nil
        return .absent
    }

    /// The errors of a failed condition; batch statements use the short codes.
    static let conditionErrors: Set<String> = [
        "ConditionalCheckFailedException", "ConditionalCheckFailed", "DuplicateItemException",
        "DuplicateItem",
    ]

    private static let clientErrors = conditionErrors.union([
        "TransactionCanceledException", "TransactionConflictException", "TransactionConflict",
        "ItemCollectionSizeLimitExceededException", "ItemCollectionSizeLimitExceeded",
        "IdempotentParameterMismatchException", "ResourceInUseException",
        "ReplicatedWriteConflictException", "Unprocessed",
    ])

    /// The client received HTTP 200, but the history does not show the effect on the items.
    private static let successesWithoutDetail: Set<String> = [
        "Repeated", "rows without their keys",
    ]

    private static let malformed: Set<String> = [
        "ValidationException", "SerializationException", "ValidationError",
    ]

    private static let notFoundErrors: Set<String> = [
        "ResourceNotFoundException", "ResourceNotFound",
    ]

    /// The error texts recorded when no response reached the client.
    private static let noResponseErrors: Set<String> = [
        "the client has gone", "Timeout", "Abandoned",
    ]
}
