/// One action on one resource to authorize; a request may need several.
public struct IAMAccessRequest: Equatable, Sendable {
    /// The IAM action, such as `dynamodb:GetItem`.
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
