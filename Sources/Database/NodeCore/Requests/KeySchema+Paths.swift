import DataModel
import DynamoAPI
import Expressions

extension KeySchema {
    /// Rejects expressions with a path into a key attribute.
    func rejectPathsIntoKeys(
        in projection: ProjectionExpression?,
        filter: ConditionExpression? = nil
    ) throws(ServiceError) {
        do throws(ExpressionError) {
            try projection?.rejectPathsIntoKeys(schema: self)
            try filter?.rejectPathsIntoKeys(schema: self)
        } catch {
            throw .validation(error.message)
        }
    }
}
