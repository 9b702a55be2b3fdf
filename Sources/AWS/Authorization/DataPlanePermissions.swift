import DataModel
import DynamoAPI
import Expressions
import PartiQL

/// Derives the permissions of an item operation: one per table of a batch or member of a
/// transaction.
struct DataPlanePermissions {
    let operation: ServiceOperation
    let region: String

    /// Returns the required permissions, or nil for a control-plane call.
    func requiredPermissions(for decoded: Operation) throws(ServiceError) -> [RequiredPermission]? {
        switch decoded {
        case .write(let write): [self.makePermission(on: write.table, ItemAccess(write))]
        case .getItem(let get):
            [
                self.makePermission(
                    on: get.table,
                    ItemAccess(reading: [get.key], get.projection, get.attributesToGet, get.bindings)
                        .returningCapacity(get.returnConsumedCapacity)
                )
            ]
        case .query(let query): [self.makePermission(on: query.table, ItemAccess(query))]
        case .scan(let scan): [self.makePermission(on: scan.table, ItemAccess(scan))]
        // DynamoDB gives a search none of the condition keys of fine-grained access control.
        case .searchVectors(let search):
            [
                RequiredPermission(
                    self.operation.actions[0],
                    .table(search.table, in: self.region, .index(search.index))
                )
            ]
        case .batchGetItem(let batch):
            batch.tables.map {
                let use = ItemAccess(reading: $0.keys, $0.projection, $0.attributesToGet, $0.bindings)
                return self.makePermission(on: $0.table, use.returningCapacity(batch.returnConsumedCapacity))
            }
        case .batchWriteItem(let batch):
            batch.tables.map {
                self.makePermission(on: $0.table, ItemAccess($0.writes).returningCapacity(batch.returnConsumedCapacity))
            }
        case .transactGetItems(let transaction):
            transaction.gets.map {
                let use = ItemAccess(reading: [$0.key], $0.projection, nil, $0.bindings)
                return self.transactionPermission(on: $0.table, use, transaction.returnConsumedCapacity)
            }
        case .transactWriteItems(let transaction):
            transaction.actions.map {
                let capacity = transaction.returnConsumedCapacity
                return self.transactionPermission(Self.iamAction(of: $0), on: $0.table, ItemAccess($0), capacity)
            }
        case .statement(let statements): try self.requiredPermissions(for: statements)
        case .stream(.records(let iterator, _)):
            [
                RequiredPermission(
                    self.operation.actions[0],
                    .table(
                        RegionalTableLocator(
                            region: self.region,
                            identifier: .partition(iterator.partition),
                            stream: iterator.streamLabel
                        ),
                        .stream(label: iterator.streamLabel)
                    )
                )
            ]
        case .stream, .table, .immediate, .load: nil
        }
    }

    private func requiredPermissions(for statements: StatementOperation) throws(ServiceError) -> [RequiredPermission] {
        func statementPermission(_ statement: Statement, _ returnsItem: Bool, _ capacity: ReturnConsumedCapacity)
            -> RequiredPermission
        {
            let use = ItemAccess(statement, returnsItemOnFailure: returnsItem)
            let (action, table) = (Self.iamAction(of: statement), statement.table)
            guard case .transaction = statements else {
                return self.makePermission(action, on: table, use.returningCapacity(capacity))
            }
            return self.transactionPermission(action, on: table, use, capacity)
        }
        func memberPermissions(_ members: [BatchedStatement], _ capacity: ReturnConsumedCapacity) -> [RequiredPermission] {
            // A statement that failed to parse is rejected and has no effect.
            members.compactMap { member in
                member.statement.map { statementPermission($0, member.returnsItemOnConditionFailure, capacity) }
            }
        }
        switch statements {
        case .point(let point): return try self.requiredPermissions(for: StatementOperation.one(try point.fullyParsed()))
        case .one(let one):
            return [
                statementPermission(one.statement, one.returnsItemOnConditionFailure, one.returnConsumedCapacity)
            ]
        case .batch(let batch): return memberPermissions(batch.members, batch.returnConsumedCapacity)
        case .transaction(let transaction): return memberPermissions(transaction.members, transaction.returnConsumedCapacity)
        }
    }

    private func makePermission(_ action: String? = nil, on table: String, _ use: ItemAccess) -> RequiredPermission {
        RequiredPermission(
            action ?? self.operation.actions[0],
            .table(table, in: self.region, use.index.map { .index($0) } ?? .base),
            use
        )
    }

    private func transactionPermission(
        _ action: String? = nil,
        on table: String,
        _ use: ItemAccess,
        _ capacity: ReturnConsumedCapacity
    ) -> RequiredPermission {
        let use = use.returningCapacity(capacity)
        use.enclosingOperation = self.operation.name
        return self.makePermission(action, on: table, use)
    }

    private static func iamAction(of write: ItemWrite) -> String {
        switch write.action {
        case .put: "dynamodb:PutItem"
        case .update: "dynamodb:UpdateItem"
        case .delete: "dynamodb:DeleteItem"
        case .check: "dynamodb:ConditionCheckItem"
        }
    }

    private static func iamAction(of statement: Statement) -> String {
        switch statement {
        case .select: "dynamodb:PartiQLSelect"
        case .insert: "dynamodb:PartiQLInsert"
        case .update: "dynamodb:PartiQLUpdate"
        case .delete: "dynamodb:PartiQLDelete"
        case .exists: "dynamodb:ConditionCheckItem"
        }
    }
}
