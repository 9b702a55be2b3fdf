/// A table's TTL attribute and status.
public struct TimeToLive: Equatable, Sendable {
    /// `TimeToLiveStatus`.
    public enum Status: UInt8, Equatable, Sendable, CaseIterable {
        case enabling, enabled, disabling, disabled
    }

    public var attribute: [UInt8]
    public var status: Status

    public init(attribute: [UInt8], status: Status) {
        self.attribute = attribute
        self.status = status
    }
}

/// A resource policy, which nodes store and the gateway enforces if the topology enables that.
public struct ResourcePolicy: Equatable, Sendable {
    public var text: String
    /// Names this version of the policy.
    public var revision: UInt64

    public init(text: String, revision: UInt64) {
        self.text = text
        self.revision = revision
    }
}
