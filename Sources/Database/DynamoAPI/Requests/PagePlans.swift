public import DataModel
public import Expressions

/// A Query with its expressions parsed.
public struct QueryPlan: Sendable {
    public var request: QueryRequest
    public var keyCondition: KeyConditionExpression
    public var filter: ConditionExpression?
    public var projection: ProjectionExpression?

    public init(_ request: QueryRequest) throws(ServiceError) {
        do throws(ExpressionError) {
            try self.init(parsing: request)
        } catch {
            throw .validation(error.message)
        }
    }

    private init(parsing request: QueryRequest) throws(ExpressionError) {
        var names = try ExpressionPlaceholders(request.bindings)
        self.request = request
        self.filter = try names.parseCondition(
            request.filter,
            legacy: request.queryFilter,
            kind: .filter
        )
        self.projection = try names.parseProjection(
            request.projection,
            legacy: request.attributesToGet
        )
        if let text = request.keyCondition {
            self.keyCondition = try KeyConditionExpression(parsing: text, &names)
        } else {
            self.keyCondition = KeyConditionExpression(request.keyConditions)
        }
        try names.requireAllUsed()
    }
}

extension QueryRequest {
    /// Returns the key range that the query selects, or nil if the query is invalid.
    public func keyRange(of keys: IndexKeys) -> IndexKeyCondition? {
        guard let plan = try? QueryPlan(self) else { return nil }
        return try? plan.keyCondition.resolveIndexRange(keys: keys)
    }
}

/// A Scan with its expressions parsed.
public struct ScanPlan: Sendable {
    public var filter: ConditionExpression?
    public var projection: ProjectionExpression?

    public init(_ request: ScanRequest) throws(ServiceError) {
        do throws(ExpressionError) {
            var names = try ExpressionPlaceholders(request.bindings)
            self.filter = try names.parseCondition(
                request.filter,
                legacy: request.scanFilter,
                kind: .filter
            )
            self.projection = try names.parseProjection(
                request.projection,
                legacy: request.attributesToGet
            )
            try names.requireAllUsed()
        } catch {
            throw .validation(error.message)
        }
    }
}
