public import DataModel
import Expressions
public import Service

/// A Query with its expressions parsed.
struct QueryPlan {
    var request: QueryRequest
    var keyCondition: KeyConditionExpression
    var filter: ConditionExpression?
    var projection: ProjectionExpression?

    init(_ request: QueryRequest) throws(ServiceError) {
        do throws(ExpressionError) {
            try self.init(parsing: request)
        } catch {
            throw .validation(error.message)
        }
    }

    private init(parsing request: QueryRequest) throws(ExpressionError) {
        var names = try Substitutions(request.bindings)
        self.request = request
        self.filter = try names.condition(request.filter, request.queryFilter, kind: .filter)
        self.projection = try names.projection(request.projection, request.attributesToGet)
        if let text = request.keyCondition {
            self.keyCondition = try KeyConditionExpression(parsing: text, &names)
        } else {
            self.keyCondition = KeyConditionExpression(request.keyConditions)
        }
        try names.requireAllUsed()
    }
}

extension QueryRequest {
    /// What the request asks of the key of a table or index; nil when it would be refused.
    public func range(of keys: IndexKeys) -> IndexRange? {
        guard let plan = try? QueryPlan(self) else { return nil }
        return try? plan.keyCondition.resolved(keys: keys)
    }
}

/// A Scan with its expressions parsed.
struct ScanPlan {
    var filter: ConditionExpression?
    var projection: ProjectionExpression?

    init(_ request: ScanRequest) throws(ServiceError) {
        do throws(ExpressionError) {
            var names = try Substitutions(request.bindings)
            self.filter = try names.condition(request.filter, request.scanFilter, kind: .filter)
            self.projection = try names.projection(request.projection, request.attributesToGet)
            try names.requireAllUsed()
        } catch {
            throw .validation(error.message)
        }
    }
}
