import DataModel
public import DynamoAPI
import Expressions
import PartitionStore
import Primitives

/// One action of a transaction with its expressions parsed.
public struct ActionPlan: Equatable, Sendable {
    /// As the client wrote it, which is how it goes to other nodes.
    let write: ItemWrite
    private let plan: ItemPlan

    public init(_ write: ItemWrite) throws(ServiceError) {
        self.write = write
        var parsed = write
        // Without an expression that could use them, names and values are passed over.
        if case .update = write.action {
        } else if write.terms.condition == nil {
            parsed.terms.bindings = ExpressionBindings()
        }
        do throws(ExpressionError) {
            self.plan = try ItemPlan(parsed)
        } catch {
            throw .validation(error.message)
        }
    }

    func key(_ schema: KeySchema) throws(KeyFault) -> ItemKey {
        if case .update(let update?) = self.plan.action {
            do throws(ExpressionError) {
                try update.check(schema: schema)
            } catch {
                throw KeyFault(error: .validation(error.message))
            }
        }
        let isPut = if case .put = self.plan.action { true } else { false }
        do throws(KeyError) {
            return isPut
                ? try ItemKey(schema, from: self.plan.key)
                : try ItemKey(schema, keyAttributes: self.plan.key)
        } catch {
            let text = isPut ? ServiceError.itemKey(error) : ServiceError.key(error)
            if case .empty = error { throw KeyFault(error: text, refusesAll: true) }
            throw KeyFault(error: text)
        }
    }

    func request(_ key: ItemKey) -> WriteRequest {
        var request = WriteRequest(self.plan, key)
        if case .check = self.write.action { request.action = .check }
        // What was there is told to whoever keeps a history, and what it took to whoever repeats.
        request.returnsOld = true
        return request
    }

    public static func == (lhs: Self, rhs: Self) -> Bool { lhs.write == rhs.write }
}

/// Why an action has no key that its table could hold.
struct KeyFault: Error {
    let error: ServiceError
    /// It is no cancellation: the request cannot be.
    var refusesAll = false

}
