import DataModel
import DynamoAPI
import Expressions

extension KeySchema {
    /// Rejects expressions with a path into a key attribute.
    func checkPaths(
        of projection: ProjectionExpression?,
        _ filter: ConditionExpression? = nil
    ) throws(ServiceError) {
        do throws(ExpressionError) {
            try projection?.check(schema: self)
            try filter?.check(schema: self)
        } catch {
            throw .validation(error.message)
        }
    }
}
