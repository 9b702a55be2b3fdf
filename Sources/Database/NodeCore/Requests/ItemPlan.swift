import Catalog
import DataModel
import DynamoAPI
import Expressions
import Primitives

/// An operation on one item, with its expressions parsed.
///
/// The service refuses a malformed expression before it looks for the table, so plans are made
/// first; matching with the table's key schema follows.
struct ItemPlan {
    enum Action {
        case get(consistent: Bool, ProjectionExpression?)
        case put(Item)
        case update(UpdateExpression?)
        case delete
    }

    var table: String
    var action: Action
    /// The key attributes, or the whole item of a put.
    var key: Item
    var condition: ConditionExpression?
    var returnValues: ReturnValues = .none
    var returnsItemOnConditionFailure = false
    var returnsCollectionSize = false
    var capacity: ReturnConsumedCapacity = .none
    /// Nil: whichever has the name.
    var tableID: TableID?
    /// Asked for in PartiQL.
    var isStatement = false
    var tellsVersions = false

    init(_ operation: Operation) throws(ServiceError) {
        do throws(ExpressionError) {
            switch operation {
            case .getItem(let request): try self.init(request)
            case .write(let write): try self.init(write)
            default: preconditionFailure("not an operation on one item")
            }
        } catch {
            // DynamoDB counts the errors of single writes.
            throw operation.isItemWrite ? .counted(error.message) : .validation(error.message)
        }
    }

    private init(_ request: GetItemRequest) throws(ExpressionError) {
        var projection: ProjectionExpression?
        if request.projection != nil || request.attributesToGet != nil || !request.bindings.isEmpty
        {
            var names = try Substitutions(request.bindings)
            projection = try names.projection(request.projection, request.attributesToGet)
            try names.requireAllUsed()
        }
        self.table = request.table
        self.action = .get(consistent: request.consistentRead, projection)
        self.key = request.key
        self.capacity = request.returnConsumedCapacity
        self.isStatement = request.isStatement
        self.tellsVersions = request.tellsVersions
    }

    init(_ write: ItemWrite) throws(ExpressionError) {
        var hasExpressions =
            write.terms.condition != nil || write.terms.expected != nil
            || !write.terms.bindings.isEmpty
        switch write.action {
        case .put(let item): (self.action, self.key) = (.put(item), item)
        case .delete(let key), .check(let key): (self.action, self.key) = (.delete, key)
        case .update(let key, _):
            (self.action, self.key) = (.update(nil), key)
            hasExpressions = true
        }
        self.table = write.table
        self.returnValues = write.terms.returnValues
        self.returnsItemOnConditionFailure = write.terms.returnsItemOnConditionFailure
        self.returnsCollectionSize = write.terms.returnsCollectionSize
        self.capacity = write.terms.returnConsumedCapacity
        self.tellsVersions = write.terms.tellsVersions
        self.tableID = write.terms.table
        if hasExpressions { try self.parseExpressions(of: write) }
    }

    @inline(never)
    private mutating func parseExpressions(of write: ItemWrite) throws(ExpressionError) {
        var names = try Substitutions(write.terms.bindings)
        if case .update(_, let text) = write.action {
            self.action = .update(try names.update(text, write.attributeUpdates))
        }
        self.condition = try names.condition(write.terms.condition, write.terms.expected)
        try names.requireAllUsed()
    }
}

/// What a plan aims at, once the table is known.
extension ItemPlan {
    /// The key of the item, in a table with this schema.
    func itemKey(_ schema: KeySchema) throws(ServiceError) -> ItemKey {
        switch self.action {
        case .put(let item):
            guard !item.isTooLarge else { throw .itemTooLarge }
            do throws(KeyError) {
                return try ItemKey(schema, from: item)
            } catch {
                throw .itemKey(error)
            }
        case .update(let update):
            do throws(ExpressionError) {
                try update?.check(schema: schema)
                try update?.checkRequestSize()
            } catch {
                throw .validation(error.message)
            }
            fallthrough
        case .get, .delete:
            do throws(KeyError) {
                return try ItemKey(schema, keyAttributes: self.key)
            } catch {
                throw .key(error)
            }
        }
    }

    /// Refuses what an index of the table could not take, as far as the request tells, and paths
    /// into keys.
    func check(_ table: TableLayout) throws(ServiceError) {
        if case .get(_, let projection?) = self.action {
            return try table.schema.checkPaths(of: projection)
        }
        guard !table.locals.isEmpty || !table.globals.isEmpty else { return }
        switch self.action {
        case .put(let item):
            guard !item.isTooLarge(with: table.locals, table.schema) else { throw .itemTooLarge }
        case .update(let update?):
            guard let values = update.assignedValues else { return }
            do throws(IndexKeyFault) {
                for index in table.globals { try index.definition.check(values) }
                for index in table.locals { try index.check(values) }
            } catch {
                throw .indexKey(error, isComputed: false, isUpdate: true)
            }
        case .get, .update(nil), .delete: return
        }
    }

    var isRead: Bool {
        switch self.action {
        case .get: true
        case .put, .update, .delete: false
        }
    }

    /// Only the partition's leader may answer.
    var needsLeader: Bool {
        switch self.action {
        case .get(let isConsistent, _): isConsistent
        case .put, .update, .delete: true
        }
    }
}

extension ProjectionExpression {
    /// What a read shows, of a request that has names for nothing else; nil for all.
    init?(
        _ text: [UInt8]?,
        _ bindings: ExpressionBindings,
        orAttributes attributes: [[UInt8]]? = nil
    ) throws(ServiceError) {
        do throws(ExpressionError) {
            var names = try Substitutions(bindings)
            let projection = try names.projection(text, attributes)
            try names.requireAllUsed()
            guard let projection else { return nil }
            self = projection
        } catch {
            throw .validation(error.message)
        }
    }
}

extension Operation {
    /// PutItem, UpdateItem and DeleteItem.
    var isItemWrite: Bool {
        if case .write = self { true } else { false }
    }
}
