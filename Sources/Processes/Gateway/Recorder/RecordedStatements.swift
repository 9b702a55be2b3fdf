import DataModel
import DynamoAPI
import Expressions
import History
import JSON

/// Converts single-item PartiQL statements to history operations.
///
/// Like batch responses, their responses carry no timestamps.
extension RecordedOperation {
    static func itemOperations(
        inStatement operation: StatementOperation,
        schema: (_ table: String) -> KeySchema?
    ) -> [RecordedOperation] {
        let members: [(Statement, isConsistent: Bool)?] =
            switch operation {
            case .point(let point):
                [(try? point.parseAsStatementRequest()).map { ($0.statement, $0.consistentRead) }]
            case .one(let request): [(request.statement, request.consistentRead)]
            case .batch(let batch):
                batch.members.map { member in member.statement.map { ($0, member.consistentRead) } }
            case .transaction(let transaction):
                transaction.members.map { member in member.statement.map { ($0, true) } }
            }
        return members.enumerated().compactMap { slot, member in
            guard let (statement, isConsistent) = member, let schema = schema(statement.table),
                var made = Self(statement, schema)
            else { return nil }
            made.isConsistent = made.kind == .get && isConsistent
            made.slot = slot
            return made
        }
    }

    /// Returns nil for a statement that a node will reject, or that does not address exactly one
    /// item.
    private init?(_ statement: Statement, _ schema: KeySchema) {
        let item: Item?
        switch statement {
        case .select(let selection):
            guard selection.source.index == nil, selection.list == nil,
                let plan = try? ReadPlan(selection, keys: schema)
            else { return nil }
            item = plan.singleItemLookup(keys: schema)?.makePrimaryKey(schema)
            self.init(kind: .get, table: statement.table, key: "")
        case .insert(let insertion):
            item = insertion.item
            self.init(kind: .put, table: statement.table, key: "")
            self.write = insertion.item[Self.writeAttribute]?.string.flatMap(Self.parseWriteID)
            self.condition = .exists(false)
            self.details.setItem(insertion.item)
            self.details.condition = RecordedWriteDetails.truncateText(
                Array("attribute_not_exists(".utf8) + schema.partitionKey.name + Array(")".utf8)
            )
        case .update(let change), .delete(let change):
            let target = try? change.extractPrimaryKey(schema)
            item = target?.key
            self.init(
                kind: change.update == nil ? .delete : .update,
                table: statement.table,
                key: ""
            )
            if let update = change.update.map(TokenizedExpression.init) {
                self.write = update.assignedWrite
                self.details.setUpdateExpression(update)
            }
            self.details.returnsValues = change.returning != nil
            // A WHERE clause that only selects the item is not a condition.
            if target?.isConditional == true {
                self.details.condition = change.condition.map {
                    TokenizedExpression($0.clause).resolved
                }
            }
        case .exists: return nil
        }
        guard let item, let key = try? ItemKey(schema, from: item) else { return nil }
        self.key = key.formatted(schema: schema)
        self.storedKey = key.bytes
    }
}

extension TokenizedExpression {
    fileprivate init(_ clause: TranslatedClause) {
        self.init(clause.text, ExpressionBindings(of: clause))
    }
}

extension Operation {
    /// `BatchExecuteStatement`.
    var isStatementBatch: Bool { if case .statement(.batch) = self { true } else { false } }
}

/// Reads each statement's outcome from a response.
struct StatementOutcomeReader {
    private let slots: [JSONValue]
    private let items: [JSONValue]
    private let isBatch: Bool

    init(_ body: JSONValue) {
        self.isBatch = body["Responses"] != nil
        self.slots = body["Responses"]?.array ?? []
        self.items = body["Items"]?.array ?? []
    }

    func outcome(of operation: RecordedOperation) -> RecordedOutcome {
        var outcome = RecordedOutcome(verdict: .done)
        let slot = operation.slot < self.slots.count ? self.slots[operation.slot] : nil
        if let error = slot?["Error"]?["Code"]?.string {
            let isCertain = error != "InternalServerError"
            outcome.verdict = isCertain || operation.kind == .get ? .rejected : .unknown
            outcome.error = error
            return outcome
        }
        guard operation.kind == .get else { return outcome }
        let item = self.isBatch ? slot?["Item"] : self.items.first
        outcome.version = item.map(ResponseOutcomeReader.version(ofItem:)) ?? .absent
        return outcome
    }
}
