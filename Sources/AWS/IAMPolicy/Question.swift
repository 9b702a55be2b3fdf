/// One action on one resource; a request may ask several.
public struct Question: Equatable, Sendable {
    /// Such as `dynamodb:GetItem`.
    public let action: String
    /// An ARN, or `*` for an action that has no resource.
    public let resource: String
    public let resourceAccount: String

    public init(action: String, resource: String, resourceAccount: String) {
        self.action = action
        self.resource = resource
        self.resourceAccount = resourceAccount
    }
}
