public import HTTP
import JSON

extension HTTPRequestBuilder {
    /// A DynamoDB request without a signature; an operation with a dot is a whole target.
    public static func dynamoDB(_ operation: String, host: String) -> HTTPRequestBuilder {
        let target = operation.contains(".") ? operation : "DynamoDB_20120810." + operation
        return self.amazonJSON(target, host: host)
    }
}
