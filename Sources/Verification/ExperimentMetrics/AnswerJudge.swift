public import History

/// Says of each answer in a history whether its client was served.
///
/// An error serves where it is the client's own affair: the service is well, and would say the same
/// on any day. That a table is not there is such an error, unless it was seen last in another
/// region: who fails over to a region that lacks his table is not served there.
public struct AnswerJudge: Sendable {
    private typealias Question = (table: UInt32, region: RegionRank)

    private var open: [UInt64: Question] = [:]
    /// By table: the region that had it last, unless that has said since that it has not.
    private var homes: [UInt32: RegionRank] = [:]

    public init() {}

    /// Takes every event of the clients, in their order.
    ///
    /// - Returns: how it went, for an event that ends an operation or a page.
    public mutating func take(_ event: HistoryEvent, _ names: HistoryNames) -> Attempt.Answer? {
        switch event {
        case .invoke(let asked):
            self.open[asked.id] = (names.tableNumber(of: asked.key), asked.region)
        case .ask(let asked): self.open[asked.id] = (asked.table.number, asked.region)
        case .table(let birth): self.homes[birth.table.number] = birth.region
        case .ok(let completion): return self.served(completion.id)
        case .page(let page): return self.served(page.id)
        case .fail(let refusal): return self.answer(refusal.error, to: refusal.id, names)
        case .info(let doubt): return self.answer(doubt.error, to: doubt.id, names)
        case .row, .unheard, .left, .disassociate, .apply, .delivery, .final, .settled, .fault,
            .heal, .note:
            break
        }
        return nil
    }

    private mutating func served(_ id: UInt64) -> Attempt.Answer {
        if let (table, region) = self.open.removeValue(forKey: id) { self.homes[table] = region }
        return .served
    }

    private mutating func answer(
        _ error: TextName,
        to id: UInt64,
        _ names: HistoryNames
    ) -> Attempt.Answer {
        let text = names.display(error)
        if Self.ownAffairs.contains(text) || Self.malformed.contains(text) {
            self.open[id] = nil
            return Self.malformed.contains(text) ? .invalid : .served
        }
        let question = self.open.removeValue(forKey: id)
        guard Self.absences.contains(text) else {
            return Self.silences.contains(text) ? .none : .failed
        }
        guard let (table, region) = question, let home = self.homes[table] else { return .absent }
        guard home == region else { return .failed }
        self.homes[table] = nil
        return .absent
    }

    private static let ownAffairs: Set<String> = [
        "ConditionalCheckFailedException", "TransactionCanceledException",
        "TransactionConflictException",
        "ItemCollectionSizeLimitExceededException", "IdempotentParameterMismatchException",
        "DuplicateItemException", "ResourceInUseException",
        "ReplicatedWriteConflictException",
        // As the statements of a batch name them.
        "ConditionalCheckFailed", "TransactionConflict", "DuplicateItem",
        "ItemCollectionSizeLimitExceeded",
        // The client was told 200, and the history cannot say what that means for the items.
        "Unprocessed", "Repeated", "rows without their keys",
    ]

    private static let malformed: Set<String> = [
        "ValidationException", "SerializationException", "ValidationError",
    ]

    private static let absences: Set<String> = ["ResourceNotFoundException", "ResourceNotFound"]

    /// What is noted where no answer reached the client.
    private static let silences: Set<String> = ["the client has gone", "Timeout", "Abandoned"]
}
