public import HTTP
import JSON

extension HTTPRequestBuilder {
    /// A DynamoDB request without a signature.
    public static func dynamoDB(_ operation: String, host: String) -> HTTPRequestBuilder {
        self.awsJSONRequest("DynamoDB_20120810." + operation, host: host)
    }
}
