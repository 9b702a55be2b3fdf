import DataModel
public import DynamoAPI
import Expressions
import PartitionStore
import Primitives

/// One action of a transaction with its expressions parsed.
public struct TransactionActionPlan: Equatable, Sendable {
    /// The unparsed action, which is the form sent to other nodes.
    let write: ItemWrite
    private let plan: ItemOperationPlan

    public init(_ write: ItemWrite) throws(ServiceError) {
        self.write = write
        var parsed = write
        // Names and values are ignored if no expression could use them.
        if case .update = write.action {
        } else if write.options.condition == nil {
            parsed.options.bindings = ExpressionBindings()
        }
        do throws(ExpressionError) {
            self.plan = try ItemOperationPlan(parsed)
        } catch {
            throw .validation(error.message)
        }
    }

    func validatedKey(for schema: KeySchema) throws(TransactionKeyError) -> ItemKey {
        if case .update(let update?) = self.plan.action {
            do throws(ExpressionError) {
                try update.rejectKeyUpdates(schema: schema)
            } catch {
                throw TransactionKeyError(error: .validation(error.message))
            }
        }
        let isPut = if case .put = self.plan.action { true } else { false }
        do throws(KeyError) {
            return isPut
                ? try ItemKey(schema, from: self.plan.key)
                : try ItemKey(schema, keyAttributes: self.plan.key)
        } catch {
            let text = isPut ? ServiceError.invalidItemKey(error) : ServiceError.invalidKey(error)
            if case .empty = error { throw TransactionKeyError(error: text, rejectsRequest: true) }
            throw TransactionKeyError(error: text)
        }
    }

    func makeWriteRequest(for key: ItemKey) -> WriteRequest {
        var request = WriteRequest(self.plan, key)
        if case .check = self.write.action { request.action = .check }
        // The old item is needed for histories and for the capacity of idempotent retries.
        request.returnsOld = true
        return request
    }

    public static func == (lhs: Self, rhs: Self) -> Bool { lhs.write == rhs.write }
}

/// An action's key is invalid for its table.
struct TransactionKeyError: Error {
    let error: ServiceError
    /// Whether the request fails validation instead of being cancelled.
    var rejectsRequest = false

}
